"""A Redis consumer that stalls on input 2, where the fault kills it. Its successor takes that
message over after the number of seconds in the second argument.

The first argument says where the message is during the stall: `unwritten` or `written` in the
stream's pending entries, or moved to a `list` or `hash` as job libraries do."""

import os
import sqlite3
import sys
import time
from pathlib import Path

import redis

mode, takeover = sys.argv[1], time.monotonic() + float(sys.argv[2])
engine = redis.from_url("redis://" + os.environ["AFTERMATH_ENGINE"], decode_responses=True)
sink = sqlite3.connect(os.environ["AFTERMATH_SINK"], timeout=60, isolation_level=None)
marker = Path(os.environ["AFTERMATH_SINK"]).with_name("started")
restarted = marker.exists()
marker.touch()
if not restarted:
    # An unused group that sorts first must not be counted.
    engine.xgroup_create("messages", "audit", "0")
elif mode == "hang":
    time.sleep(3600)


def write(number):
    sink.execute("insert into outputs (id, value) values (?, 'done')", (number,))


def consume(after):
    for _, entries in engine.xreadgroup("consumers", "me", {"messages": after}, 1, 100):
        for entry, message in entries:
            number = message["id"]
            stalls = number == "2" and not restarted
            if mode == "written":
                write(number)
            if stalls and mode in ("list", "hash"):
                if mode == "list":
                    engine.rpush("running", number)
                else:
                    engine.hset("running", number, "")
                engine.xack("messages", "consumers", entry)
            if stalls:
                time.sleep(10)
                engine.delete("running")
            if mode != "written":
                write(number)
            engine.xack("messages", "consumers", entry)


while True:
    consume(">")
    if restarted and time.monotonic() > takeover:
        consume("0")
        if engine.delete("running"):
            write(2)
