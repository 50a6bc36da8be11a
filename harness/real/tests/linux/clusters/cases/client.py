"""Writes to $WRITE_TO and reads from $READ_FROM; both are its own node by default."""

import json
import os
import socket
import sys
import time

env = os.environ.get
consumed = []
final_reads = 0
last_read = 0.0
print('{"protocol":1}', flush=True)
for line in sys.stdin:
    request = json.loads(line)
    node = env("READ_FROM" if request["f"] == "final" else "WRITE_TO", env("NODE"))
    try:
        with socket.create_connection((node, 7000), 0.25) as connection:
            connection.sendall(json.dumps([request["f"], request.get("value")]).encode() + b"\n")
            value = json.loads(connection.makefile().readline())
        if env("CONSUME") and request["f"] == "final":
            value = consumed = consumed + value
        if str(request.get("value")) in env("UNANSWERED", "").split():
            raise TimeoutError("the answer is lost")
        if request["f"] == "final" and node == env("FLAKY_READS"):
            final_reads += 1
            if final_reads % 2 == 0:
                raise TimeoutError("every second read fails")
        response = {"type": "ok", "value": value and value[: int(env("PAGE", 99999))]}
        if request["f"] == "final" and node == env("CATCHES_UP") and value:
            response["pending"] = 3
            final_reads += 1
            before, last_read = last_read, time.monotonic()
            if final_reads > 1 and last_read - before > 0.5:
                raise TimeoutError("only a read soon after another is answered")
    except (OSError, ValueError) as error:
        response = {"type": env("ON_ERROR", "unknown"), "error": str(error)}
    print(json.dumps(response), flush=True)
