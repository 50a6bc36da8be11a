#!/usr/bin/env python3
"""Cuts the power of Redis as soon as WAITAOF has confirmed a write that preceded BGREWRITEAOF.

The bug has shown if that write is then gone. strace delays the sync of the append-only file, as a
slow disk would. The control has the same delay, and no rewrite. See redis-rewrite-waitaof.md.
"""

import socket
import time
from collections.abc import Sequence
from pathlib import Path

from disk import Disk
from experiment import Trial, arguments, main, require, wait_until
from process import Process, inject

PORT = 6379
Reply = str | None | list["Reply"]


class Client:
    def __init__(self, trial: Trial) -> None:
        self.connection = trial.cleanup.enter_context(socket.create_connection(("127.0.0.1", PORT), 30))
        self.replies = trial.cleanup.enter_context(self.connection.makefile(newline="\r\n"))

    def pipeline(self, *commands: str) -> list[Reply]:
        self.connection.sendall("".join(f"{command}\r\n" for command in commands).encode())
        return [self.reply() for _ in commands]

    def reply(self) -> Reply:
        line = self.replies.readline().strip()
        require(line and line[0] != "-", f"the server answered {line or 'nothing'}")
        kind, text = line[0], line[1:]
        if kind == "*":
            return [self.reply() for _ in range(int(text))]
        if kind == "$":
            return None if text == "-1" else self.replies.readline().strip()
        return text


def start(trial: Trial, disk: Disk, fault: Sequence[str] = ()) -> Process:
    options = ["--bind", "127.0.0.1", "--port", str(PORT), "--dir", str(disk.path)]
    options += ["--appendonly", "yes", "--appendfsync", "everysec"]
    server = Process(trial, "redis", [trial.options.server, *options], fault)
    wait_until(lambda: server.exited() or server.lines("Ready to accept"), "the server was ready")
    return server


def restart(trial: Trial, disk: Disk, old_file: Path) -> None:
    """Starts the server after the power loss, and repairs the old file if that is needed."""
    server = start(trial, disk)
    # ext4 may have stored the new length of the file, and not its new data.
    if server.exited() and server.lines("Bad file format"):
        content = old_file.read_bytes()
        intact = content.rstrip(b"\0")
        trial.say('The server does not start: "Bad file format reading the append only file".')
        zeros = len(content) - len(intact)
        trial.say(f"{old_file.name} ends in {zeros} zero bytes, which the script cuts off.")
        old_file.write_bytes(intact)
        server = start(trial, disk)
    server.require_running()


def experiment(trial: Trial) -> bool:
    disk = Disk(trial)
    old_file = disk.path / "appendonlydir/appendonly.aof.1.incr.aof"
    delay_ms = trial.options.sync_delay
    slow_sync = inject("fdatasync", f"delay_enter={delay_ms}ms:when=2+", old_file) if delay_ms else []
    server = start(trial, disk, slow_sync)
    server.require_running()
    disk.sync()

    # After this first sync, which is not delayed, the server begins no other for a second.
    client = Client(trial)
    client.pipeline("SET first 1", "WAITAOF 1 0 0")
    rewrite = [] if trial.control else ["BGREWRITEAOF"]
    commands = ["SET second 2", *rewrite, "WAITAOF 1 0 0"]
    began = time.monotonic()
    confirmation = client.pipeline(*commands)[-1]
    took_ms = (time.monotonic() - began) * 1000
    server.kill()
    disk.lose_power()
    require(confirmation == ["1", "0"], f"WAITAOF answered {confirmation}")
    trial.say(f"A sync is delayed by {delay_ms} ms. The client sends {commands}.")
    trial.say(f"WAITAOF confirms the local sync after {took_ms:.0f} ms, and the server loses power.")

    restart(trial, disk, old_file)
    first, second = Client(trial).pipeline("GET first", "GET second")
    trial.say(f"After a restart, first is {first or 'missing'} and second is {second or 'missing'}.")
    require(first == "1", "the server has also lost a write from before the rewrite")
    return second is None


if __name__ == "__main__":
    parser = arguments(__doc__, "the program redis-server")
    parser.add_argument(
        "--sync-delay",
        type=int,
        default=500,
        metavar="MS",
        help="the delay of a sync; with 0, the server runs without strace (default: 500)",
    )
    main(experiment, parser, "strace", "mkfs.ext4")
