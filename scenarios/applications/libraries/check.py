#!/usr/bin/env python3
"""Repeats the sweeps of docs/job-libraries.md and the kills of README.md, and compares their results.

The numbers of runs and the downtimes are printed and not compared, because the schedule of a seed
depends on the machine.
"""

import argparse
import json
import re
import shlex
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
PAGE = ROOT / "docs/job-libraries.md"
KILLS = HERE / "README.md"
# The first cell of a row has the library, its version, a link to its scenario, and perhaps a case.
FIRST_CELL = re.compile(r"\[\S+ (?P<version>\S+)\]\(\.\./(?P<scenario>\S+)\)(, (?P<case>.+))?")
# The kinds of anomaly as the page names them, and their fields in a record's counts.
KINDS = {"lost": "lost", "duplicated": "duplicates", "wrong": "wrong", "unexpected": "unexpected"}
MAX_SEEDS = 5
# After this time a kill has restarted its worker, and leaves the processor to the next one.
KILL_BUSY_S = 15
CRASHES = "--faults process-crash"
# The options of the libraries that do not get a whole sweep of crashes, as the page gives them.
OPTIONS = {
    "huey": "--faults process-stop --limit 7",
    "dlt": f"{CRASHES} --step 'write work/shop/N' --step extracted/N/.exceptions --every-point",
}


@dataclass(frozen=True)
class Finding:
    kind: str
    step: str


@dataclass
class Row:
    scenario: Path
    version: str
    case: str | None
    # The page may name a step by a part of its name.
    claims: list[Finding]
    # The kinds of anomaly that the page reports "in some runs", which a sweep need not find.
    rare_kinds: set[str]

    @property
    def name(self) -> str:
        return f"{self.scenario.stem} {self.case or ''}".strip()


def read_rows(page: str) -> list[Row]:
    rows = []
    for line in page.splitlines():
        if not line.startswith("| ["):
            continue
        cells = [cell.strip() for cell in line.split("|")[1:]]
        first = FIRST_CELL.fullmatch(cells[0])
        if not first:
            sys.exit(f"error: {PAGE} has a row that does not link to a scenario: {cells[0]}")
        claims = []
        rare_kinds = set()
        for sentence in cells[3].split("<br>"):
            for kind in KINDS:
                if kind in sentence and "in some runs" in sentence:
                    rare_kinds.add(kind)
                elif kind in sentence:
                    claims += [Finding(kind, step) for step in re.findall("`(.+?)`", sentence)]
        scenario = ROOT / first["scenario"]
        rows.append(Row(scenario, first["version"], first["case"], claims, rare_kinds))
    return rows


def is_pinned(row: Row) -> bool:
    files = [
        row.scenario.with_name(name) for name in ("requirements.txt", "package.json", "go.mod")
    ]
    pin = re.compile(rf'\b{row.scenario.stem}(==|": "| v){re.escape(row.version)}\b')
    return any(file.exists() and pin.search(file.read_text()) for file in files)


def sweep(aftermath: str, row: Row, seed: int, out: Path) -> None:
    command = [aftermath, "sweep", str(row.scenario), "--seed", str(seed), "--out", str(out)]
    command += ["--role", "worker", *shlex.split(OPTIONS.get(row.scenario.stem, CRASHES))]
    if row.case:
        command += ["--case", row.case]
    # The exit code 1 means a broken guarantee, which some rows expect.
    code = subprocess.run(command, check=False).returncode
    if code not in (0, 1):
        sys.exit(f"error: the sweep of {row.name} exited with {code}")


def read_findings(row: Row, records: Path) -> set[Finding]:
    """Prints the figures of a sweep, and returns its findings."""
    findings = set()
    runs = 0
    downtime_ns = 0
    for line in records.read_text().splitlines():
        record = json.loads(line)
        if record["status"] not in ("held", "broken"):
            sys.exit(f"error: a run of {row.name} is {record['status']}: {record['reasons']}")
        (output,) = record["history"]["application"]["outputs"]
        for trial in record["history"]["steps"].get("trial", []):
            runs += 1
            if isinstance(output["downtime"], dict):
                # If the last rows were lost, the only entry is a lower bound.
                downtime_ns = max(downtime_ns, *output["downtime"].values())
            for kind, field in KINDS.items():
                if output["counts"][field]:
                    findings.add(Finding(kind, trial["step"]))
    if runs == 0:
        sys.exit(f"error: the sweep of {row.name} tried no step")
    print(f"{row.name}: {runs} runs, longest downtime at least {downtime_ns / 1e9:.0f} s")
    return findings


