"""Transactions in SQLite or PostgreSQL. In a statement, `{orders}` is the name of that table."""

import os
from collections.abc import Iterator
from contextlib import contextmanager

from settings import DESIGN, HERE, NAMES

QUOTED_NAMES = {plain: f'"{name}"' for plain, name in NAMES.items()}
SQLITE_FILE = "shop.db"


class Connection:
    def __init__(self, sqlite_file: str = SQLITE_FILE) -> None:
        if DESIGN.database == "sqlite":
            import sqlite3

            self.driver = sqlite3.connect(
                sqlite_file, timeout=30, isolation_level=None, check_same_thread=False
            )
            self.driver.executescript("pragma journal_mode = wal; pragma synchronous = full")
        else:
            import psycopg2

            self.driver = psycopg2.connect(os.environ["DATABASE_URL"])
            self.driver.autocommit = True

    def run(self, statement: str, *cells: object) -> tuple | None:
        """Returns the first row of the result, if there is one."""
        statement = statement.format_map(QUOTED_NAMES)
        if DESIGN.database == "postgres":
            statement = statement.replace("?", "%s")
        cursor = self.driver.cursor()
        cursor.execute(statement, cells)
        rows = cursor.fetchall() if cursor.description else []
        return rows[0] if rows else None

    def insert(self, table: str, row: dict[str, object], suffix: str = "") -> tuple | None:
        columns = ", ".join(QUOTED_NAMES[column] for column in row)
        marks = ", ".join("?" for _ in row)
        statement = f"insert into {QUOTED_NAMES[table]} ({columns}) values ({marks}) {suffix}"
        return self.run(statement, *row.values())

    def create_tables(self) -> None:
        with open(os.path.join(HERE, "schema.sql")) as file:
            script = f"begin; {file.read()} commit"
        if DESIGN.database == "sqlite":
            self.driver.executescript(script)
        else:
            self.driver.cursor().execute(script)


idle_connections: list[Connection] = []


@contextmanager
def connection() -> Iterator[Connection]:
    """Lends a connection. After an error it is closed, which rolls its transaction back."""
    try:
        db = idle_connections.pop()
    except IndexError:
        db = Connection()
    try:
        yield db
    except Exception:
        db.driver.close()
        raise
    idle_connections.append(db)


@contextmanager
def transaction() -> Iterator[Connection]:
    with connection() as db:
        db.run("begin immediate" if DESIGN.database == "sqlite" else "begin")
        yield db
        db.run("commit")


def prepare() -> None:
    """Gives SQLite its tables at the first start. PostgreSQL has them before the shop starts."""
    if DESIGN.database != "sqlite":
        return
    seeded_file = os.path.join(os.environ["RUN"], SQLITE_FILE)
    if os.path.exists(seeded_file) and not os.path.exists(SQLITE_FILE):
        import shutil

        shutil.move(seeded_file, SQLITE_FILE)
    with connection() as db:
        if not db.run("select 1 from sqlite_master"):
            db.create_tables()
