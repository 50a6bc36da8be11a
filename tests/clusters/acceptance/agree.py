"""Five clusters meet their expectations in real and in virtual time, with the same verdicts."""

import os
from statistics import mean

from common import OUT, chosen, records, systems

IS_SHORT = os.environ.get("AFTERMATH_SIZE") == "short"


def both(name, *arguments):
    real = records(OUT / f"{name}-real", "run", *arguments, "--jobs=3")
    return real, records(OUT / f"{name}-virtual", "run", *arguments, "--deterministic")


def verdicts(name):
    # The unsafe settings of NATS break only under some of the seeds that its recipe names.
    fewer = ["--seeds", "0..1"] if IS_SHORT and name != "nats" else []
    sides = both(name, FILES[name], *fewer)
    real, virtual = (
        {case for (case, _), run in runs.items() if run["status"] == "broken"} for runs in sides
    )
    assert real == virtual, f"{name}: {real} break in real time, and {virtual} in virtual time"
    print(f"{name}: {len(sides[0])} runs each; broken in both: {sorted(real)}", flush=True)


def downtime(name):
    sides = both(name, FILES["etcd"], "--case", "leader killed, fast client", "--seeds", "0..20")
    real, virtual = (
        mean(run["history"]["downtime"]["ns"] / 1e9 for run in runs.values()) for runs in sides
    )
    print(f"etcd's mean downtime: {real:.2f} s in real time, {virtual:.2f} s in virtual time")
    assert abs(virtual - real) <= 0.2 * real


FILES = systems(OUT)
for check_name, check in chosen({**dict.fromkeys(FILES, verdicts), "downtime": downtime}):
    check(check_name)
