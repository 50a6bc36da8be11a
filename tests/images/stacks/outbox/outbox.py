"""An API that stores each order with an event, and a relay that sends the events to Kafka."""

import json
import os
import sys
import time
from http.server import BaseHTTPRequestHandler, HTTPServer

import psycopg2
from confluent_kafka import Producer

# Each event gets another of them, and enough text to be worth compressing.
CODECS = ["gzip", "snappy", "lz4", "zstd"]
STORE = """
with stored as (insert into orders values (%s) on conflict do nothing returning id)
insert into outbox (id) select id from stored"""


def connect():
    db = psycopg2.connect(os.environ["DATABASE_URL"])
    db.autocommit = True
    return db.cursor()


def store(order):
    connect().execute(STORE, [json.loads(order)["id"]])


class Api(BaseHTTPRequestHandler):
    def do_POST(self):
        store(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(201)
        self.end_headers()


def send(number, order):
    producer = Producer({"bootstrap.servers": "kafka", "compression.type": CODECS[number % 4]})
    errors = []
    event = json.dumps({"id": order, "text": "tulips " * 50})
    producer.produce("orders", event, on_delivery=lambda error, _: errors.append(error))
    producer.flush()
    assert errors == [None], errors


def relay():
    is_fixed = os.environ["FIXED"] == "yes"
    db = connect()
    while True:
        db.execute("select n, id from outbox order by n")
        for number, order in db.fetchall():
            if is_fixed:
                send(number, order)
            db.execute("delete from outbox where n = %s", [number])
            if not is_fixed:
                send(number, order)
        time.sleep(1)


if sys.argv[1] == "api":
    HTTPServer(("", 8000), Api).serve_forever(60)
else:
    relay()
