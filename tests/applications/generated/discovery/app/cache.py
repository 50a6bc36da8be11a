"""A read-through cache of each product's stock.

A reader holds the product's lock from its query until it has filled the cache, and a writer holds
it around its commit and its invalidation. So no reader stores a value that a writer has replaced.
"""

import threading
from contextlib import AbstractContextManager, nullcontext, suppress

from database import connection
from redis_client import redis
from settings import DESIGN, NAMES
from web import Reply

locks: dict[str, AbstractContextManager] = {}


def lock(product: str) -> AbstractContextManager:
    return locks.setdefault(product, threading.Lock()) if DESIGN.cache else nullcontext()


def key_of(product: str) -> str:
    return f"{NAMES['cache']}:{product}"


def invalidate(product: str) -> None:
    """An error fails the request, so the client sends it again."""
    redis("DEL", key_of(product))


def read_stock(product: str) -> Reply:
    """It works without Redis, because the database has the answer too."""
    stock = None
    with suppress(OSError):
        stock = redis("GET", key_of(product))
    if stock is None:
        with lock(product), connection() as db:
            (stock,) = db.run("select {stock} from {products} where {name} = ?", product)
            with suppress(OSError):
                redis("SET", key_of(product), stock, "EX", DESIGN.cache_seconds)
    return Reply(200, {"product": product, "stock": int(stock)})
