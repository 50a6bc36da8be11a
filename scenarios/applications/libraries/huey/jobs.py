"""A Huey task that works for half a second and then calls the bank once."""

import os
import time
from urllib.request import urlopen

from huey import RedisHuey
from huey.api import Task
from huey.signals import SIGNAL_INTERRUPTED

huey = RedisHuey(url=os.environ["REDIS_URL"])


@huey.task()
def charge(n: int) -> None:
    # The consumer looks for a signal every 100 ms, so a shorter task would often finish first.
    time.sleep(0.5)
    urlopen(f"{os.environ['BANK_URL']}/charges", f'{{"n": {n}}}'.encode()).close()


if os.environ["INTERRUPTED"] == "enqueue":

    @huey.signal(SIGNAL_INTERRUPTED)
    def enqueue_again(_signal: str, task: Task) -> None:
        huey.enqueue(task)


def enqueue(n: int) -> None:
    charge(n)
