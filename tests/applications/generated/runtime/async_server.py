"""An HTTP server on asyncio, and the locks that its handler can take."""

import asyncio
import fcntl
import sys
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from typing import Any

from wire import answer_bytes, body_of, parse_reply, request_bytes

Lock = asyncio.Lock
taken: set[str] = set()
uses_pool = False


async def blocking(function: Callable[..., Any], *arguments: object) -> Any:
    """Calls a function in a thread of the pool, or else on the event loop, which it blocks."""
    if uses_pool:
        return await asyncio.to_thread(function, *arguments)
    return function(*arguments)


class AsyncDatabase:
    def __init__(self, db: Any):
        self.db = db

    async def change(self, *arguments: object) -> int:
        return await blocking(self.db.change, *arguments)

    async def value(self, *arguments: object) -> Any:
        return await blocking(self.db.value, *arguments)


@asynccontextmanager
async def try_lock(name: str) -> AsyncIterator[bool]:
    is_mine = name not in taken
    taken.add(name)
    try:
        yield is_mine
    finally:
        if is_mine:
            taken.remove(name)


@asynccontextmanager
async def lock_row(db: AsyncDatabase, name: str) -> AsyncIterator[bool]:
    is_mine = await db.change("insert into locks values (?) on conflict do nothing", [name]) > 0
    try:
        yield is_mine
    finally:
        if is_mine:
            await db.change("delete from locks where name = ?", [name])


@asynccontextmanager
async def file_lock() -> AsyncIterator[None]:
    with await blocking(open, __file__) as file:
        await blocking(fcntl.flock, file, fcntl.LOCK_EX)
        yield


@asynccontextmanager
async def transaction(db: AsyncDatabase, *begin: str) -> AsyncIterator[None]:
    for statement in begin:
        await db.change(statement)
    try:
        yield
    except Exception:
        await db.change("rollback")
        raise
    await db.change("commit")


async def post(host: str, path: str, body: dict, key: str | None) -> None:
    reader, writer = await asyncio.open_connection(host, 80)
    writer.write(request_bytes(path, body, key))
    status, _ = parse_reply(await reader.read())
    writer.close()
    if status != 200:
        raise RuntimeError(f"{host} has answered {status}")


def serve(
    handle: Callable[[AsyncDatabase, dict], Awaitable[int]], connect: Callable[[], Any], kind: str
) -> None:
    global uses_pool
    uses_pool = kind == "asyncio pool"
    idle = [AsyncDatabase(connect()) for _ in range(2)]

    async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if request := await reader.read(65536):
            db = idle.pop() if idle else AsyncDatabase(connect())
            try:
                status = await handle(db, body_of(request))
            except Exception as error:  # noqa: BLE001
                print(repr(error), file=sys.stderr)
                status = 500
            idle.append(db)
            writer.write(answer_bytes(status))
        writer.close()

    async def listen() -> None:
        server = await asyncio.start_server(respond, "0.0.0.0", 8000)
        await server.serve_forever()

    asyncio.run(listen())
