"""The choices that make up an API with shared state, and the steps of one request.

Each request names a *thing*, such as a seat or a wallet, and adds an *entry* to a table.
"""

from dataclasses import dataclass
from typing import Any, NamedTuple


class Input(NamedTuple):
    ref: str
    name: str
    amount: int


# Each thing starts with this value, so the stock is enough for only one of the two orders of tea.
FIRST_VALUE = 100

MUTEXES = ("mutex", "late mutex", "mutex per request")
TRY_LOCKS = ("try-lock", "lock row")
TRANSACTIONS = ("immediate", "deferred")
LOCKS = (*MUTEXES, *TRY_LOCKS, "file lock", *TRANSACTIONS)

CHOICES: dict[str, list[Any]] = {
    # seat:    refuse if the thing has an entry, and otherwise add one (check-then-act).
    # invoice: give the entry the next number of its thing.
    # wallet:  read the value, and write the sum back (read-modify-write).
    # stock:   refuse if the value is too small, and otherwise subtract from it.
    # profile: overwrite the value and the name of its writer, so that the last writer wins.
    "task": ["seat", "invoice", "wallet", "stock", "profile"],
    # A late mutex is taken after the read. A mutex per request keeps out only the request's copies.
    # A try-lock is in memory and a lock row in the database, and both turn the loser away.
    # "immediate" is BEGIN IMMEDIATE or SELECT FOR UPDATE, and "deferred" is a plain BEGIN.
    # "atomic" reads and writes in one statement, and "version" writes only if the value is the same.
    "guard": ["none", *LOCKS, "unique", "atomic", "version"],
    # With "asyncio", a query blocks the event loop. With "asyncio pool", it runs in a thread.
    # The first is drawn less often, because it is more often correct.
    "server": ["asyncio", *["threads", "processes", "asyncio pool"] * 2],
    # PostgreSQL is rare, because its runs cost more.
    "database": ["sqlite"] * 5 + ["postgres"],
    # How a copy is recognised: by its entry, which is looked up under the lock or before it, or by
    # inserting its id into a table with a unique constraint.
    "dedupe": ["none", "check", "early check", "claim"],
    # A call to a third party, after the first access to the thing or after all writes. A quote
    # only takes time, and a charge is an output.
    "call": ["none", "quote between", "charge between", "charge after"],
    # A slow bank takes 200 ms to reply. Meanwhile it refuses the same key, unless it is lenient.
    "bank": ["no key", "key", "slow", "slow and lenient"],
    # The status for a taken seat or too little stock. With 200, the refusal gets an entry.
    "refusal": [200, 409, 422],
    # The status for the loser of a try-lock, a unique constraint or a version check.
    "conflict": [409, 409, 503],
    # Whether an update of a wallet or a stock also stores who wrote last.
    "signs": [False, True],
    # Whether another input lies between the two that share a thing.
    "has_spacer": [False, False, True],
}


@dataclass(frozen=True)
class Design:
    task: str
    guard: str
    server: str
    database: str
    dedupe: str
    call: str
    bank: str
    refusal: int
    conflict: int
    signs: bool
    has_spacer: bool

    @property
    def is_coherent(self) -> bool:
        """Whether a person could have meant it."""
        if self.guard == "unique":
            return self.is_numbered
        if self.guard == "version":
            return self.task in ("wallet", "stock")
        if self.guard == "atomic" and self.is_numbered:
            # In PostgreSQL, an INSERT with a subquery is not atomic. One statement has no "between".
            return self.database == "sqlite" and not self.call.endswith("between")
        if self.server == "asyncio" and self.guard in ("file lock", *TRANSACTIONS):
            # A request that waits for such a lock would block the one that holds it.
            return not self.call.endswith("between")
        return True

    @property
    def is_numbered(self) -> bool:
        """Whether the shared state is the numbers of the entries, and not the value of the thing."""
        return self.task in ("seat", "invoice")

    @property
    def charges(self) -> bool:
        return self.call.startswith("charge")

    @property
    def inputs(self) -> list[Input]:
        """A sweep does not try the steps of the last one."""
        rows = [("tea", 70), *[("cup", 30)] * self.has_spacer, ("tea", 60), ("pot", 20)]
        return [Input(f"orders-{n}", *row) for n, row in enumerate(rows, 1)]

    def request_steps(self) -> list[str]:
        """What the API does for one request. An early answer skips all steps but a due "unlock"."""
        dedupe = {"check": ["check"], "claim": ["claim"]}.get(self.dedupe, [])
        between = {"quote between": ["quote"], "charge between": ["charge"]}.get(self.call, [])
        if self.guard == "atomic":
            first = [] if self.is_numbered else ["update"]
            second = ["record"]
        elif self.task == "profile":
            first = ["update"]
            second = ["sign", "record"]
        else:
            first = ["read"]
            second = ["record"] if self.is_numbered else ["update", "record"]
        if self.guard == "late mutex":
            work = [*dedupe, *first, *between, "lock", *second, "unlock"]
        elif self.guard in LOCKS:
            work = ["lock", *dedupe, *first, *between, *second, "unlock"]
        else:
            work = [*dedupe, *first, *between, *second]
        before = ["check"] * (self.dedupe == "early check")
        after = ["charge"] * (self.call == "charge after")
        return before + work + after
