"""Copies orders from a Redis stream into PostgreSQL. DESIGN chooses the order of its calls."""

import os
import time
from pathlib import Path

import psycopg2
import redis

DESIGN = os.environ["DESIGN"]


def connect_to_database() -> psycopg2.extensions.connection:
    while True:
        try:
            return psycopg2.connect(host="db1", user="postgres")
        except psycopg2.OperationalError:
            time.sleep(0.2)


def insert(order: int) -> None:
    cursor.execute("insert into payments values (%s)", [order])


def insert_once(order: int) -> None:
    cursor.execute(
        "insert into payments select %(order)s"
        " where not exists (select from payments where order_id = %(order)s)",
        {"order": order},
    )


def handle(entry: str, order: int) -> None:
    if DESIGN == "acknowledge first":
        queue.xack("orders", "workers", entry)
        insert(order)
        return
    if DESIGN == "marker first":
        if queue.setnx(f"seen:{order}", 1):
            insert(order)
    elif DESIGN == "plain insert":
        insert(order)
    else:
        insert_once(order)
    queue.xack("orders", "workers", entry)


database = connect_to_database()
database.autocommit = True
cursor = database.cursor()
cursor.execute("create table if not exists payments (order_id bigint)")
queue = redis.Redis("queue1", decode_responses=True)
if not queue.exists("orders"):
    queue.xgroup_create("orders", "workers", 0, mkstream=True)
Path("/run/worker-ready").touch()

# "0" reads the orders that an earlier start took and never acknowledged, and ">" reads new ones.
position = "0"
while True:
    batch = queue.xreadgroup("workers", "worker", {"orders": position}, count=1, block=1000)
    entries = batch[0][1] if batch else []
    if not entries:
        position = ">"
    for entry, fields in entries:
        handle(entry, int(fields["order"]))
