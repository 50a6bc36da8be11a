"""A benchmark: the virtual time of three etcd members, relative to the CPU time of all processes.

If the variable AGAINST names another build of aftermath, the benchmark also compares the two. They
run at the same time, so that a change in the speed of the machine hits both."""

import os
from concurrent.futures import ThreadPoolExecutor

from common import AFTERMATH, RECIPES, variant
from cpu_time import counted, print_figure, timed

IDLE = """
[[case]]
name = "idle"
set = { "workload.after" = "1s" }
fault = [{ pause = { node = "clients" }, at = "500ms", for = "60s" }]
"""


def arguments(file, case):
    return ["run", file, "--case", case, "--seeds", "0..3", "--jobs", "1", "--deterministic"]


def speed(used_s, runs):
    virtual_s = sum(run["history"]["startup_ns"] + run["length_ns"] for run in runs) / 1e9
    return virtual_s / used_s


def measure(file, case):
    return speed(*timed(case, *arguments(file, case)))


def compare(other, file, case):
    with ThreadPoolExecutor() as pool:
        ours = pool.submit(counted, f"{case}, this build", AFTERMATH, *arguments(file, case))
        theirs = pool.submit(counted, f"{case}, other build", other, *arguments(file, case))
    our_speed = speed(*ours.result())
    their_speed = speed(*theirs.result())
    print(
        f"{case}: {our_speed:.2f} virtual s per CPU s, and {their_speed:.2f} with {other}: "
        f"{our_speed / their_speed:.2f} times as many"
    )


idle_file = variant("etcd", "idle", IDLE)
if other_build := os.environ.get("AGAINST"):
    compare(other_build, RECIPES / "etcd.toml", "linearizable reads")
    compare(other_build, idle_file, "idle")

loaded = measure(RECIPES / "etcd.toml", "linearizable reads")
idle = 60 / measure(idle_file, "idle")
# The servers take nearly half of the time, so this is 3 virtual s per CPU s of aftermath alone.
print_figure("under load, virtual s per CPU s", loaded, ">= 1.6")
print_figure("an idle minute, CPU s", idle, "<= 10")
