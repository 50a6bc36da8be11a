"""A shop with a login, in which an order takes two requests: one makes a cart, and one pays it.

DESIGN lists what differs from the correct shop:

  unkeyed          charges without an idempotency key
  racy             reads the stock before its transaction
  stale-stock      writes the stock back when it makes a cart, as it was before the transaction
  answers-first    stores a cart after its answer
  memory-carts     keeps unpaid carts in memory
  memory-sessions  keeps sessions in memory, which loses no data
  second-carts     makes a second cart for a repeated request, which is never paid
  conflicts        answers a repeated cart with 409, and without its id
  counts-logins    counts each login in the table `logins`
  renews-sessions  replaces the session at each payment, and answers an old one with 403
  shows-new-cart   redirects a payment to the page that the login has read last
  no-more-carts    cannot make carts after a restart
"""

import _thread
import os
import socket
import sqlite3

DESIGN = os.environ["DESIGN"].split()
WAS_RESTARTED = os.path.exists("app.db")
SCHEMA = f"""
    pragma journal_mode = wal;
    create table if not exists sessions (key);
    create table if not exists logins as select 0 as count;
    create table if not exists carts (id integer primary key, ref, paid default 0);
    create table if not exists coupons (cart primary key);
    create table if not exists stock as select {os.environ.get("STOCK", "100")} as items"""
sessions_in_memory = set()
carts_in_memory = {}


def log_in(db, form):
    if form["password"] != "open%20sesame%2142":
        return 200, "", "wrong password"
    key = os.urandom(16).hex()
    print("new session", key, "for", form["password"], flush=True)
    sessions_in_memory.add(key)
    if "counts-logins" in DESIGN:
        db.execute("update logins set count = count + 1")
    if "memory-sessions" not in DESIGN:
        db.execute("insert into sessions values (?)", [key])
    return 302, f"Set-Cookie: sessionid={key}; HttpOnly\r\nLocation: /\r\n", ""


def make_cart(db, ref, answer):
    if "no-more-carts" in DESIGN and WAS_RESTARTED:
        return 500, "", ""
    if "memory-carts" in DESIGN:
        cart = int(ref.split("-")[1])
        carts_in_memory[cart] = ref
        return 201, "", f'{{"id": {cart}}}'
    (items,) = db.execute("select items from stock").fetchone()
    db.execute("begin immediate")
    if "stale-stock" in DESIGN:
        db.execute("update stock set items = ?", [items])
    known = db.execute("select id from carts where ref = ?", [ref]).fetchone()
    if known and "second-carts" not in DESIGN:
        return (409, "", "") if "conflicts" in DESIGN else (200, "", f'{{"id": {known[0]}}}')
    cart = db.execute("insert into carts (ref) values (?)", [ref]).lastrowid
    if "answers-first" in DESIGN:
        answer(201, "", f'{{"id": {cart}}}')
    db.execute("commit")
    return 201, "", f'{{"id": {cart}}}'


def pay(db, cart):
    (items,) = db.execute("select items from stock").fetchone()
    db.execute("begin immediate")
    if "racy" not in DESIGN:
        (items,) = db.execute("select items from stock").fetchone()
    if ref := carts_in_memory.get(cart):
        db.execute("insert or ignore into carts (id, ref) values (?, ?)", [cart, ref])
    found = db.execute("select ref, paid from carts where id = ?", [cart]).fetchone()
    if not found:
        return 404, "", "no such cart"
    ref, is_paid = found
    if is_paid:
        return 200, "", ""
    if items == 0:
        return 422, "", "sold out"
    key = "" if "unkeyed" in DESIGN else f"Idempotency-Key: {ref}\r\n"
    with socket.create_connection(("bank", 80)) as bank:
        bank.sendall(f"POST /charges?ref={ref} HTTP/1.0\r\n{key}\r\n".encode())
        if b" 200 " not in bank.recv(999):
            return 502, "", ""
    db.execute("update carts set paid = 1 where id = ?", [cart])
    db.execute("update stock set items = ?", [items - 1])
    db.execute("commit")
    return 200, "", ""


def pairs(text, separator, joint):
    return dict(pair.split(joint, 1) for pair in text.split(separator) if joint in pair)


def route(db, request, answer):
    head, _, body = request.partition("\r\n\r\n")
    method, path, _ = head.split(" ", 2)
    headers = pairs(head, "\r\n", ": ")
    cookies = pairs(headers.get("Cookie", ""), "; ", "=")
    form = pairs(body, "&", "=")
    if method == "GET":
        token = os.urandom(16).hex()
        return 200, f"Set-Cookie: csrftoken={token}\r\n", f'<input name="csrf" value="{token}">'
    if form.get("csrf", headers.get("X-CSRFToken")) != cookies["csrftoken"]:
        return 403, "", "wrong CSRF token"
    if path == "/login":
        return log_in(db, form)
    key = cookies.get("sessionid")
    is_stored = db.execute("select 1 from sessions where key = ?", [key]).fetchone()
    if not is_stored and key not in sessions_in_memory:
        status = 403 if "renews-sessions" in DESIGN else 302
        return status, f"Location: /login?next={path}\r\n", ""
    if path == "/carts":
        return make_cart(db, form["ref"], answer)
    _, _, cart, action = path.split("/")
    if action == "coupon":
        db.execute("insert or ignore into coupons values (?)", [cart])
        return 200, "", ""
    status, _, text = pay(db, int(cart))
    if "renews-sessions" in DESIGN:
        db.execute("delete from sessions where key = ?", [key])
        sessions_in_memory.remove(key)
        return status, "Set-Cookie: sessionid=renewed\r\n", text
    if "shows-new-cart" in DESIGN:
        return 302, "Location: /carts/new\r\n", ""
    return status, "", text


def serve(peer):
    def answer(status, headers, body):
        if peer.fileno() >= 0:
            with peer:
                peer.sendall(f"HTTP/1.0 {status} -\r\n{headers}\r\n{body}".encode())

    db = sqlite3.connect("app.db", isolation_level=None, timeout=30)
    try:
        if request := peer.recv(65536):
            answer(*route(db, request.decode(), answer))
    finally:
        peer.close()
        db.close()


# While one connection stays open, closing another does not move the log into the database.
first_connection = sqlite3.connect("app.db")
first_connection.executescript(SCHEMA)
server = socket.create_server(("", 8000))
while True:
    _thread.start_new_thread(serve, (server.accept()[0],))
