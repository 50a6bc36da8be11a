"""Appends inputs to the log of FlinkJob.java, and reads its output.

An `add` is acknowledged when the visible output has reached or passed its input. Downtime is
therefore the time without new output, and an input that the job skips is an acknowledged write that
is lost. A client that waits for long appends fillers, so that the output can pass a skipped input.
"""

import os
import time
from collections.abc import Iterator
from pathlib import Path

from aftermath_client import serve

KEYS = 10  # as in FlinkJob.java
RECORD_BYTES = 8
FILLER = -1
FILLER_PERIOD_S = 2  # longer than any wait without a fault
POLL_S = 0.04

run = Path(os.environ["RUN"])
log = os.open(run / "log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
followed: dict[str, int] = {}
reached = -1


def append(value: int) -> int:
    """Returns the offset of the new record."""
    os.write(log, value.to_bytes(RECORD_BYTES, "big", signed=True))
    return os.lseek(log, 0, os.SEEK_CUR) // RECORD_BYTES - 1


def outputs(positions: dict[str, int]) -> Iterator[list[int]]:
    """The visible lines after these positions in their files; moves the positions."""
    for file in list(os.scandir(run / "output")):
        start = positions.get(file.name, 0)
        # FileSink hides a part until it is committed, and never changes it afterwards.
        if file.name.startswith(".") or (start and file.name.startswith("part-")):
            continue
        with open(file, "rb") as lines:
            lines.seek(start)
            whole, newline, _ = lines.read().rpartition(b"\n")
        positions[file.name] = start + len(whole) + len(newline)
        yield from ([int(field) for field in line.split()] for line in whole.splitlines())


def add(value: int) -> None:
    global reached
    offset = append(value)
    filler_at = time.monotonic() + FILLER_PERIOD_S
    while reached < offset:
        if time.monotonic() >= filler_at:
            append(FILLER)
            filler_at += FILLER_PERIOD_S
        time.sleep(POLL_S)
        reached = max([reached, *(line[0] for line in outputs(followed))])


def final(_: None) -> list[int]:
    """The value of each line. A wrong count adds a value that nobody wrote: -1 - its offset."""
    lines = list(outputs({}))
    wrong = {-1 - offset for offset, _, count in lines if count != offset // KEYS + 1}
    return [value for _, value, _ in lines if value != FILLER] + sorted(wrong)


serve(add=add, final=final)
