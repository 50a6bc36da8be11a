#!/usr/bin/env python3
"""Repeats a finding of a sweep without aftermath: in real time, on loopback and with a signal.

It starts the scenario's server, producer and worker, and enqueues three jobs. The worker's
connections pass through a proxy, which kills it at the given message, from the second job on. The
worker is restarted, and the last line says how often each job has called the bank.
"""

import argparse
import asyncio
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import tomllib
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.request import urlopen

HOST = "127.0.0.1"
JOBS = (1, 2, 3)
# Redis's replies to a blocking command that has timed out, in both versions of its protocol.
EMPTY_REPLIES = (b"*-1\r\n", b"$-1\r\n", b"_\r\n")
NOBODY = 65534
LATE_S = 0.05


def free_port() -> int:
    with socket.create_server((HOST, 0)) as listener:
        return int(listener.getsockname()[1])


async def wait_for_port(port: int) -> None:
    for _ in range(600):
        with suppress(OSError), socket.create_connection((HOST, port)):
            return
        await asyncio.sleep(0.1)
    sys.exit(f"error: nothing listens on port {port} after a minute")


def redis_keys(port: int) -> list[str]:
    keys = subprocess.check_output(["redis-cli", "-h", HOST, "-p", str(port), "--scan"], text=True)
    return sorted(keys.split())


def family(pid: int) -> list[int]:
    """Returns a process and its descendants. A process group would miss RQ's work horse."""
    members = [pid]
    for children in Path(f"/proc/{pid}/task").glob("*/children"):
        with suppress(OSError):
            for child in children.read_text().split():
                members += family(int(child))
    return members


