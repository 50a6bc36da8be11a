"""Tests of the comparison of figures: `python3 -B .ci/test_figures.py`."""

import contextlib
import io
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from figures import Row, compare, read_rows, write_rows

HERE = Path(__file__).resolve().parent
TIME = Row("speed", "time", "<= 5", "8", "old")
RATE = Row("rates", "rate", ">= 5", "10", "old")
BUGS = Row("search", "bugs", ">= 7", "6", "old")
ROWS = [RATE, BUGS, TIME]


def time(value: object, name: str = "time") -> str:
    return f"figure: {name} = {value}; aim <= 5; margin 25%\n"


class Comparisons(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.table = self.folder / "figures.tsv"
        write_rows(self.table, ROWS)
        self.printed = io.StringIO()
        self.enterContext(contextlib.redirect_stdout(self.printed))

    def passes(self, step: str, log: str, commit: str = "new", accept: bool = False) -> bool:
        return compare(step, log, self.table, commit, accept)[0]

    def assert_rows(self, *rows: Row) -> None:
        self.assertCountEqual(read_rows(self.table), rows)

    def test_a_missed_aim_is_shown_and_does_not_fail(self) -> None:
        result = compare("speed", "other output\n" + time(8.5), self.table, "new", False)
        self.assertEqual(result, (True, "aims met: 0 of 1"))
        self.assertRegex(self.printed.getvalue(), r"time +8\.5 +8  <= 5, missed")

    def test_a_figure_fails_beyond_its_margin_in_the_worse_direction(self) -> None:
        rate = "figure: rate = {}; aim >= 5; margin 25%"
        bugs = "figure: bugs = {}; aim >= 7; margin 1"
        for step, line, fine, worse in [
            ("speed", time("{}"), [1, 10], 10.1),
            ("rates", rate, [8, 100], 7.9),
            ("search", bugs, [5, 10], 4),
        ]:
            for value in fine:
                self.assertTrue(self.passes(step, line.format(value)), (step, value))
            self.assertFalse(self.passes(step, line.format(worse)), step)

    def test_a_slow_drift_fails(self) -> None:
        results = [self.passes("speed", time(value)) for value in [9, 10, 11]]
        self.assertEqual(results, [True, True, False])
        self.assert_rows(*ROWS)

    def test_a_lucky_run_is_reported_and_not_stored(self) -> None:
        result = compare("speed", time(4), self.table, "new", False)
        self.assertEqual(result, (True, "aims met: 1 of 1; clearly better"))
        self.assert_rows(*ROWS)

    def test_accepting_replaces_the_rows_of_one_step(self) -> None:
        self.assertTrue(self.passes("speed", time(20), accept=True))
        self.assert_rows(RATE, BUGS, Row("speed", "time", "<= 5", "20", "new"))
        self.assertTrue(self.passes("speed", time(0.25, "renamed"), accept=True))
        self.assert_rows(RATE, BUGS, Row("speed", "renamed", "<= 5", "0.25", "new"))

    def test_a_figure_gets_its_value_from_the_first_run_that_passes(self) -> None:
        unmeasured = Row("speed", "listed", "<= 5", "-", "-")
        write_rows(self.table, [TIME, unmeasured])
        others = time(3, "listed") + time(0, "unlisted")
        self.assertFalse(self.passes("speed", time(20) + others))
        self.assert_rows(TIME, unmeasured)
        self.assertTrue(self.passes("speed", time(9) + others))
        listed = Row("speed", "listed", "<= 5", "3", "new")
        self.assert_rows(TIME, listed, Row("speed", "unlisted", "<= 5", "0", "new"))

    def test_a_changed_aim_keeps_the_stored_value(self) -> None:
        self.assertTrue(self.passes("speed", "figure: time = 9; aim <= 4; margin 25%"))
        self.assert_rows(RATE, BUGS, Row("speed", "time", "<= 4", "8", "old"))

    def test_a_figure_that_has_vanished_fails(self) -> None:
        self.assertFalse(self.passes("speed", time(8, "renamed")))
        self.assert_rows(*ROWS)

    def test_a_figure_without_a_stored_value_is_held_to_its_aim(self) -> None:
        self.assertFalse(self.passes("unknown", time(6.3)))
        self.assertTrue(self.passes("unknown", time(6.2), commit=""))
        self.assert_rows(*ROWS)

    def test_without_a_commit_nothing_is_stored(self) -> None:
        self.assertTrue(self.passes("speed", time(8) + time(1, "other"), commit=""))
        with self.assertRaises(ValueError):
            self.passes("speed", time(8), commit="", accept=True)
        self.assert_rows(*ROWS)

    def test_output_without_proper_figures_cannot_even_be_accepted(self) -> None:
        for log in ["", "done\n", time("NaN"), time("inf"), time(-1), time(8) + time(8)]:
            with self.assertRaises(ValueError, msg=log):
                self.passes("speed", log, accept=True)
        self.assert_rows(*ROWS)

    def test_a_damaged_table_is_an_error(self) -> None:
        intact = self.table.read_text()
        for line in ["<<<<<<< HEAD\n", "speed\tother\t<= 5\tnan\told\n"]:
            self.table.write_text(intact + line)
            with self.assertRaisesRegex(ValueError, "line 5"):
                self.passes("speed", time(8))

    def test_the_command_has_an_exit_code_and_a_summary(self) -> None:
        log = self.folder / "log"
        summary = self.folder / "summary"
        command = [sys.executable, "-B", f"{HERE}/figures.py", "speed", str(log), str(self.table)]
        for text, code, words in [
            (time(8), 0, "aims met: 0 of 1"),
            (time(20), 1, '"time" is clearly worse'),
            ("", 1, "the figures could not be compared"),
        ]:
            log.write_text(text)
            options = ["--commit", "", "--summary", str(summary)]
            done = subprocess.run(command + options, capture_output=True, check=False)
            self.assertEqual((done.returncode, summary.read_text().strip()), (code, words))


class StoredFigures(unittest.TestCase):
    def test_the_table_has_rows_for_exactly_the_steps_of_the_script(self) -> None:
        rows = read_rows(HERE / "figures.tsv")
        steps = re.findall(r"(?m)^step (\S+)", (HERE / "bench").read_text())
        self.assertEqual({row.step for row in rows}, set(steps))
        self.assertEqual(len({(row.step, row.figure) for row in rows}), len(rows))


if __name__ == "__main__":
    unittest.main()
