"""A set as a Redis list. Each operation asks the Sentinel of this client's node for the master."""

import os
from typing import Any

import redis
from aftermath_client import Fail, serve

WAIT = int(os.environ["WAIT"])
# Plain connections, because redis.Redis may retry a write, and WAIT must follow on the same one.
connections: dict[tuple[str, int], redis.Connection] = {}


def connect(host: str, port: int) -> redis.Connection:
    if (host, port) not in connections:
        connections[host, port] = redis.Connection(host=host, port=port, socket_timeout=0.5)
    connections[host, port].connect()
    return connections[host, port]


def ask(connection: redis.Connection, *command: object) -> Any:
    connection.send_command(*command)
    return connection.read_response()


def disconnect() -> None:
    while connections:
        connections.popitem()[1].disconnect()


def find_master() -> redis.Connection:
    try:
        sentinel = connect(os.environ["NODE_IP"], 26379)
        host, port = ask(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "main")
        return connect(host.decode(), int(port))
    except redis.RedisError as error:
        disconnect()
        raise Fail(error) from error


def add(value: int) -> None:
    master = find_master()
    try:
        ask(master, "RPUSH", "values", value)
    except redis.ResponseError as error:  # READONLY or NOREPLICAS
        raise Fail(error) from error
    # The master has the write even if WAIT times out, so that is unknown and not a failure.
    if WAIT and ask(master, "WAIT", WAIT, 250) < WAIT:
        raise TimeoutError("too few replicas confirmed")


def final(_: None) -> list[int]:
    return [int(value) for value in ask(find_master(), "LRANGE", "values", 0, -1)]


serve(add=add, final=final, reset=disconnect)
