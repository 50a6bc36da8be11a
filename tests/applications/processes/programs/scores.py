"""Scores each line of a log, and saves its position every CHECKPOINT seconds.

| WORK | each line takes |
|---|---|
| sleep | 20 ms of waiting |
| compute | some CPU time, about as much |
| threads | the same, split between two threads |

Each checkpoint also writes STATE bytes. With DESIGN "saves first", it has the position of a line
whose row is not written yet.
"""

import json
import os
import sqlite3
import time
from pathlib import Path
from threading import Thread

WORK = os.environ["WORK"]
INTERVAL = float(os.environ["CHECKPOINT"])

log = Path(os.environ["RUN"], "log")
log.touch()
position = Path("position")
database = sqlite3.connect("scores.db", isolation_level=None)
database.executescript("""
    pragma journal_mode = wal;
    pragma synchronous = off;
    create table if not exists scores (id primary key, took);
""")


def compute(rounds=600_000):
    sum(map(abs, range(rounds)))


def work():
    if WORK == "sleep":
        time.sleep(0.02)
    elif WORK == "compute":
        compute()
    else:
        threads = [Thread(target=compute, args=[300_000]) for _ in range(2)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()


def save(offset):
    with open("position.new", "w") as file:
        file.write(str(offset).ljust(int(os.environ.get("STATE", "0"))))
        file.flush()
        os.fsync(file.fileno())
    os.rename("position.new", position)


with log.open("rb") as lines:
    lines.seek(int(position.read_text()) if position.exists() else 0)
    due = time.monotonic() + INTERVAL
    while True:
        line = lines.readline()
        if line and os.environ.get("DESIGN") == "saves first":
            save(lines.tell())
        if line:
            started = time.monotonic()
            work()
            row = [json.loads(line)["id"], time.monotonic() - started]
            database.execute("insert or ignore into scores values (?, ?)", row)
        else:
            time.sleep(0.02)
        if time.monotonic() >= due:
            due += INTERVAL
            save(lines.tell())
