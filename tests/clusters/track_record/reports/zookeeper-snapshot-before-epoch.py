#!/usr/bin/env python3
"""Kills a ZooKeeper follower between storing its leader's snapshot and storing the new epoch.

The bug has shown if the follower then refuses to start. The control kills it a moment later, when
it has written currentEpoch.tmp. See zookeeper-snapshot-before-epoch.md.
"""

from experiment import Trial, arguments, main, require
from process import kill_before
from zookeeper_server import LIBRARIES, crash_with_uncommitted_write, start_all

ERROR = "is older than the last zxid"


def experiment(trial: Trial) -> bool:
    # A server whose log has a write that the next epoch lacks gets a whole snapshot when it returns.
    server, others = crash_with_uncommitted_write(trial)
    start_all(others)
    with others[0].session() as session:
        session.create("/later")
    trial.say("The other two start, and write /later in a new epoch.")

    calls = "/^rename" if trial.control else "openat"
    server.start(kill_before(calls, server.files / "currentEpoch.tmp"))
    call = server.process.await_injected_kill()
    require(server.process.lines("Getting a snapshot from leader"), f"{server.name} got no snapshot")
    trial.say(f"{server.name} starts, gets a snapshot, and is killed before {call}.")
    snapshots = sorted(path.name for path in server.files.glob("snapshot.*"))
    epoch = (server.files / "currentEpoch").read_text()
    trial.say(f"It has {snapshots}, and its currentEpoch is {epoch}.")

    if server.refuses_to_start(ERROR):
        return True
    with server.session() as session:
        trial.say(f"It starts, and serves {session.znodes()}.")
    return False


if __name__ == "__main__":
    main(experiment, arguments(__doc__, LIBRARIES), "java", "strace")
