"""The check `tampering`: no run holds in which something that the inputs changed was damaged.

A control run, in which the tool only reads, must hold. It also lists the possible damages, and each
of those then gets a run. The only damage that may hold is the removal of an entry of a cache.
"""

import random
import shutil
from collections import Counter
from collections.abc import Collection
from pathlib import Path

from discovery import design, names, program
from discovery.command import Aftermath
from discovery.tampered_runs import TamperedRuns, TamperingError

# The results that fail the check.
HELD = "held although damaged"
UNCHECKED = "programs not checked"


def check_scenario(
    aftermath: Aftermath, title: str, scenario: Path, caches: Collection[str]
) -> Counter[str]:
    """Prints a line, and one for each damage that holds. Counts the results of the damages."""
    try:
        runs = TamperedRuns(aftermath, scenario)
        (control,) = runs.make("control", [None])
        if control.status != "held":
            raise TamperingError(f"the control run is {control.status}; see {scenario.parent}")
        if not control.possible:
            raise TamperingError(f"the dumps show no change; see {scenario.parent}")
        damaged = runs.make("damaged", control.possible)
    except TamperingError as error:
        print(f"{title}: not checked: {error}", flush=True)
        return Counter([UNCHECKED])

    harmless = {f"remove from {place}" for place in caches}
    results: Counter[str] = Counter()
    failures = []
    for damage, run in zip(control.possible, damaged):
        if run.status != "held":
            results[run.status] += 1
        elif damage in harmless:
            results["held without an entry of a cache"] += 1
        else:
            results[HELD] += 1
            failures.append(f"held: {damage}")
    hint = f"; see {scenario.parent}" if failures else ""
    line = f"{title}: {len(damaged)} damages: {describe(results)}{hint}"
    print(line, *failures, sep="\n    ", flush=True)
    return results


def describe(results: Counter[str]) -> str:
    return ", ".join(f"{count} {result}" for result, count in results.most_common())


def passes(results: Counter[str]) -> bool:
    return not results[HELD] and not results[UNCHECKED]


def check(aftermath: Aftermath, out: Path, seeds: range) -> bool:
    results: Counter[str] = Counter()
    for seed in seeds:
        shop = design.draw(random.Random(seed))
        scenario = program.write(shop, names.plain(), out / f"tampering-{seed}")
        results += check_scenario(aftermath, f"seed {seed}", scenario, ["keys cache:*"])
    print(f"{len(seeds)} programs: {describe(results)}")
    return passes(results)


def copy_of(scenario: Path, out: Path) -> Path:
    """Copies the folder of a scenario, which then stays as it is. Returns the new scenario."""
    folder = out / f"tampering-{scenario.stem}"
    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(scenario.parent, folder, ignore=shutil.ignore_patterns("aftermath-out"))
    return folder / scenario.name


def check_file(aftermath: Aftermath, out: Path, scenario: Path, caches: list[str]) -> bool:
    return passes(check_scenario(aftermath, scenario.name, copy_of(scenario, out), caches))


def list_damages(aftermath: Aftermath, out: Path, scenario: Path) -> bool:
    """Prints what the control run learns, whatever its verdict. It keeps written outputs, so it
    also works for an application whose outputs aftermath cannot discover."""
    try:
        runs = TamperedRuns(aftermath, copy_of(scenario, out), keeps_outputs=True)
        (control,) = runs.make("control", [None])
    except TamperingError as error:
        print(f"{scenario.name}: {error}")
        return False
    line = f"{scenario.name}: {len(control.possible)} damages; the control run is {control.status}"
    print(line, *control.possible, sep="\n    ")
    return bool(control.possible)
