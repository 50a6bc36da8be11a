"""`check.py AFTERMATH OUT`: NATS 2.10.22 never recovers, which shrinks to one fault, and 2.15.3 holds.

Both versions are built from their Go module.
"""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

AFTERMATH, OUT = (Path(argument).resolve() for argument in sys.argv[1:3])
SCENARIO = Path(__file__).resolve().with_name("nats.toml")


def campaign(version, *options):
    """Runs a campaign on one version of NATS, and returns its exit code and its folder."""
    programs = OUT / f"nats-{version}"
    module = f"github.com/nats-io/nats-server/v2@v{version}"
    subprocess.run(["go", "install", module], env={**os.environ, "GOBIN": programs}, check=True)
    folder = OUT / version
    shutil.rmtree(folder, ignore_errors=True)
    command = [AFTERMATH, "campaign", SCENARIO, "--out", folder, *options]
    path = f"{programs}:{os.environ['PATH']}"
    done = subprocess.run(command, env={**os.environ, "PATH": path}, check=False)
    return done.returncode, folder


def runs(folder):
    lines = map(json.loads, (folder / "records.jsonl").read_text().splitlines())
    return [line for line in lines if "observed" in line]


code, folder = campaign("2.10.22", "--fail-fast")
assert code == 1, code
assert any(run["status"] == "broken" and not run["observed"]["settles"] for run in runs(folder))
shrunk = (folder / "failures/1.toml").read_text()
assert shrunk.count("[[fault]]") == 1, shrunk

code, folder = campaign("2.15.3")
assert code == 0, code
assert [run["status"] for run in runs(folder)] == ["held"] * 7
