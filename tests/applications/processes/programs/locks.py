"""An API that marks a request as in progress, and answers 409 while it is.

LEASE is the time after which a mark expires, in seconds. With FRAGILE, the program exits if the
second order comes when it has itself placed the first and the third.
"""

import json
import os
import socket
import sqlite3
import time

db = sqlite3.connect("app.db", isolation_level=None)
db.executescript("""
    pragma journal_mode = wal;
    create table if not exists marks (id text primary key, since);
    create table if not exists orders (id text primary key)""")
placed = set()


def place(order):
    db.execute("delete from marks where since < ?", [time.time() - float(os.environ["LEASE"])])
    if not db.execute("insert or ignore into marks values (?, ?)", [order, time.time()]).rowcount:
        return 409
    if "FRAGILE" in os.environ and order == "orders-2" and {"orders-1", "orders-3"} <= placed:
        raise SystemExit("the second order is late")
    placed.add(order)
    with socket.create_connection(("bank", 80)) as bank:
        bank.sendall(f"POST /charges?o={order} HTTP/1.0\r\nIdempotency-Key: {order}\r\n\r\n".encode())
        bank.recv(999)
    db.execute("insert or ignore into orders values (?)", [order])
    return 201


server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as peer:
        if request := peer.recv(65536):
            status = place(json.loads(request.partition(b"\r\n\r\n")[2])["id"])
            peer.sendall(b"HTTP/1.0 %d -\r\n\r\n" % status)
