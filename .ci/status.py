"""Reads and writes .ci/status.tsv, which has the latest result of every step.

Only `show`, `check`, `sync` and `release` are meant to be typed. The scripts use the others.
"""

import argparse
import fcntl
import os
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import astuple, dataclass, fields
from datetime import UTC, datetime
from pathlib import Path

import changes

ROOT = Path(__file__).resolve().parents[1]
SCRIPTS = ["run", "wide", "bench"]
# The results in the order in which their steps are due.
RESULTS = ["red", "unrun", "green"]
# The time that is assumed for a step that has no stored time of the wanted size.
UNKNOWN_SECONDS = {"short": 300, "full": 1800}
OLDEST_SHOWN = 3
# Only the full size of these steps tests and installs the build that users get.
FULL_FOR_RELEASE = ["install-git", "install-package", "release-tests"]


@dataclass
class Row:
    script: str
    step: str
    result: str = "unrun"
    size: str = "-"
    commit: str = "-"
    version: str = "-"
    # When the step ended, in UTC.
    ended: str = "-"
    seconds: int = 0
    cpu_seconds: int = 0
    next_seed: int = 0
    note: str = "-"

    @property
    def name(self) -> str:
        return f".ci/{self.script} {self.step}"


Table = dict[tuple[str, str], Row]
HEADER = "\t".join(field.name for field in fields(Row))


def parse_row(line: str) -> Row:
    cells = line.split("\t")
    if len(cells) != len(fields(Row)):
        raise ValueError(f"it has {len(cells)} cells instead of {len(fields(Row))}")
    script, step, result, size, commit, version, ended, seconds, cpu, seed, note = cells
    if result not in RESULTS:
        raise ValueError(f'"{result}" is no result')
    return Row(
        script, step, result, size, commit, version, ended, int(seconds), int(cpu), int(seed), note
    )


def read(file: Path) -> Table:
    table: Table = {}
    for number, line in enumerate(file.read_text().splitlines(), start=1):
        if line == HEADER:
            continue
        try:
            row = parse_row(line)
            if (row.script, row.step) in table:
                raise ValueError(f"{row.name} has two rows")
        except ValueError as error:
            sys.exit(f"error: {file}, line {number}: {error}\nCorrect or delete that line.")
        table[row.script, row.step] = row
    return table


@contextmanager
def editing(file: Path) -> Iterator[Table]:
    """Several runs can store results at once, and a reader never sees half a file."""
    folder = os.open(file.parent, os.O_RDONLY)
    try:
        fcntl.flock(folder, fcntl.LOCK_EX)
        table = read(file)
        yield table
        lines = ["\t".join(map(str, astuple(row))) for _, row in sorted(table.items())]
        new = file.with_suffix(".new")
        new.write_text("\n".join([HEADER, *lines]) + "\n")
        new.replace(file)
    finally:
        os.close(folder)


def version() -> str:
    found = re.search(r'^version = "(.*)"$', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)
    assert found, "Cargo.toml has no version"
    return found[1]


def registered_steps() -> set[tuple[str, str]]:
    steps = set()
    for script in SCRIPTS:
        listing = subprocess.check_output([ROOT / ".ci" / script, "--list"], text=True)
        steps |= {(script, line.split()[0]) for line in listing.splitlines()}
    return steps


def is_due(row: Row, paths: changes.StepPaths, options: argparse.Namespace) -> bool:
    if row.result != "green" or row.size not in (options.size, "full"):
        return True
    if options.release and row.version != version():
        return True
    return changes.is_affected(paths, row.commit, for_release=options.release)


def by_urgency(rows: list[Row]) -> list[Row]:
    return sorted(rows, key=lambda row: (RESULTS.index(row.result), row.ended))


def queue(options: argparse.Namespace) -> None:
    """Prints the steps to run, each with its expected seconds."""
    table = read(options.file)
    rows = [table.get((options.script, step), Row(options.script, step)) for step in options.steps]
    if not options.all:
        paths = changes.paths_of_steps(options.script)
        rows = by_urgency([row for row in rows if is_due(row, paths[row.step], options)])
    for row in rows:
        print(row.step, row.seconds if row.size == options.size else UNKNOWN_SECONDS[options.size])


def next_seed(options: argparse.Namespace) -> None:
    row = read(options.file).get((options.script, options.step))
    print(row.next_seed if row else 0)


def is_older(commit: str, other: str, checkout: Path) -> bool:
    command = ["git", "merge-base", "--is-ancestor", commit, other]
    done = subprocess.run(command, cwd=checkout, capture_output=True, check=False)
    return commit != other and done.returncode == 0


def reason_to_keep(row: Row, options: argparse.Namespace) -> str | None:
    """Says why the new result must not replace this row."""
    if is_older(options.commit, row.commit, options.file.parent):
        return f"its row is from the later commit {row.commit}"
    if (row.result, row.size) == ("red", "full") and options.size == "short":
        return "it stays red until it passes with --full"
    return None


