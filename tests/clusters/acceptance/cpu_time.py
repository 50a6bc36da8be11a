"""Measures the CPU time of a command on a deterministic cluster, with all of its processes.

The tracer ends the servers so that their times count as those of the command's children. Where
`perf` works, it counts the same runs by other means, and the two must agree."""

import resource
import shutil
import subprocess

from common import AFTERMATH, OUT, records


def print_figure(name, value, aim):
    """Prints the line that `.ci/figures.py` reads. Each time is from one try, so the margin is wide."""
    print(f"figure: {name} = {value:.3f}; aim {aim}; margin 50%")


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


def under_perf(counts):
    return ["perf", "stat", "--event", "task-clock", "-x,", "-o", counts]


def counted(name, program, *arguments):
    """Works like `timed` for any build of aftermath, even while other commands run. It needs `perf`:
    the times of the children include no servers in older releases."""
    assert has_perf(), "a comparison needs `perf`, and the right to count the event `task-clock`"
    counts = OUT / f"{name}.csv"
    runs = records(OUT / name, *arguments, program=[*under_perf(counts), program])
    return task_clock_s(counts), runs.values()


def timed(name, *arguments, **options):
    """Runs a command into the folder `name`. Returns its CPU seconds and its records."""
    counts = OUT / f"{name}.csv"
    perf = under_perf(counts) if has_perf() else []
    before = cpu_s()
    runs = records(OUT / name, *arguments, program=[*perf, AFTERMATH], **options)
    used_s = cpu_s() - before
    if perf:
        counted_s = task_clock_s(counts)
        print(f"{name}: {used_s:.1f} CPU s, and {counted_s:.1f} by perf")
        assert used_s >= 0.9 * counted_s, "the time of some processes is missing"
    return used_s, runs.values()
