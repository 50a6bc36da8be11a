"""Repeats saved commands with a program that answers each request from the saved runs.

Prints each exit code that differs, and writes the earlier and the new records into two files for
.ci/compare. A request that was not saved is run for real. The script then fails, because the program
has asked for other runs than before.
"""

import argparse
import json
import os
import resource
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path


@dataclass
class SavedCommand:
    """The content of command.json, which harness/saved-runs/src/command.rs writes."""

    folder: Path
    arguments: list[str]
    out: str
    directory: str
    variables: dict[str, str]
    files: list[str]
    exit_code: int
    # The commit whose judge has made the records. It is empty for a working tree.
    commit: str = ""


@dataclass
class Repetition:
    exit_code: int
    records: str
    saved: int
    unsaved: int


def edited_file(command: SavedCommand) -> str | None:
    """A file beside the scenario that has changed since the command was saved."""
    for number, file in enumerate(command.files):
        saved = (command.folder / "files" / str(number)).read_bytes()
        if Path(file).is_file() and Path(file).read_bytes() != saved:
            return file
    return None


@contextmanager
def restored(command: SavedCommand) -> Iterator[None]:
    """Puts the files of a command back for a while, if a test has deleted their folder."""
    folders = {Path(command.directory)} | {Path(file).parent for file in command.files}
    levels = {level for folder in folders for level in (folder, *folder.parents)}
    missing: list[Path] = []
    try:
        for folder in sorted(level for level in levels if not level.exists()):
            folder.mkdir()
            missing.append(folder)
        for number, file in enumerate(command.files):
            if Path(file).parent in missing:
                shutil.copyfile(command.folder / "files" / str(number), file)
                # Some of them are scripts that a node starts.
                Path(file).chmod(0o755)
        yield
    finally:
        for folder in missing:
            shutil.rmtree(folder, ignore_errors=True)


def repeat(program: Path, command: SavedCommand, results: Path) -> Repetition:
    with tempfile.TemporaryDirectory(dir=results) as folder:
        return repeat_into(Path(folder) / "out", program, command, results / "output.txt")


def repeat_into(out: Path, program: Path, command: SavedCommand, log: Path) -> Repetition:
    counts = command.folder / "counts.json"
    counts.unlink(missing_ok=True)
    variables = os.environ | command.variables | {"AFTERMATH_ANSWER_FROM": str(command.folder)}
    with restored(command), log.open("a") as output:
        done = subprocess.run(
            [program, *command.arguments, "--out", out],
            cwd=command.directory,
            env=variables,
            stdout=output,
            stderr=output,
            check=False,
        )
    if not counts.exists():
        sys.exit(
            f"error: {program} has not used the saved runs of {command.folder}\n"
            f"Build it with `.ci/release build`. If it has crashed, see {output.name}."
        )
    file = out / "records.jsonl"
    # The commands in a record name files in the folder of its report.
    records = file.read_text().replace(str(out), command.out) if file.exists() else ""
    return Repetition(done.returncode, records, **json.loads(counts.read_text()))


def is_ancestor(commit: str, other: str) -> bool:
    question = ["git", "merge-base", "--is-ancestor", commit, other]
    return subprocess.run(question, capture_output=True, check=False).returncode == 0


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("saved", type=Path, help="the folder of the saved commands")
    parser.add_argument("results", type=Path, help="gets before.jsonl and after.jsonl")
    parser.add_argument("--before", help="the commit that the records must not be newer than")
    options = parser.parse_args()
    descriptions = sorted(options.saved.resolve().rglob("command.json"))
    if not descriptions:
        sys.exit(f"error: {options.saved} has no saved run; run a wide step of applications first")
    results = options.results.resolve()
    results.mkdir(parents=True, exist_ok=True)
    (results / "output.txt").write_text("")

    saved = unsaved = problems = 0
    with (results / "before.jsonl").open("w") as before, (results / "after.jsonl").open("w") as after:
        for file in descriptions:
            command = SavedCommand(file.parent, **json.loads(file.read_text()))
            name = " ".join(command.arguments)
            again = repeat(options.program.resolve(), command, results)
            before.write((command.folder / "records.jsonl").read_text())
            after.write(again.records)
            saved += again.saved
            unsaved += again.unsaved
            if again.exit_code != command.exit_code:
                problems += 1
                print(f"{name}: exit code {command.exit_code} -> {again.exit_code}", flush=True)
            if options.before and not is_ancestor(command.commit, options.before):
                problems += 1
                saver = command.commit or "a working tree"
                print(f"{name}: saved by {saver}, so it was not compared with {options.before}")
            if not again.saved:
                problems += 1
                print(f"{name}: no request was answered from the saved runs", flush=True)
            if again.unsaved:
                print(f"{name}: {again.unsaved} requests were not saved, and ran for real", flush=True)
                if edited := edited_file(command):
                    print(f"  {edited} has changed. If that is the cause, delete {command.folder}")
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    print(
        f"{len(descriptions)} saved commands: {saved} requests answered, {unsaved} not saved, "
        f"in {usage.ru_utime + usage.ru_stime:.0f} CPU s"
    )
    sys.exit(1 if unsaved or problems else 0)


if __name__ == "__main__":
    main()
