"""Sweeps generated programs with their data in the node's folder, in $HOME and beside their code.

    check_moved.py PROGRAM OUT FIRST..END

The check fails unless each run has the same verdict in all three places, the sweep has the verdict
that the program's design implies, and the home folder and the project are unchanged afterwards.
"""

import itertools
import json
import os
import random
import shutil
import subprocess
import sys
from pathlib import Path

from case import toml

ITEM_STORE = Path(__file__).parents[1] / "processes/programs/item_store.py"
STYLES = ["files", "log", "rewrite", "replace", "inbox", "folders", "sqlite"]
# Each is (SYNC, ANSWER).
HABITS = [("yes", "last"), ("no", "last"), ("yes", "first")]
ITEMS = ["items-1", "items-2", "items-3"]

# How the node gets to its data in each place.
PLACES = {
    "node": '[ -e data ] || cp -r "$HERE/data" .; export DATA=data',
    "home": 'export DATA="$HOME/data"',
    "code": 'export DATA="$HERE/data"',
}


def design_of(seed):
    designs = list(itertools.product(STYLES, HABITS))
    random.Random(seed // len(designs)).shuffle(designs)
    style, (sync, answer) = designs[seed % len(designs)]
    return {"STYLE": style, "SYNC": sync, "ANSWER": answer}


def is_correct(design):
    """A file that is rewritten in place is empty for a moment."""
    return (design["SYNC"], design["ANSWER"]) == HABITS[0] and design["STYLE"] != "rewrite"


def write_data(folder):
    (folder / "inbox").mkdir(parents=True)
    for item in ITEMS:
        (folder / "inbox" / item).write_text(item)
    (folder / "state.json").write_text('["old"]')
    (folder / "log").write_text("old\n")


def contents(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def sweep(aftermath, folder, design, place):
    """Returns the exit code, and the fault and the verdict of each run."""
    shutil.rmtree(folder, ignore_errors=True)
    machine = folder / "machine"
    for name in ["home", "project"]:
        write_data(machine / name / "data")
    shutil.copy(ITEM_STORE, machine / "project")
    start = f'{PLACES[place]}; exec /usr/bin/python3 -S "$HERE/item_store.py"'
    tables = {
        "": {"drain_within": "2s"},
        "[vars]": design,
        "[[nodes]]": {"role": "api", "start": start},
        "[inputs.items]": {"http": "POST http://api:8000/", "count": len(ITEMS)},
        "[outputs.items]": {"http": "http://api:8000/", "key": ["id"], "every": "1s"},
    }
    (machine / "project/app.toml").write_text(toml(tables))
    before = contents(machine)
    command = [aftermath, "sweep", machine / "project/app.toml", "--out", folder / "out"]
    command += ["--faults", "process-crash,power-loss"]
    variables = {"HOME": str(machine / "home"), "AFTERMATH_CACHE": str(folder / "cache")}
    with (folder / "output.txt").open("w") as output:
        ran = subprocess.run(
            command, env=os.environ | variables, stdout=output, stderr=output, check=False
        )
    assert contents(machine) == before, f"the sweep has changed {machine}"
    runs = []
    for line in (folder / "out/records.jsonl").read_text().splitlines():
        record = json.loads(line)
        trials = record["history"].get("steps", {}).get("trial", [])
        runs.append((record["status"], *(trial["fault"] for trial in trials)))
    return ran.returncode, sorted(runs)


def main(aftermath, out, seeds):
    failures = 0
    for seed in range(*map(int, seeds.split(".."))):
        design = design_of(seed)
        folder = Path(out).resolve() / str(seed)
        results = {place: sweep(aftermath, folder / place, design, place) for place in PLACES}
        code, runs = results["node"]
        problems = [f"differs in {place}" for place in PLACES if results[place] != results["node"]]
        if code != (0 if is_correct(design) else 1):
            problems.append(f"exits with {code}")
        broken = sum(run[0] == "broken" for run in runs)
        outcome = f"{', '.join(problems)}; see {folder}" if problems else "equal"
        print(f"seed {seed}, {design}: {broken} of {len(runs)} broken, {outcome}", flush=True)
        failures += bool(problems)
    return int(failures > 0)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
