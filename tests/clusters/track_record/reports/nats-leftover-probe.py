#!/usr/bin/env python3
"""Kills nats-server while it tests whether its store is writable, and restarts it.

The bug has shown if /healthz then fails after each of two restarts. The control kills the server
when it has finished starting. See nats-leftover-probe.md.
"""

from collections.abc import Sequence

from experiment import Trial, arguments, main, require, wait_until
from process import Process, kill_before
from web import request

PORT = 8222


def start(trial: Trial, fault: Sequence[str] = ()) -> Process:
    options = ["--jetstream", "--store_dir", "store", "--addr", "127.0.0.1", "--http_port", str(PORT)]
    return Process(trial, "nats", [trial.options.server, *options], fault)


def start_until_ready(trial: Trial) -> Process:
    server = start(trial)
    wait_until(lambda: server.exited() or server.lines("Server is ready"), "the server was ready")
    server.require_running()
    return server


def fails_health_check(trial: Trial, queries: Sequence[str] = ()) -> bool:
    """Starts the server once. The answers to further `queries` are only printed."""
    server = start_until_ready(trial)
    status, answer = request(PORT, "/healthz")
    trial.say(f"After a restart, /healthz answers {status} {answer}")
    for query in queries:
        trial.say(f"  /healthz?{query} answers {request(PORT, f'/healthz?{query}')[0]}.")
    server.kill()
    require(status == 200 or "_test_" in answer, "the health check fails for another reason")
    return status != 200


def experiment(trial: Trial) -> bool:
    # The server tests only a store that exists already, so the first start must create it.
    store = trial.folder / "store/jetstream"
    start_until_ready(trial).kill()

    if trial.control:
        start_until_ready(trial).kill()
        trial.say("The server is killed when it is ready.")
    else:
        call = start(trial, kill_before("unlinkat")).await_injected_kill()
        require("_test_" in call, f"the server was killed at another call: {call}")
        trial.say(f"The server is killed before {call}.")
    trial.say(f"Its store has {sorted(path.name for path in store.iterdir())}.")

    queries = "js-server-only=true", "js-enabled-only=true"
    if not (fails_health_check(trial) and fails_health_check(trial, queries)):
        return False
    for leftover in store.glob("_test_*"):
        leftover.unlink()
    trial.say("The script deletes the file.")
    require(not fails_health_check(trial), "the health check also fails without the file")
    return True


if __name__ == "__main__":
    main(experiment, arguments(__doc__, "the program nats-server"), "strace")
