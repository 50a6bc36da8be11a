"""Without a written fault, campaigns find three unsafe settings and accuse no safe one. Each finding
shrinks to at most three faults, and repeats ten times."""

import re
from collections import Counter

from common import OUT, aftermath, chosen, records, seeds_option, variant

SWARM = """
[faults.swarm]
kinds = ["process-crash", "power-loss", "pause", "partition", "slow-link", "message-loss"]
all_at_once = true
"""

# The recipe, its settings, and the anomaly to find.
SEARCHES = {
    "stale-reads": ("etcd", '"vars.READS" = "serializable"', "stale"),
    "no-fsync": ("etcd", '"vars.NO_FSYNC" = true', "lost"),
    "lost-writes": ("sentinel", "", "lost"),
    "safe": ("etcd", "", None),
}


def shows(record, anomaly):
    return any(found["kind"] == anomaly for found in record["history"]["anomalies"])


def campaign(file, numbers, codes):
    options = ["--deterministic", seeds_option(numbers), "--shrink", "0"]
    return records(OUT / file.stem, "campaign", file, *options, codes=codes)


def findings(file, anomaly):
    for start in range(0, 100, 4):
        for (_, seed), record in sorted(campaign(file, range(start, start + 4), (0, 1, 3)).items()):
            if shows(record, anomaly):
                yield seed


def shrink(file, seed, anomaly):
    """Returns the number of faults that are left."""
    shrunk = OUT / f"{file.stem}-shrunk.toml"
    shrunk.unlink(missing_ok=True)
    aftermath(shrunk, "shrink", file, "--deterministic", "--seed", str(seed), codes=(0, 1))
    faults = len(re.findall(r"(?m)^\[\[fault]]", shrunk.read_text()))
    assert faults <= 3, shrunk
    # Each command makes a broken run twice.
    runs = [records(OUT / "again", "run", shrunk, codes=(0, 1)).popitem()[1] for _ in range(5)]
    assert all(shows(run, anomaly) and run["history"]["repeated"] for run in runs), shrunk
    assert len({run["trace_hash"] for run in runs}) == 1, shrunk
    print(f"{file.stem}: found by seed {seed}; faults left: {faults}; 10 of 10 repeat", flush=True)
    return faults


def find_and_shrink(file, anomaly):
    for seed in findings(file, anomaly):
        if shrink(file, seed, anomaly) >= 1:
            return
        # The first read of a run can follow the write that shows the cluster to be ready within
        # microseconds, and a follower of etcd does not have that write yet. Such a finding needs no
        # fault, so the search goes on for one that does. A loss always needs a fault.
        assert anomaly == "stale", f"{file}: seed {seed} has shrunk to no fault"
    raise AssertionError(f"{file}: not found in 100 schedules")


for name, (recipe, settings, wanted) in chosen(SEARCHES):
    tables = f'{SWARM}[[case]]\nname = "{name}"\nset = {{{settings}}}'
    scenario = variant(recipe, name, tables)
    if wanted:
        find_and_shrink(scenario, wanted)
    else:
        # About one run in six is inconclusive, so fewer runs could not show that 80 % hold.
        numbers = range(100)
        statuses = Counter(run["status"] for run in campaign(scenario, numbers, (0, 3)).values())
        print(f"{name}: {dict(statuses)}")
        assert statuses["held"] >= 0.8 * len(numbers)
        assert statuses["held"] + statuses["inconclusive"] == len(numbers)
