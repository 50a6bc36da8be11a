"""Checks the two shortcuts of a sweep on generated programs.

    shortcuts.py PROGRAM OUT FIRST..END

Each program is swept twice, and the second time `--keep-faults` keeps equal faults from sharing a
run. The check fails if a fault at a step then has another verdict. It also reports how many of the
programs' bugs the first pass finds alone.

Every third program is an API on PostgreSQL, because only its reads are merged.
"""

import dataclasses
import json
import random
import re
import shutil
import sys
from collections import Counter, defaultdict
from pathlib import Path

from case import Case
from check import KINDS, sweep

MERGED_FAULTS = ["process-crash", "lost-reply", "lost-request"]
TURNS = ["postgres", "crashes", "errors", "postgres", "races", "stops"]
WORST_FIRST = ["broken", "inconclusive", "held"]


def generate(seed: int, out: Path) -> Case:
    kind = TURNS[seed // 2 % len(TURNS)]
    chance = random.Random(seed)
    folder = out / f"{kind}-{seed}"
    while True:
        shutil.rmtree(folder, ignore_errors=True)
        case = KINDS.get(kind, KINDS["races"])(chance, seed % 2 == 1, folder)
        if kind != "postgres" or "[servers.db]" in case.scenario.read_text():
            return case


def verdicts(aftermath: str, case: Case, *options: str) -> tuple[dict, int]:
    """The worst status of each fault at each step, and the number of runs."""
    faults = dict.fromkeys(MERGED_FAULTS)
    code = sweep(aftermath, Case(case.scenario, faults, options))
    assert code in (0, 1, 3), f"see {case.scenario.parent}"
    lines = (case.scenario.with_name("aftermath-out") / "records.jsonl").read_text().splitlines()
    statuses = defaultdict(set)
    for record in map(json.loads, lines):
        steps = record["history"].get("steps", {})
        for cell in steps.get("trial", []) + steps.get("stands_for", []):
            statuses[cell["role"], cell["step"], cell["fault"]].add(record["status"])
    return {cell: min(own, key=WORST_FIRST.index) for cell, own in statuses.items()}, len(lines)


def first_pass_finds_bug(aftermath: str, case: Case) -> bool:
    code = sweep(aftermath, dataclasses.replace(case, options=("--fail-fast", "--jobs=1")))
    printed = " ".join(case.scenario.with_name("output.txt").read_text().split())
    return code == 1 and bool(re.search("in the first pass|first pass and 0 further", printed))


def main(aftermath: str, out: str, seeds: str) -> int:
    first, end = map(int, seeds.split(".."))
    totals: Counter[str] = Counter()
    for seed in range(first, end):
        case = generate(seed, Path(out))
        merged, runs = verdicts(aftermath, case)
        apart, all_runs = verdicts(aftermath, case, "--keep-faults")
        changed = sorted(merged.items() ^ apart.items())
        totals.update(runs=runs, all_runs=all_runs, changed=bool(changed))
        line = f"{case.scenario.parent.name}: {runs} of {all_runs} runs"
        if any(case.bugs.values()):
            is_found = first_pass_finds_bug(aftermath, case)
            totals.update(bugs=1, found=is_found)
            line += f"; the first pass {'finds' if is_found else 'misses'} its bug"
        print(line, *changed, sep="\n    ", flush=True)
    print(
        f"{end - first} generated programs: merging leaves {totals['runs']} of {totals['all_runs']} "
        f"runs, and changes verdicts in {totals['changed']}; the first pass finds "
        f"{totals['found']} of {totals['bugs']} bugs"
    )
    return int(totals["changed"] > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
