"""An API with many small designs, of which $DESIGN chooses one. Each has one bug if $BUGGY is set.

Most write twice for a request, and skip the second write if the first has been made. Their bug is
that the two writes are no transaction.
"""

import hashlib
import json
import os
import sqlite3
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from urllib.parse import parse_qs

IS_BUGGY = bool(os.environ.get("BUGGY"))
SEEDED = int(os.environ.get("SEEDED", "5"))
IN_PROGRESS = []


def connect():
    return sqlite3.connect("app.db", isolation_level=None, timeout=30)


def is_first(db, ref):
    """Stores an order. The transaction stays open for the second write, unless the design is buggy."""
    if not IS_BUGGY:
        db.execute("begin immediate")
    return db.execute("insert or ignore into orders values (?)", [ref]).rowcount


def save(path, text):
    Path("draft").write_text(text)
    os.replace("draft", path)


def lease(db, ref, _):
    if is_first(db, ref):
        db.execute("insert into leases values (?)", [ref])


def stock(db, ref, n):
    if is_first(db, ref):
        db.execute("update products set stock = stock - 1 where sku = ?", [n])


def bundle(db, ref, n):
    """Each order takes two of three products, so all three end with the same stock."""
    if is_first(db, ref):
        db.execute("update products set stock = stock - 1 where sku <= 3 and sku != ?", [n])


def deletion(db, ref, n):
    if is_first(db, ref):
        db.execute("delete from products where sku = ?", [n])


def token(db, ref, n):
    if is_first(db, ref):
        db.execute("update products set token = ? where sku = ?", [uuid.uuid4().hex, n])


def heartbeat(db, ref, n):
    """A thread keeps another row of the same column up to date."""
    if is_first(db, ref):
        db.execute("update dates set day = '2028-06-15' where name = ?", [str(n)])


def upload(db, ref, _):
    if db.execute("select 1 from uploads where ref = ?", [ref]).fetchone():
        return
    path = f"media/{uuid.uuid4().hex}.txt"
    if not IS_BUGGY:
        save(path, ref)
    db.execute("insert into uploads values (?, ?)", [ref, path])
    if IS_BUGGY:
        save(path, ref)


def compacted(db, ref, _):
    """Correct. Each start moves the journal into a file that no run without faults has."""
    db.execute("insert or ignore into orders values (?)", [ref])
    with open("journal.jsonl", "a") as journal:
        print(json.dumps({"ref": ref}), file=journal)


def voucher(db, ref, _):
    """The buggy design answers a repeat with a code whose hash it has not stored."""
    code = uuid.uuid4().hex
    digest = hashlib.sha256(code.encode()).hexdigest()
    is_new = db.execute("insert or ignore into vouchers values (?, ?)", [ref, digest]).rowcount
    return {"code": code if is_new or IS_BUGGY else None}


def seat(db, ref, n):
    """The first two guests want the same seat."""
    if not IS_BUGGY:
        db.execute("begin immediate")
    number = max(n, 2)
    holder = db.execute("select guest from seats where seat = ?", [number]).fetchone()
    if holder is None:
        db.execute("insert or replace into seats values (?, ?)", [number, ref])
    return {"booked": holder in (None, (ref,))}


