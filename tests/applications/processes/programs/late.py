"""An API whose orders reach its output 5 s after they came, in a way that $WAY chooses.

In those seconds it receives nothing, so only a timer or the date makes a row appear.
"""

import json
import mmap
import os
import socket
import sqlite3
import threading
import time

DELAY_S = 5
WAY = os.environ["WAY"]

database = sqlite3.connect("orders.db", isolation_level=None)
database.executescript("""
    create table orders (n, due);
    create view ripe as select n from orders where due <= (julianday('now') - 2440587.5) * 86400;
""")
with open("mapped.jsonl", "w+b") as file:
    file.write(b"\n" * 4096)
    file.flush()
    mapped = mmap.mmap(file.fileno(), 0)


def publish(row: bytes) -> None:
    if WAY == "mapped file":
        mapped.write(row + b"\n")
    elif WAY == "other host":
        with open("../keeper1/kept.jsonl", "ab") as kept:
            kept.write(row + b"\n")
    elif WAY == "call":
        with socket.create_connection(("bank", 80)) as bank:
            bank.sendall(b"POST /charges HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s" % (len(row), row))
            bank.recv(4096)


server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as client:
        request = b""
        while not request.endswith(b"}") and (received := client.recv(4096)):
            request += received
        if not request:
            continue
        n = json.loads(request.partition(b"\r\n\r\n")[2])["n"]
        if WAY == "view":
            database.execute("insert into orders values (?, ?)", [n, time.time() + DELAY_S])
        else:
            threading.Timer(DELAY_S, publish, [json.dumps({"n": n}).encode()]).start()
        client.sendall(b"HTTP/1.0 204 No Content\r\n\r\n")
