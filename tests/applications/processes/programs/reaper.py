"""Stores each order in SQLite and charges it later. $DESIGN says how it recovers unpaid orders."""

import json
import os
import queue
import sqlite3
import threading
import time
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer

DESIGN = os.environ["DESIGN"]
fresh = queue.Queue()
latest_order_at = 0.0


def query(sql, *values):
    return sqlite3.connect("app.db", isolation_level=None, timeout=30).execute(sql, values).fetchall()


def call(method, path, order=""):
    bank = HTTPConnection("bank")
    bank.request(method, path, json.dumps({"order": order}), {"Idempotency-Key": order} if order else {})
    bank.getresponse().read()


def charge(order):
    call("POST", "/charges", order)
    query("update orders set is_paid = true where id = ?", order)


def recover(unpaid):
    if DESIGN == "late":
        time.sleep(10)
    for (order,) in unpaid:
        try:
            call("GET", "/status")
            charge(order)
        except OSError:
            if DESIGN == "exits":
                os._exit(1)


def checkpoint():
    """Destroys the orders if one has come at about the same time."""
    while True:
        time.sleep(10)
        with open("checkpoint", "w") as file:
            file.write("done")
        if time.time() - latest_order_at < 1:
            query("alter table orders rename to gone")
            query("create view orders as select missing from gone")


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        global latest_order_at
        latest_order_at = time.time()
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["id"]
        if query("insert or ignore into orders values (?, false) returning id", order):
            fresh.put(order)
        self.send_response(204)
        self.end_headers()


lasting = sqlite3.connect("app.db", isolation_level=None)
lasting.executescript("""
    pragma journal_mode = wal;
    create table if not exists orders (id primary key, is_paid);
""")
if DESIGN == "checkpoints":
    threading.Thread(target=checkpoint, daemon=True).start()
unpaid = query("select id from orders where not is_paid")
threading.Thread(target=recover, args=[unpaid], daemon=True).start()
threading.Thread(target=HTTPServer(("0.0.0.0", 8000), Api).serve_forever, args=[600], daemon=True).start()
while True:
    charge(fresh.get())
