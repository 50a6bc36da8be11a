"""Consumes a queue of RabbitMQ. With HOLD=yes, it neither works on nor acknowledges what it takes
after a restart."""

import os
from pathlib import Path

import amqp

started = Path("started")
holds = started.exists() and os.environ["HOLD"] == "yes"
started.touch()


def work(message):
    if not holds:
        with open("done.jsonl", "ab") as done:
            done.write(message.body + b"\n")
        channel.basic_ack(message.delivery_tag)


with amqp.Connection("broker") as connection:
    channel = connection.channel()
    channel.auto_decode = False
    channel.basic_consume("orders", callback=work)
    while True:
        connection.drain_events()
