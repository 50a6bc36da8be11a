"""The producer and reader of kafka.toml. With the argument `create` it creates the topic."""

import functools
import os
import sys
import time
from pathlib import Path

from aftermath_client import Fail, Final, serve
from confluent_kafka import (
    Consumer,
    KafkaError,
    KafkaException,
    Message,
    Producer,
    TopicPartition,
)
from kafka_topics import (
    BROKERS,
    CONNECTION,
    PARTITIONS,
    create,
    high_watermarks,
    read_all,
    reader,
)

TOPIC = "log"
TIMEOUT_S = float(os.environ["SEND_TIMEOUT_S"])
ABORT_EVERY = int(os.environ["ABORT_EVERY"])

Record = list[int]


@functools.cache
def producer() -> Producer:
    settings = {
        **CONNECTION,
        "acks": os.environ["ACKS"],
        "enable.idempotence": os.environ["IDEMPOTENCE"],
        "retries": os.environ["RETRIES"],
        "message.timeout.ms": int(1000 * TIMEOUT_S),
        "linger.ms": 0,
    }
    if not ABORT_EVERY:
        return Producer(settings)
    settings["transactional.id"] = os.environ["NAME"]
    transaction_timeout_s = float(os.environ.get("TRANSACTION_TIMEOUT_S", "60"))
    settings["transaction.timeout.ms"] = int(1000 * transaction_timeout_s)
    transactional = Producer(settings)
    try:
        transactional.init_transactions(TIMEOUT_S)
    except KafkaException as error:
        raise Fail(error) from error  # nothing was sent
    return transactional


def record(message: Message) -> Record:
    return [message.partition(), message.offset(), int(message.value())]


def produce(partition: int, value: int) -> Record | None:
    reports: list[tuple[KafkaError | None, Message]] = []
    producer().produce(
        TOPIC, str(value), partition=partition, on_delivery=lambda *report: reports.append(report)
    )
    while not reports:
        producer().poll(1)
    error, message = reports[0]
    if error:
        raise KafkaException(error)
    # A broker that drops the retry of an idempotent producer may no longer know its offset.
    return None if message.offset() is None or message.offset() < 0 else record(message)


def send(partition: int, value: int) -> Record | None:
    if not ABORT_EVERY:
        return produce(partition, value)
    producer().begin_transaction()
    sent = produce(partition, value)
    time.sleep(float(os.environ.get("COMMIT_DELAY_S", "0")))
    if value % ABORT_EVERY == 0:
        producer().abort_transaction(TIMEOUT_S)
        raise Fail("the transaction was aborted")
    producer().commit_transaction(TIMEOUT_S)
    return sent


@functools.cache
def follower() -> Consumer:
    return reader(TOPIC)


def poll(_: None) -> list[Record]:
    return [record(message) for message in follower().consume(500, 0) if not message.error()]


def processed() -> Final:
    """What kafka_consumer.py has processed, and how many records its group has yet to commit."""
    group = reader(TOPIC, group_id="processor")
    try:
        commits = group.committed([TopicPartition(TOPIC, it) for it in PARTITIONS], 5)
    finally:
        group.close()
    ends = high_watermarks(TOPIC)
    lag = sum(ends[commit.partition] - max(commit.offset, 0) for commit in commits)
    lines = Path(os.environ["RUN"], "processed").read_text().split("\n")[:-1]
    return Final([[int(field) for field in line.split()] for line in lines], lag)


def final(_: None) -> Final:
    if os.environ["COMMIT"] != "no consumer":
        return processed()
    contents = read_all(TOPIC)
    return Final([record(message) for message in contents.messages], contents.pending)


if sys.argv[1:] == ["create"]:
    create(
        TOPIC,
        min(len(BROKERS), int(os.environ["REPLICAS"])),
        {
            "min.insync.replicas": os.environ["MIN_INSYNC"],
            "unclean.leader.election.enable": os.environ["UNCLEAN"],
        },
    )
else:
    serve(send=send, poll=poll, final=final, reset=producer.cache_clear)
