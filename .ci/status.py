"""Reads and writes .ci/status.tsv, which has the latest result of every step.

Only `show`, `check`, `sync` and `release` are meant to be typed. The scripts use the others.
"""

import argparse
import fcntl
import json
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
import members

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


def members_file(options: argparse.Namespace) -> Path:
    return options.file.with_name(members.FILE_NAME)


def stored_members(row: Row, options: argparse.Namespace) -> list[members.Member]:
    """Only wide steps have members."""
    if row.script != "wide":
        return []
    return members.of_step(members.read(members_file(options)), row.step)


def short_times(row: Row, options: argparse.Namespace) -> tuple[int, int] | None:
    """The seconds and CPU seconds of a short run, if they are known."""
    if times := members.mean_times(stored_members(row, options)):
        return times
    return (row.seconds, row.cpu_seconds) if row.size == "short" else None


def expected_seconds(row: Row, options: argparse.Namespace) -> int:
    if options.size == "short" and (times := short_times(row, options)):
        return times[0]
    return row.seconds if row.size == options.size else UNKNOWN_SECONDS[options.size]


def has_passed_in_this_version(row: Row, options: argparse.Namespace) -> bool:
    missing = members.missing_in(version(), stored_members(row, options))
    return (row.result, row.version) == ("green", version()) and not missing


def is_due(row: Row, paths: changes.StepPaths, options: argparse.Namespace) -> bool:
    if row.result != "green" or row.size not in (options.size, "full"):
        return True
    if options.release and not has_passed_in_this_version(row, options):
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
        print(row.step, expected_seconds(row, options))


def next_seed(options: argparse.Namespace) -> None:
    row = read(options.file).get((options.script, options.step))
    print(row.next_seed if row else 0)


def rotate(options: argparse.Namespace) -> None:
    """Prints the members to run, and writes the choice into a file, which `store` reads."""
    names = list(dict.fromkeys(options.names))
    offered = members.named(members.read(members_file(options)), options.step, names)
    chosen = members.next_in_turn(offered, options.count)
    if options.member:
        chosen = [member for member in offered if member.name == options.member]
        if not chosen:
            sys.exit("\n  ".join([f"error: the members of {options.step} are:", *names]))
    elif options.all:
        chosen = offered
    elif options.release:
        chosen = members.missing_in(version(), offered) or chosen
    chosen_names = [member.name for member in chosen]
    choice = {"offered": names, "chosen": chosen_names, "count": options.count}
    options.choice.write_text(json.dumps(choice))
    print("\n".join(chosen_names))


def store_members(options: argparse.Namespace) -> list[members.Member]:
    """Gives the members that have run the result of their step. Returns all that the step has."""
    stored = members.read(members_file(options))
    others = [member for member in stored if member.step != options.step]
    if not options.choice:
        if options.result == "red":
            # The step has failed before it chose any.
            return members.of_step(stored, options.step)
        if others != stored:
            members.write(members_file(options), others)
        return []
    choice = json.loads(options.choice.read_text())
    offered = members.named(stored, options.step, choice["offered"])
    turn = max(member.turn for member in offered) + 1
    # A run of more members than usual is scaled down to the time of a usual one.
    share = min(1, choice["count"] / len(choice["chosen"]))
    for member in offered:
        if member.name not in choice["chosen"]:
            continue
        member.result, member.version, member.turn = options.result, version(), turn
        if (options.size, options.result) == ("short", "green"):
            member.seconds = round(options.seconds * share)
            member.cpu_seconds = round(options.cpu_seconds * share)
    members.write(members_file(options), others + offered)
    return offered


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
        own_members = store_members(options) if options.script == "wide" else []
        red = [member.name for member in own_members if member.result == "red"]
        if red and options.result == "green":
            print(f"note: {options.step} stays red, until these pass: {', '.join(red)}")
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


def cost_of_short_steps(rows: list[Row], options: argparse.Namespace) -> str:
    paths = changes.paths_of_steps("wide")
    installations = {step for step in paths if paths[step].installation_paths}
    counted = [row for row in rows if row.script == "wide" and row.step not in installations]
    times = [short_times(row, options) for row in counted]
    total = sum(known[1] for known in times if known)
    text = f"The short wide steps take {total:,} CPU s without the installations."
    if None in times:
        text += f"\nSteps that are not counted, because they have no short time: {times.count(None)}."
    return text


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
    print(cost_of_short_steps(rows, options))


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
        stored = members.read(members_file(options))
        members.write(members_file(options), [it for it in stored if ("wide", it.step) in steps])


def release(options: argparse.Namespace) -> None:
    table = read(options.file)
    commands = []
    for key in sorted(registered_steps()):
        row = table.get(key, Row(*key))
        needs_full = row.script == "wide" and row.step in FULL_FOR_RELEASE
        is_current = has_passed_in_this_version(row, options)
        own_members = stored_members(row, options)
        missing = members.missing_in(version(), own_members)
        if needs_full and not (is_current and row.size == "full"):
            commands.append(f"{row.name} --full")
        elif missing:
            commands.append(f"{row.name} --release  # {len(missing)} of {len(own_members)} members")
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
        (show, "print the red, oldest and unrun steps, and the CPU time of the short wide steps"),
        (check, "the same, and fail unless the rows and the steps match"),
        (sync, "add a row for each new step, and delete the rows of removed ones"),
        (release, "fail unless all wide steps and members are green in this version, and none red"),
        (queue, "print the steps that are due, the most urgent first"),
        (next_seed, "print the seed at which a short run starts"),
        (rotate, "print the members of a step that run next"),
        (store, "replace the row of a step"),
    ]:
        name = action.__name__.replace("_", "-")
        parsers[name] = commands.add_parser(name, help=summary)
        parsers[name].set_defaults(action=action)

    for name in ["queue", "next-seed", "store"]:
        parsers[name].add_argument("script", choices=SCRIPTS)
    for name in ["next-seed", "rotate", "store"]:
        parsers[name].add_argument("step")
    for name in ["queue", "store"]:
        parsers[name].add_argument("--size", choices=UNKNOWN_SECONDS, required=True)
    for name in ["queue", "rotate"]:
        parsers[name].add_argument("--release", action="store_true", help="what a release needs")
    for name in ["rotate", "store"]:
        parsers[name].add_argument("--choice", type=Path, help="the file of the chosen members")
    parsers["rotate"].add_argument("--count", type=int, required=True)
    parsers["rotate"].add_argument("--all", action="store_true")
    parsers["rotate"].add_argument("--member", help="only this one")
    parsers["rotate"].add_argument("names", nargs="+")
    parsers["queue"].add_argument("--all", action="store_true", help="all, in the given order")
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
