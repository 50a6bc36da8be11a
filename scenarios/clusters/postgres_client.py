"""Inserts rows in autocommit mode. libpq finds the primary, trying the client's own node first."""

import os
import threading
from typing import Any

import psycopg2
from aftermath_client import Fail, serve

HOSTS = dict.fromkeys([os.environ["NODE"], *os.environ["NODES"].split()])
CANCEL_AFTER_S = int(os.environ["CANCEL_AFTER_MS"]) / 1000
connection: Any = None


def connect() -> Any:
    global connection
    if connection is None:
        try:
            connection = psycopg2.connect(
                host=",".join(HOSTS), target_session_attrs="read-write", tcp_user_timeout=500
            )
        except psycopg2.OperationalError as error:
            raise Fail(error) from error  # no statement was sent
        connection.autocommit = True
    return connection


def disconnect() -> None:
    global connection
    old, connection = connection, None
    if old is not None:
        old.close()


def add(value: int) -> None:
    cursor = connect().cursor()
    query_timeout = threading.Timer(CANCEL_AFTER_S, cursor.connection.cancel)
    if CANCEL_AFTER_S:
        query_timeout.start()
    try:
        cursor.execute("insert into items values (%s)", [value])
    finally:
        query_timeout.cancel()


def final(_: None) -> list[int]:
    cursor = connect().cursor()
    cursor.execute("select value from items")
    return [value for (value,) in cursor]


serve(add=add, final=final, reset=disconnect)
