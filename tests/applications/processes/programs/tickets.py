"""Sells the two tickets of a concert. Each design survives a crash at any step.

| DESIGN | what happens when two requests overlap |
|---|---|
| check-then-act | two copies of a request both find no sale |
| read-modify-write | two buyers both find a ticket left |
| counts visits | the same, but a write of another table comes first |
| counts visits and waits | the same, and time passes between that write and the read |
| counts visits and never waits | the same, and a busy database fails the request |
| counts visits and starts again | the same, and a busy database makes the request start again |
| two locks | the same, but the read has a transaction of its own |
| one seat | the same, and the later one replaces the first as the only owner |
| lock | the second waits |
| counts visits under a lock | the second waits |
| one seat and a lock | the second is refused, and told that it is known if it asks again |
| try-lock | the second gets 409 |

SERVER is "threads", "processes" or "event loop". JOURNAL is SQLite's journal mode.
"""

import asyncio
import json
import os
import socketserver
import sqlite3
import time
from contextlib import closing
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer

DESIGN = os.environ["DESIGN"]

main_connection = sqlite3.connect("app.db")
main_connection.executescript(f"""
    pragma journal_mode = {os.environ.get("JOURNAL", "wal")};
    create table if not exists sales (buyer, has_ticket);
    create table if not exists stock (id primary key, tickets);
    create table if not exists visits (buyer primary key);
    insert or ignore into stock values (1, 2);
""")
main_connection.close()


def connect():
    timeout = 0 if DESIGN.endswith(("try-lock", "never waits", "starts again")) else 5
    return closing(sqlite3.connect("app.db", isolation_level=None, timeout=timeout))


def look(database, buyer):
    """Returns the tickets that are left, or None if the buyer has been served."""
    if database.execute("select 1 from sales where buyer = ?", [buyer]).fetchone():
        return None
    return database.execute("select tickets from stock").fetchone()[0]


def sell(database, buyer, tickets):
    if tickets is not None:
        database.execute("insert into sales values (?, ?)", [buyer, tickets > 0])
        database.execute("update stock set tickets = ?", [max(tickets - 1, 0)])


def book_seat(database, buyer, tickets):
    if tickets == 0:
        if DESIGN == "one seat and a lock":
            database.execute("insert into sales values (?, 0)", [buyer])
            database.execute("commit")
        return 422
    if tickets is not None:
        database.execute("replace into sales (rowid, buyer, has_ticket) values (1, ?, 1)", [buyer])
        database.execute("update stock set tickets = 0")
    database.execute("commit")
    return 204


def handle(buyer):
    with closing(HTTPConnection("checks")) as checks:
        checks.request("GET", "/fraud")
        checks.getresponse()
    with connect() as database:
        if "counts visits" in DESIGN:
            database.execute("replace into visits values (?)", [buyer])
        if DESIGN == "counts visits and waits":
            time.sleep(0.3)
        if DESIGN == "two locks":
            database.execute("begin immediate")
        early = None if DESIGN.endswith("lock") else look(database, buyer)
        database.commit()
        try:
            database.execute("begin immediate")
        except sqlite3.OperationalError:
            return 409
        tickets = look(database, buyer)
        if DESIGN.startswith("one seat"):
            return book_seat(database, buyer, tickets if DESIGN.endswith("lock") else early)
        if DESIGN == "check-then-act" and early is not None:
            tickets = database.execute("select tickets from stock").fetchone()[0]
        elif DESIGN != "check-then-act" and not DESIGN.endswith("lock") and tickets is not None:
            tickets = early
        sell(database, buyer, tickets)
        database.execute("commit")
    return 204


def handle_or_start_again(buyer):
    while True:
        try:
            return handle(buyer)
        except sqlite3.OperationalError:
            if not DESIGN.endswith("starts again"):
                raise
            time.sleep(0.05)


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(handle_or_start_again(order["id"]))
        self.end_headers()


async def serve_in_loop():
    """Asks a fraud check between the look and the sale, and only there can another request run."""
    lock = asyncio.Lock()

    async def answer(reader, writer):
        head = (await reader.read(4096)).decode()
        if not head:
            return
        buyer = json.loads(head.partition("\r\n\r\n")[2])["id"]
        async with lock if DESIGN == "lock" else asyncio.Lock():
            with connect() as database:
                tickets = look(database, buyer)
                check_reader, check_writer = await asyncio.open_connection("checks", 80)
                check_writer.write(b"GET /fraud HTTP/1.0\r\n\r\n")
                await check_reader.read()
                check_writer.close()
                database.execute("begin")
                sell(database, buyer, tickets)
                database.execute("commit")
        writer.write(b"HTTP/1.0 204 No Content\r\n\r\n")
        writer.close()

    await (await asyncio.start_server(answer, "0.0.0.0", 8000)).serve_forever()


if os.environ["SERVER"] == "event loop":
    asyncio.run(serve_in_loop())
else:
    forks = os.environ["SERVER"] == "processes"
    mixin = socketserver.ForkingMixIn if forks else socketserver.ThreadingMixIn
    type("Server", (mixin, HTTPServer), {})(("0.0.0.0", 8000), Api).serve_forever()
