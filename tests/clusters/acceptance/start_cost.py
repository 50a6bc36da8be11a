"""A benchmark: the CPU time and the memory of the same runs, with and without skipping the start.

Each sweep makes one run at a time, and a third of its runs restart a node, as in a default sweep.
The first two runs of a sweep that skips also record and audit the start, so they are listed apart."""

import itertools
import json
import os
import shutil
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

from common import AFTERMATH, OUT, ROOT
from cpu_time import print_figure

EXAMPLES = ROOT / "scenarios/applications"
FAULTS = "process-crash,lost-reply,lost-request"
DJANGO = """
here = {here}
vars.DJANGO_SETTINGS_MODULE = "local_settings"
vars.PYTHONPATH = {path}
vars.SECRET_KEY = "only-for-development"
vars.DB_PASSWORD = ""
vars.STRIPE_API_KEY = "sk_test_onlyfordevelopment"
vars.IDEMPOTENT = "yes"
servers.redis = "redis"
servers.db = "postgres"

[[nodes]]
role = "migrate"
once = true
start = 'exec {python} -m django migrate'

[[nodes]]
role = "web"
after = ["migrate"]
start = 'exec {python} -m gunicorn --bind 0.0.0.0:8000 shop.wsgi'

[[nodes]]
role = "worker"
after = ["migrate"]
start = 'exec {python} -m celery --app shop.tasks worker --concurrency 1'
ready = "sleep 3"

{by_hand}
"""
SETTINGS = """
from shop.settings import *
DATABASES["default"].update(NAME="app", USER="postgres")
"""


def django_shop():
    """Writes a scenario that runs the shop of the Compose example from packages."""
    shop = EXAMPLES / "compose"
    python = OUT.parent / "django/bin/python"
    subprocess.run([sys.executable, "-m", "venv", python.parents[1]], check=True)
    install = [python, "-m", "pip", "install", "--quiet", "packaging", "-r", shop / "requirements.txt"]
    subprocess.run(install, check=True)
    by_hand = (shop / "by-hand.toml.in").read_text()
    (python.parents[1] / "local_settings.py").write_text(SETTINGS)
    here, path = json.dumps(str(shop)), json.dumps(f"{shop}:{python.parents[1]}")
    file = OUT / "django.toml"
    file.write_text(DJANGO.format(here=here, path=path, python=python, by_hand=by_hand))
    return file


def cpu_s_of(process):
    """With its children that have ended."""
    fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(") ", 1)[1].split()
    return sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")


def used_mb():
    """The memory of the machine that no file backs. It includes the recording."""
    sizes = dict(line.split()[:2] for line in Path("/proc/meminfo").read_text().splitlines())
    return (int(sizes["AnonPages:"]) + int(sizes["Shmem:"])) / 1024


def sweep(name, arguments, when):
    """Returns the CPU seconds and the record of each run with a fault, and the peak of the memory."""
    out = OUT / f"{name}, {when}"
    shutil.rmtree(out, ignore_errors=True)
    # No timer has such a step, so the sweep makes no further runs to survey one.
    options = ["--faults", FAULTS, "--step", "db1", "--limit", "4", "--jobs", "1"]
    command = [AFTERMATH, "sweep", *arguments, *options, "--skip-start", when, "--out", out]
    idle_mb = peak_mb = used_mb()
    # The CPU time so far, whenever a run has written its record. The first run has no fault.
    marks_s = {}
    with (OUT / f"{name}, {when}.txt").open("w") as log:
        process = subprocess.Popen(command, stdout=log, stderr=log)
        while process.poll() is None:
            for file in out.glob("runs/*/*/*/record.json"):
                marks_s.setdefault(file, cpu_s_of(process))
            peak_mb = max(peak_mb, used_mb())
            time.sleep(0.05)
    assert process.returncode == 0, f"{out}: exit code {process.returncode}"
    runs = [
        (marks_s[file] - marks_s[previous], json.loads(file.read_text()))
        for previous, file in itertools.pairwise(marks_s)
    ]
    return runs, peak_mb - idle_mb


def mean_s(runs):
    """The mean cost of a run, if each kind of fault has equally many."""
    by_fault = defaultdict(list)
    for cost_s, record in runs:
        by_fault[record["history"]["steps"]["trial"][0]["fault"]].append(cost_s)
    assert len(by_fault) == 3, f"the sample has only {list(by_fault)}"
    return statistics.mean(map(statistics.mean, by_fault.values()))


def compare(name, arguments, aim):
    whole, whole_mb = sweep(name, arguments, "never")
    skipping, skipping_mb = sweep(name, arguments, "auto")
    # The eleventh run is audited too.
    whole, skipping = whole[:10], skipping[:10]
    hashes = [[record["trace_hash"] for _, record in runs] for runs in (whole, skipping)]
    assert len(whole) == 10 and hashes[0] == hashes[1], f"{name}: the runs differ"
    whole_s, skipping_s = mean_s(whole[2:]), mean_s(skipping[2:])
    extra_s = sum(cost_s for cost_s, _ in skipping[:2]) - sum(cost_s for cost_s, _ in whole[:2])
    print(f"{name}: a whole run takes {whole_s:.1f} CPU s, and one that skips {skipping_s:.1f}")
    for label, runs in [("whole", whole), ("skipping", skipping)]:
        print(f"{name}, {label}:", " ".join(f"{cost_s:.1f}" for cost_s, _ in runs))
    print(f"{name}: recording and the first audit take {extra_s:.1f} CPU s more")
    print(f"{name}: the peak of the memory is {whole_mb:.0f} MB, and {skipping_mb:.0f} with skipping")
    print_figure(f"{name}, skipping / whole", skipping_s / whole_s, f"<= {aim}")
    print_figure(f"{name}, peak MB with skipping", skipping_mb, "<= 1000")


os.environ["AFTERMATH_CACHE"] = str(OUT / "cache")
compare("Django", [django_shop()], 0.65)
compare("Spring Boot", [EXAMPLES / "spring-jpa/shop.toml", "--case", "one transaction"], 0.5)
