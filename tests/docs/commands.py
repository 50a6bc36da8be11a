"""Runs the commands that the manual shows, and compares what they print with the page.

Each page gets a fresh folder, which has a link to `scenarios/`, and its blocks run in order.
docs/contributing.md describes the blocks and their marks.
"""

import argparse
import os
import re
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MARK = re.compile(r"<!-- (\w+): (.+) -->")
KNOWN_MARKS = {"file", "shows", "check", "example"}
# Commands and paths that the user copies must stay whole, so they may exceed the terminal's width.
COPIED = re.compile(r"\s*(replay: |# )?(aftermath |mine |RUST_LOG=|expect = |report: |--> |/\S+$)")
# A command that the program suggests stands between backticks, or has a line of its own. That line may
# follow a `cd`.
SUGGESTED = re.compile(
    r"(?m)^(?P<cd> *cd \S.*\n)?\s*(?:replay: |shrink: |# )?(?P<line>aftermath \w+ \S.*)$"
    r"|`(?P<quoted>aftermath \w+\s[^`]*)`"
)
# Such a command may find a violation or lack evidence. It must be no mistake, and must run something.
SUGGESTED_CODES = {0, 1, 3}
# How many of these lines a sweep prints depends on the speed of the machine.
PROGRESS = re.compile(r"^\[\d+:\d\d\] .* done\n", re.MULTILINE)
EXIT_CODE = re.compile(r"#.*exit code (\d+)$")
SHELL_LANGUAGES = {"sh", "bash", "shell", "console"}
ANY = "…"

# The folder and the variables of one command are those of the next, as in a terminal.
SHELL = """
. "$STATE"
trap '{ export -p; printf "cd %q\\n" "$PWD"; } >"$STATE"' EXIT
set -e -o pipefail
"""


class Mismatch(Exception):
    """The page and the program disagree."""


@dataclass
class Block:
    """A fenced block, with the marks in the lines above it."""

    line: int
    language: str
    marks: dict[str, str]
    lines: list[str] = field(default_factory=list)


@dataclass
class Command:
    text: str
    shown: list[str] = field(default_factory=list)


def blocks_of(page: str) -> list[Block]:
    blocks: list[Block] = []
    marks: dict[str, str] = {}
    fence = None
    for number, line in enumerate(page.splitlines(), 1):
        text = line.strip()
        if fence is not None:
            if line.rstrip() == fence:
                fence = None
            else:
                blocks[-1].lines.append(line.removeprefix(fence.removesuffix("```")))
        elif text.startswith("```"):
            fence = line[: line.index("```") + 3]
            language = re.split(r"[ ,]", text.removeprefix("```").strip())[0]
            blocks.append(Block(number, language, marks))
            marks = {}
        elif mark := MARK.fullmatch(text):
            if mark[1] not in KNOWN_MARKS:
                raise Mismatch(f"line {number}: there is no mark `{mark[1]}`")
            marks[mark[1]] = mark[2]
        elif marks:
            raise Mismatch(f"line {number}: a block must follow its marks at once")
    return blocks


def commands_of(block: Block) -> list[Command]:
    if block.language != "console":
        if any(EXIT_CODE.search(line) for line in block.lines):
            raise Mismatch("write a command with an exit code in a `console` block")
        return [Command("\n".join(block.lines))]
    commands: list[Command] = []
    for line in block.lines:
        if commands and commands[-1].text.endswith("\\"):
            commands[-1].text += "\n" + line
        elif line.startswith("$ "):
            commands.append(Command(line.removeprefix("$ ")))
        elif commands:
            commands[-1].shown.append(line)
        else:
            raise Mismatch("a `console` block must start with `$ ` and a command")
    return commands


def is_like(found: str, shown: list[str]) -> bool:
    """A line `…` stands for any lines, and `…` within a line for any text in that line."""
    pattern = ""
    for line in shown:
        if line.strip() == ANY:
            pattern += r"(?:.*\n)*?"
        else:
            pattern += ".*".join(map(re.escape, line.rstrip().split(ANY))) + r"\n"
    text = "".join(line.rstrip() + "\n" for line in found.splitlines())
    return re.fullmatch(r"\n*" + pattern + r"\n*", text) is not None


