"""Inserts rows in autocommit mode, on the first writable server. The client's own node is first."""

import os
from typing import Any

import pymysql
from aftermath_client import Fail, serve

HOSTS = dict.fromkeys([os.environ["NODE"], *os.environ["NODES"].split()])
cursor: Any = None


def find_primary() -> Any:
    for host in HOSTS:
        try:
            candidate = pymysql.connect(
                host=host,
                user="app",
                password="app",
                ssl={"check_hostname": False},  # the default authentication needs TLS
                autocommit=True,
                connect_timeout=0.3,
                read_timeout=1,
            )
            if candidate.cursor().execute("select 1 where not @@super_read_only"):
                return candidate
            candidate.close()
        except pymysql.Error as error:
            print(host, error)
    raise Fail("no writable server")  # no insert was sent


def execute(statement: str, *values: int) -> list[int]:
    global cursor
    cursor = cursor or find_primary().cursor()
    cursor.execute(statement, values)
    return [value for (value,) in cursor]


def disconnect() -> None:
    global cursor
    old, cursor = cursor, None
    if old and old.connection.open:
        old.connection.close()


def add(value: int) -> None:
    execute("insert into app.items (value) values (%s)", value)


serve(add=add, final=lambda _: execute("select value from app.items"), reset=disconnect)
