"""The check `noise`: no correct shop is broken, and at most a tenth are inconclusive."""

import random
from collections import Counter
from pathlib import Path

from discovery import design, names, program
from discovery.command import Aftermath

FAULTS = "process-crash,lost-reply,lost-request,overlap"


def check(aftermath: Aftermath, out: Path, seeds: range) -> bool:
    verdicts: Counter[str] = Counter()
    for seed in seeds:
        shop = design.draw(random.Random(seed))
        outcome = aftermath.sweep(program.write(shop, names.plain(), out / f"noise-{seed}"), FAULTS)
        verdicts[outcome.verdict] += 1
        cost = f"{len(outcome.records())} runs, {outcome.cpu_seconds:.0f} CPU s"
        hint = "" if outcome.verdict == "held" else f"; {outcome.hint()}"
        print(f"seed {seed}: {outcome.verdict} ({cost}){hint}", flush=True)
    counts = ", ".join(f"{count} {verdict}" for verdict, count in verdicts.most_common())
    print(f"{len(seeds)} correct programs: {counts}")
    has_only_allowed = verdicts.keys() <= {"held", "inconclusive"}
    return has_only_allowed and verdicts["inconclusive"] <= len(seeds) / 10
