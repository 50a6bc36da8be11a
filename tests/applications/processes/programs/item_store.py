"""Keeps items in the folder DATA, in the way that STYLE names, and lists them at GET.

With SYNC = "no" it never syncs. With ANSWER = "first" it answers before it has stored an item. DATA
starts with `state.json`, `log` and one file in `inbox/` for each item.
"""

import json
import os
import sqlite3
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

DATA = Path(os.environ["DATA"])
STYLE = os.environ["STYLE"]
SYNCS = os.environ["SYNC"] == "yes"


def write(path, text, mode="w"):
    with path.open(mode) as file:
        file.write(text)
        file.flush()
        if SYNCS:
            os.fsync(file.fileno())


def sync_folder(path):
    if SYNCS:
        folder = os.open(path, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)


def database():
    connection = sqlite3.connect(DATA / "items.db", isolation_level=None)
    connection.execute(f"pragma synchronous = {'extra' if SYNCS else 'off'}")
    connection.execute("create table if not exists items (id primary key)")
    return connection


def state():
    return json.loads((DATA / "state.json").read_text() or "[]")


def store(name):
    done = DATA / "done"
    if STYLE == "files":
        done.mkdir(exist_ok=True)
        write(done / f"{name}.txt", name)
    elif STYLE == "log":
        write(DATA / "log", f"{name}\n", "a")
    elif STYLE == "rewrite":
        write(DATA / "state.json", json.dumps(sorted({*state(), name})))
    elif STYLE == "replace":
        write(DATA / "draft", json.dumps(sorted({*state(), name})))
        (DATA / "draft").rename(DATA / "state.json")
        sync_folder(DATA)
    elif STYLE == "inbox" and (DATA / "inbox" / name).exists():
        done.mkdir(exist_ok=True)
        (DATA / "inbox" / name).rename(done / name)
        sync_folder(done)
    elif STYLE == "folders" and not (done / name).exists():
        draft = DATA / f"draft-{name}"
        draft.mkdir(exist_ok=True)
        write(draft / "item", name)
        done.mkdir(exist_ok=True)
        draft.rename(done / name)
        sync_folder(done)
    elif STYLE == "sqlite":
        connection = database()
        connection.execute("insert or ignore into items values (?)", [name])
        connection.close()


def names():
    if STYLE == "log":
        return (DATA / "log").read_text().split()
    if STYLE in ("rewrite", "replace"):
        return state()
    if STYLE == "sqlite":
        return [name for (name,) in database().execute("select id from items")]
    return [path.read_text() for path in (DATA / "done").rglob("*") if path.is_file()]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        item = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        steps = [lambda: store(item["id"]), lambda: self.answer({})]
        for step in reversed(steps) if os.environ["ANSWER"] == "first" else steps:
            step()

    def do_GET(self):
        self.answer([{"id": name} for name in sorted(set(names()) - {""})])

    def answer(self, value):
        body = json.dumps(value).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


HTTPServer(("", 8000), Handler).serve_forever(60)
