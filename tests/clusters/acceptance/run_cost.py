"""A benchmark: the CPU time of commands in virtual time, relative to the build that BEFORE names.

The two builds run at the same time, so that a change in the speed of the machine hits both. They get
the same files, and must reach the same verdicts."""

import json
import os
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from common import AFTERMATH, OUT, RECIPES, ROOT, aftermath, chosen
from cpu_time import print_figure

BEFORE = Path(os.environ["BEFORE"]).resolve()
FAULTS = ["--faults", "process-crash,lost-reply,power-loss"]


def template(folder):
    aftermath(folder, "init", "app", program=(BEFORE,))
    return ["sweep", folder / "shop.toml", *FAULTS]


def all_faults(folder):
    """Each build sweeps with its own default faults."""
    return template(folder)[: -len(FAULTS)]


def worker(folder):
    page = (ROOT / "docs/applications.md").read_text()
    folder.mkdir()
    for name, text in re.findall(r"<!-- file: (\S+) -->\n```\w+\n(.*?)```", page, re.DOTALL):
        (folder / name).write_text(text)
    fill_cache(folder / "worker.toml", "ack, vars.ACK=last")
    return ["sweep", folder / "worker.toml", *FAULTS]


def node(_folder):
    file = ROOT / "scenarios/applications/idempotency-key/payments.toml"
    fill_cache(file, "no key")
    return ["sweep", file, "--case", "no key", *FAULTS]


def spins(folder):
    template(folder)
    source = Path(__file__).with_name("spin.c")
    subprocess.run(["cc", "-std=gnu23", "-O2", "-pthread", "-o", folder / "spin", source], check=True)
    file = folder / "shop.toml"
    file.write_text(file.read_text().replace("exec python3", '"$HERE/spin"; exec python3'))
    return ["run", file, "--case", "correct", "--seeds", "0..1"]


def etcd(_folder):
    case = ["--case", "linearizable reads"]
    return ["run", RECIPES / "etcd.toml", *case, "--seeds", "0..3", "--deterministic"]


def fill_cache(file, case):
    """Lets both builds prepare the data of the servers, which later runs only copy."""
    for program in [AFTERMATH, BEFORE]:
        aftermath(OUT / "first", "run", file, "--case", case, "--seeds", "0..1", program=(program,))


def cost_and_verdicts(program, arguments, out):
    """The CPU seconds of a command with all its processes, and the statuses of each of its cases."""
    shutil.rmtree(out, ignore_errors=True)
    command = [program, *arguments, "--jobs", "1", "--out", out]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        _, status, usage = os.wait4(process.pid, 0)
    assert os.waitstatus_to_exitcode(status) in (0, 1), f"{command} gave no verdict"
    lines = map(json.loads, (out / "records.jsonl").read_text().splitlines())
    verdicts = {(line["case"], line["status"]) for line in lines if "status" in line}
    return usage.ru_utime + usage.ru_stime, verdicts


# For each figure, the function that prepares its command, and its aim.
COMMANDS = {
    "template": (template, 0.6),
    "all-faults": (all_faults, 1.25),
    "worker": (worker, 0.85),
    "node": (node, 0.9),
    "spins": (spins, 0.3),
    "etcd": (etcd, 1),
}

# Under pyenv, `python3` is a shell script that costs more than the program that it starts.
os.environ["PATH"] = f"/usr/bin:{os.environ['PATH']}"
os.environ["AFTERMATH_CACHE"] = str(OUT / "cache")

for name, (prepare, aim) in chosen(COMMANDS):
    shutil.rmtree(OUT / name, ignore_errors=True)
    arguments = prepare(OUT / name)
    with ThreadPoolExecutor() as pool:
        ours = pool.submit(cost_and_verdicts, AFTERMATH, arguments, OUT / f"{name}-now")
        theirs = pool.submit(cost_and_verdicts, BEFORE, arguments, OUT / f"{name}-before")
    now_s, verdicts = ours.result()
    before_s, earlier_verdicts = theirs.result()
    assert verdicts == earlier_verdicts, f"{name}: {verdicts}, and before {earlier_verdicts}"
    print(f"{name}: {now_s:.1f} CPU s, and {before_s:.1f} before")
    print_figure(f"{name}, time / before", now_s / before_s, f"<= {aim}")
