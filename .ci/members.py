"""Chooses the members of a step that run next, and keeps their results in .ci/members.tsv.

A member is a part of a long step that can run alone, such as one library of `job-libraries`.
"""

import sys
from dataclasses import astuple, dataclass, fields
from pathlib import Path
from statistics import mean

FILE_NAME = "members.tsv"


@dataclass
class Member:
    step: str
    name: str
    result: str = "unrun"
    version: str = "-"
    # The number of the step's run that last had this member. The lowest one is next.
    turn: int = 0
    # The times of a short run that has this member, or 0 if there was none.
    seconds: int = 0
    cpu_seconds: int = 0

    def has_passed_in(self, version: str) -> bool:
        return (self.result, self.version) == ("green", version)


HEADER = "\t".join(field.name for field in fields(Member))


def read(file: Path) -> list[Member]:
    members = []
    lines = file.read_text().splitlines() if file.exists() else []
    for number, line in enumerate(lines, start=1):
        if line == HEADER:
            continue
        try:
            step, name, result, version, turn, seconds, cpu = line.split("\t")
            members.append(Member(step, name, result, version, int(turn), int(seconds), int(cpu)))
        except ValueError as error:
            sys.exit(f"error: {file}, line {number}: {error}\nCorrect or delete that line.")
    return members


def write(file: Path, members: list[Member]) -> None:
    """The caller holds the lock of status.py."""
    ordered = sorted(members, key=lambda member: (member.step, member.name))
    lines = ["\t".join(map(str, astuple(member))) for member in ordered]
    new = file.with_suffix(".new")
    new.write_text("\n".join([HEADER, *lines]) + "\n")
    new.replace(file)


def of_step(members: list[Member], step: str) -> list[Member]:
    return [member for member in members if member.step == step]


def named(members: list[Member], step: str, names: list[str]) -> list[Member]:
    """The members that a step has now. A new one has never run, and a removed one is left out."""
    stored = {member.name: member for member in of_step(members, step)}
    return [stored.get(name, Member(step, name)) for name in names]


def next_in_turn(members: list[Member], count: int) -> list[Member]:
    # After a red run its members stay, so that the next run cannot pass by leaving them out.
    red = [member for member in members if member.result == "red"]
    return red or sorted(members, key=lambda member: member.turn)[:count]


def missing_in(version: str, members: list[Member]) -> list[Member]:
    return [member for member in members if not member.has_passed_in(version)]


def mean_times(members: list[Member]) -> tuple[int, int] | None:
    """The seconds and CPU seconds of a short run, over the members that have had one."""
    timed = [member for member in members if member.seconds or member.cpu_seconds]
    if not timed:
        return None
    seconds = mean(member.seconds for member in timed)
    cpu_seconds = mean(member.cpu_seconds for member in timed)
    return round(seconds), round(cpu_seconds)
