"""A worker that copies the lines of a growing file into SQLite, and remembers how far it has come.

With DESIGN=position-first it saves its position in a transaction of its own, before the line.
"""

import os
import sqlite3
import time

db = sqlite3.connect("app.db", isolation_level=None)
db.executescript("""
    pragma journal_mode = wal;
    create table if not exists lines (line);
    create table if not exists position as select 0 as bytes""")

with open(os.environ["RUN"] + "/in/orders.jsonl", "rb") as file:
    file.seek(db.execute("select bytes from position").fetchone()[0])
    while True:
        if not (line := file.readline()):
            time.sleep(0.5)
            continue
        db.execute("begin")
        db.execute("update position set bytes = ?", [file.tell()])
        if os.environ["DESIGN"] == "position-first":
            db.execute("commit")
            db.execute("begin")
        db.execute("insert into lines values (?)", [line.decode()])
        db.execute("commit")