class Terminal:
    """A shell at 80 columns in a fresh folder, with the programs under test on its PATH."""

    def __init__(self, scratch: Path, programs: dict[str, Path], follows_advice: bool = False) -> None:
        self.scratch = scratch
        self.follows_advice = follows_advice
        self.followed: set[str] = set()
        for name in ["bin", "work", "tmp"]:
            (scratch / name).mkdir()
        for name, program in programs.items():
            (scratch / "bin" / name).symlink_to(program.resolve())
        (scratch / "work/scenarios").symlink_to(ROOT / "scenarios")
        state = scratch / "state"
        state.write_text(f"cd '{scratch}/work'\n")
        self.environment = os.environ | {
            "PATH": f"{scratch}/bin:{os.environ['PATH']}",
            "STATE": str(state),
            "TMPDIR": str(scratch / "tmp"),
            "COLUMNS": "80",
        }

    def execute(self, script: str, given: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["bash", "-c", SHELL + script],
            env=self.environment,
            input=given,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )

    def path_of(self, name: str) -> Path:
        return Path(self.execute("pwd").stdout.strip()) / name

    def run(self, command: Command) -> None:
        ran = self.execute(command.text)
        stated = EXIT_CODE.search(command.text)
        expected = int(stated[1]) if stated else 0
        if ran.returncode != expected:
            raise Mismatch(f"`{command.text}` exits with {ran.returncode}:\n{ran.stdout}")
        if command.shown and not is_like(PROGRESS.sub("", ran.stdout), command.shown):
            raise Mismatch(f"`{command.text}` prints:\n{ran.stdout}")
        # A log has the lines of other programs, and JSON is for programs.
        if re.search(r"--log\b|--format json", command.text):
            return
        for line in ran.stdout.splitlines():
            if len(line) > 80 and not COPIED.match(line) and str(self.scratch) not in line:
                raise Mismatch(f"`{command.text}` prints more than 80 columns:\n{line}")
        if self.follows_advice and "--help" not in command.text:
            self.follow_advice(command, ran.stdout)

    def follow_advice(self, command: Command, printed: str) -> None:
        """Runs each suggested command as it is printed, in a copy of the folder."""
        for match in SUGGESTED.finditer(printed):
            suggested = (match["cd"] or "") + (match["line"] or " ".join(match["quoted"].split()))
            if suggested in self.followed:
                continue
            self.followed.add(suggested)
            # The copy stands beside the folder, so that relative paths out of it still hold.
            copy = 'copy=$(mktemp -d "$PWD.XXXX"); cp -a . "$copy"; cd "$copy"'
            ran = self.execute(f"({copy}; {suggested}\n)")
            if ran.returncode not in SUGGESTED_CODES:
                raise Mismatch(
                    f"`{command.text}` suggests `{suggested}`, which exits with "
                    f"{ran.returncode}:\n{ran.stdout}"
                )


def check_block(block: Block, terminal: Terminal, is_wide: bool) -> int:
    """Returns the number of commands that ran."""
    check = block.marks.get("check")
    if check == "wide" and not is_wide:
        return 0
    if check not in (None, "wide"):
        other = ROOT / str(check).split()[0]
        if not other.is_file() or not (other.suffix in (".rs", ".py") or other.parent.name == ".ci"):
            raise Mismatch(f"`check: {check}` must name the file of a check, or be `wide`")
        return 0
    if name := block.marks.get("file"):
        if name.startswith("scenarios/"):
            raise Mismatch("a page must not write into `scenarios/`, which is the repository's")
        path = terminal.path_of(name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(block.lines) + "\n")
        return 0
    if name := block.marks.get("shows"):
        path = terminal.path_of(name)
        if not path.is_file():
            raise Mismatch(f"there is no file {name}")
        text = path.read_text()
        if not is_like(text, block.lines):
            raise Mismatch(f"{name} has:\n{text}")
        return 0
    if block.language not in SHELL_LANGUAGES or "example" in block.marks:
        return 0
    commands = commands_of(block)
    for command in commands:
        terminal.run(command)
    return len(commands)


def check_page(page: Path, programs: dict[str, Path], is_wide: bool) -> tuple[int, int]:
    """Returns the numbers of commands that ran, and of blocks that failed."""
    try:
        blocks = blocks_of(page.read_text())
    except Mismatch as mismatch:
        print(f"{page}: {mismatch}", flush=True)
        return 0, 1
    ran = 0
    failed = 0
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as scratch:
        terminal = Terminal(Path(scratch), programs, follows_advice=is_wide)
        for block in blocks:
            try:
                ran += check_block(block, terminal, is_wide)
            except Mismatch as mismatch:
                print(f"{page}:{block.line}: {mismatch}", flush=True)
                failed += 1
    return ran, failed


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("aftermath", type=Path, help="the program")
    parser.add_argument("pages", type=Path, nargs="*", help="default: the README and all of docs/")
    parser.add_argument("--mine", type=Path, help="the program of the example crate resend-all")
    parser.add_argument(
        "--wide", action="store_true", help="also run the blocks marked `wide`, and suggested commands"
    )
    options = parser.parse_args()
    programs = {"aftermath": options.aftermath} | ({"mine": options.mine} if options.mine else {})
    pages = options.pages or [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
    all_ran = 0
    all_failed = 0
    for page in pages:
        start = time.monotonic()
        ran, failed = check_page(page, programs, options.wide)
        if ran:
            print(f"{page.name}: {ran} commands in {time.monotonic() - start:.0f} s", flush=True)
        all_ran += ran
        all_failed += failed
    print(f"{all_ran} commands ran, and {all_failed} blocks failed")
    sys.exit(1 if all_failed or not (all_ran or options.pages) else 0)


if __name__ == "__main__":
    main()
