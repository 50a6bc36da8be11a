"""Runs an experiment and its control, and prints whether the bug showed.

An experiment returns True if it saw the bug, and False if the server behaved correctly. If it
could not set up the bug's conditions, it raises `Failed`, because that says nothing about the bug.
"""

import argparse
import ctypes
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

SHOWN, NOT_SHOWN, FAILED = 0, 1, 2
CLONE_NEWNS, CLONE_NEWNET = 0x00020000, 0x40000000


class Failed(Exception):
    """The experiment did not get far enough to show or to rule out the bug."""


@dataclass
class Trial:
    """One run of an experiment, with an empty folder and a stack of what to undo at its end."""

    control: bool
    options: argparse.Namespace
    folder: Path
    cleanup: ExitStack

    def say(self, text: str) -> None:
        print("  " + text.replace(f"{self.folder}/", ""), flush=True)


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Failed(problem)


def wait_until(condition: Callable[[], object], event: str, every_s: float = 0.05) -> None:
    deadline = time.monotonic() + 60
    while not condition():
        require(time.monotonic() < deadline, f"waited 60 s in vain until {event}")
        time.sleep(every_s)


def run(*command: str | Path) -> str:
    """Runs a command that must succeed, and returns its output."""
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    require(result.returncode == 0, f"{command[0]} failed: {result.stderr.strip()}")
    return result.stdout.strip()


def arguments(description: str | None, server: str) -> argparse.ArgumentParser:
    """Returns the arguments that all scripts share. `server` describes the first one."""
    parser = argparse.ArgumentParser(
        description=description, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("server", type=lambda path: Path(path).absolute(), help=server)
    parser.add_argument("--tries", type=int, default=1, help="runs of the experiment (default: 1)")
    parser.add_argument("--controls", type=int, default=1, help="runs of the control (default: 1)")
    parser.add_argument("--logs", type=Path, help="a folder in which to keep the servers' logs")
    return parser


def isolate() -> None:
    """Gives this process its own mounts and its own network, which has only a loopback interface."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        raise Failed(f"cannot create namespaces, which needs root: {os.strerror(ctypes.get_errno())}")
    run("mount", "--make-rprivate", "/")
    run("ip", "link", "set", "lo", "up")


def run_trial(experiment: Callable[[Trial], bool], options: argparse.Namespace, name: str) -> int:
    print(f"{name}:", flush=True)
    try:
        with ExitStack() as cleanup:
            folder = Path(cleanup.enter_context(tempfile.TemporaryDirectory())).resolve()
            if options.logs:
                cleanup.callback(keep_logs, folder, options.logs / name.replace(" ", "-"))
            shown = experiment(Trial(name.startswith("Control"), options, folder, cleanup))
    except (Failed, OSError) as error:
        print(f"  The experiment failed: {error}")
        return FAILED
    print("  The bug showed." if shown else "  The bug did not show.")
    return SHOWN if shown else NOT_SHOWN


def keep_logs(folder: Path, destination: Path) -> None:
    destination.mkdir(parents=True, exist_ok=True)
    for log in folder.glob("*.log"):
        shutil.copy(log, destination)


def conclude(tries: list[int], controls: list[int]) -> int:
    counts = (
        f"the bug showed in {tries.count(SHOWN)} of {len(tries)} tries "
        f"and in {controls.count(SHOWN)} of {len(controls)} controls"
    )
    failures = (tries + controls).count(FAILED)
    if failures:
        print(f"EXPERIMENT FAILED in {failures} of {len(tries + controls)} runs: {counts}.")
        return FAILED
    if SHOWN in controls:
        print(f"EXPERIMENT FAILED, because a control must not show the bug: {counts}.")
        return FAILED
    if SHOWN in tries:
        print(f"BUG SHOWN: {counts}.")
        return SHOWN
    print(f"BUG NOT SHOWN: {counts}.")
    return NOT_SHOWN


def main(experiment: Callable[[Trial], bool], parser: argparse.ArgumentParser, *tools: str) -> NoReturn:
    """Runs the tries and the controls, and exits with the verdict. `tools` must be on the PATH."""
    options = parser.parse_args()
    if options.tries < 1 or options.controls < 0:
        parser.error("--tries must be at least 1, and --controls at least 0")
    # These signals then unwind the stack as Ctrl-C does, which ends the servers and unmounts.
    for number in signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, signal.default_int_handler)
    try:
        require(options.server.exists(), f"{options.server} does not exist")
        for tool in ("ip", "mount", *tools):
            require(shutil.which(tool), f"{tool} is not installed")
        isolate()
        tries = [run_trial(experiment, options, f"Try {n + 1}") for n in range(options.tries)]
        controls = [run_trial(experiment, options, f"Control {n + 1}") for n in range(options.controls)]
        sys.exit(conclude(tries, controls))
    except Failed as error:
        print(f"EXPERIMENT FAILED: {error}.")
    except KeyboardInterrupt:
        print("EXPERIMENT FAILED: it was interrupted.")
    except Exception:  # noqa: BLE001
        # Python would exit with 1, which here means that the bug did not show.
        traceback.print_exc()
        print("EXPERIMENT FAILED: the script has met an error that it did not expect.")
    sys.exit(FAILED)
