"""An HTTP server with two threads or two processes, and the locks that its handler can take."""

import fcntl
import os
import socket
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from wire import answer_bytes, body_of, call

Lock = threading.Lock
tried: dict[str, Any] = {}


@contextmanager
def try_lock(name: str) -> Iterator[bool]:
    lock = tried.setdefault(name, Lock())
    is_mine = lock.acquire(blocking=False)
    try:
        yield is_mine
    finally:
        if is_mine:
            lock.release()


@contextmanager
def lock_row(db: Any, name: str) -> Iterator[bool]:
    is_mine = db.change("insert into locks values (?) on conflict do nothing", [name])
    try:
        yield is_mine
    finally:
        if is_mine:
            db.change("delete from locks where name = ?", [name])


@contextmanager
def file_lock() -> Iterator[None]:
    with open(__file__) as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


@contextmanager
def transaction(db: Any, *begin: str) -> Iterator[None]:
    for statement in begin:
        db.change(statement)
    try:
        yield
    except Exception:
        db.change("rollback")
        raise
    db.change("commit")


def post(host: str, path: str, body: dict, key: str | None) -> None:
    status, _ = call(host, path, body, key)
    if status != 200:
        raise RuntimeError(f"{host} has answered {status}")


def work(server: socket.socket, handle: Callable[[Any, dict], int], db: Any) -> None:
    while True:
        with server.accept()[0] as peer:
            if request := peer.recv(65536):
                try:
                    status = handle(db, body_of(request))
                except Exception as error:  # noqa: BLE001
                    print(repr(error), file=sys.stderr)
                    status = 500
                peer.sendall(answer_bytes(status))


def serve(handle: Callable[[Any, dict], int], connect: Callable[[], Any], kind: str) -> None:
    server = socket.create_server(("", 8000))
    if kind == "threads":
        threading.Thread(target=work, args=(server, handle, connect())).start()
    elif os.fork() == 0:
        # The parent creates the database first.
        time.sleep(0.5)
    work(server, handle, connect())
