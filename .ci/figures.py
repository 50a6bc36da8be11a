"""Compares the figures that a step of .ci/bench has printed with those in .ci/figures.tsv.

A measurement prints one line for each figure:

    figure: run, time / before = 0.712; aim <= 0.75; margin 25%
    figure: aimed search, bugs found of 10 = 6; aim >= 7; margin 1

The aim says in which direction a figure gets better, and missing it fails nothing. A figure is
clearly worse if it is further from its stored value than the margin allows. A margin of 25% is a
factor of 1.25 in either direction, so a time of 8 may become 10 and a rate of 10 may become 8.
The margins are chosen for a shared machine:

    25%     memory, and the ratio of the times of two programs that take several turns
    50%     a CPU time or a rate, and the ratio of two times that were taken one after the other
    100%    a wall-clock time, and a ratio of times that are near the resolution of the clock
    1       a count of found bugs

A figure without a stored value is compared with its aim instead. It gets its stored value from the
first run that passes, and keeps it until `--accept`. If slightly worse runs replaced it, a slow
drift would pass. If better runs replaced it, it would end up as the luckiest run of all, and
ordinary runs would fail.
"""

import argparse
import csv
import os
import re
import sys
import textwrap
from dataclasses import asdict, dataclass, fields, replace
from enum import Enum
from pathlib import Path

PREFIX = "figure: "
NUMBER = r"\d+(?:\.\d+)?"
LINE = re.compile(
    rf"{PREFIX}(?P<name>[^\t]+) = (?P<value>{NUMBER}); "
    rf"aim (?P<relation><=|>=) (?P<aim>{NUMBER}); margin (?P<margin>\d+)(?P<percent>%?)"
)
# The stored value and the commit of a figure that has not been measured yet.
NONE = "-"


class Change(Enum):
    NEW = "new"
    SAME = "within the margin"
    BETTER = "clearly better"
    WORSE = "CLEARLY WORSE"


@dataclass(frozen=True)
class Figure:
    """What a measurement has printed."""

    name: str
    value: float
    is_less_better: bool
    aim: float
    margin: int
    is_percent: bool

    def aim_text(self) -> str:
        return f"{'<=' if self.is_less_better else '>='} {self.aim:g}"

    def meets_aim(self) -> bool:
        return self.value <= self.aim if self.is_less_better else self.value >= self.aim

    def change_from(self, stored: float) -> Change:
        low, high = sorted([self.value, stored])
        limit = low * (1 + self.margin / 100) if self.is_percent else low + self.margin
        if high <= limit:
            return Change.SAME
        has_fallen = self.value < stored
        return Change.BETTER if has_fallen == self.is_less_better else Change.WORSE


@dataclass(frozen=True)
class Row:
    """A line of figures.tsv."""

    step: str
    figure: str
    aim: str
    stored: str
    commit: str


def read_figures(log: str) -> list[Figure]:
    figures: dict[str, Figure] = {}
    for line in log.splitlines():
        if not line.startswith(PREFIX):
            continue
        match = LINE.fullmatch(line)
        if match is None:
            raise ValueError(f"this line does not have the form of a figure:\n{line}")
        name = match["name"]
        if name in figures:
            raise ValueError(f'the figure "{name}" was printed twice')
        figures[name] = Figure(
            name=name,
            value=float(match["value"]),
            is_less_better=match["relation"] == "<=",
            aim=float(match["aim"]),
            margin=int(match["margin"]),
            is_percent=match["percent"] == "%",
        )
    if not figures:
        raise ValueError("the step printed no figure")
    return list(figures.values())


def read_rows(table: Path) -> list[Row]:
    header, *lines = csv.reader(table.read_text().splitlines(), delimiter="\t")
    for number, cells in enumerate(lines, start=2):
        if len(cells) != len(header) or not re.fullmatch(f"{NUMBER}|{NONE}", cells[3]):
            raise ValueError(f"line {number} of {table} is not the row of a figure")
    return [Row(*cells) for cells in lines]


