"""Works out whether a design is correct: it plays each long fault on an abstract wallet and an
abstract worker, and then checks the rules of the business.
"""

import functools
import itertools
from collections.abc import Iterator

from case import Bugs

from outages.design import Design

# How long an outage, a slow call or a long crash lasts, in seconds.
LONG = 180

MAILED = "each receipt is mailed, or kept as a dead letter"
CREDITED = "each deposit is credited"


class Wallet:
    """Two deposits, of which the first stops for a while after it has taken the lock."""

    def __init__(self, design: Design):
        self.design = design
        self.balance = 0
        self.owner: int | None = None
        self.locked_at = 0

    def take(self, amount: int, now: int) -> int | None:
        lease = self.design.lease
        if self.owner is not None and (lease is None or now < self.locked_at + lease):
            return None
        self.owner, self.locked_at = amount, now
        return self.balance

    def store(self, amount: int, balance: int | None) -> bool:
        if balance is None or (self.design.is_fenced and self.owner != amount):
            return False
        self.balance = balance + amount
        self.owner = None
        return True

    def deposit(self, amount: int, now: int) -> bool:
        return self.store(amount, self.take(amount, now))

    def play(self, first_goes_on: bool) -> str | None:
        read = self.take(1, 0)
        is_done = {10: first_goes_on and self.deposit(10, LONG - 1)}
        is_done[1] = first_goes_on and self.store(1, read)
        for amount in (1, 10):
            if not is_done[amount]:
                self.deposit(amount, 2 * LONG)
        return None if self.balance == 11 else CREDITED


class Worker:
    """A worker with two jobs that were queued at time 0."""

    def __init__(self, design: Design, mail_returns_at: int = 0):
        self.design = design
        self.mail_returns_at = mail_returns_at
        self.now = 0
        self.jobs = [1, 2]
        self.active: list[int] = []
        self.mailed: set[int] = set()
        self.dead: set[int] = set()
        self.is_connected = True
        self.has_script = True

    def take(self) -> None:
        self.active.append(self.jobs.pop(0))

    def recover(self) -> None:
        self.jobs, self.active = self.active + self.jobs, []

    def fail_call(self) -> None:
        """A call on its connection to Redis fails."""
        policy = self.design.on_redis_error
        self.is_connected = policy != "carry on"
        if policy in ("exit", "reconnect and recover"):
            self.recover()
        if policy == "exit" or self.design.loads_script != "once":
            self.has_script = True

    def pauses(self) -> Iterator[int]:
        backoff = self.design.backoff
        pauses = (backoff or 2**attempt for attempt in itertools.count())
        return itertools.islice(pauses, self.design.attempts)

    def mail(self, job: int) -> None:
        for pause in self.pauses():
            if self.now >= self.mail_returns_at:
                self.mailed.add(job)
                return
            self.now += pause
        policy = self.design.after_last_attempt
        if policy == "requeue":
            self.jobs.append(job)
        elif policy == "dead letter" or (policy == "first dead letter" and not self.dead):
            self.dead.add(job)

    def finish(self) -> str | None:
        max_age = self.design.max_age
        while self.jobs and self.is_connected and self.has_script:
            job = self.jobs.pop(0)
            if max_age is None or self.now <= max_age:
                self.mail(job)
        return None if self.mailed | self.dead == {1, 2} else MAILED


def outage(design: Design) -> Iterator[str | None]:
    yield Worker(design, mail_returns_at=LONG).finish()
    # Redis goes away as the API is about to write, and keeps the lock.
    yield Wallet(design).play(first_goes_on=False)
    idle = Worker(design)
    idle.has_script = False
    idle.fail_call()
    yield idle.finish()
    # A job gets in just before Redis goes away.
    waiting = Worker(design)
    waiting.now += LONG
    waiting.fail_call()
    yield waiting.finish()
    if design.loads_script != "never":
        busy = Worker(design)
        busy.take()
        busy.now += LONG
        busy.fail_call()
        yield busy.finish()


def slow_call(design: Design) -> Iterator[str | None]:
    yield Wallet(design).play(first_goes_on=True)
    worker = Worker(design)
    worker.mailed.add(worker.jobs.pop(0))
    worker.now += LONG
    yield worker.finish()


def long_crash(design: Design) -> Iterator[str | None]:
    yield Wallet(design).play(first_goes_on=False)
    worker = Worker(design)
    worker.now += LONG
    yield worker.finish()


def restart_error(design: Design) -> Iterator[str | None]:
    yield Wallet(design).play(first_goes_on=False)
    failed_recovery = Worker(design)
    failed_recovery.take()
    if design.on_recovery_error == "exit":
        failed_recovery.recover()
    yield failed_recovery.finish()
    failed_first_call = Worker(design)
    failed_first_call.fail_call()
    yield failed_first_call.finish()
    # Doing the recovered job again is a part of the restart.
    failed_repetition = Worker(design)
    failed_repetition.take()
    failed_repetition.fail_call()
    yield failed_repetition.finish()


FAULTS = {
    "outage": outage,
    "slow-call": slow_call,
    "long-crash": long_crash,
    "restart-error": restart_error,
}


@functools.cache
def bugs(design: Design) -> Bugs | None:
    assert Worker(design).finish() is None, f"wrong without a fault: {design}"
    return {fault: next(filter(None, play(design)), None) for fault, play in FAULTS.items()}
