"""Servers that try optional features run in virtual time, and a seed repeats their run."""

import subprocess

from common import OUT, RECIPES, chosen, records, repeatable

CASES = {
    "consul": "consistent reads",
    "rabbitmq": "persistent, crash",
    "galera": "read committed",
    "flink": "TaskManager killed, transactional sink",
    "flink-kafka": "exactly once, killed",
}

for name, case in chosen(CASES):
    subprocess.run([RECIPES / "install", name], check=True)
    run = ["run", RECIPES / f"{name}.toml", "--case", case, "--seeds", "0..1", "--deterministic"]
    sides = [OUT / f"{name}-first", OUT / f"{name}-second"]
    first, second = (records(side, *run)[case, 0] for side in sides)
    assert first["status"] == "held", f"{name}: {first['reasons']}"
    assert repeatable(first) == repeatable(second), f"the records of {name} differ"
    histories = [side / first["history"]["folder"] / "history.jsonl" for side in sides]
    assert histories[0].read_bytes() == histories[1].read_bytes(), histories
    print(f"{name}: held, and repeats with the hash {first['trace_hash']}", flush=True)
