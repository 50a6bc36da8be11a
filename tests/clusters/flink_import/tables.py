"""Imports a running SQL job that writes three file tables, and checks the scenario against them.

    scenarios/clusters/install flink
    python3 -B tables.py AFTERMATH OUT

The job loses a TaskManager before the import, so its tables show which guarantee it has, and its
responses show a restore. OUT/tables gets the scenario, the saved responses and the logs.
"""

import argparse
import re
import shutil
import signal
import sys
import tomllib
from pathlib import Path

from cluster import Cluster, compile_jobs
from compare import Experiment, log

# Each table has every nth of the job's 400 inputs a second.
STEPS = {"plain": 1, "parted": 2, "compacted": 4}
INPUTS_PER_S = 400
# As in Jobs.java.
PARTITION = 1 << 40
STATE_BYTES = 40_000_000
RATE_ERROR_MAX = 0.05


class TableExperiment(Experiment):
    def has_settled(self) -> bool:
        """Whether a checkpoint has the whole state."""
        latest = self.checkpoints()["latest"]["completed"]
        return latest is not None and latest["state_size"] >= STATE_BYTES

    def lose_a_worker(self) -> None:
        restores = self.checkpoints()["counts"]["restored"]
        self.cluster.kill(self.subtasks()[0]["taskmanager-id"])
        self.cluster.wait_for("the restart", lambda: self.has_restarted(restores), pause=1)
        # The rates are means over a minute, which must not include the backlog of the restart.
        self.cluster.wait_for("usual rates", lambda: self.running_for() > 90_000, pause=5)


def committed_rows(table: Path) -> list[int]:
    """Readers of a table skip the files whose names begin with a dot or an underscore."""
    files = [file for file in table.rglob("[!._]*") if file.is_file()]
    return sorted(int(line) for file in files for line in file.read_text().split())


def check_exactly_once(table: Path, step: int) -> None:
    """The writers close their files at different times, so the latest 30 s may have gaps."""
    rows = committed_rows(table)
    if len(set(rows)) < len(rows):
        raise RuntimeError(f"{table} has {len(rows) - len(set(rows))} duplicates")
    per_partition_and_s = INPUTS_PER_S // 2
    end = max(row % PARTITION for row in rows) - 30 * per_partition_and_s
    if end < 60 * per_partition_and_s:
        raise RuntimeError(f"{table} ends too early to show the restart")
    expected = {start + row for start in [0, PARTITION] for row in range(0, end, step)}
    if missing := expected - set(rows):
        raise RuntimeError(f"{table} lacks {len(missing)} rows")
    log(f"{table.name}: {len(rows)} rows, each exactly once")


def check_scenario(text: str) -> None:
    scenario = tomllib.loads(text)
    cases = [case["name"] for case in scenario["case"]]
    if not all(case.startswith("exactly once") for case in cases):
        raise RuntimeError(f"the job is exactly once, and its cases are {cases}")
    comments = " ".join(text.replace("#", " ").split())
    rates = re.findall(r"([\d,.]+) to a sink", comments)
    imported = sum(float(rate.replace(",", "")) for rate in rates)
    written = sum(INPUTS_PER_S / step for step in STEPS.values())
    if abs(imported / written - 1) > RATE_ERROR_MAX:
        raise RuntimeError(f"the job writes {written} rows a second, and the import has {imported}")
    if "The last restart restored" not in comments:
        raise RuntimeError("the import has not timed the restore")
    log(f"imported {imported:.0f} of {written:.0f} rows a second, exactly once")


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("aftermath", type=Path)
    parser.add_argument("out", type=Path)
    arguments = parser.parse_args()
    # An exception runs the `finally` that stops the JVMs, and the default action would not.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    out = arguments.out.resolve()
    compile_jobs(out / "classes")
    shutil.rmtree(out / "tables", ignore_errors=True)
    cluster = Cluster(out / "tables", out / "classes")
    # Flink forgets the size of the restored checkpoint when that has left the history.
    with (cluster.folder / "config.yaml").open("a") as config:
        config.write("web.checkpoints.history: 100\n")
    experiment = TableExperiment(arguments.aftermath.resolve(), "tables", cluster)
    try:
        experiment.start()
        experiment.lose_a_worker()
        experiment.import_job()
    finally:
        cluster.stop()
        shutil.rmtree(cluster.folder / "checkpoints", ignore_errors=True)
    for table, step in STEPS.items():
        check_exactly_once(cluster.folder / table, step)
    check_scenario((cluster.folder / "flink.toml").read_text())
    experiment.simulate("flink", "--case", "exactly once, killed")


if __name__ == "__main__":
    main()