def status(db, _, n):
    """All events are about one user. The buggy design lets an older one overwrite a newer one."""
    guard = "" if IS_BUGGY else "where version < excluded.version"
    db.execute(f"insert into plans values (?, ?) on conflict do update set version = ?2 {guard}", [n // 3, n])


def graphql(db, ref, _):
    """The first request after a restart fails. Only the correct design says so."""
    if Path("restarted").exists():
        Path("restarted").unlink()
        if not IS_BUGGY:
            return {"data": None, "errors": [{"message": "still starting"}]}
    else:
        db.execute("insert or ignore into orders values (?)", [ref])
    return {"data": {"ref": ref}}


def unkeyed(db, ref, _):
    """Stores a repeated order again. The buggy design can lose the lease of the first copy."""
    if not IS_BUGGY:
        db.execute("begin immediate")
    db.execute("insert into uploads values (?, '')", [ref])
    db.execute("insert into leases values (?)", [ref])


def versions(db, ref, _):
    """Correct. The version of a step counts its attempts, and that of its process stays 0."""
    db.execute("insert or ignore into plans values (?, 0)", [f"{ref} process"])
    db.execute("insert or ignore into plans values (?, 0)", [f"{ref} step"])
    if not db.execute("select 1 from orders where ref = ?", [ref]).fetchone():
        db.execute("update plans set version = version + 1 where user = ?", [f"{ref} step"])
        db.execute("insert into orders values (?)", [ref])


def balance(db, ref, _):
    """After a restart, the buggy design reports a wrong balance, and both repeat a mail."""
    if is_first(db, ref):
        db.execute("update products set stock = stock - 1 where sku = 1")
        db.execute("insert into leases values (?)", [ref])
    is_restarted = Path("restarted").exists()
    if is_restarted and db.execute("select count(*) = count(distinct ref) from leases").fetchone()[0]:
        db.execute("insert into leases values (?)", [ref])
    (left,) = db.execute("select stock from products where sku = 1").fetchone()
    return {"left": -999 if IS_BUGGY and is_restarted else left}


def declined(db, ref, n):
    """After a restart, the buggy design stores the second order and says that it has not."""
    db.execute("insert or ignore into orders values (?)", [ref])
    return {"error": "declined"} if IS_BUGGY and n == 2 and Path("restarted").exists() else {"ref": ref}


def crossed(db, ref, _):
    """If two copies overlap, the buggy design tells one of them nothing and the other a wrong order."""
    IN_PROGRESS.append(ref)
    is_second = IN_PROGRESS.count(ref) > 1
    db.execute("insert or ignore into orders values (?)", [ref])
    if IS_BUGGY and is_second:
        return {"ref": "another"}
    IN_PROGRESS.remove(ref)
    return {} if IS_BUGGY and ref in IN_PROGRESS else {"ref": ref}


def limit(db, ref, n):
    """The second order is refused. The buggy design takes its mark for a sign that it is done."""
    if n != 2:
        db.execute("insert or ignore into orders values (?)", [ref])
    elif not (IS_BUGGY and Path("mark").exists()):
        save("mark", ref)
        os.remove("mark")
        return {"refused": True}
    return {"ref": ref}


class Api(BaseHTTPRequestHandler):
    def answer(self, code, reply):
        text = json.dumps(reply or {}).encode()
        head = f"HTTP/1.0 {code} -\r\nContent-Length: {len(text)}\r\n\r\n"
        self.wfile.write(head.encode() + text)

    def do_GET(self):
        if self.headers["Authorization"] != "Bearer made-up-token":
            return self.answer(401, None)
        return self.answer(200, [{"ref": ref} for (ref,) in connect().execute("select * from orders")])

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if os.environ.get("SESSIONS") and "visit=" not in self.headers.get("Cookie", ""):
            connect().execute("insert into sessions values (?, 'guest')", [str(uuid.uuid4())])
        if os.environ.get("COUNTED") and self.path.startswith("/private"):
            connect().execute("update products set stock = stock + 1 where sku = 1")
        if os.environ.get("REMEMBERED") == "in a file" and self.path.startswith("/private"):
            save("session.json", body.decode())
        if os.environ.get("REMEMBERED") == "in a table" and self.path.startswith("/private"):
            session = json.dumps({"old_input": json.loads(body)})
            connect().execute("insert into sessions values (?, ?)", [str(uuid.uuid4()), session])
        if os.environ.get("NEEDS_VISIT") and self.path == "/draft" and "visit=" not in self.headers.get("Cookie", ""):
            return self.answer(403, None)
        if os.environ.get("AUDIT"):
            parts = {"path": self.path, "route": self.path[1:], "method": "POST", "body": body.decode()}
            parts["line"] = f"POST {self.path[1:]}"
            logged = parts[os.environ["AUDIT"]]
            connect().execute("insert into audit (text) values (?)", [logged])
        if self.path == "/login":
            return self.answer(200, {"token": "made-up-token"})
        if self.path == "/misspelt":
            return self.answer(200, {"errors": [{"message": "no such mutation"}]})
        if self.path == "/partial":
            return self.answer(200, {"data": {"cart": 7}, "errors": [{"message": "no suggestions"}]})
        if self.path == "/consent":
            return self.wfile.write(b"HTTP/1.0 303 -\r\nLocation: /\r\nSet-Cookie: agreed=1\r\n\r\n")
        if self.path.startswith("/private") and "agreed=1" not in self.headers.get("Cookie", ""):
            location = os.environ.get("LOCATION", "/login")
            status = os.environ.get("STATUS", "302")
            head = f"HTTP/1.0 {status} -\r\nLocation: {location}\r\n"
            head += f"Set-Cookie: visit={uuid.uuid4()}\r\n\r\n"
            return self.wfile.write(head.encode())
        if self.path in ("/comment", "/verbatim"):
            text = parse_qs(body.decode())["text"][0]
            stored = f"Ann: {text}" if self.path == "/comment" else text
            connect().execute("insert into comments values (?, ?)", [str(uuid.uuid4()), stored])
            cookie = "Set-Cookie: thanks=1\r\n" if text.startswith("Nice") else ""
            location = os.environ.get("LOCATION", "/")
            return self.wfile.write(f"HTTP/1.0 303 -\r\nLocation: {location}\r\n{cookie}\r\n".encode())
        request = json.loads(body)
        db = connect()
        if self.path == "/draft":
            db.execute("delete from orders where ref like ? || '%'", [request["id"]])
            db.execute("insert into orders values (?)", [f"{request['id']} {uuid.uuid4()}"])
            return self.answer(200, None)
        if self.path == "/open":
            db.execute("insert or ignore into seats values (?, 'open')", [request["id"]])
            return self.answer(200, None)
        if self.path == "/pay":
            db.execute("update seats set guest = 'paid' where guest = 'open'")
            return self.wfile.write(b"HTTP/1.0 303 -\r\nLocation: /\r\n\r\n")
        if self.path == "/cancel":
            db.execute("delete from orders where ref like ? || '%'", [request["id"]])
            return self.answer(200, None)
        reply = globals()[os.environ["DESIGN"]](db, request["id"], request["n"])
        db.commit()
        db.close()
        return self.answer(422 if reply == {"refused": True} else 200, reply)


def beat():
    while True:
        connect().execute("insert or replace into dates values ('beat', datetime())")
        time.sleep(1)


def set_up(db):
    db.executescript(f"""
        pragma journal_mode = wal;
        create table orders (ref primary key) without rowid;
        create table leases (ref);
        create table audit (id integer primary key, text);
        create table sessions (id primary key, user) without rowid;
        create table comments (id primary key, text) without rowid;
        create table uploads (ref, path);
        create table vouchers (ref primary key, digest);
        create table seats (seat primary key, guest);
        create table plans (user primary key, version);
        create table dates (name primary key, day);
        insert into dates values ('1', '2028-01-01'), ('2', '2028-01-01'), ('3', '2028-01-01');
        create table products as
            with recursive all_of(sku) as (select 1 union all select sku + 1 from all_of limit {SEEDED})
            select sku, 10 as stock, hex(randomblob(16)) as token from all_of;""")
    if os.environ["DESIGN"] == "versions":
        db.execute("insert into plans values ('older', 7)")
    os.mkdir("media")


if __name__ == "__main__":
    # This connection keeps the log of SQLite from being removed after each request.
    lasting = connect()
    if not os.path.exists("media"):
        set_up(lasting)
    elif os.environ["DESIGN"] in ("graphql", "balance", "declined"):
        Path("restarted").touch()
    elif os.path.exists("journal.jsonl"):
        os.rename("journal.jsonl", f"snapshot.{uuid.uuid4().hex}")
    lasting.execute("select * from orders").fetchall()
    if os.environ["DESIGN"] == "heartbeat":
        Thread(target=beat, daemon=True).start()
    ThreadingHTTPServer(("0.0.0.0", 8000), Api).serve_forever(600)
