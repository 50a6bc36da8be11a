"""Decides whether the changes since a commit can affect a step. .ci/steps defines the rules."""

import subprocess
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
STORED_RESULTS = ".ci/*.tsv"


def matches(path: str, pattern: str) -> bool:
    """A pattern that ends with `/` is a folder, and `*` also matches a `/`."""
    return fnmatchcase(path, pattern + "*" if pattern.endswith("/") else pattern)


@dataclass
class StepPaths:
    # The paths that cannot affect the step. `!PATTERN` is an exception, and the last match decides.
    unaffected_by: list[str]
    # Between releases, only these paths make an installation due. Other steps have none.
    installation_paths: list[str]

    def is_affected_by(self, path: str, *, for_release: bool = False) -> bool:
        if matches(path, STORED_RESULTS):
            return False
        if any(matches(path, pattern) for pattern in self.installation_paths):
            return True
        if self.installation_paths and not for_release:
            return False
        for pattern in reversed(self.unaffected_by):
            if matches(path, pattern.removeprefix("!")):
                return pattern.startswith("!")
        return True


def paths_of_steps(script: str) -> dict[str, StepPaths]:
    steps = {}
    listing = subprocess.check_output([ROOT / ".ci" / script, "--paths"], text=True)
    for line in listing.splitlines():
        step, unaffected_by, installation_paths = line.split("\t")
        steps[step] = StepPaths(unaffected_by.split(), installation_paths.split())
    return steps


@cache
def changed_since(commit: str) -> list[str] | None:
    """The paths in which HEAD differs from the commit, or None if Git does not know the commit."""
    # Without --no-renames, a file that has moved would be listed only under its new name.
    command = ["git", "diff", "--name-only", "--no-renames", "-z", commit, "HEAD", "--"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return done.stdout.split("\0")[:-1] if done.returncode == 0 else None


def is_affected(step: StepPaths, since: str, *, for_release: bool) -> bool:
    changed = changed_since(since)
    if changed is None:
        return True
    return any(step.is_affected_by(path, for_release=for_release) for path in changed)
