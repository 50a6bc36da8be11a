"""Runs generated jobs in the simulator and in Flink: compare.py AFTERMATH FOLDER FIRST..END

Without the fault, both must give the same results. With it, the simulator tries many instants and
Flink one, and Flink must do nothing that the simulator calls impossible.
"""

import json
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path

from jobs import EVENTS, Job

HERE = Path(__file__).resolve().parent
LIBRARIES = HERE.parents[2] / "scenarios/clusters/.tools/flink/lib/*"
PAIR = r"of (\d+) ns: Pair \{ key: (\d+), value: (-?\d+)"
HANDLER = re.compile(r" *[\d.]+ ms  (\w+)(?:/(\d+))?")
EFFECTS = ("lost", "repeated", "wrong")


def output_of(*command, codes=(0,)):
    ran = subprocess.run(command, check=False, capture_output=True, text=True)
    assert ran.returncode in codes, f"{command}\n{ran.stdout[-3000:]}{ran.stderr[-3000:]}"
    return ran.stdout


def row(key, ms, value):
    """A window's result has its last instant, which Flink counts in ms and the simulator in ns."""
    return int(key), -(-ms // 10), int(value)


def trace_of(program, job, folder):
    """Returns the inputs in the order of their delivery, and the results."""
    trace = output_of(program, "replay", folder / "clean.toml", "--trace", codes=(0, 1, 3))
    events, rows, partition = [], [], None
    for line in trace.splitlines():
        if handler := HANDLER.match(line):
            partition = f"{handler[1]}/{handler[2] or 0}"
        elif found := re.search(rf"(Emit|Deliver|Write).* {PAIR}", line):
            effect, ns, key, value = found.groups()
            if effect != "Emit":
                rows.append(row(key, int(ns) // 1_000_000, value))
            elif partition in job.partitions:
                events.append((partition, key, int(ns) // 1_000_000, value))
    assert len(events) == EVENTS, f"{folder}: {len(events)} inputs"
    return events, rows


def records_of(program, scenario):
    command = [program, "run", scenario, "--format", "json", "--out", scenario.with_suffix("")]
    return [json.loads(line) for line in output_of(*command, codes=(0, 1, 3)).splitlines()]


def totals(rows):
    """The last value of each running total, which is its largest."""
    return {key: value for key, _, value in sorted(rows, key=lambda it: it[2])}


def effects(job, clean, rows):
    """What distinguishes these results from those of a clean run."""
    expected, found = (Counter((key, time) for key, time, _ in it) for it in (clean, rows))
    if job.has_exact_values:
        is_wrong = any(it[:2] in expected for it in set(rows) - set(clean))
    else:
        is_wrong = not (expected - found) and totals(clean) != totals(rows)
    has = (expected - found, found - expected, is_wrong)
    return {effect for effect, is_found in zip(EFFECTS, has) if is_found}


def allowed(record):
    claim = record["claimed"].get("guarantee")
    if claim is None:
        return set(EFFECTS)
    has = (claim["gap"], claim["duplicates"], claim["value"] != "same")
    return {effect for effect, is_allowed in zip(EFFECTS, has) if is_allowed}


def predicted(record, clean):
    """What the fault has added to the effects of late events."""

    def numbers(counts):
        inputs = counts.get("inputs", {})
        repeats = counts["duplicates"] + counts["unexpected"] + inputs.get("repeated", 0)
        return counts["lost"], repeats, counts["wrong"]

    pairs = zip(EFFECTS, numbers(record["counts"]), numbers(clean["counts"]))
    return {effect for effect, number, before in pairs if number > before}


def flink_rows(path):
    lines = (line.split() for line in path.read_text().splitlines())
    return [row(key, int(ms), value) for key, ms, value in lines]


def prepare(program, job, folder):
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "clean.toml").write_text(job.scenario(has_fault=False))
    (folder / "fault.toml").write_text(job.scenario(has_fault=True))
    events, rows = trace_of(program, job, folder)
    (folder / "job.txt").write_text(job.for_flink(events))
    for name, steps in zip(("clean", "fault"), job.scripts(events)):
        (folder / f"{name}.txt").write_text("".join(f"{step}\n" for step in steps))
    return rows


def judge(program, job, folder, rows):
    """Returns the findings of one job, which are keys of the summary."""
    clean = flink_rows(folder / "clean.out")
    real = effects(job, clean, flink_rows(folder / "fault.out"))
    (control,) = records_of(program, folder / "clean.toml")
    records = records_of(program, folder / "fault.toml")
    possible = set().union(*map(allowed, records))
    shown = set().union(*(predicted(record, control) for record in records))
    is_exact = all("guarantee" in it["claimed"] for it in records)
    findings = {
        "FAILED: the results without the fault differ": effects(job, rows, clean),
        "FAILED: Flink did what the simulator calls impossible": real - possible,
        "FAILED: a simulated run is broken": any(it["status"] == "broken" for it in records),
        "no result": not rows,
        "not covered at some instant": not is_exact,
        "both are exactly once": not (real or shown),
        "a loss is predicted": "lost" in shown,
        "a loss is predicted and provoked": "lost" in shown & real,
        "a repeat is predicted": "repeated" in shown,
        "a repeat is predicted and provoked": "repeated" in shown and real & {"repeated", "wrong"},
        "Flink did what is allowed, but what no simulated run did": real - shown,
    }
    print(f"{job.seed}: {job.describe()}: Flink {sorted(real)}, simulator {sorted(shown)}")
    return [finding for finding, is_found in findings.items() if is_found]


def main(program, out, seeds):
    jobs = {out / str(seed): Job(seed) for seed in seeds}
    rows = {folder: prepare(program, job, folder) for folder, job in jobs.items()}
    # Flink's jar refers to annotations and files that it does not contain.
    lints = ["-Xlint:all,-classfile,-path", "-Werror", "-proc:none"]
    output_of("javac", *lints, "-cp", LIBRARIES, "-d", out, *HERE.glob("*.java"))
    output_of("java", "-cp", f"{LIBRARIES}:{out}", "Driver", *jobs)
    summary = {}
    for folder, job in jobs.items():
        for finding in judge(program, job, folder, rows[folder]):
            summary.setdefault(finding, []).append(job.seed)
    for finding, found in sorted(summary.items()):
        print(f"{finding}: {len(found)} of {len(jobs)} jobs, seeds {found}")
    assert not any(finding.startswith("FAILED") for finding in summary)
    provoked = {seed for finding, found in summary.items() if "provoked" in finding for seed in found}
    assert 6 * len(provoked) >= len(jobs), "too few predictions were provoked"


if __name__ == "__main__":
    main(sys.argv[1], Path(sys.argv[2]), range(*map(int, sys.argv[3].split(".."))))
