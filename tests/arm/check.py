"""Runs the wheel for aarch64 in an emulated machine, and compares it with the program for x86_64.

    check.py PROGRAM WHEEL OUT CHECK...

Each check is a function below, and gets a fresh guest."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PROGRAM, WHEEL, OUT = (Path(argument).resolve() for argument in sys.argv[1:4])
GUEST = Path(os.environ.get("AFTERMATH_GUEST", ROOT / "target/arm-guest"))
REPEATS = 5


class Job:
    """A folder with files, and commands that each have a name."""

    def __init__(self, name, *files):
        self.folder = OUT / name
        shutil.rmtree(self.folder, ignore_errors=True)
        (self.folder / "out").mkdir(parents=True)
        self.lines = []
        for file in files:
            shutil.copy(file, self.folder)

    def shell(self, name, command):
        self.lines.append(f"TIMEFORMAT='{name}: %R s'; time {command} >out/{name}.txt 2>&1")
        self.lines.append(f"echo $? >out/{name}.code")
        return self

    def aftermath(self, name, *arguments):
        return self.shell(name, f"aftermath {shlex.join(arguments)} --out out/{name}")

    def in_guest(self, *kernel):
        platform = WHEEL.stem.rpartition("-")[2]
        pip = [sys.executable, "-m", "pip", "install", "--quiet", "--no-index", "--no-deps"]
        subprocess.run([*pip, "--platform", platform, "--target", self.folder, WHEEL], check=True)
        (self.folder / "run").write_text("\n".join(self.lines))
        subprocess.run([HERE / "guest", GUEST, self.folder, *kernel], check=True)
        shutil.rmtree(self.folder / "bin")
        return self

    def on_this_machine(self):
        variables = {**os.environ, "PATH": f"{PROGRAM.parent}:/usr/bin:/bin"}
        script = "\n".join(self.lines)
        subprocess.run(["bash", "-c", script], cwd=self.folder, env=variables, check=True)
        return self

    def printed(self, name, code):
        text = (self.folder / f"out/{name}.txt").read_text()
        assert int((self.folder / f"out/{name}.code").read_text()) == code, text
        return " ".join(text.split())

    def records(self, name, code):
        self.printed(name, code)
        lines = (self.folder / f"out/{name}/records.jsonl").read_text().splitlines()
        return [record for record in map(json.loads, lines) if "status" in record]


def template_job(name, *options):
    job = Job(name).shell("init", "aftermath init app")
    return job.aftermath("sweep", "sweep", "shop.toml", *options)


def verdicts(records):
    """The statuses of the runs of a sweep, by their case, their step and their faults."""
    found = {}
    for record in records:
        steps = tuple(trial["step"] for trial in record["history"].get("steps", {}).get("trial", []))
        faults = tuple(fault["kind"] for fault in record["faults"])
        found.setdefault((record["case"], steps, faults), set()).add(record["status"])
    return found


def finding():
    """The template's double charge is found, and repeats from its archive."""
    options = ["--case", "buggy", "--step", "POST /charges", "--faults", "process-crash"]
    job = template_job("finding", *options)
    broken = "grep '\"status\":\"broken\"' out/sweep/records.jsonl | grep -o 'aftermath replay [^\"]*'"
    job.shell("pack", f"$({broken} | head -n 1) --archive found.tar.gz --share .")
    job.shell("replay", "aftermath replay found.tar.gz --trust").in_guest()
    assert any(record["counts"]["duplicates"] == 1 for record in job.records("sweep", 1))
    job.printed("pack", 0)
    assert "with the sender's trace" in job.printed("replay", 1)


def template():
    """Each step of the template has the same verdict under each fault."""
    expected = verdicts(template_job("template-x86").on_this_machine().records("sweep", 1))
    found = verdicts(template_job("template").in_guest().records("sweep", 1))
    differing = {key for key in {*expected, *found} if expected.get(key) != found.get(key)}
    assert not differing, [(key, expected.get(key), found.get(key)) for key in differing]
    print(f"template: {len(found)} pairs of a step and a fault have the same verdicts")


def worker():
    """The worker with PostgreSQL and Redis breaks if it acknowledges first, and holds otherwise."""
    job = Job("worker", *(ROOT / "scenarios/applications/orders").glob("*.*"))
    for name, design in [("buggy", "acknowledge first"), ("correct", "idempotent insert")]:
        options = ["--case", f"design, vars.DESIGN={design}", "--faults", "process-crash"]
        job.aftermath(name, "sweep", "orders.toml", *options)
    broken = [run for run in job.in_guest().records("buggy", 1) if run["status"] == "broken"]
    assert {run["history"]["steps"]["trial"][0]["step"] for run in broken} == {"XACK orders to queue1"}
    assert len(job.records("correct", 0)) > 2


