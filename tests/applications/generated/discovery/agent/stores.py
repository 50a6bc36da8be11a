"""Reads and changes SQLite files, PostgreSQL, Redis and plain files, all as places with rows.

A place is a table, the keys with one prefix, or the files whose paths differ only in their ids. A
row is identified by its primary key, its key or its path. A table without a primary key gets
SQLite's rowid, or the whole row in PostgreSQL.
"""

import json
import os
import re
import sqlite3
from abc import ABC, abstractmethod
from collections.abc import Iterable
from contextlib import closing
from pathlib import Path
from typing import Any

from redis_client import redis

Row = dict[str, Any]
# The rows of a place by their keys. A key is a JSON list.
Rows = dict[str, Row]


class Place(ABC):
    # Such as "table orders" or "files uploads/*.txt".
    name: str
    # The columns that make the key of a row.
    key_columns: list[str]

    @abstractmethod
    def read(self) -> list[Row]: ...

    @abstractmethod
    def replace(self, old: Row | None, new: Row | None) -> None:
        """Inserts a row if there is no old one, and removes it if there is no new one."""

    def key_of(self, row: Row) -> str:
        return json.dumps([row[column] for column in self.key_columns])

    def rows(self) -> Rows:
        return {self.key_of(row): row for row in self.read()}

    def id_of(self, row: Row) -> Any:
        """The value by which other rows refer to this one, or `None` if it takes several."""
        return row[self.key_columns[0]] if len(self.key_columns) == 1 else None


class SqliteTable(Place):
    def __init__(self, file: Path, table: str) -> None:
        self.name = f"table {table} of {file.name}"
        self.file = file
        self.table = f'"{table}"'
        keys = query_sqlite(file, "select name from pragma_table_info(?) where pk > 0", table)
        self.key_columns = [key["name"] for key in keys] or ["_rowid_"]

    def read(self) -> list[Row]:
        rowid = "_rowid_ as _rowid_, " if self.key_columns == ["_rowid_"] else ""
        return query_sqlite(self.file, f"select {rowid}* from {self.table}")

    def replace(self, old: Row | None, new: Row | None) -> None:
        if old:
            condition = " and ".join(f'"{column}" is ?' for column in self.key_columns)
            key = [old[column] for column in self.key_columns]
        if old and new:
            settings = ", ".join(f'"{column}" = ?' for column in new)
            statement = f"update {self.table} set {settings} where {condition}"
            query_sqlite(self.file, statement, *new.values(), *key)
        elif old:
            query_sqlite(self.file, f"delete from {self.table} where {condition}", *key)
        elif new:
            columns = ", ".join(f'"{column}"' for column in new)
            statement = f"insert into {self.table} ({columns}) values ({', '.join('?' * len(new))})"
            query_sqlite(self.file, statement, *new.values())


