"""A benchmark: the virtual time of three etcd members, relative to the CPU time of all processes.

The tracer ends the servers so that their times count as those of the command's children. Where
`perf` works, it counts the same runs by other means, and the two must agree."""

import resource
import shutil
import subprocess

from common import AFTERMATH, OUT, RECIPES, records, variant

IDLE = """
[[case]]
name = "idle"
set = { "workload.after" = "1s" }
fault = [{ pause = { node = "clients" }, at = "500ms", for = "60s" }]
"""


def cpu_s():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def has_perf():
    trial = ["perf", "stat", "--event", "task-clock", "true"]
    is_installed = shutil.which("perf") is not None
    return is_installed and subprocess.run(trial, capture_output=True, check=False).returncode == 0


def task_clock_s(file):
    """Reads a line such as `4200.5,msec,task-clock,4200500000,100.00`, whose fourth field is ns."""
    line = next(line for line in file.read_text().splitlines() if "task-clock" in line)
    return int(line.split(",")[3]) / 1e9


def measure(file, case):
    counts = OUT / f"{case}.csv"
    perf = ["perf", "stat", "--event", "task-clock", "-x,", "-o", counts] if has_perf() else []
    before = cpu_s()
    options = ["--case", case, "--seeds", "0..3", "--jobs", "1", "--deterministic"]
    runs = records(OUT / case, "run", file, *options, program=[*perf, AFTERMATH]).values()
    used_s = cpu_s() - before
    if perf:
        counted_s = task_clock_s(counts)
        print(f"{case}: {used_s:.1f} CPU s, and {counted_s:.1f} by perf")
        assert used_s >= 0.9 * counted_s, "the time of some processes is missing"
    virtual_s = sum(run["history"]["startup_ns"] + run["length_ns"] for run in runs) / 1e9
    return virtual_s / used_s


loaded = measure(RECIPES / "etcd.toml", "linearizable reads")
idle = 60 / measure(variant("etcd", "idle", IDLE), "idle")
print(f"under load: {loaded:.1f} virtual s per CPU s; an idle minute: {idle:.1f} CPU s")
# The servers take nearly half of the time, so this is 3 virtual s per CPU s of aftermath alone.
assert loaded >= 1.6 and idle <= 10
