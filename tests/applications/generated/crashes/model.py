"""Works out whether a design is correct: it tries each crash on an abstract state, and then checks
the rules of the business.

Nothing here compares a run with another one, or knows how aftermath judges.
"""

import contextlib
import copy
import itertools
from collections import Counter

from crashes.design import ITEMS, ORDERS, Design

# A client gives up after so many attempts.
ATTEMPTS = 3


class Crash(Exception):
    """Ends the process that raises it."""


class World:
    """The shop, its worker and their third parties. The action with the number `crash_at` is the
    last one before a crash."""

    def __init__(self, design: Design, crash_at: int | None = None):
        self.design = design
        self.crash_at = crash_at
        self.actions = 0
        self.fresh_ids = itertools.count(1)
        self.db = {"orders": [], "lines": [], "cart": [], "balance": Counter()}
        self.db |= {"keys": {}, "outbox": []}
        self.before_transaction = None
        self.charges, self.charge_keys = [], {}
        self.jobs, self.shipments, self.mails = [], [], []
        self.is_answered = False

    def acted(self) -> None:
        self.actions += 1
        if self.actions == self.crash_at:
            raise Crash

    def wrote(self) -> None:
        if self.before_transaction is None:
            self.acted()

    def place(self, order: dict) -> None:
        """A client sends an order until it is answered. Then the worker empties its queue."""
        for _ in range(ATTEMPTS):
            self.is_answered = False
            try:
                self.handle(dict(order))
                self.relay()
            except Crash:
                self.restart()
            if self.is_answered:
                break
        while self.jobs:
            with contextlib.suppress(Crash):
                self.work()

    def restart(self) -> None:
        if self.before_transaction is not None:
            self.db, self.before_transaction = self.before_transaction, None
        if self.design.clears_locks:
            self.db["keys"] = {ref: True for ref, is_done in self.db["keys"].items() if is_done}
        self.relay()

    def handle(self, request: dict) -> None:
        self.acted()
        request["id"] = next(self.fresh_ids) if self.design.ids == "uuid" else None
        ref, keys = request["ref"], self.db["keys"]
        for step in self.design.request_steps():
            is_seen = self.orders_of(ref) if step == "check order" else keys.get(ref)
            if step.startswith("check") and is_seen:
                self.perform("answer", request)
                return
            if step == "check lock" and ref in keys:
                return
            self.perform(step, request)

    def relay(self) -> None:
        for row in list(self.db["outbox"]):
            request = dict(row)
            for step in self.design.relay_steps():
                self.perform(step, request)

    def orders_of(self, ref: str) -> list[dict]:
        return [order for order in self.db["orders"] if order["ref"] == ref]

    def perform(self, step: str, request: dict) -> None:
        if step in ("check order", "check mark"):
            return
        if step == "begin":
            self.before_transaction = copy.deepcopy(self.db)
        elif step == "commit":
            self.before_transaction = None
            self.acted()
        elif step == "answer":
            self.is_answered = True
            self.acted()
        elif step == "charge":
            self.charge(request)
            self.acted()
        elif step == "ship":
            self.jobs.append((request["id"], request["ref"]))
            self.acted()
        else:
            self.write(step, request)
            self.wrote()

    def charge(self, request: dict) -> None:
        key = request["id" if self.design.dedupe == "none" else "ref"]
        if not (self.design.has_bank_key and key in self.charge_keys):
            self.charge_keys[key] = len(self.charges)
            self.charges.append((request["id"], request["ref"]))
        request["charge"] = self.charge_keys[key]

    def write(self, step: str, request: dict) -> None:
        db, ref, skips = self.db, request["ref"], self.design.skips_existing
        own_rows = [order for order in db["orders"] if order["id"] == request["id"]]
        if step == "order":
            self.write_order(request)
        elif step == "lines" and not (skips and any(line[1] == ref for line in db["lines"])):
            db["lines"] += [(request["id"], ref, item) for item in ITEMS]
        elif step == "cart" and not (skips and ref in db["cart"]):
            db["cart"].append(ref)
        elif step == "balance" and request["is_new"]:
            db["balance"][request["customer"]] += request["amount"]
        elif step == "confirm":
            for order in own_rows:
                order["is_confirmed"] = True
        elif step == "receipt":
            for order in own_rows:
                order["charge"] = request["charge"]
        elif step == "outbox":
            db["outbox"].append(request | {"row": next(self.fresh_ids)})
        elif step == "delete":
            db["outbox"] = [row for row in db["outbox"] if row["row"] != request["row"]]
        elif step in ("check lock", "mark"):
            db["keys"][ref] = step == "mark"

    def write_order(self, request: dict) -> None:
        existing = self.orders_of(request["ref"]) if self.design.skips_existing else []
        request["is_new"] = not existing
        if existing and self.design.rereads_id:
            request["id"] = existing[0]["id"]
        elif request["id"] is None:
            # After an insert that was skipped, the last rowid is that of no order. SQLite hands out
            # a rowid again if its transaction was rolled back.
            request["id"] = 0 if existing else len(self.db["orders"]) + 1
        if not existing:
            self.db["orders"].append(request | {"is_confirmed": False, "charge": None})

    def work(self) -> None:
        """Handles the first job. One that is not acknowledged is delivered again after a crash."""
        design = self.design
        job = self.jobs[0] if design.worker_acks_last else self.jobs.pop(0)
        self.acted()
        part = 0 if design.dedupe == "none" else 1
        is_shipped = any(shipment[part] == job[part] for shipment in self.shipments)
        is_new = not (design.worker_skips_existing and is_shipped)
        if is_new:
            self.shipments.append(job)
            self.acted()
        if is_new or design.worker_mails_again:
            self.mails.append(job)
            self.acted()
        if design.worker_acks_last:
            self.jobs.pop(0)
            self.acted()