def unconfirmed(row: Row, findings: set[Finding]) -> list[Finding]:
    return [
        claim
        for claim in row.claims
        if not any(found.kind == claim.kind and claim.step in found.step for found in findings)
    ]


def check_row(aftermath: str, row: Row, out: Path) -> list[str]:
    findings: set[Finding] = set()
    # A race between two processes of a worker shows only in some schedules.
    for seed in range(MAX_SEEDS):
        folder = out / f"{row.name.replace(' ', '-')}-{seed}"
        sweep(aftermath, row, seed, folder)
        findings |= read_findings(row, folder / "records.jsonl")
        if not unconfirmed(row, findings):
            break
    problems = [f"no job was {claim.kind} at {claim.step}" for claim in unconfirmed(row, findings)]
    reported = {claim.kind for claim in row.claims} | row.rare_kinds
    for found in findings:
        if found.kind not in reported:
            problems.append(f"the page omits that a job is {found.kind} at {found.step}")
    if not is_pinned(row):
        problems.append(f"the pinned version is not {row.version}")
    return [f"{row.name}: {problem}" for problem in problems]


def read_kills(page: str) -> dict[str, list[tuple[str, str]]]:
    """Each `kill.py` of the page with its comment, under names such as "celery kills"."""
    kills: dict[str, list[tuple[str, str]]] = {}
    for command, expected in re.findall(r"^(.*/kill\.py .*?) +# (.*)$", page, re.MULTILINE):
        library = command.removeprefix("./kill.py ").partition("/")[0]
        kills.setdefault(f"{library} kills", []).append((command, expected))
    return kills


def repeat_kill(command: str, expected: str) -> list[str]:
    """Runs one command. Its comment has the calls or rows of each job."""
    result = subprocess.run(shlex.split(command), cwd=HERE, capture_output=True, check=False)
    calls = result.stdout.decode().rpartition(":")[2].strip()
    print(f"{command}: {calls}", flush=True)
    if result.returncode != 0:
        return [f"{command} failed:\n{result.stderr.decode()}"]
    if calls != expected:
        return [f"{command} gave {calls}, and the page says {expected}"]
    return []


def repeat_kills(kills: list[tuple[str, str]]) -> list[str]:
    """Starts each command once the one before it has ended, or only waits for redeliveries."""
    started = []
    with ThreadPoolExecutor(max_workers=len(kills) + 1) as pool:
        for command, expected in kills:
            started.append(pool.submit(repeat_kill, command, expected))
            wait([started[-1]], timeout=KILL_BUSY_S)
    return [problem for kill in started for problem in kill.result()]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("aftermath", help="the program")
    parser.add_argument("out", type=Path, help="the folder for the results")
    parser.add_argument("parts", nargs="*", help="the rows and kills to check; default: all")
    parser.add_argument("--list", action="store_true", help="print the names of the parts")
    options = parser.parse_args()
    rows = read_rows(PAGE.read_text())
    kills = read_kills(KILLS.read_text())
    names = [row.name for row in rows] + list(kills)
    if options.list:
        print("\n".join(names))
        return
    parts = options.parts or names
    if unknown := set(parts) - set(names):
        parser.error(f"no part is named {min(unknown)}; see --list")
    swept = {row.scenario for row in rows}
    problems = [f"{path} has no row" for path in HERE.glob("*/*.toml") if path not in swept]
    for row in rows:
        if row.name in parts:
            problems += check_row(options.aftermath, row, options.out)
    problems += repeat_kills([kill for name in kills if name in parts for kill in kills[name]])
    if problems:
        sys.exit("\n".join(f"error: {problem}" for problem in problems))


if __name__ == "__main__":
    main()