def conformance(kernel="linux-image-cloud-arm64", page=4096):
    """System calls do in virtual time what they do in the guest's own kernel."""
    sources = ROOT / "tests/clusters/conformance"
    job = Job(f"conformance-{page}")
    shutil.copytree(sources, job.folder / "sources")
    # Debian's cross compiler is GCC 12, which knows C23 only as gnu2x.
    compiler = ["aarch64-linux-gnu-gcc", "-std=gnu2x", "-Wall", "-Wextra", "-Werror", "-pthread"]
    subprocess.run([*compiler, "-o", job.folder / "probes", *sources.glob("*.c")], check=True)
    job.shell("page", "getconf PAGESIZE")
    job.shell("probes", "COMPILED=probes sources/run aftermath").in_guest(kernel)
    assert job.printed("page", 0) == str(page)
    print(job.printed("probes", 0))


def large_pages():
    """The same with pages of 16 kB, and with scalable vectors."""
    os.environ["VECTORS"] = "sve128=on"
    conformance("linux-image-arm64-16k", 16384)
    del os.environ["VECTORS"]


def faults():
    """Faults of clocks and of syncs take effect in virtual time, and are refused in real time."""
    job = Job("faults", HERE / "faults.toml").aftermath("real", "run", "faults.toml")
    job.aftermath("virtual", "run", "faults.toml", "--deterministic").in_guest()
    assert "in real time, it needs x86_64; pass `--deterministic`" in job.printed("real", 2)
    (record,) = job.records("virtual", 0)
    folder = job.folder / "out/virtual" / record["history"]["folder"]
    logs = [(folder / f"{node}.log").read_text() for node in ["n1", "n2", "n3"]]
    jumped, slow, right = ([int(date) for date in re.findall(r"date (\d+)", log)] for log in logs)
    assert len([date for date in jumped if date - jumped[0] > 3600]) == 2, jumped
    # Four seconds at half the speed are two rounds less.
    assert len(right) - len(slow) == 2, (slow, right)
    assert [len(re.findall(r"refused$", log, re.MULTILINE)) for log in logs] == [0, 0, 2], logs


def old_kernel():
    job = Job("old-kernel").shell("machine", "aftermath list machine")
    printed = job.in_guest("linux-image-cloud-arm64/bookworm").printed("machine", 2)
    assert "needs Linux 6.12" in printed, printed


def repeats(job, *arguments):
    for repeat in range(REPEATS):
        job.aftermath(f"run-{repeat}", "run", *arguments)
    job.in_guest()
    hashes = [job.records(f"run-{repeat}", 0)[0]["trace_hash"] for repeat in range(REPEATS)]
    assert len(set(hashes)) == 1, hashes
    print(f"{job.folder.name}: held {REPEATS} times with the hash {hashes[0]}")


def journal(language):
    return Job(language, *HERE.glob("journal.*"))


def python():
    repeats(journal("python"), "journal.toml", "--case", "python")


def node():
    repeats(journal("node"), "journal.toml", "--case", "node")


def go():
    job = journal("go")
    build = ["go", "build", "-o", job.folder / "journal", ROOT / "tests/images/journal.go"]
    subprocess.run(build, env={**os.environ, "GOARCH": "arm64", "CGO_ENABLED": "0"}, check=True)
    repeats(job, "journal.toml", "--case", "go")


def java():
    job = journal("java")
    javac = ["javac", "-Xlint", "-Werror", "--release", "17", "-d", job.folder]
    subprocess.run([*javac, HERE / "Journal.java"], check=True)
    repeats(job, "journal.toml", "--case", "java")


def etcd():
    recipes = ROOT / "scenarios/clusters"
    job = Job("etcd", recipes / "etcd.toml", *recipes.glob("*.py"))
    # Debian's etcd 3.4 starts on arm64 only with this variable.
    scenario = job.folder / "etcd.toml"
    allowed = '[vars]\nETCD_UNSUPPORTED_ARCH = "arm64"\n'
    scenario.write_text(scenario.read_text().replace("[vars]\n", allowed))
    repeats(job, "etcd.toml", "--deterministic", "--case", "power loss", "--seeds", "0..1")


def main_job():
    """The README's job writes the same records."""
    jobs = [Job(name).shell("init", "aftermath init") for name in ["flights-x86", "flights"]]
    native, emulated = (job.aftermath("run", "run", "flights.toml") for job in jobs)
    records = native.on_this_machine().records("run", 0)
    assert len(records) == 200 and emulated.in_guest().records("run", 0) == records


for check in sys.argv[4:]:
    globals()[check.replace("-", "_")]()
    print(f"{check}: passed", flush=True)
