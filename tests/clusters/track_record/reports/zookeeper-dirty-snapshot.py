#!/usr/bin/env python3
"""Kills a ZooKeeper server that has just won an election with an uncommitted write in its log.

The bug has shown if that server later serves a znode that the others do not have. In the control,
it takes no part in that election. See zookeeper-dirty-snapshot.md.
"""

from experiment import Trial, arguments, main, require
from process import kill_before
from zookeeper_server import LIBRARIES, Server, crash_with_uncommitted_write, start_all


def win_election_and_crash(trial: Trial, server: Server, voter: Server) -> None:
    # A new leader stores its proposed epoch after its snapshot, and before it tells any follower.
    server.start(kill_before("openat", server.files / "acceptedEpoch.tmp"))
    voter.start()
    call = server.process.await_injected_kill()
    voter.process.kill()
    require(server.process.lines("LEADING"), f"{server.name} did not win the election")
    trial.say(f"{server.name} wins an election, and is killed before {call}.")


def read_after_write(server: Server) -> list[str]:
    """Lists the znodes after a write through the same server, so the list cannot be stale."""
    with server.session() as session:
        session.create(f"/barrier-{server.name}")
        return [name for name in session.znodes() if not name.startswith("/barrier-")]


def experiment(trial: Trial) -> bool:
    server, others = crash_with_uncommitted_write(trial)
    if not trial.control:
        win_election_and_crash(trial, server, others[0])
    trial.say(f"It has {sorted(path.name for path in server.files.glob('snapshot.*'))}.")

    # Nobody may write until the server is back, or it would get a whole snapshot.
    start_all(others)
    server.start()
    server.await_serving()
    truncations = server.process.lines("Truncating log to get in sync")
    require(truncations, f"{server.name} was not told to truncate its log")
    trial.say(f"The other two elect a leader. {server.name} joins them, and logs:")
    for line in truncations[0], server.process.lines("Snapshot loaded")[-1]:
        trial.say("  " + line.split(" - ", maxsplit=1)[-1])

    views = {each.name: read_after_write(each) for each in (*others, server)}
    for name, znodes in views.items():
        trial.say(f"{name} serves {znodes}.")
    return any(znodes != views[server.name] for znodes in views.values())


if __name__ == "__main__":
    main(experiment, arguments(__doc__, LIBRARIES), "java", "strace")
