"""The choices that make up a small shop, and the order of steps that follows from them.

`program.py` turns a design into a real program, and `model.py` works out whether it is correct.
"""

import dataclasses
import random
from dataclasses import dataclass

# The shop gets these orders. A sweep does not crash the last one.
ORDERS = [
    {"ref": "orders-1", "customer": "ann", "amount": 5},
    {"ref": "orders-2", "customer": "bob", "amount": 70},
    {"ref": "orders-3", "customer": "ann", "amount": 900},
]

ITEMS = ["tea", "cup"]

CHOICES = {
    # How the shop recognises a request that it has seen: by its order, by a mark that it writes
    # last, by a lock that it takes first, only within each step, or not at all.
    "dedupe": ["order", "mark", "lock", "steps", "none"],
    "ids": ["rowid", "uuid"],
    # Which of its writes are in one transaction.
    "transaction": ["all", "all but the last", "none"],
    # When it charges and enqueues, relative to those writes.
    "outside": ["before", "inside", "after", "outbox"],
    # Whether each write skips what is already there.
    "skips_existing": [True, False],
    # Whether an order that is already there gives its id to the further steps.
    "rereads_id": [True, False],
    "has_bank_key": [True, False],
    "answers_first": [False, True],
    "clears_locks": [True, False],
    "relay_deletes_last": [True, False],
    "worker_acks_last": [True, False],
    "worker_skips_existing": [True, False],
    "worker_mails_again": [True, False],
}

LOCAL_PARTS = ["lines", "cart", "balance", "confirm"]
OUTSIDE_PARTS = ["charge", "ship"]


@dataclass(frozen=True)
class Design:
    parts: tuple[str, ...]
    dedupe: str
    ids: str
    transaction: str
    outside: str
    skips_existing: bool
    rereads_id: bool
    has_bank_key: bool
    answers_first: bool
    clears_locks: bool
    relay_deletes_last: bool
    worker_acks_last: bool
    worker_skips_existing: bool
    worker_mails_again: bool

    @property
    def is_coherent(self) -> bool:
        """Whether a person could have meant it. A rowid does not exist before its row."""
        if self.outside == "before" and self.ids == "rowid":
            return False
        if self.dedupe == "none":
            return not self.skips_existing
        return self.skips_existing or self.dedupe != "steps"

    @property
    def outside_steps(self) -> list[str]:
        return [part for part in OUTSIDE_PARTS if part in self.parts]

    @property
    def has_outbox(self) -> bool:
        return self.outside == "outbox" and bool(self.outside_steps)

    def relay_steps(self) -> list[str]:
        """What the shop does for each row of its outbox, at its start and after each request."""
        steps = self.outside_steps + ["receipt"] * ("charge" in self.parts)
        return [*steps, "delete"] if self.relay_deletes_last else ["delete", *steps]

    def request_steps(self) -> list[str]:
        """What the shop does for one request."""
        outside = [] if self.has_outbox else self.outside_steps
        receipt = ["receipt"] * ("charge" in outside)
        writes = ["order"] + [part for part in LOCAL_PARTS if part in self.parts]
        writes += ["outbox"] * self.has_outbox
        before, after = [], []
        if self.outside == "before":
            before = outside
            writes += receipt
        elif self.outside == "inside":
            writes += outside + receipt
        else:
            after = outside + receipt
        mark = ["mark"] * (self.dedupe in ("mark", "lock"))
        if after:
            after += mark
        else:
            writes += mark
        if self.transaction == "all":
            writes = ["begin", *writes, "commit"]
        elif self.transaction == "all but the last" and len(writes) > 1:
            writes = ["begin", *writes[:-1], "commit", writes[-1]]
        guard = [f"check {self.dedupe}"] * (self.dedupe in ("order", "mark", "lock"))
        work = before + writes + after
        return [*guard, "answer", *work] if self.answers_first else [*guard, *work, "answer"]


def draw(chance: random.Random, dedupe: str) -> Design:
    """A coherent design with two to four parts beside its orders."""
    parts = tuple(chance.sample(LOCAL_PARTS + OUTSIDE_PARTS, chance.randint(2, 4)))
    while True:
        choices = {name: chance.choice(values) for name, values in CHOICES.items()}
        design = Design(parts=parts, **(choices | {"dedupe": dedupe}))
        if design.is_coherent:
            return design


def neighbours(design: Design, choice: str) -> list[Design]:
    """The coherent designs that differ in this choice alone."""
    changed = [dataclasses.replace(design, **{choice: value}) for value in CHOICES[choice]]
    return [other for other in changed if other != design and other.is_coherent]