def query_sqlite(file: Path, statement: str, *cells: Any) -> list[Row]:
    """A blob is `{"hex": …}` in cells and in rows, because a dump is saved as JSON."""
    values = [bytes.fromhex(cell["hex"]) if isinstance(cell, dict) else cell for cell in cells]
    with closing(sqlite3.connect(file, isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        rows = [dict(row) for row in db.execute(statement, values)]
    for row in rows:
        row |= {name: {"hex": cell.hex()} for name, cell in row.items() if isinstance(cell, bytes)}
    return rows


class PostgresTable(Place):
    def __init__(self, cursor: Any, table: str, primary_key: list[str] | None) -> None:
        self.name = f"table {table}"
        self.cursor = cursor
        self.table = table
        self.key_columns = primary_key or []

    def key_of(self, row: Row) -> str:
        return super().key_of(row) if self.key_columns else json.dumps(list(row.values()))

    def read(self) -> list[Row]:
        self.cursor.execute(f"select to_jsonb(t.*) from only {self.table} t")
        return [row for (row,) in self.cursor]

    def replace(self, old: Row | None, new: Row | None) -> None:
        self.cursor.execute("begin")
        # Foreign keys and triggers would refuse the damage, or spread it.
        self.cursor.execute("set local session_replication_role = replica")
        if old:
            key = {column: old[column] for column in self.key_columns or old}
            statement = f"delete from only {self.table} t where to_jsonb(t.*) @> %s"
            self.cursor.execute(statement, [json.dumps(key)])
        if new:
            row = f"select * from jsonb_populate_record(null::{self.table}, %s)"
            statement = f"insert into {self.table} overriding system value {row}"
            self.cursor.execute(statement, [json.dumps(new)])
        self.cursor.execute("commit")


def postgres_tables() -> list[Place]:
    import psycopg2

    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    connection.autocommit = True
    cursor = connection.cursor()
    cursor.execute("""
        select relid::regclass::text, (
            select array_agg(attname::text) from pg_index
            join pg_attribute on attrelid = indrelid and attnum = any(indkey)
            where indrelid = relid and indisprimary)
        from pg_stat_user_tables""")
    return [PostgresTable(cursor, table, key) for table, key in cursor.fetchall()]


class RedisKeys(Place):
    """A string has its `value`, and any other type its `dump`. Lifetimes are not compared."""

    def __init__(self, pattern: str) -> None:
        self.name = f"keys {pattern}"
        self.pattern = pattern
        self.key_columns = ["key"]

    def read(self) -> list[Row]:
        rows = []
        for key in redis_keys():
            if key_pattern(key) != self.pattern:
                continue
            if redis("TYPE", key) == b"string":
                rows.append({"key": key, "value": redis("GET", key).decode("latin-1")})
            else:
                rows.append({"key": key, "dump": {"hex": redis("DUMP", key).hex()}})
        return rows

    def replace(self, old: Row | None, new: Row | None) -> None:
        if old and not new:
            redis("DEL", old["key"])
        elif new and "value" in new:
            redis("SET", new["key"], new["value"].encode("latin-1"), "KEEPTTL")
        elif new:
            lifetime = max(0, redis("PTTL", new["key"]))
            redis("RESTORE", new["key"], lifetime, bytes.fromhex(new["dump"]["hex"]), "REPLACE")

    def id_of(self, row: Row) -> str:
        return row["key"].rpartition(":")[2]


def redis_keys() -> list[str]:
    return sorted(key.decode() for key in redis("KEYS", "*"))


def key_pattern(key: str) -> str:
    prefix, colon, _ = key.rpartition(":")
    return without_ids(prefix) + ":*" if colon else without_ids(key)


class Files(Place):
    def __init__(self, pattern: str, paths: list[Path]) -> None:
        self.name = f"files {pattern}"
        self.paths = paths
        self.key_columns = ["path"]

    def read(self) -> list[Row]:
        return [{"path": str(path), "text": text_of(path)} for path in self.paths]

    def replace(self, old: Row | None, new: Row | None) -> None:
        if new:
            Path(new["path"]).parent.mkdir(parents=True, exist_ok=True)
            Path(new["path"]).write_bytes(new["text"].encode("latin-1"))
        elif old:
            Path(old["path"]).unlink()

    def id_of(self, row: Row) -> str:
        return Path(row["path"]).stem


def text_of(path: Path) -> str:
    """The whole content takes the place of a hash, because undoing an update needs it."""
    return path.read_bytes().decode("latin-1")


def without_ids(name: str) -> str:
    """Replaces each word with a digit: "uploads/3f2a.txt" becomes "uploads/*.txt"."""
    return re.sub(r"[A-Za-z0-9]*[0-9][A-Za-z0-9]*", "*", name)


def is_sqlite(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(16) == b"SQLite format 3\0"


def places_in_files() -> list[Place]:
    """The tables and the other files in this node's folder, and in the one that nodes share."""
    paths = [*Path().rglob("*"), *Path(os.environ["RUN"]).rglob("*")]
    paths = sorted(path for path in paths if path.is_file())
    places: list[Place] = []
    of_databases = set()
    for file in filter(is_sqlite, paths):
        of_databases |= {f"{file}{suffix}" for suffix in ("", "-wal", "-shm", "-journal")}
        listing = "select name from sqlite_master where type = 'table' and name not glob 'sqlite_*'"
        places += [SqliteTable(file, table["name"]) for table in query_sqlite(file, listing)]
    by_pattern: dict[str, list[Path]] = {}
    for path in paths:
        if str(path) not in of_databases:
            by_pattern.setdefault(without_ids(str(path)), []).append(path)
    return places + [Files(pattern, own) for pattern, own in by_pattern.items()]


def find_places(earlier_names: Iterable[str] = ()) -> dict[str, Place]:
    """All places, also the keys and files among `earlier_names` of which none is left."""
    places = places_in_files()
    if os.environ.get("DATABASE_URL", "").startswith("postgres"):
        places += postgres_tables()
    if "REDIS_HOST" in os.environ:
        places += [RedisKeys(key_pattern(key)) for key in redis_keys()]
    by_name = {place.name: place for place in places}
    for name in earlier_names:
        kind, _, pattern = name.partition(" ")
        if kind == "keys":
            by_name.setdefault(name, RedisKeys(pattern))
        elif kind == "files":
            by_name.setdefault(name, Files(pattern, []))
    return dict(sorted(by_name.items()))
