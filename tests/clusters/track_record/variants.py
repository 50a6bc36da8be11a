"""Writes a scenario for one version of its server."""

import json
import tomllib
from pathlib import Path
from typing import Any

SCENARIOS = Path(__file__).resolve().with_name("scenarios")


def toml_of(value: Any) -> str:
    """Returns a value as inline TOML, whose strings, numbers and booleans are those of JSON."""
    if isinstance(value, dict):
        pairs = [f"{toml_of(key)} = {toml_of(inner)}" for key, inner in value.items()]
        return "{ " + ", ".join(pairs) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(toml_of(inner) for inner in value) + "]"
    return json.dumps(value, ensure_ascii=False)


def read(file: Path, version: str) -> dict[str, Any]:
    """Reads a scenario for another version, in a form that works in any folder."""
    scenario = tomllib.loads(file.read_text())
    if "VERSION" not in scenario.get("vars", {}):
        raise SystemExit(f"error: {file} has no VERSION in [vars]")
    scenario["vars"]["VERSION"] = version
    scenario["here"] = str((file.parent / scenario.get("here", ".")).resolve())
    return scenario


def write(scenario: dict[str, Any], file: Path) -> None:
    file.parent.mkdir(parents=True, exist_ok=True)
    lines = [f"{toml_of(key)} = {toml_of(value)}\n" for key, value in scenario.items()]
    file.write_text("".join(lines))


def for_search(system: str, version: str) -> dict[str, Any]:
    scenario = read(SCENARIOS / f"{system}.toml", version)
    scenario["faults"]["swarm"]["aimed"] = True
    return scenario