def store(options: argparse.Namespace) -> None:
    key = options.script, options.step
    with editing(options.file) as table:
        earlier = table.get(key, Row(*key))
        if reason := reason_to_keep(earlier, options):
            print(f"note: {options.step} is not stored, because {reason}")
            return
        seed = earlier.next_seed
        # After a red run the seeds stay, so that the next run cannot pass by leaving them out.
        if options.result == "green":
            seed = max(seed, options.last_seed_end)
        table[key] = Row(
            script=options.script,
            step=options.step,
            result=options.result,
            size=options.size,
            commit=options.commit,
            version=version(),
            ended=datetime.now(UTC).strftime("%Y-%m-%dT%H:%MZ"),
            seconds=options.seconds,
            cpu_seconds=options.cpu_seconds,
            next_seed=seed,
            note=" ".join(options.note.split()) or "-",
        )


def show(options: argparse.Namespace) -> None:
    rows = by_urgency(list(read(options.file).values()))
    red, unrun, green = ([row for row in rows if row.result == result] for result in RESULTS)
    print(f"{len(green)} steps are green, {len(red)} red, and {len(unrun)} have never run.")
    for label, shown in [("red", red), ("oldest", green[:OLDEST_SHOWN])]:
        for row in shown:
            print(f"{label + ':':<8}{row.name:<32}{row.commit}  {row.ended}")
    if unrun:
        names = " ".join(row.step for row in unrun)
        print(textwrap.fill(f"never run: {names}", width=80, break_on_hyphens=False))


def check(options: argparse.Namespace) -> None:
    """A red row passes, because a row that could not be committed would stay hidden."""
    show(options)
    stored, steps = set(read(options.file)), registered_steps()
    problems = [f".ci/{script} {step} has no row" for script, step in sorted(steps - stored)]
    problems += [f".ci/{script} has no step {step}" for script, step in sorted(stored - steps)]
    if problems:
        advice = "Run `python3 .ci/status.py sync`, and commit .ci/status.tsv."
        sys.exit("\n".join([f"error: {problem}" for problem in problems] + [advice]))


def sync(options: argparse.Namespace) -> None:
    steps = registered_steps()
    with editing(options.file) as table:
        for key in set(table) - steps:
            del table[key]
        for key in steps - set(table):
            table[key] = Row(*key)


def release(options: argparse.Namespace) -> None:
    table = read(options.file)
    commands = []
    for key in sorted(registered_steps()):
        row = table.get(key, Row(*key))
        needs_full = row.script == "wide" and row.step in FULL_FOR_RELEASE
        is_current = (row.result, row.version) == ("green", version())
        if needs_full and not (is_current and row.size == "full"):
            commands.append(f"{row.name} --full")
        elif row.result == "red" or (row.script == "wide" and not is_current):
            commands.append(row.name)
    if commands:
        sys.exit("\n  ".join([f"error: version {version()} needs green results of:", *commands]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--file", type=Path, default=ROOT / ".ci/status.tsv")
    commands = parser.add_subparsers(required=True, metavar="COMMAND")
    parsers = {}
    for action, summary in [
        (show, "print the red steps, the oldest ones, and those that have never run"),
        (check, "the same, and fail unless the rows and the steps match"),
        (sync, "add a row for each new step, and delete the rows of removed ones"),
        (release, "fail unless every wide step is green in this version, and no step is red"),
        (queue, "print the steps that are due, the most urgent first"),
        (next_seed, "print the seed at which a short run starts"),
        (store, "replace the row of a step"),
    ]:
        name = action.__name__.replace("_", "-")
        parsers[name] = commands.add_parser(name, help=summary)
        parsers[name].set_defaults(action=action)

    for name in ["queue", "next-seed", "store"]:
        parsers[name].add_argument("script", choices=SCRIPTS)
    for name in ["next-seed", "store"]:
        parsers[name].add_argument("step")
    for name in ["queue", "store"]:
        parsers[name].add_argument("--size", choices=UNKNOWN_SECONDS, required=True)
    parsers["queue"].add_argument("--all", action="store_true", help="all, in the given order")
    parsers["queue"].add_argument("--release", action="store_true", help="what a release needs")
    parsers["queue"].add_argument("steps", nargs="+")
    parsers["store"].add_argument("--result", choices=["red", "green"], required=True)
    parsers["store"].add_argument("--commit", required=True)
    parsers["store"].add_argument("--seconds", type=int, required=True)
    parsers["store"].add_argument("--cpu-seconds", type=int, required=True)
    parsers["store"].add_argument("--last-seed-end", type=int, default=0)
    parsers["store"].add_argument("--note", default="")

    options = parser.parse_args()
    options.action(options)


if __name__ == "__main__":
    main()
