"""Works out whether a design is correct: it lets each call for one order fail in each way, and then
checks the rules of the business. Orders share nothing, so one stands for all.
"""

import contextlib
import functools
import itertools
from collections.abc import Iterator
from typing import NamedTuple

from case import Bugs

from errors.design import Design

# A client or a worker that has not succeeded after so many attempts never will.
ATTEMPTS = 4


class Failure(NamedTuple):
    has_effect: bool
    # The status that the caller gets, or `None` for a reset.
    status: int | None


FAILURES = {
    "error-reply": [Failure(False, 503), Failure(True, 504)],
    "lost-request": [Failure(False, None)],
    "lost-reply": [Failure(True, None)],
}


class Interrupted(Exception):
    """The handling of the order ends, and the client or the worker will start it again."""


class GivenUp(Exception):
    """The order has failed for good."""


class World:
    """One order, for which the first charge, notice or answer fails, as `failing` says."""

    def __init__(self, design: Design, failing: str, failure: Failure | None):
        self.design = design
        self.failures = {failing: failure}
        self.fresh = itertools.count(1)
        self.status: str | None = None
        self.stored_key = 0
        self.receipt: int | None = None
        self.charges = 0
        # For each key: the body of its first call, and the number of that charge.
        self.known_keys: dict[int, tuple[int, int]] = {}
        self.notices = 0

    def place(self) -> None:
        for _ in range(ATTEMPTS):
            with contextlib.suppress(Interrupted):
                self.handle()
                if not self.failures.pop("answer", None):
                    return

    def handle(self) -> None:
        if self.design.caller == "worker":
            is_due = self.status in (None, "pending")
        else:
            is_due = self.status not in self.design.skipped_statuses
        if self.status is None:
            self.status = "pending"
            self.stored_key = next(self.fresh)
        if is_due:
            try:
                self.settle()
            except GivenUp:
                self.status = "failed"

    def settle(self) -> None:
        receipt = None
        for step in self.design.settle_steps():
            if step == "charge":
                receipt = self.charge()
            elif step == "notice":
                self.notify()
            else:
                self.status = "paid"
                self.receipt = receipt

    def must_retry(self, policy: str) -> bool:
        if policy == "pass on" and self.design.undoes_order:
            self.status = None
        if policy in ("pass on", "exit"):
            raise Interrupted
        if policy == "give up":
            raise GivenUp
        return policy == "retry"

    def charge(self) -> int | None:
        design = self.design
        keys = {"id": 0, "stored": self.stored_key, "per handling": next(self.fresh)}
        while True:
            # A call without a key is as new to the bank as one with a fresh key.
            key = keys.get(design.key, next(self.fresh))
            body = next(self.fresh) if design.stamps_calls else 0
            failure = self.failures.pop("charge", None)
            if failure is None:
                if receipt := self.bank(key, body):
                    return receipt
                policy = design.on_422
            else:
                if failure.has_effect:
                    self.bank(key, body)
                policy = design.on_5xx if failure.status else design.on_reset
            if not self.must_retry(policy):
                return None

    def bank(self, key: int, body: int) -> int | None:
        """The number of the charge, or `None` for the status 422."""
        if key not in self.known_keys:
            self.charges += 1
            self.known_keys[key] = (body, self.charges)
        first_body, number = self.known_keys[key]
        return number if body == first_body or self.design.is_lenient else None

    def notify(self) -> None:
        while failure := self.failures.pop("notice", None):
            self.notices += failure.has_effect
            if not self.must_retry(self.design.on_notice_error):
                return
        self.notices += 1


def broken_rule(world: World) -> str | None:
    """The first rule of the business that the end state breaks."""
    design = world.design
    world.place()
    rules = {
        "each order is charged": world.charges >= 1,
        "no order is charged twice": world.charges <= 1,
        "each order is marked as paid": world.status == "paid",
        "each order has its receipt": world.receipt == 1 or not design.stores_receipt,
        "each order has a notice": world.notices >= 1 or design.notice == "none",
        "each order is counted once": world.notices == 1 or design.notice != "counter",
    }
    return next((rule for rule, holds in rules.items() if not holds), None)


def worlds(design: Design, fault: str) -> Iterator[World]:
    for failure in FAILURES[fault]:
        yield World(design, "charge", failure)
        # Only a stand-in answers with an error, and Redis is a real server.
        if design.notice == "mail" or failure.status is None:
            yield World(design, "notice", failure)
        # The shop's own answer is a reply too. If it is lost, the client sends the order again.
        if fault == "lost-reply":
            yield World(design, "answer", failure)


@functools.cache
def bugs(design: Design) -> Bugs | None:
    if not design.is_coherent:
        return None
    assert broken_rule(World(design, "charge", None)) is None, f"wrong without a fault: {design}"
    return {
        fault: next(filter(None, map(broken_rule, worlds(design, fault))), None)
        for fault in FAILURES
    }
