"""A connection to PostgreSQL, with the methods and the placeholders of the one to SQLite."""

import os
from collections.abc import Sequence
from typing import Any

import psycopg2


class Database:
    def __init__(self, _schema: str):
        connection = psycopg2.connect(os.environ["DATABASE_URL"])
        connection.autocommit = True
        self.cursor = connection.cursor()

    def change(self, statement: str, cells: Sequence[object] = ()) -> int:
        self.cursor.execute(statement.replace("?", "%s"), cells)
        return self.cursor.rowcount

    def value(self, query: str, cells: Sequence[object] = ()) -> Any:
        return self.cursor.fetchone()[0] if self.change(query, cells) else None