def broken_rule(world: World) -> str | None:
    """The first rule of the business that a state breaks."""
    parts, db = world.design.parts, world.db
    orders = [(order["id"], order["ref"]) for order in db["orders"]]
    sums = Counter()
    for order in db["orders"]:
        sums[order["customer"]] += order["amount"]
    counts = [len(world.orders_of(order["ref"])) for order in ORDERS]
    receipts = [order["charge"] is not None for order in db["orders"]]
    rules = {
        "each request has an order": min(counts) >= 1,
        "no request has two orders": max(counts) == 1 or world.design.dedupe == "none",
    }
    if "lines" in parts:
        lines = [(*order, item) for order in orders for item in ITEMS]
        rules["each order has its lines, and each line an order"] = is_same(db["lines"], lines)
    if "cart" in parts:
        refs = [ref for _, ref in orders]
        rules["each order is in its cart once"] = is_same(db["cart"], refs)
    if "balance" in parts:
        rules["a balance is the sum of its orders"] = db["balance"] == sums
    if "confirm" in parts:
        rules["each order is confirmed"] = all(order["is_confirmed"] for order in db["orders"])
    if "charge" in parts:
        rules["each charge has one order, and each order one"] = is_same(world.charges, orders)
        rules["each order has the receipt of its charge"] = all(receipts)
    if "ship" in parts:
        rules["each order is shipped once"] = is_same(world.shipments, orders)
        rules["each order has a mail, and each mail an order"] = set(world.mails) == set(orders)
    return next((rule for rule, holds in rules.items() if not holds), None)


def is_same(one: list, other: list) -> bool:
    return Counter(one) == Counter(other)


def after(design: Design, orders: list[dict], crash_at: int | None = None) -> World:
    world = World(design, crash_at)
    for order in orders:
        world.place(order)
    return world


def bug(design: Design) -> str | None:
    """The rule that some crash breaks, or `None` if the design is correct."""
    assert broken_rule(after(design, ORDERS)) is None, f"wrong without a crash: {design}"
    for crash_at in range(1, after(design, ORDERS[:-1]).actions + 1):
        if rule := broken_rule(after(design, ORDERS, crash_at)):
            return rule
    return None


def ignores_repeated_requests(design: Design) -> bool:
    """Whether a request that is sent twice, without any crash, has the effect of one."""
    world = after(design, [ORDERS[0], *ORDERS])
    return broken_rule(world) is None and len(world.db["orders"]) == len(ORDERS)
