"""Tests how steps are chosen, run and stored, in a small repository with steps of its own."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

import changes
import members
import status

HERE = Path(__file__).resolve().parent
SCRIPT = """#!/usr/bin/env bash
set -euo pipefail
cd "$(dirname "$0")/.."
source .ci/steps
{steps}
run_and_store "$@"
"""
STEPS = """
step seeded "prints its seeds"
step_seeded() { echo "seeds $(seeds 10 100)"; grep --quiet right answer; }
step early "fails before its last command"
step_early() { [ -f fixed ]; true; }
step partly "leaves a part out"
step_partly() {
    remark "One part was left out."
    echo "variables: [${CARGO_TARGET_DIR:-}${AFTERMATH:-}${AFTERMATH_BLESS:-}]"
}
"""
STEPS_WITH_PATHS = """
unaffected_by docs/ '!docs/shared.md' '*.txt'
step plain "reads one page"; step_plain() { true; }
step reader "reads two pages"; affected_by docs/read.md; step_reader() { true; }
step install "is an installation"; installation '*Cargo.toml'; step_install() { true; }
"""
STEPS_WITH_MEMBERS = """
step long "has three members"
step_long() {
    rotate 1 a "b c" d
    for member in "${members[@]}"; do echo "ran: $member"; done
    if has_member "b c"; then grep --quiet right answer; fi
}
"""


class Repository(unittest.TestCase):
    """Sets the repository up. The classes below have the tests."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        (self.root / ".ci").mkdir()
        for name in ["steps", "stored-runs", "status.py", "changes.py", "members.py"]:
            shutil.copy(HERE / name, self.root / ".ci")
        for script, steps in [("run", ""), ("bench", ""), ("wide", STEPS)]:
            self.write(f".ci/{script}", SCRIPT.format(steps=steps)).chmod(0o755)
        self.write(".ci/status.tsv", "")
        self.write(".gitignore", "target\n")
        self.write("Cargo.toml", 'version = "0.1.5"\n')
        self.write("answer", "right")
        self.command("git", "init")
        self.commit()

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        return self.root / name

    def command(self, *words, code=0):
        environment = {name: os.environ[name] for name in ["PATH", "HOME"]}
        done = subprocess.run(
            words, cwd=self.root, env=environment, capture_output=True, text=True, check=False
        )
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def commit(self):
        self.command("git", "add", ".")
        self.command("git", "-c", "user.name=test", "-c", "user.email=test", "commit", "-m", "Test")
        return self.command("git", "rev-parse", "--short=8", "HEAD").strip()

    def row(self, step):
        return status.read(self.root / ".ci/status.tsv")["wide", step]

    def steps_run(self, *arguments, code):
        lines = self.command(".ci/wide", *arguments, code=code).splitlines()
        return [line.split()[1].rstrip(":") for line in lines if ": exit code" in line]

    def use_steps(self, steps):
        self.write(".ci/wide", SCRIPT.format(steps=steps))
        self.commit()


