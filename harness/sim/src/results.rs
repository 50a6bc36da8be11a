//! The results of a scenario's runs.

#[cfg(feature = "full")]
mod report;

use crate::Error;
use aftermath_core::this_program::{is_path, is_test_program};
use aftermath_judge::record::quote;
use aftermath_record::record::{CaseResult, Record, Status};
use aftermath_record::summary::Report;
use aftermath_record::timeline::TracedRun;
use aftermath_record::words;
use aftermath_runner::explore::campaign::Outcome;
use aftermath_scenario::config;
use aftermath_terminal::table;
use std::collections::BTreeMap;

/// One record for each run, and a verdict for each case and strategy.
///
/// ```
/// # use aftermath_sim as aftermath;
/// fn report(scenario: &aftermath::Scenario) -> Result<(), aftermath::Error> {
///     let results = scenario.try_run()?;
///     let lost: u64 = results.records().iter().map(|record| record.counts.lost).sum();
///     println!("{lost} outputs lost in {} runs", results.records().len());
///     results.check_held()
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Results {
    records: Vec<Record>,
    cases: Vec<CaseResult>,
    scenario: config::Scenario,
    /// The timelines of real runs, which cannot be repeated for a report.
    #[cfg_attr(not(feature = "full"), expect(dead_code, reason = "only reports need it"))]
    timelines: Vec<TracedRun>,
}

impl Results {
    pub(crate) fn new(scenario: config::Scenario, outcome: Outcome) -> Results {
        assert!(
            outcome.disagreements.is_empty(),
            "the two worlds differ, which is a bug in aftermath: {:?}",
            outcome.disagreements
        );
        let mut records = outcome.records;
        // The command `aftermath` does not know strategies of this program, the test does.
        let thread = std::thread::current();
        let command = match thread.name().filter(|name| is_test_program() && is_path(name)) {
            Some("main") | None => {
                let words = std::env::args_os().map(|word| quote(&word.to_string_lossy()));
                Vec::from_iter(words).join(" ")
            }
            Some(test) => format!("cargo test {test}"),
        };
        for record in &mut records {
            record.replay = format!("AFTERMATH_SEED={} {command}", record.run.seed);
        }
        Results { records, cases: outcome.cases, scenario, timelines: outcome.timelines }
    }

    /// Replaces the line that reproduces each run.
    #[cfg(unix)]
    pub(crate) fn with_replays(mut self, lines: impl Iterator<Item = String>) -> Results {
        self.records.iter_mut().zip(lines).for_each(|(record, line)| record.replay = line);
        self
    }

    /// One record for each run, in the order of cases, strategies and seeds.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// The marks that must be reached, and that no run of some case and variant has set.
    pub fn never_reached(&self) -> Vec<&str> {
        let mut reached: BTreeMap<_, bool> = BTreeMap::new();
        for record in &self.records {
            for (mark, is_reached) in &record.must_reach {
                *reached.entry((mark.as_str(), record.run.case_name())).or_default() |= is_reached;
            }
        }
        reached.retain(|_, is_reached| !*is_reached);
        let mut marks = Vec::from_iter(reached.into_keys().map(|(mark, _)| mark));
        marks.dedup();
        marks
    }

    /// Passes if every guarantee and every expectation held in every run, by the same rule as the
    /// command line.
    ///
    /// # Panics
    /// If a run broke a guarantee or an expectation; the message has the evidence and a command
    /// that reproduces the run. Also if a case is inconclusive; the message names the missing
    /// evidence. Also if data was lost that the scenario does not accept, or if nothing was put to
    /// the test.
    #[track_caller]
    pub fn assert_held(&self) {
        if let Err(error) = self.check_held() {
            error.panic();
        }
        print!("{}", self.scenario.note_lines());
    }

    /// Like [`assert_held`](Self::assert_held), for a program that is no test. It does not print
    /// the [notes](Self::notes).
    ///
    /// # Errors
    /// Where `assert_held` panics.
    pub fn check_held(&self) -> Result<(), Error> {
        let report = Report { requires_all_runs: true, ..Report::of(&self.records, &self.cases) };
        if let Err(why) = report.decide() {
            let fails =
                |case: &&CaseResult| matches!(case.status, Status::Broken | Status::Inconclusive);
            let failed = self.cases.iter().filter(fails).map(|case| one_line(case, &self.records));
            let failed = failed.reduce(|lines, line| format!("{lines}\n{line}"));
            let headline = failed.unwrap_or_else(|| format!("{}: {why}", self.scenario.name));
            return Err(Error(format!("{headline}\n\n{}", table::render(&report, false))));
        }
        Ok(())
    }

    /// What these runs cannot have shown, such as the loss of data in a shared `static`.
    /// [`assert_held`](Self::assert_held) prints it.
    pub fn notes(&self) -> Vec<String> {
        self.scenario.notes()
    }
}

/// "loss: case base under my-strategy is broken".
fn one_line(case: &CaseResult, records: &[Record]) -> String {
    let in_doubt =
        records.iter().any(|record| record.run.case_name() == case.name() && record.casts_doubt());
    let unmet = case.checks.iter().filter(|check| !check.held).map(words::failed_check);
    let unmet = Vec::from_iter(unmet).join("; ");
    let verdict = match case.status {
        Status::Inconclusive if !unmet.is_empty() => &format!("is inconclusive: {unmet}"),
        Status::Inconclusive if in_doubt => "is inconclusive",
        Status::Inconclusive => "is inconclusive: nothing was tested",
        _ => "is broken",
    };
    format!("{}: case {} under {} {verdict}", case.scenario, case.case, case.strategy)
}
