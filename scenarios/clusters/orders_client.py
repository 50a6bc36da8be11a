"""Adds orders to the stream, and reads the payments that the worker has made of them."""

from contextlib import closing

import psycopg2
import redis
from aftermath_client import Final, serve

queue = redis.Redis("queue1", socket_timeout=1)


def add(order: int) -> None:
    queue.xadd("orders", {"order": order})


def final(_: None) -> Final:
    # The queue is asked first, so that an order that is finished in between is not missed.
    group = queue.xinfo_groups("orders")[0]
    unfinished = group["pending"] + (group["lag"] or 0)
    with closing(psycopg2.connect(host="db1", user="postgres")) as database:
        cursor = database.cursor()
        cursor.execute("select order_id from payments")
        return Final([row[0] for row in cursor], unfinished)


serve(add=add, final=final)
