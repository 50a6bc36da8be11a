"""An abstract API with its database and its bank, in which requests advance one step at a time."""

import copy
from dataclasses import dataclass, field
from typing import Any

from races.design import FIRST_VALUE, MUTEXES, TRANSACTIONS, TRY_LOCKS, Design, Input

# A row's table and key, or the name of a lock.
Key = tuple[Any, ...]

WRITES = ("claim", "update", "sign", "record", "record refusal")


@dataclass
class Request:
    input: Input
    serial: int
    todo: list[str]
    status: int = 201
    # Whether it has yet to start, or to wake up after a wait for a mutex.
    is_queued: bool = True
    is_guarded: bool = False
    # The value or the highest number that it has read.
    seen: int = 0
    # Its writes that no other request can see yet. A deleted row is `None`.
    pending: dict[Key, Any] = field(default_factory=dict)
    # The rows as a transaction of SQLite first read them.
    snapshot: dict[Key, Any] | None = None


class World:
    def __init__(self, design: Design):
        self.design = design
        self.rows: dict[Key, Any] = {
            ("things", given.name): (FIRST_VALUE, "") for given in design.inputs
        }
        self.charges: list[str] = []
        self.keys_in_flight: list[str] = []
        # The serial of the request that holds each lock.
        self.locks: dict[Key, int] = {}
        self.requests: list[Request] = []

    def copy(self) -> "World":
        other = copy.copy(self)
        other.rows = dict(self.rows)
        other.charges = list(self.charges)
        other.keys_in_flight = list(self.keys_in_flight)
        other.locks = dict(self.locks)
        other.requests = [copy.copy(request) for request in self.requests]
        for request in other.requests:
            request.todo = list(request.todo)
            request.pending = dict(request.pending)
        return other

    def fingerprint(self) -> str:
        return repr((self.rows, self.charges, self.keys_in_flight, self.locks, self.requests))

    def outputs(self) -> str:
        things = sorted((key, row) for key, row in self.rows.items() if key[0] == "things")
        return repr((things, sorted(entries(self.rows)), sorted(self.charges)))

    def receive(self, given: Input) -> Request:
        self.requests.append(Request(given, len(self.requests), self.design.request_steps()))
        return self.requests[-1]

    def can_advance(self, request: Request) -> bool:
        if not request.todo:
            return False
        others = [other for other in self.requests if other is not request]
        if self.design.server == "asyncio" and not all(map(self.is_awaiting, others)):
            return False
        return not self.is_locked_out(request) or self.is_stale(request)

    def is_awaiting(self, request: Request) -> bool:
        """Whether a request leaves the event loop to others."""
        if request.is_queued or not request.todo:
            return True
        if request.todo[0] == "lock":
            return self.is_locked_out(request)
        return request.todo[0] in ("quote", "charge", "await reply")

    def can_be_held(self, request: Request) -> bool:
        """Whether its next step is one that `overlap` delays: a message, or a change of a file."""
        step = request.todo[0]
        if step in ("quote", "charge"):
            return True
        if self.design.database == "sqlite":
            # SQLite changes its files while it commits, before others can see the new rows.
            return step == "commit" and bool(request.pending)
        if step in ("lock", "unlock"):
            return self.design.guard in ("lock row", *TRANSACTIONS)
        return step in ("check", "read", *WRITES)

    def needed_lock(self, request: Request) -> Key | None:
        """The lock for which the next step of a request waits."""
        design, step = self.design, request.todo[0]
        ref, name, _ = request.input
        if step == "lock" and design.guard in MUTEXES:
            return self.in_memory(request, ref if design.guard == "mutex per request" else "all")
        if step == "lock" and design.guard == "file lock":
            return ("file",)
        if step in ("lock", "unlock") and design.guard == "lock row":
            row = ("locks", name)
        elif step in ("update", "sign") or (step == "lock" and design.guard == "immediate"):
            row = ("things", name)
        elif step == "claim":
            row = ("processed", ref)
        elif step in WRITES:
            row = ("numbers", name if design.guard == "unique" else str(request.serial))
        else:
            return None
        # SQLite has one writer at a time, and PostgreSQL has one for each row.
        return ("database",) if design.database == "sqlite" else ("database", *row)

    def in_memory(self, request: Request, name: str) -> Key:
        """The key of a lock in memory. Two requests that overlap may be in different processes."""
        return ("memory", request.serial if self.design.server == "processes" else 0, name)

    def is_locked_out(self, request: Request) -> bool:
        lock = self.needed_lock(request)
        return lock is not None and self.locks.get(lock, request.serial) != request.serial

    def is_stale(self, request: Request) -> bool:
        """SQLite refuses the write of a transaction that has read before another one wrote."""
        if request.snapshot is None or request.todo[0] not in WRITES:
            return False
        return self.is_locked_out(request) or request.snapshot != self.rows

    def is_in_transaction(self, request: Request) -> bool:
        return request.is_guarded and self.design.guard in TRANSACTIONS

    def advance(self, request: Request) -> None:
        request.is_queued = False
        if self.is_stale(request):
            self.fail(request)
            return
        lock = self.needed_lock(request)
        if lock:
            self.locks[lock] = request.serial
        step = request.todo.pop(0)
        getattr(self, step.replace(" ", "_"))(request)
        if lock and lock[0] == "database" and not self.is_in_transaction(request):
            request.todo.insert(0, "commit")

    def answer(self, request: Request, status: int) -> None:
        request.status = status
        request.todo = ["unlock"] * request.is_guarded

    def fail(self, request: Request) -> None:
        """An exception rolls a transaction back."""
        request.pending = {}
        self.answer(request, 500)

    def refuse(self, request: Request) -> None:
        self.answer(request, self.design.refusal)
        if self.design.refusal == 200:
            request.todo.insert(0, "record refusal")

    def view(self, request: Request) -> dict[Key, Any]:
        """The rows as a statement of this request sees them."""
        if self.design.database == "sqlite" and self.is_in_transaction(request):
            request.snapshot = request.snapshot or dict(self.rows)
        return (request.snapshot or self.rows) | request.pending

    def highest_number(self, request: Request) -> int:
        rows = entries(self.view(request))
        return max((number for given, number in rows if given.name == request.input.name), default=0)

    def write(self, request: Request, key: Key, row: Any) -> None:
        if self.view(request).get(key) != row:
            request.pending[key] = row

    def release(self, request: Request, *kinds: str) -> None:
        for key, holder in list(self.locks.items()):
            if holder == request.serial and key[0] in kinds:
                del self.locks[key]

    # Each method below performs the step of its name.

    def lock(self, request: Request) -> None:
        guard, name = self.design.guard, request.input.name
        if guard in TRY_LOCKS:
            key = self.in_memory(request, name)
            if key in self.locks or self.rows.get(("locks", name)):
                self.answer(request, self.design.conflict)
                return
            if guard == "try-lock":
                self.locks[key] = request.serial
            else:
                self.write(request, ("locks", name), True)
        request.is_guarded = True

    def unlock(self, request: Request) -> None:
        if self.is_in_transaction(request):
            request.todo.insert(0, "commit")
        elif self.design.guard == "lock row":
            self.write(request, ("locks", request.input.name), None)
        for other in self.requests:
            if other.todo[:1] == ["lock"] and self.is_locked_out(other):
                other.is_queued = True
        self.release(request, "memory", "file")
        request.is_guarded = False

    def commit(self, request: Request) -> None:
        self.rows |= request.pending
        request.pending = {}
        request.snapshot = None
        self.release(request, "database")

    def check(self, request: Request) -> None:
        if any(given == request.input for given, _ in entries(self.view(request))):
            self.answer(request, 200)

    def claim(self, request: Request) -> None:
        key = ("processed", request.input.ref)
        if key in self.view(request):
            self.answer(request, 200)
        self.write(request, key, True)

    def read(self, request: Request) -> None:
        if self.design.is_numbered:
            request.seen = self.highest_number(request)
        else:
            request.seen = self.view(request)["things", request.input.name][0]
        is_taken = self.design.task == "seat" and request.seen > 0
        is_sold_out = self.design.task == "stock" and request.seen < request.input.amount
        if is_taken or is_sold_out:
            self.refuse(request)

    def update(self, request: Request) -> None:
        design = self.design
        ref, name, amount = request.input
        value, writer = self.view(request)["things", name]
        is_atomic = design.guard == "atomic"
        if design.guard == "version" and value != request.seen:
            self.answer(request, design.conflict)
        elif design.task == "profile":
            self.write(request, ("things", name), (amount, ref if is_atomic else writer))
        elif design.task == "stock" and is_atomic and value < amount:
            self.refuse(request)
        else:
            total = (value if is_atomic else request.seen) + amount
            value = total if design.task == "wallet" else value - amount
            self.write(request, ("things", name), (value, ref if design.signs else writer))

    def sign(self, request: Request) -> None:
        key = ("things", request.input.name)
        self.write(request, key, (self.view(request)[key][0], request.input.ref))

    def record(self, request: Request) -> None:
        design = self.design
        if design.is_numbered and design.guard == "atomic":
            self.read(request)
            if design.task == "seat" and request.seen > 0:
                return
        number = request.seen + 1 if design.is_numbered else 1
        if design.guard == "unique" and number <= self.highest_number(request):
            self.answer(request, design.conflict)
        else:
            self.write(request, ("entries", request.serial), (request.input, number))

    def record_refusal(self, request: Request) -> None:
        self.write(request, ("entries", request.serial), (request.input, 0))

    def quote(self, request: Request) -> None:
        """A quote has no effect."""

    def charge(self, request: Request) -> None:
        bank, ref = self.design.bank, request.input.ref
        if ref in self.keys_in_flight:
            self.fail(request)
        elif bank == "no key" or ref not in self.charges:
            self.charges.append(ref)
            if bank == "slow":
                self.keys_in_flight.append(ref)
                request.todo.insert(0, "await reply")

    def await_reply(self, request: Request) -> None:
        self.keys_in_flight.remove(request.input.ref)


def entries(rows: dict[Key, Any]) -> list[tuple[Input, int]]:
    """The input and the number of each entry. That of a refusal has the number 0."""
    return [row for key, row in rows.items() if key[0] == "entries"]
