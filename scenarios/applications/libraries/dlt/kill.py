"""Repeats a finding of a sweep of dlt without aftermath: in real time and with SIGKILL.

One process loads the first order. The next one dies just before the given file operation, as it
loads the second. A third order arrives, and three more processes run in turn. The last line says
how many rows each order has. Run this with the Python in .tools/bin.
"""

import argparse
import json
import multiprocessing
import os
import re
import signal
import sys
import tempfile
import tomllib
from collections.abc import Callable
from contextlib import chdir
from pathlib import Path

import load

INBOX = Path("inbox")
ORDERS = (1, 2, 3)
RESTARTS = 3


def die_before_last(operations: list[str]) -> None:
    """Watches Python's audit events, which come before their calls, so dlt needs no change."""
    awaited = list(operations)

    def hook(event: str, arguments: tuple[object, ...]) -> None:
        paths = [argument for argument in arguments if isinstance(argument, str)]
        if re.search(awaited[0], " ".join([event, *paths])):
            if len(awaited) == 1:
                os.kill(os.getpid(), signal.SIGKILL)
            awaited.pop(0)

    sys.addaudithook(hook)


def in_process(work: Callable[..., None], operations: list[str] | None = None) -> int | None:
    """Opens the pipeline in a new process, does the work there, and returns the exit code."""

    def child() -> None:
        pipeline = load.open_pipeline()
        if operations:
            die_before_last(operations)
        work(pipeline, INBOX)

    process = multiprocessing.get_context("fork").Process(target=child)
    process.start()
    process.join()
    return process.exitcode


def experiment(operations: list[str], work: Callable[..., None], abort: bool) -> None:
    INBOX.mkdir()
    (INBOX / str(ORDERS[0])).touch()
    if in_process(work) != 0:
        sys.exit("error: the first order was not loaded")
    (INBOX / str(ORDERS[1])).touch()
    if in_process(work, operations) != -signal.SIGKILL:
        sys.exit("error: the process did not make these operations")
    if abort:
        in_process(lambda pipeline, _inbox: pipeline.abort_packages())
    (INBOX / str(ORDERS[2])).touch()
    print("exit codes of the restarts:", *[in_process(work) for _ in range(RESTARTS)])

    files = Path("lake/shop/orders").glob("*.jsonl")
    rows = [json.loads(line)["n"] for file in files for line in file.read_text().splitlines()]
    print("rows of each order:", *(rows.count(order) for order in ORDERS))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "operations",
        nargs="+",
        help="regular expressions for audit events with their paths, such as 'os.rename FROM TO'; "
        "they must match in this order, and the process dies at the last",
    )
    parser.add_argument(
        "--one-run", action="store_true", help="call `pipeline.run` only once in each process"
    )
    parser.add_argument("--abort", action="store_true", help="call `abort_packages` after the kill")
    options = parser.parse_args()
    os.environ.update(tomllib.loads(Path(__file__).with_name("dlt.toml").read_text())["vars"])
    work = load.run if options.one_run else load.catch_up
    with tempfile.TemporaryDirectory() as folder, chdir(folder):
        os.environ["DLT_DATA_DIR"] = str(Path(folder, "settings"))
        experiment(options.operations, work, options.abort)


main()
