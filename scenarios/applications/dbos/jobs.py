"""A DBOS workflow that calls the bank once. Run as a program, this is the worker of its queue."""

import functools
import os
import signal
from urllib.request import urlopen

from dbos import DBOS, DBOSClient, Queue

DATABASE_URL = os.environ["DATABASE_URL"]
queue = Queue("charges")


@DBOS.step(retries_allowed=True, max_attempts=12)
def call_bank(n: int) -> None:
    urlopen(f"{os.environ['BANK_URL']}/charges", f'{{"n": {n}}}'.encode()).close()


@DBOS.workflow()
def charge(n: int) -> None:
    call_bank(n)


@functools.cache
def client() -> DBOSClient:
    return DBOSClient(system_database_url=DATABASE_URL)


def enqueue(n: int) -> None:
    client().enqueue({"queue_name": "charges", "workflow_name": "charge", "workflow_id": str(n)}, n)


if __name__ == "__main__":
    DBOS(config={"name": "shop", "system_database_url": DATABASE_URL, "run_admin_server": False})
    DBOS.launch()
    signal.pause()
