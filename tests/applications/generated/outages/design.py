"""The choices that make up an API that adds deposits under a lock, and a worker that mails them."""

from dataclasses import dataclass
from typing import Any

CHOICES: dict[str, list[Any]] = {
    # After how many seconds the lock expires, if it does.
    "lease": [5, 30, 100, None],
    # Whether the write checks that its request still has the lock.
    "is_fenced": [True, False],
    # How often the worker tries a mail, if there is a limit.
    "attempts": [3, 10, None],
    # The seconds between two attempts. With `None` they double, starting at one.
    "backoff": [1, 25, None],
    # With "first dead letter", only a job that finds the list of dead letters empty is kept there.
    "after_last_attempt": ["drop", "requeue", "dead letter", "first dead letter"],
    # The worker drops a job that has waited for more than so many seconds.
    "max_age": [None, 60, 86_400],
    # What the worker does when a call to Redis fails. With "carry on", it keeps the connection.
    "on_redis_error": ["exit", "reconnect", "reconnect and recover", "carry on"],
    # When it loads the script that it calls before each mail. Redis forgets scripts at a restart.
    "loads_script": ["never", "once", "at each connect"],
    # What it does if it cannot requeue its unfinished job at the start.
    "on_recovery_error": ["exit", "log"],
}


@dataclass(frozen=True)
class Design:
    lease: int | None
    is_fenced: bool
    attempts: int | None
    backoff: int | None
    after_last_attempt: str
    max_age: int | None
    on_redis_error: str
    loads_script: str
    on_recovery_error: str
