"""Sweeps generated programs, and compares each verdict with what their model has worked out.

    check.py PROGRAM OUT FIRST..END [KIND...]

The kinds of programs take turns, two seeds each. An even seed gives a correct program. An odd seed
gives one that differs from a correct one in a single choice, and is buggy. The verdict of each
fault is compared by itself, so one fault that finds a bug cannot cover for another that misses it.
The runs of a quarter of the programs skip the start, and a whole run must confirm each of them.

The check fails on any wrong verdict, and if over a tenth of the programs are inconclusive.
"""

import json
import math
import random
import shutil
import subprocess
import sys
from collections import Counter, defaultdict
from pathlib import Path

import crashes
import errors
import outages
import races
import stops
from case import Case

KINDS = {
    "races": races.generate,
    "errors": errors.generate,
    "stops": stops.generate,
    "crashes": crashes.generate,
    "outages": outages.generate,
}

VERDICTS = {0: "held", 1: "broken", 3: "inconclusive"}

# A program's result is the first of these that one of its faults has.
RESULTS = ["error", "false alarm", "false pass", "not tried", "inconclusive", "right"]

SKIPPING = ("--skip-start", "always", "--audit", "100%")
# What a sweep says if skipping has failed.
FAILED_SKIPPING = ("could not skip the start", "differed from the whole run")


def sweep(aftermath: str, case: Case, options: tuple[str, ...] = ()) -> int:
    """Returns the exit code. The output goes into the program's folder."""
    folder = case.scenario.parent
    shutil.rmtree(folder / "aftermath-out", ignore_errors=True)
    command = [aftermath, "sweep", case.scenario.name, "--faults", ",".join(case.bugs), *options]
    with (folder / "output.txt").open("w") as output:
        ran = subprocess.run(
            [*command, *case.options], cwd=folder, stdout=output, stderr=output, check=False
        )
    return ran.returncode


def statuses_by_fault(records: Path) -> dict[str, set[str]]:
    """The statuses of a sweep's runs. The run without faults is left out."""
    statuses = defaultdict(set)
    for line in records.read_text().splitlines():
        record = json.loads(line)
        steps = record["history"].get("steps", {})
        # The call that fails during a restart belongs to the fault that has caused the restart.
        for trial in steps.get("trial", [])[:1] + steps.get("stands_for", []):
            statuses[trial["fault"]].add(record["status"])
    return statuses


def compare(statuses: set[str], is_buggy: bool) -> str:
    """The result of one fault, whose runs had these statuses."""
    if not statuses:
        return "not tried"
    if "broken" in statuses:
        return "right" if is_buggy else "false alarm"
    if statuses == {"held"}:
        return "false pass" if is_buggy else "right"
    return "inconclusive"


def judge(aftermath: str, case: Case, options: tuple[str, ...] = ()) -> dict[str, str]:
    """Sweeps a program. Returns the results of its faults, and that of the sweep as a whole."""
    verdict = VERDICTS.get(sweep(aftermath, case, options))
    output = case.scenario.with_name("output.txt").read_text()
    if verdict is None or any(text in output for text in FAILED_SKIPPING):
        return {"exit code": "error"}
    statuses = statuses_by_fault(case.scenario.with_name("aftermath-out") / "records.jsonl")
    results = {fault: compare(statuses[fault], bool(rule)) for fault, rule in case.bugs.items()}
    return results | {"exit code": compare({verdict}, any(case.bugs.values()))}


def report(title: str, case: Case, results: dict[str, str]) -> str:
    """Prints a line for a program, and one for each of its faults. Returns the program's result."""
    worst = min(results.values(), key=RESULTS.index)
    where = "" if worst == "right" else f"; see {case.scenario.parent}"
    print(f"{title}: {worst}{where}")
    for fault, rule in case.bugs.items():
        truth = f'breaks "{rule}"' if rule else "breaks nothing"
        print(f"    {fault} {truth}: {results.get(fault, 'error')}", flush=True)
    return worst


def main(aftermath: str, out: str, seeds: str, *kinds: str) -> int:
    first, end = map(int, seeds.split(".."))
    kinds = kinds or tuple(KINDS)
    results: Counter[str] = Counter()
    for seed in range(first, end):
        kind = kinds[seed // 2 % len(kinds)]
        case = KINDS[kind](random.Random(seed), seed % 2 == 1, Path(out) / f"{kind}-{seed}")
        options = SKIPPING if seed // 2 % 4 == 3 else ()
        results[report(f"seed {seed}, {kind}", case, judge(aftermath, case, options))] += 1
    counts = ", ".join(f"{count} {result}" for result, count in results.most_common())
    print(f"{end - first} generated programs: {counts}")
    has_wrong = bool(results.keys() - {"right", "inconclusive"})
    return int(has_wrong or results["inconclusive"] > math.ceil((end - first) / 10))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
