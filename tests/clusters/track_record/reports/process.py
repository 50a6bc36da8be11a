"""A server's process, and faults that strace injects into its system calls."""

import os
import re
import signal
import subprocess
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from experiment import Failed, Trial, require, wait_until


def kill_before(calls: str, path: Path | None = None, nth: int = 1) -> list[str]:
    """Returns strace's options to kill a process as one of its threads enters its nth such call.

    The injected error keeps the kernel from making the call. The process never sees that error.
    """
    return inject(calls, f"error=EIO:signal=KILL:when={nth}", path)


def inject(calls: str, fault: str, path: Path | None) -> list[str]:
    options = [f"--trace={calls}", f"--inject={calls}:{fault}"]
    if path:
        options.append(f"--trace-path={path}")
    return options


class Process:
    """A child process, which is killed at the end of the trial at the latest."""

    def __init__(
        self, trial: Trial, name: str, command: Sequence[str | Path], fault: Sequence[str] = ()
    ) -> None:
        self.name = name
        # Each start has its own log, so that a line of an earlier start cannot be mistaken.
        start = len(list(trial.folder.glob(f"{name}-start-*.log"))) + 1
        self.log = trial.folder / f"{name}-start-{start}.log"
        self.trace = trial.folder / f"{name}-strace-{start}.log"
        if fault:
            # With -D the server is our child, and strace ends when the server does.
            strace = ["strace", "-D", "-f", "-qq", "-y", "--signal=none", f"--output={self.trace}"]
            command = [*strace, *fault, *command]
        with self.log.open("wb") as log:
            self.child = subprocess.Popen(
                command,
                cwd=trial.folder,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        trial.cleanup.callback(self.kill)

    def exited(self) -> bool:
        return self.child.poll() is not None

    def require_running(self) -> None:
        if self.exited():
            last_line = "".join(self.lines("")[-1:])
            raise Failed(f"{self.name} exited with status {self.child.returncode}: {last_line}")

    def lines(self, text: str) -> list[str]:
        """Returns the lines of the log that contain `text`."""
        return [line for line in self.log.read_text(errors="replace").splitlines() if text in line]

    def pause(self) -> None:
        self.require_running()
        os.kill(self.child.pid, signal.SIGSTOP)
        os.waitid(os.P_PID, self.child.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def kill(self) -> None:
        """Kills the process and its children."""
        if self.child.returncode is None:
            with suppress(ProcessLookupError):
                os.killpg(self.child.pid, signal.SIGKILL)
            self.child.wait()

    def await_injected_kill(self) -> str:
        """Waits until strace has killed the process, and returns the call that it prevented."""
        wait_until(self.exited, f"strace killed {self.name}")
        if self.child.returncode != -signal.SIGKILL:
            self.require_running()
        # A thread that died in a call which strace had not yet decoded appears as `???(`.
        calls = re.findall(r"^\d+ +(\w+\(.*)$", self.trace.read_text(), re.MULTILINE)
        require(calls, f"{self.name} was killed, but not by strace")
        # A line has the form `1234 name(arguments) = ?`, or ends in `<unfinished ...>`.
        call = re.sub("AT_FDCWD<.*?>", "AT_FDCWD", calls[-1])
        return call.split(" <unfinished")[0].split(" = ")[0].rstrip(") ") + ")"
