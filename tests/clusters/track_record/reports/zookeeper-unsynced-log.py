#!/usr/bin/env python3
"""Kills ZooKeeper before it syncs its log, restarts it, and later cuts its power.

The bug has shown if the server then refuses to start. The control syncs the old log after the
crash. See zookeeper-unsynced-log.md.
"""

import time
from pathlib import Path

from disk import Disk, sync
from experiment import Trial, arguments, main, require
from process import kill_before
from zookeeper_server import LIBRARIES, Server

ERROR = "Committed proposal cached out of order"


def experiment(trial: Trial) -> bool:
    disk = Disk(trial)
    server = Server(trial, 1, 1, disk.path)
    old_log = server.files / "log.1"

    # The server syncs its log for the session, for /before and then for /unsynced.
    server.start(kill_before("fdatasync", old_log, nth=3))
    server.await_serving()
    with server.session() as session:
        session.create("/before")
        # All earlier files are now on the disk, as they are in a server that has run for long.
        disk.sync()
        session.begin_create("/unsynced")
        trial.say(f"The server is killed before {server.process.await_injected_kill()}.")
    if trial.control:
        sync(old_log)
        trial.say("The script syncs that log.")

    server.start()
    server.await_serving()
    with server.session() as session:
        session.create("/after")
        acknowledged = session.znodes()
    require("/unsynced" in acknowledged, "the kill came before the write to the log")
    trial.say(f"After a restart and another write, it serves {acknowledged}.")

    time.sleep(trial.options.delay)
    server.process.kill()
    disk.lose_power()
    expire = int(Path("/proc/sys/vm/dirty_expire_centisecs").read_text())
    trial.say(f"It loses power {trial.options.delay:g} s later (vm.dirty_expire_centisecs = {expire}).")
    trial.say(f"/unsynced is {'in' if server.has_logged('/unsynced') else 'missing from'} the logs.")

    if server.refuses_to_start(ERROR):
        return True
    with server.session() as session:
        recovered = session.znodes()
    trial.say(f"It starts, and serves {recovered}.")
    # A version that does not check for gaps starts, and lacks a znode that it has served.
    return recovered != acknowledged


if __name__ == "__main__":
    parser = arguments(__doc__, LIBRARIES)
    parser.add_argument(
        "--delay", type=float, default=0, help="seconds from the restart to the power loss (default: 0)"
    )
    main(experiment, parser, "java", "strace", "mkfs.ext4")
