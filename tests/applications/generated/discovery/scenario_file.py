"""Writes a scenario as TOML. Unlike `case.toml`, it takes whatever `tomllib` has read."""

import json
from pathlib import Path
from typing import Any

Scenario = dict[str, Any]


def write(scenario: Scenario, path: Path) -> None:
    top = {}
    sections = []
    for key, value in scenario.items():
        if key in ("servers", "inputs"):
            sections += [(f"[{key}.{name}]", keys) for name, keys in long_forms(value).items()]
        elif key in ("nodes", "fault"):
            sections += [(f"[[{key}]]", keys) for keys in value]
        else:
            top[key] = value
    lines = assignments(top)
    for header, keys in sections:
        lines += ["", header, *assignments(keys)]
    path.write_text("\n".join(lines) + "\n")


def long_forms(tables: dict[str, Any]) -> dict[str, dict]:
    """Replaces the short form of a server, `db = "postgres"`, with a table."""
    return {name: {"use": keys} if isinstance(keys, str) else keys for name, keys in tables.items()}


def assignments(keys: dict[str, Any]) -> list[str]:
    return [
        f"{key if key.isidentifier() else inline(key)} = {inline(value)}"
        for key, value in keys.items()
    ]


def inline(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(assignments(value)) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(inline, value)) + "]"
    return json.dumps(value, ensure_ascii=False)
