"""A producer and consumer of a durable queue. The broker's confirm acknowledges an `enqueue`."""

import os

import pika
from aftermath_client import Fail, serve

QUEUE = "orders"
PROPERTIES = pika.BasicProperties(delivery_mode=2 if os.environ["PERSISTENT"] == "true" else 1)
BROKER = pika.ConnectionParameters(os.environ["NODE_IP"], socket_timeout=0.5, heartbeat=0)

channel: pika.adapters.blocking_connection.BlockingChannel | None = None


def connect() -> pika.adapters.blocking_connection.BlockingChannel:
    global channel
    if channel is None:
        try:
            opened = pika.BlockingConnection(BROKER).channel()
            arguments = {"x-queue-type": os.environ["QUEUE_TYPE"]}
            opened.queue_declare(QUEUE, durable=True, arguments=arguments)
            opened.confirm_delivery()
        except (OSError, pika.exceptions.AMQPError) as error:
            raise Fail(repr(error)) from error  # no message was sent
        channel = opened
    return channel


def disconnect() -> None:
    global channel
    closing, channel = channel, None
    if closing is not None and closing.connection.is_open:
        closing.connection.close()


def enqueue(value: int) -> None:
    connect().basic_publish("", QUEUE, str(value), PROPERTIES, mandatory=True)


def dequeue(_: None) -> int | None:
    broker = connect()
    try:
        delivery, _properties, body = broker.basic_get(QUEUE)
    except (OSError, pika.exceptions.AMQPError) as error:
        disconnect()
        raise Fail(repr(error)) from error  # nothing was acknowledged, so nothing left the queue
    if delivery is None:
        return None
    # The message was delivered, whether or not the broker gets its acknowledgement.
    try:
        broker.basic_ack(delivery.delivery_tag)
    except (OSError, pika.exceptions.AMQPError):
        disconnect()
    return int(body)


def final(_: None) -> list[int]:
    values = []
    while (body := connect().basic_get(QUEUE, auto_ack=True)[2]) is not None:
        values.append(int(body))
    return values


serve(enqueue=enqueue, dequeue=dequeue, final=final, reset=disconnect)
