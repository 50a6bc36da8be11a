//! The values of `templates/swept.html`, the section of a scenario whose cases were swept step by
//! step.

use super::history::links;
use super::{svg, tradeoff};
use crate::figures::sequence::{DIAGRAMS_MAX, below_its_finding};
use aftermath_record::files::RenderError;
use aftermath_record::record::Status;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::step_table::{StepCell, StepRow, StepTable, columns};
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::shown_case;
use aftermath_record::words::step_run::open_reason;
use aftermath_terminal::cells::verdict_badge;
use aftermath_terminal::explain::explain;
use aftermath_terminal::step_table::{self as words, PAIRS_TITLE, by_role};
use minijinja::context;
use minijinja::value::{Serde, Value};

pub(super) fn scenario(rows: &[Row], report: &Report) -> Result<Value, RenderError> {
    let mut cases = Vec::new();
    let mut findings = 0;
    for (row, table) in words::worst_first(rows) {
        findings += table.findings().len();
        cases.push(case(report, row, &table)?);
    }
    let is_application = rows.iter().any(|row| row.application().is_some());
    Ok(context! {
        swept => cases,
        findings,
        tradeoff => if is_application { tradeoff::values(rows, report)? } else { None },
        pairs_title => PAIRS_TITLE,
        // A page with a comparison of systems folds the sections that have neither.
        alerts => rows.iter().any(|row| row.status == Status::Broken),
        inconclusive => rows.iter().any(|row| row.status == Status::Inconclusive),
    })
}

fn case(report: &Report, row: &Row, table: &StepTable) -> Result<Value, RenderError> {
    let findings = table.findings();
    let mut shown = Vec::new();
    for (index, found) in findings.iter().enumerate() {
        shown.push(finding(row, index, found)?);
    }
    Ok(context! {
        name => shown_case(&row.case).to_owned(),
        badge => Serde(verdict_badge(report, row)),
        headline => words::headline(table),
        singles => steps(&table.singles, &findings),
        pairs => steps(&table.pairs, &findings),
        legend => words::legend(table),
        notes => words::notes(row, table),
        not_tried => words::not_tried(table),
        findings => shown,
    })
}

/// A table, with its rows by role; `None` if it has no rows.
fn steps(rows: &[StepRow], findings: &[Finding]) -> Option<Value> {
    let faults = columns(rows);
    let mut roles = Vec::new();
    for of_role in by_role(rows) {
        let lines: Vec<Value> = of_role.iter().map(|row| line(row, &faults, findings)).collect();
        roles.push(context! { name => of_role[0].role.to_owned(), lines });
    }
    let faults: Vec<String> = faults.into_iter().map(str::to_owned).collect();
    let has_counts = rows.iter().any(|row| row.count.is_some());
    (!rows.is_empty()).then(|| context! { faults, has_counts, roles })
}

fn line(row: &StepRow, faults: &[&str], findings: &[Finding]) -> Value {
    let cells: Vec<Value> = faults.iter().map(|fault| cell(row.cell(fault), findings)).collect();
    context! { name => row.name.to_owned(), count => words::count_text(row), cells }
}

/// The lines of a cell, each with the numbers of its findings, to which it links.
fn cell(cell: Option<&StepCell>, findings: &[Finding]) -> Value {
    let mut numbers =
        cell.map(|cell| words::findings_of_marks(cell, findings)).unwrap_or_default().into_iter();
    let mut lines = Vec::new();
    for mark in words::marks(cell) {
        let own: Vec<usize> = numbers.next().unwrap_or_default().iter().map(|at| at + 1).collect();
        lines.push(context! { mark => Serde(mark), findings => own });
    }
    Value::from(lines)
}

fn finding(row: &Row, index: usize, finding: &Finding) -> Result<Value, RenderError> {
    let outcome = finding.example;
    let record = &outcome.record;
    let diagram = if index < DIAGRAMS_MAX { below_its_finding(record) } else { None };
    let history = record.history.as_deref();
    Ok(context! {
        mark => Serde(words::finding(outcome)),
        standing => words::standing(finding),
        source => Serde(finding.source().to_vec()),
        reason => open_reason(record),
        sightings => Serde(words::sightings(finding)),
        told => Serde(explain(record)),
        diagram => diagram.as_ref().map(svg).transpose()?,
        links => history.map(|history| links(row, history.folder.as_deref(), &history.nodes)),
    })
}
