"""Runs aftermath on a scenario, within a CPU limit, and measures what that costs."""

import json
import os
import resource
import shutil
import signal
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

VERDICTS = {0: "held", 1: "broken", 3: "inconclusive"}


@dataclass(frozen=True)
class Outcome:
    # One of `VERDICTS`, or a description of any other end, such as "exit code 2".
    verdict: str
    # With the servers and programs of all runs.
    cpu_seconds: float
    # Of the largest single process.
    peak_megabytes: float
    # The folder of the results. What aftermath has printed is beside it, with the extension `.txt`.
    out: Path

    def has_verdict(self) -> bool:
        return self.verdict in VERDICTS.values()

    def records(self) -> list[dict]:
        return read_json_lines(self.out / "records.jsonl") if self.has_verdict() else []

    def folder_of(self, record: dict) -> Path:
        """The folder with the history and the logs of a run."""
        return self.out / record["history"]["folder"]

    def hint(self) -> str:
        return f"see {self.out}.txt"


@dataclass(frozen=True)
class Aftermath:
    program: str
    jobs: int
    # The CPU time that one command may take.
    cpu_seconds: int

    def sweep(self, scenario: Path, faults: str, *options: str) -> Outcome:
        return self.execute("sweep", scenario, [f"--faults={faults}", *options])

    def run(self, scenario: Path, seeds: range) -> Outcome:
        return self.execute("run", scenario, [f"--seeds={seeds.start}..{seeds.stop}"])

    def execute(self, command: str, scenario: Path, options: list[str]) -> Outcome:
        out = scenario.with_name(f"{scenario.stem}-out")
        shutil.rmtree(out, ignore_errors=True)
        words = [self.program, command, scenario.name, f"--jobs={self.jobs}", f"--out={out.name}"]
        with open(f"{out}.txt", "w") as printed:
            process = subprocess.Popen(
                words + options, cwd=scenario.parent, stdout=printed, stderr=printed
            )
        status, usage = wait_within(process.pid, self.cpu_seconds)
        code = process.returncode = os.waitstatus_to_exitcode(status)

        verdict = VERDICTS.get(code, f"exit code {code}")
        if code == -signal.SIGKILL:
            verdict = "killed, as at the CPU limit"
        return Outcome(verdict, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024, out)


def wait_within(pid: int, cpu_seconds: int) -> tuple[int, resource.struct_rusage]:
    """Waits for a child, and kills it at the limit. Its sandboxes end with it.

    aftermath's own `--cpu-limit` would not do: it exists only for sweeps, and ends no run.
    """
    while True:
        ended, status, usage = os.wait4(pid, os.WNOHANG)
        if ended:
            return status, usage
        if cpu_of_tree(pid) > cpu_seconds:
            os.kill(pid, signal.SIGKILL)
        time.sleep(0.1)


def cpu_of_tree(pid: int) -> float:
    """The CPU seconds of a process and its descendants, also of those that have ended."""
    folder = Path(f"/proc/{pid}")
    try:
        fields = (folder / "stat").read_text().rpartition(")")[2].split()
        children = " ".join(file.read_text() for file in folder.glob("task/*/children")).split()
    except OSError:
        # It has just ended, so the next look finds its time in its parent.
        return 0
    # These are utime, stime, cutime and cstime.
    own = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
    return own + sum(cpu_of_tree(int(child)) for child in children)


def read_json_lines(path: Path) -> list[dict]:
    return [json.loads(line) for line in path.read_text().splitlines()]
