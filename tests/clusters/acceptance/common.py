"""Shared by the checks of deterministic clusters. Each is run as `CHECK.py AFTERMATH OUT [NAME...]`."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
RECIPES = ROOT / "scenarios/clusters"
AFTERMATH, OUT = (Path(argument).resolve() for argument in sys.argv[1:3])
OUT.mkdir(parents=True, exist_ok=True)


def seeds(count):
    """So many seeds from 0 on, or those that AFTERMATH_FIRST_SEED and AFTERMATH_SEEDS give."""
    first = int(os.environ.get("AFTERMATH_FIRST_SEED", "0"))
    return range(first, first + int(os.environ.get("AFTERMATH_SEEDS", count)))


def seeds_option(numbers):
    return f"--seeds={numbers.start}..{numbers.stop}"


def chosen(table):
    """The entries that the command line names, or all. With `--list`, prints their names and exits."""
    if sys.argv[3:] == ["--list"]:
        print("\n".join(table))
        sys.exit()
    return [(name, table[name]) for name in sys.argv[3:] or table]


def aftermath(out, *arguments, codes=(0,), program=(AFTERMATH,)):
    """Runs a command into an empty folder, and returns what it has printed."""
    shutil.rmtree(out, ignore_errors=True)
    command = [*program, *arguments, "--out", out]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert done.returncode in codes, f"{command}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def records(out, *arguments, **options):
    """The same, but returns the records by case and seed."""
    aftermath(out, *arguments, **options)
    lines = map(json.loads, (out / "records.jsonl").read_text().splitlines())
    runs = {(line["case"], line["seed"]): line for line in lines if "status" in line}
    assert runs, f"{out} has no runs"
    return runs


def repeatable(record):
    """A record without the CPU time that its recovery took, which is measured and so varies."""
    history = {key: value for key, value in record["history"].items() if key != "untimed_work_ns"}
    return {**record, "history": history}


def variant(recipe, name, tables):
    """Writes a recipe with these tables in place of its faults and cases."""
    text = re.split(r"(?m)^\[\[(fault|case)]]", (RECIPES / f"{recipe}.toml").read_text())[0]
    file = OUT / f"{name}.toml"
    file.write_text(f"here = {json.dumps(str(RECIPES))}\n{text}{tables}\n")
    return file


def systems(folder):
    """Puts five clusters into a folder, and returns their files."""
    chain = ROOT / "tests/clusters/tokio"
    aftermath(folder / "template", "init", "cluster")
    for file in [*RECIPES.glob("*.py"), *RECIPES.glob("*.toml"), chain / "chain.toml"]:
        shutil.copy(file, folder)
    (folder / "target/debug").mkdir(parents=True, exist_ok=True)
    shutil.copy(chain / "target/debug/chain", folder / "target/debug")
    files = {name: folder / f"{name}.toml" for name in ["chain", "etcd", "sentinel", "nats"]}
    return {"template": folder / "template/cluster.toml", **files}
