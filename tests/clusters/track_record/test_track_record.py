"""Tests of the benchmark's own reckoning, which need no server: `python3 -B test_track_record.py`."""

import json
import os
import tempfile
import tomllib
import unittest
from pathlib import Path

import variants
from bugs import Bug, Evidence, Signature, read_systems
from results import Time, Trial, figure_of, time_to_find
from searches import Search

BUG = Bug(
    system="store",
    name="store-1",
    link="",
    summary="",
    affected="1",
    fixed="2",
    signatures=[Signature(symptoms=["lost"], faults=["power-loss"], log=["^torn"], not_log=["full"])],
    cases=["three"],
)


def add_run(campaign: Path, seed: int, anomaly: str | None, case: str = "three") -> None:
    """Stores a run with a loss of power, as a campaign does."""
    anomalies = [{"kind": anomaly, "allowed": False}] if anomaly else []
    record = {
        "case": case,
        "status": "broken" if anomaly else "held",
        "observed": {"settles": True},
        "faults": [{"kind": "power-loss"}],
        "history": {"anomalies": anomalies, "folder": f"runs/{seed}"},
    }
    folder = campaign / f"runs/{seed}"
    folder.mkdir(parents=True)
    (folder / "record.json").write_text(json.dumps(record))
    (folder / "cluster.log").write_text("started\ntorn record\n")
    with (campaign / "records.jsonl").open("a") as records:
        print(json.dumps(record), file=records)


class Tables(unittest.TestCase):
    def test_every_bug_has_a_scenario_with_its_cases(self) -> None:
        for system in read_systems():
            scenario = variants.for_search(system.name, system.newest)
            cases = {case["name"] for case in scenario.get("case", [])}
            for bug in system.bugs:
                self.assertLessEqual(set(bug.cases), cases, bug.name)
                self.assertTrue(bug.signatures, bug.name)

    def test_a_written_scenario_reads_back_the_same(self) -> None:
        for system in read_systems():
            scenario = variants.for_search(system.name, "1.2.3")
            self.assertEqual(tomllib.loads(f"all = {variants.toml_of(scenario)}")["all"], scenario)

    def test_a_run_must_meet_every_condition_of_a_signature(self) -> None:
        self.assertTrue(BUG.explains(Evidence("three", {"lost"}, {"power-loss"}, "a\ntorn")))
        for run in [
            Evidence("one", {"lost"}, {"power-loss"}, "torn"),
            Evidence("three", {"stale"}, {"power-loss"}, "torn"),
            Evidence("three", {"lost"}, {"pause"}, "torn"),
            Evidence("three", {"lost"}, {"power-loss"}, "whole"),
            Evidence("three", {"lost"}, {"power-loss"}, "torn\nfull"),
        ]:
            self.assertFalse(BUG.explains(run), run)


class Searches(unittest.TestCase):
    def setUp(self) -> None:
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_another_bug_does_not_end_the_search_and_a_late_finding_does_not_count(self) -> None:
        search = Search(self.out)
        add_run(search.campaign, 0, "stale")
        search.account(10)
        self.assertIsNone(time_to_find(BUG, search, 60))

        resumed = Search(self.out)
        add_run(resumed.campaign, 1, None)
        add_run(resumed.campaign, 2, "lost")
        resumed.account(25)
        self.assertEqual([finding.runs for finding in resumed.progress.findings], [1, 3])
        self.assertEqual(time_to_find(BUG, resumed, 60), Time(35, is_lower_bound=False))
        self.assertEqual(time_to_find(BUG, resumed, 30), Time(30, is_lower_bound=True))

    def test_the_runs_of_an_interrupted_slice_are_not_free(self) -> None:
        search = Search(self.out)
        search.progress.slice_began = 1000
        search.store()
        add_run(search.campaign, 0, "lost")
        os.utime(search.campaign / "records.jsonl", (1040, 1040))

        resumed = Search(self.out)
        resumed.account_interrupted_slice()
        resumed.account_interrupted_slice()
        self.assertEqual(time_to_find(BUG, resumed, 60), Time(40, is_lower_bound=False))

    def test_the_figure_counts_found_bugs_and_waits_for_all_aimed_searches(self) -> None:
        trials = [Trial(BUG, self.out / str(number)) for number in range(10)]
        for trial in trials[:6]:
            add_run(trial.aimed.campaign, 0, "lost")
            trial.aimed.account(10)
        self.assertIsNone(figure_of(trials, 60))

        for trial in trials[6:]:
            add_run(trial.aimed.campaign, 0, None)
            trial.aimed.account(60)
        line = "figure: aimed search, bugs found of 10 = 6; aim >= 9; margin 1"
        self.assertEqual(figure_of(trials, 60), line)

    def test_a_fixed_version_can_show_the_bug_although_the_case_has_lost_its_name(self) -> None:
        trial = Trial(BUG, self.out)
        self.assertEqual(trial.schedule_cell(), "not run")
        add_run(trial.schedule, 0, "lost", case="base")
        self.assertTrue(trial.fixed_shows_bug())


if __name__ == "__main__":
    unittest.main()