class StoredResults(Repository):
    def test_each_result_is_stored_with_its_commit(self):
        self.write("other", "")
        commit = self.commit()
        self.assertEqual(self.steps_run(code=1), ["seeded", "early", "partly"])
        self.assertEqual((self.row("seeded").result, self.row("seeded").commit), ("green", commit))
        self.assertEqual(self.row("early").result, "red")
        self.assertEqual(self.row("partly").note, "One part was left out.")

    def test_a_run_resumes_until_the_code_changes(self):
        self.steps_run(code=1)
        self.commit()
        self.assertEqual(self.steps_run(code=1), ["early"])
        self.write("fixed", "")
        self.commit()
        ran = self.steps_run(code=0)
        self.assertEqual((ran[0], len(ran)), ("early", 3))
        self.assertEqual(self.steps_run(code=0), [])
        self.assertEqual(len(self.steps_run("--full", code=0)), 3)
        self.assertEqual(self.steps_run(code=0), [])

    def test_uncommitted_changes_are_checked_only_here_and_never_stored(self):
        self.write("answer", "wrong")
        self.assertIn("--here", self.command(".ci/wide", "seeded"))
        self.command(".ci/wide", "--here", "seeded", code=1)
        self.assertEqual(self.row("seeded").result, "green")

    def test_short_runs_add_up_and_a_red_one_keeps_its_seeds(self):
        self.assertIn("seeds 0..10", self.command(".ci/wide", "seeded"))
        self.write("answer", "wrong")
        self.commit()
        for _ in range(2):
            self.assertIn("seeds 10..20", self.command(".ci/wide", "seeded", code=1))
        printed = self.command(".ci/wide", "--full", "--commit", "HEAD~", "seeded")
        self.assertIn("seeds 0..100", printed)
        # The earlier commit passes, which says nothing about the later one.
        self.assertEqual((self.row("seeded").result, self.row("seeded").next_seed), ("red", 10))

    def test_only_a_full_run_clears_the_failure_of_a_full_run(self):
        printed = self.command(".ci/wide", "--full", "early", code=1)
        self.assertIn("to repeat: .ci/wide --full early", printed)
        self.write("fixed", "")
        self.commit()
        self.assertIn("stays red", self.command(".ci/wide", "early"))
        self.assertEqual(self.row("early").result, "red")
        self.command(".ci/wide", "--full", "early")
        self.assertEqual(self.row("early").result, "green")

    def test_the_callers_variables_do_not_reach_a_stored_step(self):
        variables = ["CARGO_TARGET_DIR=other", "AFTERMATH=other", "AFTERMATH_BLESS=1"]
        self.assertIn("variables: []", self.command("env", *variables, ".ci/wide", "partly"))

    def test_two_runs_divide_the_steps_and_each_reports_a_failure(self):
        # The first run has `early`, and goes on only when the second has run a later step.
        wait = "until [ -f ../results/partly.log ]; do sleep 0.1; done"
        steps = STEPS.replace("[ -f fixed ]", f"echo waiting; {wait}; false")
        self.use_steps(steps)
        command = [".ci/wide", "early"]
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        with subprocess.Popen(command, cwd=self.root, text=True, **pipes) as first:
            self.assertIn("waiting\n", first.stdout)
            self.assertIn("another run", self.command(".ci/wide", "--commit", "HEAD~", code=2))
            self.assertEqual(self.steps_run(code=1), ["seeded", "partly"])
            first.communicate()
        self.assertEqual(first.returncode, 1)

    def test_a_step_in_real_time_waits_until_the_step_of_another_run_has_ended(self):
        self.use_steps("""
            step busy "works until it is told to end"
            step_busy() { echo working; until [ -f ../end ]; do sleep 0.1; done; touch ../ended; }
            step timed "has deadlines"; in_real_time
            step_timed() { [ -f ../ended ]; }
        """)
        pipes = {"cwd": self.root, "text": True, "stdout": subprocess.PIPE}
        with subprocess.Popen([".ci/wide", "busy"], **pipes) as busy:
            self.assertIn("working\n", busy.stdout)
            with subprocess.Popen([".ci/wide", "timed"], **pipes) as timed:
                first_line = timed.stdout.readline()
                self.write("target/wide/end", "")
                timed.communicate()
            busy.communicate()
        self.assertIn("Waiting for another run", first_line)
        self.assertEqual((busy.returncode, timed.returncode), (0, 0))

    def test_due_takes_the_red_steps_and_then_the_stalest_that_fit(self):
        rows = [
            status.Row("wide", "seeded", "green", "short", ended="2026-02-01T00:00Z", seconds=5),
            status.Row("wide", "partly", "green", "short", ended="2026-01-01T00:00Z", seconds=90),
            status.Row("wide", "early", "red", "short", ended="2026-03-01T00:00Z", seconds=5),
        ]
        for budget, expected in [("1m", ["early", "seeded"]), ("2m", ["early", "partly", "seeded"])]:
            with status.editing(self.root / ".ci/status.tsv") as table:
                table.update({(row.script, row.step): row for row in rows})
            self.assertEqual(self.steps_run("--due", budget, code=1), expected)

    def test_the_gate_needs_a_row_for_each_step_and_a_release_green_ones(self):
        program = ["python3", "-B", ".ci/status.py"]
        self.assertIn("early has no row", self.command(*program, "check", code=1))
        self.command(*program, "release", code=1)
        self.command(*program, "sync")
        self.assertIn("3 have never run", self.command(*program, "check"))
        self.steps_run(code=1)
        self.assertIn("red:    .ci/wide early", self.command(*program, "check"))
        self.assertIn(":\n  .ci/wide early\n", self.command(*program, "release", code=1))
        self.write("fixed", "")
        self.commit()
        self.steps_run("early", code=0)
        self.command(*program, "release")
        self.write("Cargo.toml", 'version = "0.1.6"\n')
        self.command(*program, "release", code=1)

    def test_a_command_that_ran_no_test_fails(self):
        for passed, code in [(0, 1), (10, 0)]:
            line = f"test result: ok. {passed} passed; 0 failed; 12 ignored"
            self.command(HERE / "count-tests", "echo", line, code=code)
        self.command(HERE / "count-tests", "sh", "-c", f"echo '{line}'; exit 101", code=101)


