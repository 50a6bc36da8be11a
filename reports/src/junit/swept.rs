//! The tests of a swept case: one for each step and fault, and one for each thing that the sweep
//! left out. A test passes only if all of its planned runs are there and have held.

use super::elements::{output_properties, plain, run, said};
use aftermath_record::record::Status;
use aftermath_record::summary::Row;
use aftermath_record::summary::step_table::{StepCell, StepRow, StepTable};
use aftermath_record::words::step_run::Ending;
use aftermath_terminal::cells;
use aftermath_terminal::columns;
use aftermath_terminal::step_table as words;
use quick_junit::{NonSuccessKind, Property, TestCase, TestCaseStatus};

const NOT_TRIED: &str = "not-tried";

pub(super) fn tests(row: &Row, table: &StepTable) -> Vec<TestCase> {
    let mut tests = Vec::new();
    for (steps, prefix) in [(&table.singles, ""), (&table.pairs, "second ")] {
        for step in steps {
            tests.extend(step.cells.iter().map(|cell| of_cell(row, step, prefix, cell)));
        }
    }
    if tests.is_empty() {
        let status = said(TestCaseStatus::skipped(), &words::headline(table), NOT_TRIED, "");
        tests.push(test(row, "steps", status));
    }
    if let Some(why) = words::doubt(table) {
        let status = said(TestCaseStatus::skipped(), &why, "inconclusive", "");
        let is_of_pairs = table.edited_file.is_none() && !table.has_failed_survey;
        tests.push(test(row, if is_of_pairs { "second faults" } else { "sweep" }, status));
    }
    for clause in words::left_out(table) {
        let name = format!("not tried: {clause}");
        tests.push(test(row, &name, said(TestCaseStatus::skipped(), &name, NOT_TRIED, "")));
    }
    tests
}

/// The outputs and the cost of an application; nothing for a workload.
pub(super) fn properties(row: &Row) -> Vec<Property> {
    if row.application().is_none() {
        return Vec::new();
    }
    let prefix = format!("{} / ", row.case);
    let mut list = output_properties(row, &prefix);
    for (quantity, title) in columns::of_histories(std::slice::from_ref(row)) {
        list.push(Property::new(plain(&format!("{prefix}{title}")), cells::cell(row, quantity)));
    }
    list
}

fn test(row: &Row, name: &str, status: TestCaseStatus) -> TestCase {
    let mut test = TestCase::new(plain(&format!("{} / {name}", row.case)), status);
    test.set_classname(plain(&row.scenario));
    test
}

/// `prefix` tells the second fault of a pair from the same fault alone.
fn of_cell(row: &Row, step: &StepRow, prefix: &str, cell: &StepCell) -> TestCase {
    let name = format!("{}: {} / {prefix}{}", step.role, step.name, cell.fault);
    let mut test = test(row, &name, status(cell));
    test.add_property(Property::new("runs", cell.runs().to_string()));
    if cell.places_stood_for() > 0 {
        let places = cell.places_stood_for().to_string();
        test.add_property(Property::new("places that other runs stand for", places));
    }
    test.add_property(Property::new("outcome", plain(&words::cell_text(Some(cell)))));
    test
}

fn status(cell: &StepCell) -> TestCaseStatus {
    let outcomes = cell.results().into_iter().map(|(outcome, _)| outcome);
    let findings = outcomes.filter(|outcome| outcome.ending.status() != Status::Held);
    let text: String = findings.clone().map(|outcome| run(&outcome.record)).collect();
    if let Some(worst) = findings.clone().min_by_key(|outcome| outcome.is_accepted()) {
        let (status, kind) = match worst.ending {
            _ if worst.is_accepted() => (TestCaseStatus::skipped(), "known"),
            Ending::Broken => (TestCaseStatus::non_success(NonSuccessKind::Failure), "broken"),
            Ending::Stuck => (TestCaseStatus::skipped(), "stuck"),
            _ => (TestCaseStatus::skipped(), "inconclusive"),
        };
        return said(status, &words::finding(worst).words, kind, text.trim_start());
    }
    let message = match (cell.planned, cell.missing_runs()) {
        (0, _) => "not tried: the options of the sweep left it out".to_owned(),
        (_, 0) => return TestCaseStatus::success(),
        (planned, missing) => format!("not run: {missing} of {planned} planned runs"),
    };
    said(TestCaseStatus::skipped(), &message, NOT_TRIED, "")
}
