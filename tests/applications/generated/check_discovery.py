"""Checks the discovered outputs of generated shops. The exit code is 0 if the check passes.

    check_discovery.py PROGRAM OUT noise FIRST..END
    check_discovery.py PROGRAM OUT names FIRST..END
    check_discovery.py PROGRAM OUT tampering FIRST..END
    check_discovery.py PROGRAM OUT tampering SCENARIO.toml
    check_discovery.py PROGRAM OUT cost FIRST..END

A seed gives the same shop in `noise`, `names` and `tampering`. Each check is described in its file
in `discovery/`, which for `names` is `renaming.py`.
"""

import argparse
import os
import shutil
import sys
from pathlib import Path

from discovery import cost, noise, renaming, tampering
from discovery.command import Aftermath


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("program", help="the aftermath to test")
    parser.add_argument("out", type=Path, help="the folder for the programs and their results")
    parser.add_argument("check", choices=["noise", "names", "tampering", "cost"])
    parser.add_argument("subject", help="seeds, or a scenario whose [outputs] are then left out")
    parser.add_argument("--jobs", type=int, default=1, help="parallel runs; default: 1")
    parser.add_argument(
        "--cpu-limit", type=int, default=600, help="CPU seconds for each command; default: 600"
    )
    parser.add_argument(
        "--rows",
        type=int,
        default=100_000,
        help="seeded rows in each table, for `names` and `cost`; with 0, `names` seeds none",
    )
    parser.add_argument(
        "--cache",
        action="append",
        default=[],
        metavar="PLACE",
        help='a place that the scenario\'s program rebuilds, such as "keys price:*"; repeatable',
    )
    parser.add_argument("--list", action="store_true", help="only list a scenario's damages")
    return parser.parse_args()


def passes(arguments: argparse.Namespace) -> bool:
    # Each command runs in the folder of its scenario.
    program = os.path.abspath(shutil.which(arguments.program) or arguments.program)
    aftermath = Aftermath(program, arguments.jobs, arguments.cpu_limit)
    out = arguments.out.resolve()

    if arguments.check == "tampering" and arguments.subject.endswith(".toml"):
        scenario = Path(arguments.subject).resolve()
        if arguments.list:
            return tampering.list_damages(aftermath, out, scenario)
        return tampering.check_file(aftermath, out, scenario, arguments.cache)

    first, end = map(int, arguments.subject.split(".."))
    seeds = range(first, end)
    if not seeds:
        sys.exit(f"{arguments.subject} has no seeds")
    if arguments.check == "noise":
        return noise.check(aftermath, out, seeds)
    if arguments.check == "names":
        return renaming.check(aftermath, out, seeds, arguments.rows)
    if arguments.check == "tampering":
        return tampering.check(aftermath, out, seeds)
    return cost.check(aftermath, out, seeds, arguments.rows)


if __name__ == "__main__":
    sys.exit(0 if passes(parse_arguments()) else 1)