class DueSteps(Repository):
    def setUp(self):
        super().setUp()
        self.use_steps(STEPS_WITH_PATHS)
        self.steps_run(code=0)

    def due_after(self, path, *arguments):
        self.write(path, "changed")
        self.commit()
        return set(self.steps_run(*arguments, code=0))

    def test_a_change_makes_the_steps_due_that_it_can_affect(self):
        self.assertEqual(self.due_after("docs/deep/other.md"), set())
        self.assertEqual(self.due_after("docs/read.md"), {"reader"})
        self.assertEqual(self.due_after("docs/shared.md"), {"plain", "reader"})
        self.assertEqual(self.due_after("new/Cargo.toml"), {"plain", "reader", "install"})

    def test_a_file_that_moves_out_of_sight_is_a_change(self):
        self.command("git", "mv", "answer", "answer.txt")
        self.assertEqual(self.due_after("docs/other.md"), {"plain", "reader"})

    def test_a_release_needs_the_installations(self):
        self.assertEqual(self.due_after("new/lib.rs"), {"plain", "reader"})
        self.assertEqual(self.steps_run("--release", code=0), ["install"])
        self.assertEqual(self.due_after("docs/other.md", "--release"), set())


class Rotation(Repository):
    def setUp(self):
        super().setUp()
        self.use_steps(STEPS_WITH_MEMBERS)

    def members_run(self, *arguments, code=0):
        lines = self.command(".ci/wide", *arguments, code=code).splitlines()
        return [line.removeprefix("ran: ") for line in lines if line.startswith("ran: ")]

    def answer(self, text):
        self.write("answer", text)
        self.commit()

    def test_short_runs_take_turns_and_the_row_names_the_member(self):
        self.assertEqual(self.members_run("long"), ["a"])
        self.assertEqual(self.members_run("long"), ["b c"])
        self.assertEqual(self.row("long").note, "1 of 3 members: b c.")
        self.assertEqual(self.members_run("long", "--full"), ["a", "b c", "d"])
        self.assertEqual(self.members_run("long"), ["a"])

    def test_a_step_stays_red_until_the_members_of_its_red_run_pass(self):
        self.answer("wrong")
        self.members_run("long", "--all-members", code=1)
        self.assertEqual(self.members_run("long", "--member", "d"), ["d"])
        self.assertEqual(self.row("long").result, "red")
        self.answer("right")
        self.assertEqual(self.members_run(), ["a", "b c"])
        self.assertEqual(self.row("long").result, "green")

    def test_a_mistyped_member_gets_the_list_and_stores_nothing(self):
        self.assertIn("  b c\n", self.command(".ci/wide", "long", "--member", "b", code=2))
        self.assertEqual(status.read(self.root / ".ci/status.tsv"), {})

    def test_a_release_needs_every_member_in_its_version(self):
        release = ["python3", "-B", ".ci/status.py", "release"]
        self.members_run("--all-members")
        self.write("Cargo.toml", 'version = "0.1.6"\n')
        self.commit()
        self.assertEqual(self.members_run(), ["a"])
        self.assertIn("2 of 3 members", self.command(*release, code=1))
        self.assertEqual(self.members_run("--release"), ["b c", "d"])
        self.command(*release)

    def test_the_sum_has_the_mean_member_and_no_installation(self):
        self.use_steps(STEPS_WITH_MEMBERS + STEPS_WITH_PATHS)
        rows = [status.Row("wide", "reader")]
        for step, cpu_seconds in [("long", 30), ("plain", 1000), ("install", 500)]:
            rows.append(status.Row("wide", step, "green", "short", cpu_seconds=cpu_seconds))
        with status.editing(self.root / ".ci/status.tsv") as table:
            table.update({(row.script, row.step): row for row in rows})
        times = {"a": 10, "b c": 30, "d": 0}
        stored = [members.Member("long", name, cpu_seconds=times[name]) for name in times]
        members.write(self.root / ".ci/members.tsv", stored)
        printed = self.command("python3", "-B", ".ci/status.py", "show")
        self.assertIn("take 1,020 CPU s", printed)
        self.assertIn("no short time: 1.", printed)


class PathsOfOurSteps(unittest.TestCase):
    steps = changes.paths_of_steps("wide")

    def due_after(self, path):
        return {name for name, paths in self.steps.items() if paths.is_affected_by(path)}

    def test_a_page_makes_only_its_readers_due(self):
        self.assertEqual(self.due_after("docs/tutorial.md"), {"manual", "release-tests"})
        self.assertIn("job-libraries", self.due_after("docs/job-libraries.md"))

    def test_a_new_crate_makes_all_steps_due_and_its_code_all_but_the_installations(self):
        self.assertEqual(self.due_after("harness/new/Cargo.toml"), set(self.steps))
        others = {name for name, paths in self.steps.items() if not paths.installation_paths}
        self.assertEqual(self.due_after("harness/new/src/lib.rs"), others)

    def test_each_path_that_makes_a_step_due_exists(self):
        # After a file has moved, its old path would silently make nothing due.
        files = subprocess.check_output(["git", "ls-files"], cwd=HERE.parent, text=True).splitlines()
        patterns = set()
        for paths in self.steps.values():
            patterns.update(paths.installation_paths)
            patterns.update(rule[1:] for rule in paths.unaffected_by if rule.startswith("!"))
        for pattern in patterns:
            self.assertTrue(any(changes.matches(file, pattern) for file in files), pattern)


if __name__ == "__main__":
    unittest.main()
