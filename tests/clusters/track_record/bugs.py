"""The table of published bugs, and the signatures that attribute a broken run to one of them.

bugs/SYSTEM.toml names the `newest` version of a system, and has a `[[bug]]` for each bug with the
fields of `Bug`. Each `[[bug.signature]]` has the fields of `Signature`.
"""

import json
import re
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

TABLES = Path(__file__).resolve().with_name("bugs")


@dataclass(frozen=True)
class Evidence:
    """What a broken run has left in its folder."""

    case: str
    symptoms: set[str]
    faults: set[str]
    log: str

    @staticmethod
    def read(folder: Path) -> "Evidence":
        record = json.loads((folder / "record.json").read_text())
        return Evidence(
            case=record["case"],
            symptoms=symptoms_of(record),
            faults={fault["kind"] for fault in record["faults"]},
            log=(folder / "cluster.log").read_text(errors="replace"),
        )


def symptoms_of(record: Any) -> set[str]:
    history = record["history"]
    symptoms = {anomaly["kind"] for anomaly in history["anomalies"] if not anomaly["allowed"]}
    if history.get("exits"):
        symptoms.add("exited")
    if not record["observed"]["settles"]:
        symptoms.add("never-recovered")
    return symptoms


@dataclass(frozen=True)
class Signature:
    """A run matches if it meets all of these conditions."""

    # The run has one of these: a kind of anomaly such as "lost", "never-recovered", or "exited" for
    # a node that exited by itself.
    symptoms: list[str]
    # A fault of one of these kinds was injected, if the list has any.
    faults: list[str] = field(default_factory=list)
    # cluster.log has a match of each of these regular expressions, and of none in `not_log`.
    log: list[str] = field(default_factory=list)
    not_log: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        for pattern in self.log + self.not_log:
            re.compile(pattern)

    def matches(self, run: Evidence) -> bool:
        return (
            not run.symptoms.isdisjoint(self.symptoms)
            and (not self.faults or not run.faults.isdisjoint(self.faults))
            and all(re.search(pattern, run.log, re.MULTILINE) for pattern in self.log)
            and not any(re.search(pattern, run.log, re.MULTILINE) for pattern in self.not_log)
        )


@dataclass(frozen=True)
class Bug:
    """A published bug, with a version that has it and one that has its fix."""

    system: str
    name: str
    link: str
    summary: str
    affected: str
    fixed: str
    signatures: list[Signature]
    # The cases of the scenario to search, if the bug is known to need one. By default, all.
    cases: list[str] = field(default_factory=list)

    def has_signature_of(self, run: Evidence) -> bool:
        return any(signature.matches(run) for signature in self.signatures)

    def explains(self, run: Evidence) -> bool:
        return (not self.cases or run.case in self.cases) and self.has_signature_of(run)


@dataclass(frozen=True)
class System:
    name: str
    newest: str
    bugs: list[Bug]


def read_system(file: Path) -> System:
    try:
        table = tomllib.loads(file.read_text())
        bugs = []
        for entry in table.pop("bug", []):
            signatures = [Signature(**signature) for signature in entry.pop("signature")]
            bugs.append(Bug(system=file.stem, signatures=signatures, **entry))
        return System(name=file.stem, bugs=bugs, **table)
    except (KeyError, TypeError, re.error, tomllib.TOMLDecodeError) as error:
        raise SystemExit(f"error: {file}: {error!r}; bugs.py describes the keys") from error


def read_systems() -> list[System]:
    return [read_system(file) for file in sorted(TABLES.glob("*.toml"))]
