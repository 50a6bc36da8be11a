"""A worker whose program is a list of operations: USUAL, and RARE for one order in ten."""

import os
import time

from resp import Redis


def handle(order):
    skips_inserts = False
    for operation in os.environ["RARE" if order % 10 == 7 else "USUAL"].split():
        if operation == "acknowledge":
            redis.call("LREM", "taken", 1, order)
        elif operation == "mark":
            skips_inserts = not redis.call("SETNX", f"seen:{order}", 1)
        elif operation == "log":
            redis.call("INCR", "handled")
        elif operation == "insert" and not skips_inserts:
            redis.call("RPUSH", "payments", order)
        elif operation == "insert-once" and not skips_inserts:
            redis.call("SADD", "paid", order)


def recover():
    """Puts back the orders that an earlier start took and never acknowledged."""
    # A slow start ends after the load would, unless the sweep lengthens the load.
    if os.path.exists("started"):
        time.sleep(float(os.environ["RESTART_S"]))
    open("started", "w").close()
    if os.environ["RECOVERY"] == "atomic":
        while redis.call("LMOVE", "taken", "orders", "LEFT", "LEFT") is not None:
            pass
    else:
        while (order := redis.call("LPOP", "taken")) is not None:
            redis.call("LPUSH", "orders", order)


while True:
    try:
        redis = Redis()
        break
    except ConnectionRefusedError:
        time.sleep(0.05)
recover()
open("/run/up", "w").close()
while True:
    handle(redis.call("BLMOVE", "orders", "taken", "LEFT", "RIGHT", 0))
