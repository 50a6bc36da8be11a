"""The check `cost`: prints what a run with a fault costs with many seeded rows, and with 1,000.

The CPU time of a run is the difference between two commands with different numbers of seeds, so the
reference runs cancel out. An earlier command fills aftermath's cache with the seeded tables. Each
run's copy of those tables does count.

The memory is the peak of the largest process of a command. A peak cannot be subtracted, so it
includes the reference runs, but not the seeding.
"""

import tomllib
from dataclasses import dataclass
from pathlib import Path

from discovery import names, program, scenario_file
from discovery.command import Aftermath
from discovery.design import Design

FEW_ROWS = 1000
CRASH = {"process-crash": {"node": "api1"}, "at": "50ms", "for": "1s"}


@dataclass(frozen=True)
class RunCost:
    cpu_seconds: float
    peak_megabytes: float


def measure(
    aftermath: Aftermath, folder: Path, database: str, rows: int, runs: int
) -> RunCost | None:
    """Prints a line. Returns `None` if a command does not hold, and so may have waited longer."""
    # The inputs insert into one seeded table, update another, and leave a third alone.
    path = program.write(Design(database=database, effects=("stock",)), names.plain(), folder, rows)
    scenario_file.write(tomllib.loads(path.read_text()) | {"fault": [CRASH]}, path)
    title = f"{database}, {rows:,} rows in each of 3 tables"

    outcomes = []
    for count in (1, 1, 1 + runs):
        outcome = aftermath.run(path, range(2, 2 + count))
        if outcome.verdict != "held":
            print(f"{title}: {outcome.verdict}; {outcome.hint()}", flush=True)
            return None
        outcomes.append(outcome)
    _seeding, few, many = outcomes

    cost = RunCost((many.cpu_seconds - few.cpu_seconds) / runs, many.peak_megabytes)
    print(
        f"{title}: {cost.cpu_seconds:.2f} CPU s a run and {cost.peak_megabytes:.0f} MB; "
        f"one run with its reference runs takes {few.cpu_seconds:.1f} CPU s",
        flush=True,
    )
    return cost


def check(aftermath: Aftermath, out: Path, seeds: range, many_rows: int) -> bool:
    """Averages over as many runs as there are seeds. Only a missing figure fails the check."""
    is_complete = True
    for database in ("sqlite", "postgres"):
        few, many = (
            measure(aftermath, out / f"cost-{database}-{rows}", database, rows, len(seeds))
            for rows in (FEW_ROWS, many_rows)
        )
        if few and many:
            print(
                f"{database}: {many.cpu_seconds / few.cpu_seconds:.1f} times the CPU time, and "
                f"{many.peak_megabytes / few.peak_megabytes:.1f} times the memory; the aim is 2"
            )
        else:
            is_complete = False
    return is_complete
