"""Takes a stack from its Compose file to its finding, and to a sweep that holds after the fix.

    stacks.py PROGRAM OUT IMAGES STACK
"""

import json
import sys
from pathlib import Path

from user import aftermath, project

# The options that lead to each stack's bug, the output that it harms, and how.
STACKS = {
    "php": (["--role", "php", "--step", "INSERT"], "stock", "wrong"),
    "rabbitmq": (["--role", "worker", "--step", "deliver"], "charges", "lost"),
    "outbox": (["--role", "relay", "--step", "DELETE"], "events", "lost"),
}


def sweep(folder, stack, fixed):
    """Returns the exit code of a sweep, and the anomalies of its broken runs."""
    scenario = folder / f"{stack}.toml"
    scenario.unlink(missing_ok=True)
    assert aftermath(folder, "init", "app", "--from", "compose.yaml", FIXED=fixed) == 0
    written = scenario.read_text()
    by_hand = (folder / "by-hand.toml.in").read_text()
    assert len([line for line in by_hand.splitlines() if line]) <= 10
    scenario.write_text(by_hand + written[written.index("\n[servers.") :])
    options = [*STACKS[stack][0], "--faults", "process-crash", "--out", f"out/{fixed}"]
    code = aftermath(folder, "sweep", scenario.name, *options)
    lines = (folder / "out" / fixed / "records.jsonl").read_text().splitlines()
    broken = [run for run in map(json.loads, lines) if run["status"] == "broken"]
    return code, {(it["output"], it["kind"]) for run in broken for it in run["history"]["anomalies"]}


program, out, images, stack = sys.argv[1:]
with project(Path(__file__).with_name("stacks") / stack, program, out, images) as folder:
    found = sweep(folder, stack, "no")
    assert found == (1, {STACKS[stack][1:]}), found
    assert sweep(folder, stack, "yes") == (0, set())
