"""Imports two running Flink jobs, writes down the predictions, and then kills their TaskManagers.

    scenarios/clusters/install flink
    python3 -B compare.py AFTERMATH OUT [--kills 5] [--job orders]

Prints each real run beside its prediction. OUT gets the same table as comparison.md, and for each
job the scenario, the saved responses, the prediction and the logs. Times depend on the machine, so
a miss is reported and is no failure. The exit code is 1 if a step fails or a secret was copied.
"""

import argparse
import csv
import json
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from cluster import SECRET, Cluster, compile_jobs
from outputs import Outputs, read_last

JOBS = ["orders", "sensors"]
CASE = "at least once, killed"
# Two TaskManagers run the job, and one is idle.
WORKERS = 3
# The import waits for 75 s. The rest keeps the backlog of the start out of the rates.
SETTLING_S = 80
AIM = 0.2


@dataclass
class Result:
    downtime: float
    duplicates: float


@dataclass
class Prediction:
    best: Result
    mean: Result
    worst: Result
    # For each kill, the planned age of the last complete checkpoint in ms, and the result for it.
    ages: list[int]
    at_ages: list[Result]


@dataclass
class Kill:
    """Times are milliseconds since 1970."""

    at: int
    recovered: int
    restored_checkpoint_started: int


def now() -> int:
    return int(time.time() * 1_000)


def log(message: str) -> None:
    print(time.strftime("%H:%M:%S"), message, flush=True)


class Experiment:
    def __init__(self, aftermath: Path, job: str, cluster: Cluster) -> None:
        self.aftermath = aftermath
        self.job = job
        self.cluster = cluster
        self.folder = cluster.folder
        self.path = ""

    def start(self) -> None:
        self.cluster.start_job(self.job)
        for _ in range(WORKERS):
            self.cluster.start_worker()
        jobs = self.cluster.wait_for("the job", lambda: self.cluster.get("jobs/overview")["jobs"])
        self.path = f"jobs/{jobs[0]['jid']}"
        self.cluster.wait_for("the tasks", lambda: self.running_for() > 0)
        log(f"{self.job}: running")
        self.cluster.wait_for("a minute without restarts", self.has_settled, pause=2)

    def has_settled(self) -> bool:
        return self.running_for() > SETTLING_S * 1_000 and self.is_ready()

    def subtasks(self) -> list[Any]:
        vertices = self.cluster.get(self.path)["vertices"]
        paths = [f"{self.path}/vertices/{vertex['id']}" for vertex in vertices]
        return [subtask for path in paths for subtask in self.cluster.get(path)["subtasks"]]

    def running_for(self) -> int:
        """For how many ms all tasks have been running; 0 if one is not."""
        subtasks = self.subtasks()
        if not subtasks or any(subtask["status"] != "RUNNING" for subtask in subtasks):
            return 0
        return int(min(subtask["status-duration"]["RUNNING"] for subtask in subtasks))

    def is_ready(self) -> bool:
        """Whether the job has caught up and has an idle TaskManager."""
        cluster = self.cluster.get("overview")
        return cluster["taskmanagers"] == WORKERS and self.has_caught_up()

    def has_caught_up(self) -> bool:
        writes = read_last(self.folder / "lines")
        return bool(writes) and max(now() - write.input_due for write in writes) < 2_000

    def checkpoints(self) -> Any:
        return self.cluster.get(f"{self.path}/checkpoints")

    def run(self, *arguments: str) -> str:
        command = [self.aftermath, *arguments]
        return subprocess.run(
            command, cwd=self.folder, check=True, stdout=subprocess.PIPE, text=True
        ).stdout

    def import_job(self) -> None:
        account = self.run("init", "flink", "--from", self.cluster.url, "--save", "responses")
        print(account, flush=True)
        files = [self.folder / "flink.toml", *(self.folder / "responses").rglob("*.json")]
        if SECRET in account or any(SECRET in file.read_text() for file in files):
            raise RuntimeError(f"the import has copied a secret; see {self.folder}")

    def simulate(self, scenario: str, *options: str) -> dict[str, dict[str, str]]:
        """Returns the row of summary.csv for each case."""
        out = f"{scenario}-results"
        self.run("run", f"{scenario}.toml", "--out", out, *options)
        with (self.folder / out / "summary.csv").open() as summary:
            return {row["case"]: row for row in csv.DictReader(summary)}

    def predict(self, kills: int) -> Prediction:
        """The kills are spread evenly over the time from one complete checkpoint to the next."""
        stepped = self.simulate("flink", "--case", CASE)[CASE]
        interval = self.cluster.get(f"{self.path}/checkpoints/config")["interval"]
        complete = [each for each in self.checkpoints()["history"] if each["status"] == "COMPLETED"]
        duration = statistics.median(each["end_to_end_duration"] for each in complete)
        ages = [int(duration + interval * (nth + 0.5) / kills) for nth in range(kills)]
        scenario = (self.folder / "flink.toml").read_text()
        (self.folder / "ages.toml").write_text(
            at_fixed_times(scenario, [2 * interval + age for age in ages])
        )
        fixed = self.simulate("ages", "--seeds", "0..6")
        prediction = Prediction(
            best=result(stepped, "min"),
            mean=result(stepped, "mean"),
            worst=result(stepped, "max"),
            ages=ages,
            at_ages=[result(fixed[f"kill {nth}"], "mean") for nth in range(kills)],
        )
        (self.folder / "prediction.json").write_text(
            json.dumps(asdict(prediction), indent=2) + "\n"
        )
        log(f"{self.job}: predicted {prediction}")
        return prediction

    def kill(self, nth: int, age: int) -> Kill:
        """Kills a TaskManager so many ms after a checkpoint began, and replaces it afterwards."""
        self.cluster.wait_for("an idle TaskManager", self.is_ready)
        victim = self.subtasks()[nth % 2]["taskmanager-id"]
        ready = now()
        started = self.cluster.wait_for("a checkpoint", lambda: self.checkpoint_since(ready))
        restores = self.checkpoints()["counts"]["restored"]
        time.sleep(max(0, started + age - now()) / 1_000)
        at = now()
        self.cluster.kill(victim)
        log(f"{self.job}: killed {victim}")
        self.cluster.wait_for("the restart", lambda: self.has_restarted(restores), pause=1)
        self.cluster.wait_for("the end of the backlog", self.has_caught_up)
        checkpoints = self.checkpoints()
        restored = checkpoints["latest"]["restored"]["id"]
        starts = {each["id"]: each["trigger_timestamp"] for each in checkpoints["history"]}
        return Kill(at, now(), starts[restored])

    def checkpoint_since(self, since: int) -> int | None:
        """When a checkpoint began, if one has since then. The history has the latest first."""
        started = int(self.checkpoints()["history"][0]["trigger_timestamp"])
        return started if started >= since else None

    def has_restarted(self, earlier_restores: int) -> bool:
        """A second after the restart, the last outputs include those of the restarted tasks."""
        return (
            self.checkpoints()["counts"]["restored"] > earlier_restores
            and self.running_for() > 1_000
        )


