"""A connection to SQLite. Each statement outside a transaction commits, with one sync."""

import sqlite3
from collections.abc import Sequence
from typing import Any


class Database:
    def __init__(self, schema: str):
        self.connection = sqlite3.connect("app.db", isolation_level=None, check_same_thread=False)
        pragmas = "pragma journal_mode = wal; pragma synchronous = full;"
        self.connection.executescript(pragmas + schema)

    def change(self, statement: str, cells: Sequence[object] = ()) -> int:
        """Returns the number of changed rows."""
        return self.connection.execute(statement, cells).rowcount

    def value(self, query: str, cells: Sequence[object] = ()) -> Any:
        """Returns the first cell of the first row, or `None` if there is no row."""
        rows = self.connection.execute(query, cells).fetchall()
        return rows[0][0] if rows else None
