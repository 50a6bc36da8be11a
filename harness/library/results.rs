//! The runs of a scenario, judged.

use aftermath_harness::explore::campaign::{Campaign, Outcome};
use aftermath_harness::explore::records::is_of_campaign;
use aftermath_harness::explore::tell::tell;
use aftermath_harness::scenario::config;
use aftermath_reports::files::jsonl;
use aftermath_reports::record::{CaseResult, Record, Status};
use aftermath_reports::summary::Report;
use aftermath_reports::{table, write};
use std::io::{self, Write};
use std::path::Path;

/// One record for each run, and a verdict for each case and strategy.
#[derive(Clone, Debug)]
pub struct Results {
    records: Vec<Record>,
    cases: Vec<CaseResult>,
    scenario: config::Scenario,
}

impl Results {
    pub(crate) fn new(scenario: config::Scenario, outcome: Outcome) -> Results {
        assert!(
            outcome.disagreements.is_empty(),
            "the two worlds differ, which is a bug of aftermath: {:?}",
            outcome.disagreements
        );
        let mut records = outcome.records;
        // The command `aftermath` does not know strategies of this program, the test does.
        let thread = std::thread::current();
        let test = thread.name().filter(|name| *name != "main").unwrap_or_default();
        for record in &mut records {
            let line = format!("AFTERMATH_SEED={} cargo test {test}", record.run.seed);
            record.replay = line.trim_end().to_string();
        }
        Results { records, cases: outcome.cases, scenario }
    }

    /// One record for each run, in the order of cases, strategies and seeds.
    pub fn records(&self) -> &[Record] {
        &self.records
    }

    /// Writes the page `report.html`, the records and all figures into a folder.
    ///
    /// # Errors
    /// When a file cannot be written; when the folder has the records of a campaign.
    pub fn write_report(&self, folder: impl AsRef<Path>) -> io::Result<()> {
        if is_of_campaign(folder.as_ref()) {
            let folder = folder.as_ref().display();
            let text = format!("{folder} has the records of a campaign; choose another folder");
            return Err(io::Error::other(text));
        }
        let mut report = Report::of(&self.records, &self.cases);
        let campaign = Campaign::of(std::slice::from_ref(&self.scenario));
        tell(&mut report, &campaign.blocks(), campaign.jobs);
        let lines = |file: &mut dyn Write| file.write_all(jsonl(&self.records).as_bytes());
        let written = write::write_report(folder.as_ref(), &report, lines);
        written.map(drop).map_err(io::Error::other)
    }

    /// Passes if every promise and every expectation held in every run.
    ///
    /// # Panics
    /// When a run broke a promise or an expectation, with the evidence and a line that runs it
    /// again. When a case is inconclusive, with the evidence that is missing.
    #[track_caller]
    pub fn assert_held(&self) {
        let fails =
            |case: &&CaseResult| matches!(case.status, Status::Broken | Status::Inconclusive);
        let failed: Vec<String> =
            self.cases.iter().filter(fails).map(|case| one_line(case, &self.records)).collect();
        if !failed.is_empty() {
            let report = Report::of(&self.records, &self.cases);
            panic!("{}\n\n{}", failed.join("\n"), table::render(&report, false));
        }
    }
}

/// "loss: case base under my-strategy is broken".
fn one_line(case: &CaseResult, records: &[Record]) -> String {
    let in_doubt =
        records.iter().any(|own| own.run.case_name() == case.name() && own.casts_doubt());
    let verdict = match case.status {
        Status::Inconclusive if in_doubt => "is inconclusive",
        Status::Inconclusive => "is inconclusive: nothing was tested",
        _ => "is broken",
    };
    format!("{}: case {} under {} {verdict}", case.scenario, case.case, case.strategy)
}
