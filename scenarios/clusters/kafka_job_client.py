"""Feeds the topic `input` of a stream job, and reads its topic `output`. With the argument `create` it
creates both.

An input has a key from 0 to 9 and a number. For each the job writes one output, "NUMBER" or
"NUMBER COUNT", where COUNT is the place of the input among those of its key and window.

The first client is a steady source: its `add` is acknowledged when the input is stored. Each other
client probes one partition, and waits until the output has reached or passed its input. Downtime is
therefore the longest time for which a partition shows no new output although one is due.
"""

import functools
import glob
import os
import sys
import time
from collections import Counter
from pathlib import Path

from aftermath_client import Final, serve
from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from kafka_topics import BROKERS, CONNECTION, PARTITIONS, create, read_all, reader

KEYS = 10
WINDOW_MS = 5000  # as in the jobs
GROUP = "job"
WARM = Path(os.environ["RUN"], "warm")


@functools.cache
def producer() -> Producer:
    return Producer({**CONNECTION, "enable.idempotence": True, "linger.ms": 0})


@functools.cache
def follower() -> Consumer:
    return reader("output")


@functools.cache
def group() -> Consumer:
    return Consumer({**CONNECTION, "group.id": GROUP, "isolation.level": "read_uncommitted"})


def committed() -> list[int]:
    """The offsets that the job has committed."""
    partitions = [TopicPartition("input", partition) for partition in PARTITIONS]
    return [partition.offset for partition in group().committed(partitions, 10)]


def produce(key: int, value: int) -> None:
    errors: list[KafkaError | None] = []
    producer().produce(
        "input",
        str(value),
        str(key),
        partition=key % len(PARTITIONS),
        on_delivery=lambda error, _: errors.append(error),
    )
    while not errors:
        producer().poll(1)
    if errors[0]:
        raise KafkaException(errors[0])


def await_output(key: int, value: int) -> None:
    """A later input of the same key counts too, so that the probe gets past an output that is lost."""
    while True:
        message = follower().poll(1)
        if message and not message.error():
            seen = int(message.value().split()[0])
            if seen == value or (seen > value and seen % KEYS == key and int(message.key()) == key):
                return


def progress() -> object:
    """Changes with each checkpoint of Flink, or else with each commit of partition 0."""
    folder = Path(os.environ["RUN"], "checkpoints")
    if not folder.exists():
        return max(committed()[0], 0)
    # An idle source of Flink commits its offsets seconds after the checkpoint.
    return max(glob.glob(f"{folder}/*/chk-*/_metadata"), key=lambda it: (len(it), it), default="")


def warm_up(value: int) -> None:
    """Returns just after a checkpoint or commit, so that a fault has a known place in an interval."""
    before = progress()
    produce(0, value)
    while progress() == before:
        time.sleep(0.02)
    WARM.touch()


def add(value: int) -> None:
    probed = int(os.environ["I"]) - 2
    if not WARM.exists():
        warm_up(value)
    elif probed < 0:
        produce(value % KEYS, value)
    else:
        produce(probed, value)
        await_output(probed, value)


def is_right(count: int, right: int) -> bool:
    return count == right or (os.environ["COUNTS"] == "at least" and count > right)


def final(_: None) -> Final:
    """The number of each output. A wrong count adds the negative number, which nobody wrote."""
    commits = committed()
    topic = read_all("output")
    outputs = [[int(field) for field in message.value().split()] for message in topic.messages]
    numbers = [output[0] for output in outputs]
    counts: Counter[tuple[bytes, int]] = Counter()
    right: dict[int, list[int]] = {}
    pending, seen = 0, set(numbers)
    for message in read_all("input").messages:
        number, window = int(message.value()), (message.key(), message.timestamp()[1] // WINDOW_MS)
        counts[window] += 1
        right.setdefault(number, []).append(counts[window])
        pending += number not in seen and message.offset() >= commits[message.partition()]
    wrong = {
        -number
        for number, *rest in outputs
        if rest and not any(is_right(rest[0], it) for it in right.get(number, []))
    }
    # The job may have committed the offset of an input whose output waits behind a transaction.
    return Final(numbers + sorted(wrong), max(pending, topic.pending))


if sys.argv[1:] == ["create"]:
    # With the broker's timestamps, no input is late for its window.
    create("input", len(BROKERS), {"message.timestamp.type": "LogAppendTime"})
    create("output", len(BROKERS), {})
else:
    serve(add=add, final=final)
