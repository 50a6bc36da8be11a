"""Prints `--case=NAME` for those cases of a scenario that one seed can judge, or for the others.

    cases.py FILE every-run    the cases whose expectations apply to each run
    cases.py FILE some-runs    the cases that expect something of the runs together
    cases.py FILE all          both kinds
"""

import argparse
import tomllib
from pathlib import Path
from typing import Any

# The keys below `expect` that one run cannot decide, as in `max.lost.min = 1`.
STATISTICS = {"broken_runs", "max", "mean", "min"}


def needs_several_runs(table: dict[str, Any]) -> bool:
    return not STATISTICS.isdisjoint(table.get("expect", {}))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("group", choices=["every-run", "some-runs", "all"])
    options = parser.parse_args()
    scenario = tomllib.loads(options.file.read_text())
    for case in scenario["case"]:
        is_several = needs_several_runs(scenario) or needs_several_runs(case)
        if options.group == "all" or is_several == (options.group == "some-runs"):
            print(f"--case={case['name']}")


if __name__ == "__main__":
    main()
