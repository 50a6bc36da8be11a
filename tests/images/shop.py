"""Takes the shop of docs/compose.md from its Compose file to a verdict, as that page does.

    shop.py PROGRAM OUT [IMAGES]

IMAGES is an OCI folder. Without it, aftermath takes the images from Docker."""

import json
import os
import sys
from pathlib import Path

from user import aftermath, project

EXAMPLE = Path(__file__).resolve().parents[2] / "scenarios/applications/compose"


def sweep(folder, idempotent, *options):
    """Writes the scenario of one version. Returns the exit code of its sweep, and its broken runs."""
    scenario = folder / "shop.toml"
    scenario.unlink(missing_ok=True)
    assert aftermath(folder, "init", "app", "--from", "compose.yaml", IDEMPOTENT=idempotent) == 0
    written = scenario.read_text()
    by_hand = (folder / "by-hand.toml.in").read_text()
    assert len([line for line in by_hand.splitlines() if line]) <= 15
    scenario.write_text(f"{by_hand}\n{written[written.index('[servers.db]'):]}")
    code = aftermath(folder, "sweep", "shop.toml", "--out", f"out/{idempotent}", *options)
    lines = (folder / "out" / idempotent / "records.jsonl").read_text().splitlines()
    return code, [run for run in map(json.loads, lines) if run["status"] == "broken"]


def check(folder, options):
    code, broken = sweep(folder, "no", "--faults", "process-crash", "--step", "/v1/charges")
    assert code == 1 and broken, code
    assert all((run["counts"]["duplicates"], run["counts"]["lost"]) == (1, 0) for run in broken)
    # The image has the same file as the project, so the finding names that one.
    calls = [call for run in broken for call in run["history"]["steps"].get("source", [])]
    lines = [(call["lines"][0]["file"], call["lines"][0]["code"]) for call in calls]
    assert lines == [("shop/tasks.py", "stripe.Charge.create("), ("shop/tasks.py", "order.save()")], lines
    # The customer's password is in the image, so the login needs the real one.
    packing = ["--archive", "twice.tar.gz", "--share", ".", "--keep-secrets"]
    assert aftermath(folder, *broken[0]["replay"].split()[1:], *packing) == 0
    assert aftermath(folder, "replay", "twice.tar.gz", "--trust") == 1
    assert sweep(folder, "yes", *options) == (0, [])


with project(EXAMPLE, *sys.argv[1:]) as shop:
    # The whole sweep takes several minutes, so the short size tries only the worker's crashes.
    is_full = os.environ.get("WHOLE_SWEEP") == "yes"
    check(shop, [] if is_full else ["--role", "worker", "--faults", "process-crash"])
