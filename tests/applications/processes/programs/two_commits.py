"""Stores an order and its mail in two commits, so a crash between them loses the mail."""

import json
import os
import socket
import sqlite3

db = sqlite3.connect("app.db", isolation_level=None)
db.executescript(f"""
    pragma journal_mode = {os.environ["JOURNAL"]};
    pragma synchronous = extra;
    create table if not exists visits (id);
    create table if not exists orders (id primary key);
    create table if not exists mails (id);
    create trigger if not exists orders after insert on mails begin select 1; end""")

server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as peer:
        if request := peer.recv(65536):
            order = [json.loads(request.partition(b"\r\n\r\n")[2])["id"]]
            db.execute("insert into visits values (?)", order)
            if db.execute("insert or ignore into orders values (?)", order).rowcount:
                db.execute("insert into mails values (?)", order)
            peer.sendall(b"HTTP/1.0 204 -\r\n\r\n")
