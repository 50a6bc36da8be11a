"""The check `names`: other names and seeded rows neither hide a bug nor break a correct shop."""

import random
from collections import Counter
from pathlib import Path

from discovery import design, names, program
from discovery.command import Aftermath

# A sweep without a verdict, such as one over the CPU limit, fails the check too.
ALLOWED_VERDICTS = {"correct": ["held", "inconclusive"], "buggy": ["broken", "inconclusive"]}


def check_shop(aftermath: Aftermath, folder: Path, seed: int, seeded_rows: int) -> Counter[str]:
    """Sweeps all variants of a shop and of its twin, prints a line, and counts the results."""
    chance = random.Random(seed)
    correct = design.draw(chance)
    twins = {"correct": correct, "buggy": design.buggy_twin(correct, chance)}
    variants = {
        "plain": (names.plain(), 0),
        "suggestive": (names.suggestive(chance), 0),
        "meaningless": (names.meaningless(chance), 0),
    }
    if seeded_rows:
        variants["seeded"] = (names.plain(), seeded_rows)

    results: Counter[str] = Counter()
    cpu_seconds = 0.0
    summaries = []
    failures = []
    for twin, shop in twins.items():
        verdicts = []
        for variant, (own_names, rows) in variants.items():
            scenario = program.write(shop, own_names, folder / f"{twin}-{variant}", rows)
            outcome = aftermath.sweep(scenario, "process-crash", "--fail-fast")
            cpu_seconds += outcome.cpu_seconds
            verdicts.append(outcome.verdict)
            if outcome.verdict not in ALLOWED_VERDICTS[twin]:
                results["failed"] += 1
                failures.append(f"{twin}, {variant}: {outcome.verdict}; {outcome.hint()}")
            else:
                results["inconclusive" if outcome.verdict == "inconclusive" else "right"] += 1
        summaries.append(f"{twin}: {', '.join(verdicts)}")
    title = f"seed {seed}, bug in {twins['buggy'].bug} ({cpu_seconds:.0f} CPU s)"
    print(f"{title}: {'; '.join(summaries)}", *failures, sep="\n    ", flush=True)
    return results


def check(aftermath: Aftermath, out: Path, seeds: range, seeded_rows: int) -> bool:
    seeded = f", and with {seeded_rows:,} seeded rows" if seeded_rows else ""
    print(f"the verdicts with plain, suggestive and meaningless names{seeded}:")
    results: Counter[str] = Counter()
    for seed in seeds:
        results += check_shop(aftermath, out / f"names-{seed}", seed, seeded_rows)
    counts = ", ".join(f"{count} {result}" for result, count in results.most_common())
    print(f"{results.total()} sweeps of {len(seeds)} programs and their twins: {counts}")
    return not results["failed"]
