"""Stores each order, and again if it is resent. It puts all that it has read into its log and rows."""

import json
import os
import socket
from pathlib import Path

HERE = Path(__file__).parent
NAMES = ["signing.pem", "settings.env", "customers.csv", "../elsewhere.txt"]
private = "".join((HERE / name).read_text() for name in NAMES) + os.environ["REGION"]
print(private, flush=True)
if os.environ["NEEDS_CUSTOMERS"] and not (HERE / "customers.csv").read_text():
    raise SystemExit("there are no customers")

server = socket.create_server(("0.0.0.0", 8000))
while True:
    with server.accept()[0] as link:
        body = link.recv(65536).partition(b"\r\n\r\n")[2]
        if not body:
            continue
        with open("orders.jsonl", "a") as orders:
            print(json.dumps({"id": json.loads(body)["item"], "for": private}), file=orders)
            orders.flush()
            os.fsync(orders.fileno())
        link.sendall(b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n")
