"""Runs any scenario with a restart while it is idle, and with the tampering tool in a node.

The tool goes by the clock, so a pilot run first shows when the inputs come:

    first dump, inputs but the last, crash and restart, last input, second dump and damage

It starts only from the seed 2 on, and so never in a reference run, whose seed is 0 or 1. It
sees the folder of the first node that is no task, `$RUN`, and that node's PostgreSQL and Redis.
"""

import copy
import json
import shutil
import tomllib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from discovery import scenario_file
from discovery.command import Aftermath, Outcome, read_json_lines
from discovery.scenario_file import Scenario

FIRST_SEED = 2

# The inputs wait so long, which leaves time for the first dump after the login.
INPUTS_START = "1s"
# By then the application must have answered all inputs but the last.
CRASH_SECONDS = 5
DOWN_SECONDS = 1
# The time between a dump and the nearest input. It covers the differences between seeds.
MARGIN_SECONDS = 0.5


class TamperingError(Exception):
    """The runs cannot show whether aftermath notices a damage."""


@dataclass(frozen=True)
class TamperedRun:
    status: str
    # The damages that the tool has found possible in this run.
    possible: list[str]


@dataclass(frozen=True)
class Run:
    """A finished run, with the folder in which the tool has left its files."""

    outcome: Outcome
    record: dict
    tool: Path

    def note(self, name: str) -> Any:
        path = self.tool / f"{name}-{self.record['seed']}.json"
        if not path.exists():
            logs = self.outcome.folder_of(self.record)
            raise TamperingError(f"the tool has left no {path.name}; see the node's log in {logs}")
        return json.loads(path.read_text())

    def input_span(self) -> tuple[float, float]:
        """When the first input was sent and the last one answered, by the node's clock."""
        events = read_json_lines(self.outcome.folder_of(self.record) / "history.jsonl")
        if not events or any(event["type"] not in ("invoke", "ok") for event in events):
            raise TamperingError(f"an input has failed or met the crash; {self.outcome.hint()}")
        # The history counts from the start of the load, as the time of the crash does.
        load_start = self.note("started") - DOWN_SECONDS - CRASH_SECONDS
        return load_start + events[0]["time"] / 1e9, load_start + events[-1]["time"] / 1e9


class TamperedRuns:
    def __init__(self, aftermath: Aftermath, original: Path, keeps_outputs: bool = False) -> None:
        """Makes the pilot run. All files go into the folder of the scenario."""
        self.aftermath = aftermath
        self.folder = original.parent
        self.scenario = tomllib.loads(original.read_text())
        self.scenario.pop("case", None)
        self.scenario.pop("faults", None)
        if not keeps_outputs:
            self.scenario.pop("outputs", None)
        for keys in self.scenario["inputs"].values():
            keys.setdefault("start", INPUTS_START)

        (pilot,) = self.run_with_tool("pilot", None, 1)
        first, last = pilot.input_span()
        self.times = {
            "first_dump_at": first - MARGIN_SECONDS,
            "second_dump_at": last + MARGIN_SECONDS,
        }

    def make(self, name: str, damages: Sequence[str | None]) -> list[TamperedRun]:
        """Makes one run for each damage. With `None`, the tool only reads."""
        plan = self.times | {"damages": dict(enumerate(damages, FIRST_SEED))}
        results = []
        for run, damage in zip(self.run_with_tool(name, plan, len(damages)), damages):
            receipt = run.note("receipt")
            first, last = run.input_span()
            if receipt["done"] != damage:
                raise TamperingError(f"the tool has not done its damage: {damage}")
            if not receipt["first_dump_at"] < first <= last < receipt["second_dump_at"]:
                raise TamperingError(f"an input came outside the two dumps; {run.outcome.hint()}")
            results.append(TamperedRun(run.record["status"], receipt["possible"]))
        return results

    def run_with_tool(self, name: str, plan: dict | None, count: int) -> list[Run]:
        """One command makes all runs, so that they share their reference runs."""
        tool = self.folder / f"{name}-agent"
        shutil.rmtree(tool, ignore_errors=True)
        shutil.copytree(Path(__file__).with_name("agent"), tool)
        shutil.copy(Path(__file__).with_name("app") / "redis_client.py", tool)
        (tool / "plan.json").write_text(json.dumps(plan, indent=2))

        path = self.folder / f"{name}.toml"
        scenario_file.write(with_tool_and_crash(self.scenario, tool.name), path)
        outcome = self.aftermath.run(path, range(FIRST_SEED, FIRST_SEED + count))
        records = sorted(outcome.records(), key=lambda record: record["seed"])
        if len(records) != count:
            raise TamperingError(f"{outcome.verdict}, with {len(records)} runs; {outcome.hint()}")
        return [Run(outcome, record, tool) for record in records]


def with_tool_and_crash(original: Scenario, tool_folder: str) -> Scenario:
    scenario = copy.deepcopy(original)
    node = next(node for node in scenario["nodes"] if not node.get("once"))
    node["start"] = (
        f'if [ "$SEED" -ge {FIRST_SEED} ] && [ "$I" = 1 ]; then\n'
        f'    /usr/bin/python3 -B "$HERE/{tool_folder}/agent.py" &\n'
        f"fi\n{node['start']}"
    )
    target = {"node": node.get("role", "n") + "1"}
    crash = {"process-crash": target, "at": f"{CRASH_SECONDS}s", "for": f"{DOWN_SECONDS}s"}
    passed = [*scenario.get("pass_through", []), tool_folder]
    return scenario | {"fault": [crash], "pass_through": passed}
