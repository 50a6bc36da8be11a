"""Prints the rows of scenarios/data/calibration.csv for the conclusive runs in these results.

    calibration.py FOLDER...
"""

import csv
import json
import sys
from pathlib import Path
from typing import Any


def row(folder: Path) -> dict[str, Any]:
    record = json.loads((folder / "record.json").read_text())
    events = map(json.loads, (folder / "history.jsonl").read_text().splitlines())
    fault_ns = record["faults"][0]["at_ns"]
    inputs = sum(event["type"] == "invoke" and event["time"] < fault_ns for event in events)
    return {
        "recipe": record["scenario"],
        "case": record["case"],
        "seed": record["seed"],
        "inputs_per_s": round(inputs * 1e9 / fault_ns),
        "fault_ms": fault_ns // 1_000_000,
        "downtime_ms": record["history"]["availability"]["worst_client"]["ns"] // 1_000_000,
        "lost": record["counts"]["lost"],
        "duplicates": record["counts"]["duplicates"],
        "wrong": record["counts"]["unexpected"],
    }


records = (file for folder in sys.argv[1:] for file in Path(folder).glob("runs/*/*/*/record.json"))
decided = (file for file in records if json.loads(file.read_text())["status"] != "inconclusive")
rows = sorted((row(file.parent) for file in decided), key=lambda it: list(it.values())[:3])
if not rows:
    sys.exit("error: no run is in these folders; pass the --out of `aftermath run`")
writer = csv.DictWriter(sys.stdout, list(rows[0]), lineterminator="\n")
writer.writeheader()
writer.writerows(rows)
