"""An API that charges each order with Stripe's SDK, which gets no setting but its key.

With DESIGN=keyed, a repeated order repeats its idempotency key. With DESIGN=unkeyed, the SDK draws
a new one. Both look for the order first, so a request that merely comes twice is charged once.
"""

import json
import os
import socket
import sqlite3

import stripe

stripe.api_key = "sk_test_made_up"
db = sqlite3.connect("app.db", isolation_level=None)
db.executescript("""
    pragma journal_mode = wal;
    create table if not exists orders (id text primary key, charge, status)""")


def place(order):
    if db.execute("select 1 from orders where id = ?", [order]).fetchone():
        return 200
    key = order if os.environ["DESIGN"] == "keyed" else None
    try:
        charge = stripe.Charge.create(
            amount=500, currency="eur", metadata={"order": order}, idempotency_key=key
        )
    except stripe.error.StripeError as error:
        print(error, flush=True)
        return 502
    db.execute("insert into orders values (?, ?, ?)", [order, charge.id, charge.status])
    return 201


server = socket.create_server(("", 8000))
while True:
    with server.accept()[0] as peer:
        if request := peer.recv(65536):
            status = place(json.loads(request.partition(b"\r\n\r\n")[2])["id"])
            peer.sendall(b"HTTP/1.0 %d -\r\n\r\n" % status)
