"""A benchmark: the virtual time of three etcd members, relative to the CPU time of the command."""

import resource

from common import OUT, RECIPES, records, variant

IDLE = """
[[case]]
name = "idle"
set = { "workload.after" = "1s" }
fault = [{ pause = { node = "clients" }, at = "500ms", for = "60s" }]
"""


def cpu_s():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def measure(file, case):
    before = cpu_s()
    options = ["--case", case, "--seeds", "0..3", "--jobs", "1", "--deterministic"]
    runs = records(OUT / case, "run", file, *options).values()
    virtual_s = sum(run["history"]["startup_ns"] + run["length_ns"] for run in runs) / 1e9
    return virtual_s / (cpu_s() - before)


loaded = measure(RECIPES / "etcd.toml", "linearizable reads")
idle = 60 / measure(variant("etcd", "idle", IDLE), "idle")
print(f"under load: {loaded:.1f} virtual s per CPU s; an idle minute: {idle:.1f} CPU s")
assert loaded >= 3 and idle <= 10