def write_rows(table: Path, rows: list[Row]) -> None:
    draft = table.with_suffix(".draft")
    with draft.open("w") as file:
        header = [field.name for field in fields(Row)]
        writer = csv.DictWriter(file, header, delimiter="\t", lineterminator="\n")
        writer.writeheader()
        writer.writerows(map(asdict, sorted(rows, key=lambda row: row.step)))
    os.replace(draft, table)


def changes_of(figures: list[Figure], stored: dict[str, Row]) -> dict[str, Change]:
    changes = {}
    for figure in figures:
        if figure.name in stored:
            changes[figure.name] = figure.change_from(float(stored[figure.name].stored))
        else:
            changes[figure.name] = Change.NEW
    return changes


def print_table(figures: list[Figure], stored: dict[str, Row], changes: dict[str, Change]) -> None:
    print(f"\n{'figure':<39}{'now':>9}{'stored':>9}  aim")
    for figure in figures:
        before = stored[figure.name].stored if figure.name in stored else NONE
        aim = figure.aim_text() + ("" if figure.meets_aim() else ", missed")
        print(f"{figure.name:<39}{figure.value:>9g}{before:>9}  {aim}")
        if changes[figure.name] in (Change.BETTER, Change.WORSE):
            print(f"  This is {changes[figure.name].value} than at {stored[figure.name].commit}.")


def say(text: str) -> None:
    print(textwrap.fill(text, 80, break_on_hyphens=False))


def compare(step: str, log: str, table: Path, commit: str, accept: bool) -> tuple[bool, str]:
    """Prints the comparison and stores what may be stored. Returns whether the step has passed,
    and a summary in a few words."""
    if accept and not commit:
        raise ValueError("figures can be accepted only for a commit")
    figures = read_figures(log)
    rows = read_rows(table)
    own = [row for row in rows if row.step == step]
    stored = {row.figure: row for row in own if row.stored != NONE}
    changes = changes_of(figures, stored)
    print_table(figures, stored, changes)

    problems = [f'"{row.figure}" was not measured' for row in own if row.figure not in changes]
    problems += [f'"{name}" is clearly worse' for name in changes if changes[name] == Change.WORSE]
    for figure in figures:
        if figure.name not in stored and figure.change_from(figure.aim) == Change.WORSE:
            problems.append(f'"{figure.name}" has no stored value, and is far from its aim')
    if problems and not accept:
        for problem in problems:
            say(f"error: {problem}")
        say(f"To store the figures of a commit as they are: .ci/bench --accept {step}")
        return False, "; ".join(problems)

    if commit:
        new_rows = [row for row in rows if row.step != step]
        for figure in figures:
            if figure.name in stored and not accept:
                new_rows.append(replace(stored[figure.name], aim=figure.aim_text()))
            else:
                value = f"{figure.value:.3f}".rstrip("0").removesuffix(".")
                new_rows.append(Row(step, figure.name, figure.aim_text(), value, commit))
        write_rows(table, new_rows)

    met = sum(figure.meets_aim() for figure in figures)
    notes = [f"aims met: {met} of {len(figures)}"]
    if accept:
        notes.append("accepted")
    else:
        if Change.NEW in changes.values():
            notes.append("first values stored" if commit else "some have no stored value")
        if Change.BETTER in changes.values():
            notes.append("clearly better")
            say(f"To guard the better figures from now on: .ci/bench --accept {step}")
    return True, "; ".join(notes)


def main() -> int:
    parser = argparse.ArgumentParser(
        description="Compares the figures of a step of .ci/bench with their stored values."
    )
    parser.add_argument("step", help="the name of the step")
    parser.add_argument("log", type=Path, help="a file with what the step has printed")
    parser.add_argument("table", type=Path, help="the file with the stored figures")
    parser.add_argument("--commit", default="", help="the measured commit, needed for storing")
    parser.add_argument("--accept", action="store_true", help="replace the step's stored figures")
    parser.add_argument("--summary", type=Path, help="write a summary of one line to this file")
    options = parser.parse_args()
    try:
        log = options.log.read_text(errors="replace")
        passed, summary = compare(options.step, log, options.table, options.commit, options.accept)
    except (OSError, ValueError) as error:
        print(f"error: {error}", file=sys.stderr)
        passed, summary = False, "the figures could not be compared"
    if options.summary:
        options.summary.write_text(summary + "\n")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())
