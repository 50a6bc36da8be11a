"""The choices that make up a worker with a shutdown handler, and the steps of one job."""

from dataclasses import dataclass
from typing import Any

# SIGKILL follows so many seconds after SIGTERM.
GRACE = 10

CHOICES: dict[str, list[Any]] = {
    # Jobs come from a list of Redis, or as HTTP requests.
    "source": ["list", "http"],
    # Whether a job is acknowledged before it is done. If not, it comes again after a restart.
    "acks_first": [True, False],
    # The worker sleeps for so many seconds in each job, as for a rate limit or a slow computation.
    "wait": [0, 2, 30],
    # Where it sleeps: before both effects of the job, or between them.
    "waits_between": [False, True],
    # What SIGTERM does:
    # finish:         the worker exits after its present job.
    # hurry:          the same, but it also cuts the sleep short.
    # raise:          the handler raises SystemExit wherever the worker is, so its cleanup runs.
    # raise in sleep: the same in the sleep, and otherwise as "finish".
    # exit:           the process ends at once, without cleanup.
    "handler": ["finish", "hurry", "raise", "raise in sleep", "exit"],
    # What the cleanup does with an unfinished job: nothing, acknowledge it, put it back for the next
    # start, or do both of its effects.
    "cleanup": ["none", "ack", "put back", "flush"],
    # A supervisor handles SIGTERM by waiting for its child, the worker. If the child resets the
    # signal and installs no handler, SIGTERM kills it.
    "processes": ["one", "one", "supervisor", "child without handler"],
    "skips_existing": [True, False],
    "bank": ["none", "key", "no key"],
}


@dataclass(frozen=True)
class Design:
    source: str
    acks_first: bool
    wait: int
    waits_between: bool
    handler: str
    cleanup: str
    processes: str
    skips_existing: bool
    bank: str

    @property
    def is_coherent(self) -> bool:
        """Whether a person could have meant it. No client waits 30 s for its answer."""
        if self.source == "http" and self.wait > GRACE:
            return False
        return self.wait > 0 or self.handler not in ("hurry", "raise in sleep")

    @property
    def effects(self) -> list[str]:
        return ["charge"] * (self.bank != "none") + ["store"]

    def job_steps(self) -> list[str]:
        """What the worker does for a job that it has taken."""
        steps = self.effects
        if self.wait:
            steps.insert(len(steps) - 1 if self.waits_between else 0, "sleep")
        return ["ack", *steps] if self.acks_first else [*steps, "ack"]
