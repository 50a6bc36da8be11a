"""Sends a value or the word `final` to the store, which answers with one line of JSON."""

import json
import socket
import sys

print('{"protocol":1}', flush=True)
for line in sys.stdin:
    request = json.loads(line)
    try:
        with socket.create_connection(("n1", 7000), 1) as connection:
            connection.sendall(b"final" if request["f"] == "final" else b"%d" % request["value"])
            response = {"type": "ok", "value": json.loads(connection.makefile().readline())}
    except (OSError, ValueError) as error:
        response = {"type": "unknown", "error": str(error)}
    print(json.dumps(response), flush=True)
