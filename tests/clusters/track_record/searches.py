"""A campaign with a budget of CPU time, which can be interrupted and resumed.

The campaign is run in slices, and makes one run at a time. Each slice ends at a broken run, which
gives that run its time.
"""

import json
import math
import os
import resource
import subprocess
import time
from collections import Counter
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

# A campaign needs some time before it starts its first run.
SHORTEST_SLICE_S = 15
LONGEST_SLICE_S = 600
SEEDS_OF_A_SEARCH = 100_000
# The exit codes of a campaign whose runs have held, broken or been inconclusive.
VERDICTS = (0, 1, 3)


@dataclass(frozen=True)
class Finding:
    """A broken run, with what the search had spent when that run had ended and been repeated."""

    # The run's folder, within that of the campaign.
    folder: str
    cpu_s: float
    runs: int


@dataclass
class Progress:
    cpu_s: float = 0
    # The number of runs with each status.
    statuses: dict[str, int] = field(default_factory=dict)
    findings: list[Finding] = field(default_factory=list)
    # The time at which a slice began whose CPU time is not counted yet.
    slice_began: float | None = None

    @property
    def runs(self) -> int:
        return sum(self.statuses.values())


def children_cpu_s() -> float:
    """The tracer waits for the servers and clients, so this counts all processes of a run."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def records_in(folder: Path) -> list[Any]:
    file = folder / "records.jsonl"
    if not file.exists():
        return []
    # A kill may have left half a line at the end.
    lines = [json.loads(line) for line in file.read_text().split("\n")[:-1]]
    return [line for line in lines if "observed" in line]


def run_aftermath(command: list[str | Path], log: Path) -> None:
    with log.open("w") as output:
        code = subprocess.run(command, stdout=output, stderr=output, check=False).returncode
    if code not in VERDICTS:
        raise SystemExit(f"error: aftermath exited with {code}:\n{log.read_text()}")


class Search:
    """A campaign and its progress, in a folder of their own."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.campaign = folder / "campaign"
        self.progress_file = folder / "progress.json"
        self.progress = Progress()
        if self.progress_file.exists():
            stored = json.loads(self.progress_file.read_text())
            stored["findings"] = [Finding(**finding) for finding in stored["findings"]]
            self.progress = Progress(**stored)

    def store(self) -> None:
        draft = self.progress_file.with_suffix(".draft")
        draft.write_text(json.dumps(asdict(self.progress), indent=2) + "\n")
        os.replace(draft, self.progress_file)

    def account(self, cpu_s: float) -> None:
        """Adds the time and the runs of a slice."""
        progress = self.progress
        records = records_in(self.campaign)
        progress.cpu_s += cpu_s
        progress.slice_began = None
        progress.statuses = dict(Counter(record["status"] for record in records))
        known = {finding.folder for finding in progress.findings}
        for record in records:
            if record["status"] == "broken" and record["history"]["folder"] not in known:
                finding = Finding(record["history"]["folder"], progress.cpu_s, progress.runs)
                progress.findings.append(finding)
        self.store()

    def account_interrupted_slice(self) -> None:
        """The campaign keeps the runs of a slice that was interrupted, so they must not be free.
        They are charged their wall-clock time, which errs on the slow side."""
        began = self.progress.slice_began
        if began is not None:
            records = self.campaign / "records.jsonl"
            ended = records.stat().st_mtime if records.exists() else began
            self.account(max(ended - began, 0))

    def run_slice(self, command: list[str | Path], budget_s: float) -> None:
        """Goes on until a run breaks, or for a part of the budget that is left."""
        left_s = math.ceil(budget_s - self.progress.cpu_s)
        limit_s = min(max(left_s, SHORTEST_SLICE_S), LONGEST_SLICE_S)
        options = ["--fail-fast", "--shrink", "0", "--jobs", "1", "--cpu-limit", f"{limit_s}s"]
        self.progress.slice_began = time.time()
        self.store()
        before_s = children_cpu_s()
        run_aftermath([*command, *options, "--out", self.campaign], self.folder / "campaign.log")
        self.account(children_cpu_s() - before_s)
