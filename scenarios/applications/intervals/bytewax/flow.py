"""A Bytewax job that scores each order of a log, and adds up the scores of each customer."""

import hashlib
import json
import os
import sqlite3
from datetime import UTC, datetime, timedelta
from pathlib import Path

from bytewax import operators
from bytewax.dataflow import Dataflow
from bytewax.inputs import FixedPartitionedSource, StatefulSourcePartition
from bytewax.outputs import DynamicSink, StatelessSinkPartition

LOG = Path(os.environ["RUN"], "orders.jsonl")
POLL = timedelta(milliseconds=20)
ROUNDS = int(os.environ.get("ROUNDS", "80000"))

Order = dict[str, str]
Row = tuple[str, int]


class Tail(StatefulSourcePartition[Order, int]):
    """Follows the log. Its snapshot is its offset."""

    def __init__(self, offset: int) -> None:
        LOG.touch()
        self.file = LOG.open("rb")
        self.file.seek(offset)
        self.awake: datetime | None = None

    def next_batch(self) -> list[Order]:
        line = self.file.readline()
        self.awake = None if line else datetime.now(UTC) + POLL
        return [json.loads(line)] if line else []

    def next_awake(self) -> datetime | None:
        return self.awake

    def snapshot(self) -> int:
        return self.file.tell()


class Log(FixedPartitionedSource[Order, int]):
    def list_parts(self) -> list[str]:
        return ["log"]

    def build_part(self, step_id: str, for_part: str, resume_state: int | None) -> Tail:
        return Tail(resume_state or 0)


class Writer(StatelessSinkPartition[tuple[str, Row]]):
    """Writes each order's row once, so that a replay changes nothing."""

    def __init__(self) -> None:
        self.database = sqlite3.connect("totals.db", isolation_level=None)
        self.database.executescript("""
            pragma journal_mode = wal;
            create table if not exists totals (id primary key, total) without rowid;
        """)

    def write_batch(self, items: list[tuple[str, Row]]) -> None:
        for _, row in items:
            self.database.execute("insert or ignore into totals values (?, ?)", row)


class Table(DynamicSink[tuple[str, Row]]):
    def build(self, step_id: str, worker_index: int, worker_count: int) -> Writer:
        return Writer()


def add_score(total: int | None, order: Order) -> tuple[int, Row]:
    # The hash stands for a model, and takes about 25 ms of CPU time.
    score = hashlib.pbkdf2_hmac("sha256", order["id"].encode(), b"score", ROUNDS)[0]
    total = (total or 0) + score
    return total, (order["id"], total)


flow = Dataflow("totals")
orders = operators.input("orders", flow, Log())
by_customer = operators.key_on("customer", orders, lambda order: order["customer"])
totals = operators.stateful_map("score", by_customer, add_score)
operators.output("table", totals, Table())
