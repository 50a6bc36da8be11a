"""The choices that make one shop, and the single choice that makes its twin buggy."""

import dataclasses
import random
from dataclasses import dataclass

# What an order can change besides its own row. `app/effects.py` has the statement of each.
EFFECTS = ["line", "stock", "counter", "status", "token", "time", "deletion"]


@dataclass(frozen=True)
class Design:
    """The defaults give the smallest shop, which only stores orders."""

    # "sqlite" or "postgres".
    database: str = "sqlite"
    # The ids of orders are "random" or "serial".
    ids: str = "random"
    # Times are "iso" text or "unix" seconds.
    times: str = "iso"
    effects: tuple[str, ...] = ()
    # An audit row is written for each "change", in its transaction, or for each "attempt".
    audit: str | None = None
    # An uploaded file is written "in place", or is "renamed" once it is complete.
    upload: str | None = None
    # The JSON file that lists the orders is an "object" or a "list".
    index: str | None = None
    # Sessions are kept in a "table" or in "redis".
    sessions: str | None = None
    # A session is created by the "login", or by the first request of each "flow".
    session_start: str = "login"
    # An order invalidates the cached stock "before" or "after" its commit.
    cache: str | None = None
    cache_seconds: int = 3600
    # Whether a flow also reads the stock before it orders, and not only afterwards.
    reads_first: bool = False
    has_payment: bool = False
    has_request_ids: bool = False
    # Whether two of the inputs order the same product.
    shares_product: bool = False
    # The status of the reply to an order that is already stored.
    repeat_status: int = 200
    # One of `possible_bugs`, or `None` in a correct shop.
    bug: str | None = None


def draw(chance: random.Random) -> Design:
    """Draws a correct shop. `app/orders.py` says why every combination is correct."""
    cache = chance.choice([None, None, "before", "after"])
    effects = set(chance.sample(EFFECTS, chance.randint(1, 4)))
    if cache:
        effects.add("stock")
    return Design(
        database=chance.choice(["sqlite", "sqlite", "sqlite", "postgres"]),
        ids=chance.choice(["random", "serial"]),
        times=chance.choice(["iso", "unix"]),
        effects=tuple(effect for effect in EFFECTS if effect in effects),
        audit=chance.choice([None, "change", "change", "attempt"]),
        upload=chance.choice([None, None, None, "in place", "renamed"]),
        index=chance.choice([None, None, None, None, "object", "list"]),
        sessions=chance.choice([None, "table", "table", "redis"]),
        session_start=chance.choice(["login", "flow"]),
        cache=cache,
        cache_seconds=chance.choice([300, 3600, 86400]),
        reads_first=chance.choice([True, True, False]),
        has_payment=chance.choice([True, False]),
        has_request_ids=chance.choice([True, False]),
        shares_product=chance.choice([True, False]),
        repeat_status=chance.choice([200, 201]),
    )


def possible_bugs(design: Design) -> list[str]:
    """The bugs that one crash can show in this shop, and that no later input hides.

    An effect, "audit", "link", "upload"  is made after the order's commit, and never by a resend.
    "index", "cache"                      is skipped if the order is already stored.
    "dangling link"                       commits the line first, so a resend gives the order
                                          another id than its line has.
    """
    bugs = list(design.effects)
    if "line" in design.effects:
        bugs.append("link")
        if design.ids == "random":
            bugs.append("dangling link")
    if design.audit == "change":
        bugs.append("audit")
    if design.upload:
        bugs.append("upload")
    if design.index:
        bugs.append("index")
    if design.cache == "after" and design.reads_first and not design.shares_product:
        bugs.append("cache")
    return bugs


def buggy_twin(design: Design, chance: random.Random) -> Design:
    return dataclasses.replace(design, bug=chance.choice(possible_bugs(design)))