def at_fixed_times(scenario: str, times: list[int]) -> str:
    """The scenario with a case for each time in ms, and with checkpoints at multiples of the interval."""
    common, *cases = scenario.split("[[case]]\n")
    text = common.replace("[timing]\n", '[timing]\nphases = { checkpoint = "0s" }\n')
    case = next(case for case in cases if f'name = "{CASE}"' in case)
    for nth, at in enumerate(times):
        text += "[[case]]\n" + re.sub(
            "(?m)^at = .*", f'at = "{at}ms"', case.replace(CASE, f"kill {nth}")
        )
    return text


def result(row: dict[str, str], statistic: str) -> Result:
    return Result(
        float(row[f"output_stopped_{statistic}_ms"]) / 1_000, float(row[f"duplicates_{statistic}"])
    )


def beside(real: float, predicted: float, decimals: int) -> str:
    error = f"{predicted / real - 1:+.0%}".replace("%", " %") if real else "no real value"
    missed = "" if abs(predicted - real) <= AIM * real else ", missed"
    return f"{real:,.{decimals}f} | {predicted:,.{decimals}f} ({error}{missed})"


def table_row(job: str, run: str, age: str, real: Result, predicted: Result) -> str:
    downtime = beside(real.downtime, predicted.downtime, 1)
    duplicates = beside(real.duplicates, predicted.duplicates, 0)
    return f"| {job} | {run} | {age} | {downtime} | {duplicates} |"


def table_rows(job: str, prediction: Prediction, kills: list[Kill], outputs: Outputs) -> list[str]:
    rows = []
    results = []
    for nth, kill in enumerate(kills):
        downtime = outputs.downtime_between(kill.at, kill.recovered)
        results.append(Result(downtime, outputs.duplicates_between(kill.at, kill.recovered)))
        real_age = (kill.at - kill.restored_checkpoint_started) / 1_000
        age = f"{real_age:.1f} ({prediction.ages[nth] / 1_000:.1f})"
        rows.append(table_row(job, str(nth + 1), age, results[-1], prediction.at_ages[nth]))
    downtime = statistics.mean(each.downtime for each in results)
    duplicates = statistics.mean(each.duplicates for each in results)
    rows.append(table_row(job, "mean", "", Result(downtime, duplicates), prediction.mean))
    # No kill aims at the extremes, so they have no real value.
    for name, extreme in [("best", prediction.best), ("worst", prediction.worst)]:
        rows.append(
            f"| {job} | {name} | | | {extreme.downtime:.1f} | | {extreme.duplicates:,.0f} |"
        )
    return rows


def compare(aftermath: Path, job: str, out: Path, kill_count: int) -> list[str]:
    shutil.rmtree(out / job, ignore_errors=True)
    cluster = Cluster(out / job, out / "classes")
    experiment = Experiment(aftermath, job, cluster)
    kills: list[Kill] = []
    try:
        experiment.start()
        experiment.import_job()
        prediction = experiment.predict(kill_count)
        for nth, age in enumerate(prediction.ages):
            # A JVM that starts during a recovery would take processor time from it.
            if kills:
                cluster.start_worker()
            kills.append(experiment.kill(nth, age))
    finally:
        cluster.stop()
        shutil.rmtree(cluster.folder / "checkpoints", ignore_errors=True)
    return table_rows(job, prediction, kills, Outputs(cluster.folder / "lines"))


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("aftermath", type=Path)
    parser.add_argument("out", type=Path)
    parser.add_argument("--kills", type=int, default=5)
    parser.add_argument("--job", choices=JOBS, action="append")
    arguments = parser.parse_args()
    # An exception runs the `finally` that stops the JVMs, and the default action would not.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    out = arguments.out.resolve()
    compile_jobs(out / "classes")
    rows = [
        "| Job | Run | Age of the checkpoint, s (planned) | Downtime, s | Predicted | Duplicates | Predicted |",
        "|---|---|--:|--:|--:|--:|--:|",
    ]
    for job in arguments.job or JOBS:
        rows += compare(arguments.aftermath.resolve(), job, out, arguments.kills)
        (out / "comparison.md").write_text("\n".join(rows) + "\n")
    print("\n".join(rows))


if __name__ == "__main__":
    main()