def kill(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        for pid in family(process.pid):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        process.wait()


def reset(connection: asyncio.StreamWriter) -> None:
    without_lingering = struct.pack("ii", 1, 0)
    connection.get_extra_info("socket").setsockopt(
        socket.SOL_SOCKET, socket.SO_LINGER, without_lingering
    )
    connection.transport.abort()


class Experiment:
    def __init__(self, options: argparse.Namespace, folder: str, cleanup: ExitStack) -> None:
        self.options = options
        self.folder = folder
        self.cleanup = cleanup
        self.scenario = tomllib.loads(options.scenario.read_text())
        self.calls: list[int] = []
        self.victim: subprocess.Popen[bytes] | None = None
        self.killed = asyncio.Event()
        self.request_to_lose: str | None = None

    def spawn(
        self, command: list[str], variables: dict[str, str] | None = None, user: int | None = None
    ) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(
            command, cwd=self.folder, env=variables, user=user, stdout=sys.stderr
        )
        self.cleanup.callback(kill, process)
        return process

    def start_server(self, port: int) -> tuple[str, str]:
        """Returns the variable that names the server, and its value with `{}` for the port."""
        if self.scenario["servers"].get("broker") == "redis":
            self.spawn(["redis-server", "--bind", HOST, "--port", str(port)])
            return "REDIS_URL", f"redis://{HOST}:{{}}/0"
        programs = subprocess.check_output(["pg_config", "--bindir"], text=True).strip()
        # PostgreSQL rejects root.
        user = NOBODY if os.getuid() == 0 else None
        if user:
            os.chown(self.folder, user, -1)
        self.spawn([f"{programs}/initdb", "-Ddata", "-Upostgres", "--no-sync"], user=user).wait()
        self.spawn([f"{programs}/postgres", "-Ddata", "-k.", f"-h{HOST}", f"-p{port}"], user=user)
        return "DATABASE_URL", f"postgresql://postgres@{HOST}:{{}}/postgres"

    def start_role(self, role: str, addresses: dict[str, str]) -> subprocess.Popen[bytes]:
        here = self.options.scenario.resolve().parent
        start = next(node["start"] for node in self.scenario["nodes"] if node["role"] == role)
        variables = {
            "HERE": str(here),
            "IP": HOST,
            "PATH": f"{here}/.tools/bin:{os.environ['PATH']}",
        }
        variables |= self.scenario["vars"]
        variables |= dict(pair.split("=", 1) for pair in self.options.var)
        return self.spawn(["sh", "-c", start], variables | addresses)

    async def bank(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with suppress(asyncio.IncompleteReadError, ConnectionError):
            await reader.readuntil(b"\r\n\r\n")
            self.calls.append(json.loads(await reader.readuntil(b"}"))["n"])
            writer.write(b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n")
        writer.close()

    async def send_signal(self, victim: subprocess.Popen[bytes]) -> None:
        """Returns when the fatal reply may go on to the worker."""
        offset = self.options.term
        if offset is None:
            kill(victim)
        elif offset < 0:
            victim.terminate()
            await asyncio.sleep(-offset)
        else:
            asyncio.get_running_loop().call_later(offset, victim.terminate)

    def loses(self, request: bytes) -> bool:
        """Whether this request is the one that `--lose` keeps from the server."""
        if self.request_to_lose and re.search(self.request_to_lose.encode(), request, re.DOTALL):
            self.request_to_lose = None
            return True
        return False

    async def relay(
        self, port: int, from_worker: asyncio.StreamReader, to_worker: asyncio.StreamWriter
    ) -> None:
        """Relays one connection. Whatever the worker has sent before its death still arrives."""
        from_server, to_server = await asyncio.open_connection(HOST, port)
        awaits_fatal_reply = False
        awaits_late_reply = False

        async def relay_requests() -> None:
            nonlocal awaits_fatal_reply, awaits_late_reply
            with suppress(ConnectionError):
                while request := await from_worker.read(1 << 16):
                    if self.loses(request):
                        reset(to_worker)
                        break
                    fatal = self.options.request
                    if fatal and re.search(fatal.encode(), request, re.DOTALL):
                        awaits_fatal_reply = True
                    late = self.options.late
                    awaits_late_reply = bool(late and re.search(late.encode(), request, re.DOTALL))
                    to_server.write(request)
                to_server.write_eof()

        requests = asyncio.create_task(relay_requests())
        with suppress(ConnectionError):
            while reply := await from_server.read(1 << 16):
                if awaits_late_reply and self.killed.is_set():
                    await asyncio.sleep(LATE_S)
                if awaits_fatal_reply and self.victim and reply not in EMPTY_REPLIES:
                    victim = self.victim
                    self.victim = None
                    await self.send_signal(victim)
                    self.killed.set()
                awaits_fatal_reply = False
                to_worker.write(reply)
        to_worker.close()
        await requests
        to_server.close()

    async def proxy(self, port: int) -> int:
        server = await asyncio.start_server(
            lambda reader, writer: self.relay(port, reader, writer), HOST
        )
        return int(server.sockets[0].getsockname()[1])

    async def first_call(self) -> None:
        while not self.calls:
            await asyncio.sleep(0.1)

    async def run(self) -> None:
        server_port = free_port()
        variable, url = self.start_server(server_port)
        await wait_for_port(server_port)
        bank_port = free_port()
        await asyncio.start_server(self.bank, HOST, bank_port)
        producer_port = free_port()
        self.start_role(
            "producer", {variable: url.format(server_port), "PRODUCER_PORT": str(producer_port)}
        )
        await wait_for_port(producer_port)
        addresses = {
            variable: url.format(await self.proxy(server_port)),
            "BANK_URL": f"http://{HOST}:{await self.proxy(bank_port)}",
        }
        worker = self.start_role("worker", addresses)

        await enqueue(producer_port, JOBS[0])
        await asyncio.wait_for(self.first_call(), 60)
        await asyncio.sleep(3)  # The worker finishes the first job.
        if self.options.request:
            self.victim = worker
            await enqueue(producer_port, JOBS[1])
            await asyncio.wait_for(self.killed.wait(), 60)
            await asyncio.to_thread(worker.wait, 10)  # After SIGTERM, it has to exit by itself.
            self.request_to_lose = self.options.lose
            self.start_role("worker", addresses)
        else:
            self.request_to_lose = self.options.lose
            await enqueue(producer_port, JOBS[1])
        await enqueue(producer_port, JOBS[2])
        await asyncio.sleep(int(self.scenario["drain_within"].removesuffix("s")))

        if self.request_to_lose:
            sys.exit("error: the worker has made no request that matches --lose")
        if variable == "REDIS_URL":
            print("keys in Redis:", *redis_keys(server_port))
        print("calls of each job:", *(self.calls.count(job) for job in JOBS))


async def enqueue(port: int, job: int) -> None:
    response = await asyncio.to_thread(urlopen, f"http://{HOST}:{port}/{job}", b"")
    response.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenario", type=Path)
    parser.add_argument(
        "request",
        nargs="?",
        help="a regular expression; the worker dies as the reply to such a request arrives",
    )
    parser.add_argument(
        "--term",
        type=float,
        metavar="SECONDS",
        help="send SIGTERM instead of SIGKILL, this long after the reply, or before it if negative",
    )
    parser.add_argument(
        "--late",
        metavar="REQUEST",
        help="from the fatal reply on, delay the replies to such requests by 50 ms",
    )
    parser.add_argument(
        "--lose",
        metavar="REQUEST",
        help="drop one such request and reset its connection; after the restart, if there is one",
    )
    parser.add_argument("--var", action="append", default=[], metavar="NAME=VALUE")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, ExitStack() as cleanup:
        asyncio.run(Experiment(options, folder, cleanup).run())


main()
