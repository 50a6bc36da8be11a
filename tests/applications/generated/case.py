"""A generated program with its right verdicts, and what all generators need to write one."""

import json
import shutil
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

# For each fault that a model has tried: the rule that it breaks, or `None` if it breaks none.
Bugs = dict[str, str | None]


@dataclass(frozen=True)
class Case:
    scenario: Path
    # The sweep injects these faults and no others, because the model knows no others.
    bugs: Bugs
    # Further options of the sweep.
    options: tuple[str, ...] = ()


def copy_runtime(folder: Path, *names: str) -> None:
    """Creates the folder of a program, with these modules of `runtime/` in it."""
    folder.mkdir(parents=True, exist_ok=True)
    for name in names:
        shutil.copy(Path(__file__).with_name("runtime") / name, folder)


def toml(tables: Mapping[str, Mapping[str, object]]) -> str:
    """The text of a scenario. Each table is listed under its header, and the top one under ""."""
    lines = []
    for header, keys in tables.items():
        lines += ["", header, *(f"{key} = {json.dumps(value)}" for key, value in keys.items())]
    return "\n".join(lines).strip() + "\n"


def output_tables(outputs: Mapping[str, dict]) -> dict[str, dict]:
    """The tables of these outputs. They are read only once a second, because most of a sweep's
    cost would otherwise be the reads during its long waits."""
    return {f"[outputs.{name}]": keys | {"every": "1s"} for name, keys in outputs.items()}


def node(role: str) -> dict[str, str]:
    """The node that runs the program `ROLE.py`."""
    return {"role": role, "start": f'exec /usr/bin/python3 -B "$HERE/{role}.py"'}
