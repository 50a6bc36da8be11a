"""Sweeps generated shops, and compares each verdict with what their model has worked out.

    check.py PROGRAM OUT FIRST..END

An even seed gives a correct shop. An odd seed gives one that differs from a correct one in a single
choice, and is buggy. The check fails on any wrong verdict, and if over a tenth are inconclusive.
"""

import math
import random
import subprocess
import sys
from collections import Counter
from pathlib import Path

import model
import program
from design import CHOICES, Design, draw, neighbours

VERDICTS = {0: "held", 1: "broken", 3: "inconclusive"}

# Not every choice can make a bug in every kind of shop, so another is tried after so many designs.
DESIGNS_PER_CHOICE = 20


def correct_design(chance: random.Random) -> Design:
    dedupe = chance.choice(CHOICES["dedupe"])
    while model.bug(design := draw(chance, dedupe)):
        pass
    return design


def buggy_design(chance: random.Random) -> Design:
    """Each choice is equally likely to be the wrong one, so the plainest bug crowds out no other."""
    while True:
        choice = chance.choice(sorted(CHOICES))
        for _ in range(DESIGNS_PER_CHOICE):
            if buggy := list(filter(model.bug, neighbours(correct_design(chance), choice))):
                return chance.choice(buggy)


def steps_of(design: Design) -> list[str]:
    """A crash after each of these comes between any two lasting effects of the shop or its worker."""
    of_worker = ["BLMOVE", "LREM"] if design.worker_acks_last else ["BLPOP"]
    return ["sync", "POST"] + ["RPUSH", *of_worker] * ("ship" in design.parts)


def sweep(aftermath: str, scenario: Path, steps: list[str]) -> str:
    command = [aftermath, "sweep", scenario.name, "--faults", "process-crash", "--every-point"]
    command += [f"--step={step}" for step in steps]
    with scenario.with_name("output.txt").open("w") as output:
        ran = subprocess.run(command, cwd=scenario.parent, stdout=output, stderr=output, check=False)
    return VERDICTS.get(ran.returncode, f"exit code {ran.returncode}")


def judge(aftermath: str, seed: int, folder: Path) -> str:
    """Sweeps the shop of a seed, and returns whether its verdict was right."""
    chance = random.Random(seed)
    design = buggy_design(chance) if seed % 2 else correct_design(chance)
    # A shop that deduplicates promises one order for each request. If a mere repetition breaks that
    # promise, its scenario must say so; otherwise it may.
    must_say = design.dedupe != "none" and not model.ignores_repeated_requests(design)
    is_end_to_end = must_say or (design.dedupe != "none" and chance.random() < 0.25)
    scenario = program.write(design, is_end_to_end, chance, folder)
    verdict = sweep(aftermath, scenario, steps_of(design))
    rule = model.bug(design)
    if verdict == ("broken" if rule else "held"):
        return "right"
    result = {"held": "false pass", "broken": "false alarm"}.get(verdict, verdict)
    truth = f'a crash breaks "{rule}"' if rule else "it is correct"
    print(f"seed {seed}: {result}; {truth}; see {folder}", flush=True)
    return result


def main(aftermath: str, out: str, seeds: str) -> int:
    first, end = map(int, seeds.split(".."))
    results = Counter(judge(aftermath, seed, Path(out) / str(seed)) for seed in range(first, end))
    counts = ", ".join(f"{count} {result}" for result, count in results.most_common())
    print(f"{end - first} generated programs: {counts}")
    has_wrong = bool(results.keys() - {"right", "inconclusive"})
    return int(has_wrong or results["inconclusive"] > math.ceil((end - first) / 10))


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
