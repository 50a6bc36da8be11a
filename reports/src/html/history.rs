//! The values of `templates/history.html`, the section of a scenario whose runs are judged by their
//! histories.

use super::{svg, tradeoff};
use crate::figures::history::{self as scenes, CaseScenes};
use crate::sections::case_name;
use aftermath_record::files::RenderError;
use aftermath_record::history::MERGED_LOG;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::{Report, Row};
use aftermath_record::words::application::row_files;
use aftermath_record::words::{self, capital, seed_name};
use aftermath_terminal::cells::verdict_badge;
use aftermath_terminal::columns;
use aftermath_terminal::explain::explain;
use aftermath_terminal::fields::means_and_ranges;
use aftermath_terminal::history_summary::{self as summary, ListedRun};
use minijinja::context;
use minijinja::value::{Serde, Value};

/// The most runs of a scenario that are listed with their links, if every case has one.
const LISTED_MAX: usize = 2_000;
/// The failing cases that are named above the headline.
const ALERTS_MAX: usize = 3;

pub(super) fn scenario(rows: &[Row], report: &Report) -> Result<Value, RenderError> {
    let columns = columns::of_histories(rows);
    let pictured = scenes::cases(rows);
    let names: Vec<String> = rows.iter().map(|row| case_name(row, rows)).collect();
    let named = || rows.iter().zip(&names);
    let place = |row: &Row| pictured.iter().position(|case| std::ptr::eq(case.row, row));
    let failing: Vec<Value> = named()
        .filter(|(row, _)| report.verdict_of(row) == Status::Broken)
        .map(|(row, name)| context! { name => name.clone(), verdict => summary::verdict(row) })
        .collect();
    let downtimes = rows.iter().filter_map(|row| row[Quantity::Stopped].least_mean());
    let longest = downtimes.fold(1.0, f64::max);
    let lines = named().map(|(row, name)| line(report, row, name, &columns, place(row), longest));
    let open = pictured.iter().position(|case| report.verdict_of(case.row) == Status::Broken);
    let open = open.or(pictured.iter().position(|case| case.record.status == Status::Broken));
    let open = open.or((rows.len() == 1).then_some(0));
    let cases = pictured.iter().map(|pictured| case(report, pictured, rows));
    let listed = (LISTED_MAX / rows.len()).max(1);
    Ok(context! {
        history => true,
        more_alerts => failing.len().saturating_sub(ALERTS_MAX),
        alerts => failing.into_iter().take(ALERTS_MAX).collect::<Vec<_>>(),
        lines => lines.collect::<Vec<_>>(),
        has_bound => rows.iter().any(|row| summary::confidence(row).is_some()),
        notes => notes(named()),
        downtimes => scenes::downtimes(rows).as_ref().map(svg).transpose()?,
        tradeoff => tradeoff::values(rows, report)?,
        cases => cases.collect::<Result<Vec<_>, _>>()?,
        open,
        left_out => rows.len() - pictured.len(),
        run_lists => named().map(|(row, name)| run_list(row, name, listed)).collect::<Vec<_>>(),
    })
}

/// Each distinct note once, with the names of the cases that have it.
fn notes<'a>(named: impl Iterator<Item = (&'a Row, &'a String)>) -> Vec<Value> {
    let mut notes: Vec<(String, Vec<&str>)> = Vec::new();
    for (row, name) in named {
        for note in summary::notes(row).into_iter().chain(quick_recovery(row)) {
            match notes.iter_mut().find(|(known, _)| *known == note) {
                Some((_, names)) => names.push(name),
                None => notes.push((note, vec![name])),
            }
        }
    }
    notes.into_iter().map(|(note, names)| context! { name => names.join("; "), note }).collect()
}

/// Why the recovery time of a row is shorter than its downtime, if it is.
fn quick_recovery(row: &Row) -> Option<String> {
    let down = &row[Quantity::Stopped];
    let recovery = &row[Quantity::NormalAgain];
    let are_exact = [down, recovery].iter().all(|time| time.n == row.runs);
    let history = row.history.as_ref()?.example()?.history.as_deref()?;
    if history.application.is_some() {
        return None;
    }
    let is_shown =
        summary::cell(row, Quantity::Stopped) != summary::cell(row, Quantity::NormalAgain);
    let why = if history.availability.is_some() {
        "a downtime that is no longer than a normal wait between writes needs no recovery"
    } else {
        "these records are from an earlier release, whose recovery time covers only the last fault"
    };
    (are_exact && is_shown && recovery.total < down.total).then(|| why.to_owned())
}

/// A row of the table. `place` is the position of its figures among those of the scenario, and
/// `longest` the downtime that fills a bar, ns.
fn line(
    report: &Report,
    row: &Row,
    name: &str,
    columns: &[(Quantity, &str)],
    place: Option<usize>,
    longest: f64,
) -> Value {
    let downtime = row[Quantity::Stopped].least_mean();
    let bar = |quantity| downtime.filter(|_| quantity == Quantity::Stopped);
    let bars = columns.iter().map(|(quantity, _)| bar(*quantity));
    let bars = bars.map(|ns| ns.map(|ns| format!("{:.1}", 100.0 * ns / longest)));
    context! {
        name => name.to_owned(),
        place => place.map(|at| at + 1),
        badge => Serde(verdict_badge(report, row)),
        verdict => summary::verdict(row),
        findings => Serde(summary::findings(row)),
        numbers => Serde(means_and_ranges(row, columns)),
        bars => bars.collect::<Vec<_>>(),
        runs => row.runs,
    }
}

/// The run that stands for a case, with its figures.
fn case(report: &Report, scenes: &CaseScenes, rows: &[Row]) -> Result<Value, RenderError> {
    let CaseScenes { row, record, .. } = *scenes;
    let history = record.history.as_deref();
    let allowed =
        history.iter().flat_map(|history| &history.anomalies).filter(|anomaly| anomaly.allowed);
    let events = history
        .iter()
        .flat_map(|history| &history.events)
        .map(|event| format!("{} {} at {}", event.node, event.what, words::seconds(event.at_ns)));
    let over_all_runs = report.case_of(row).into_iter().flat_map(|case| &case.checks);
    let of_run = record.checks.iter().map(|check| (check, "this run"));
    let checks = of_run.chain(over_all_runs.map(|check| (check, "all runs")));
    let checks = checks.map(|(check, of)| context! { check => Serde(check), of });
    Ok(context! {
        name => case_name(row, rows),
        badge => Serde(verdict_badge(report, row)),
        outcome => summary::outcome(row),
        which => which(row, record),
        told => Serde(explain(record)),
        timeline => scenes.timeline.as_ref().map(svg).transpose()?,
        sequence => scenes.sequence.as_ref().map(svg).transpose()?,
        witnesses => scenes.witnesses.iter().map(svg).collect::<Result<Vec<_>, _>>()?,
        clients => history.filter(|history| history.application.is_none()).map(|history| Serde(history.clients.clone())),
        exits => history.map(|history| history.exits.iter().map(summary::exits).collect::<Vec<_>>()),
        failover => history.and_then(|history| history.failover).map(summary::failover),
        allowed => allowed.map(|anomaly| anomaly.text.clone()).collect::<Vec<_>>(),
        events => events.collect::<Vec<_>>(),
        checks => checks.collect::<Vec<_>>(),
        expected_status => history.and_then(|history| history.expected_status.clone()),
        links => history.map(|history| links(row, history.folder.as_deref(), &history.nodes)),
    })
}

/// Why this run stands for its case.
fn which(row: &Row, record: &Record) -> String {
    let seed = capital(&seed_name((record.run.seed, record.run.stratum)));
    let reason = match (record.status, row.count(record.status)) {
        _ if row.runs == 1 => "the only run".to_owned(),
        (Status::Broken, 1) => "the only broken run".to_owned(),
        (Status::Broken, broken) => format!("the worst of {broken} broken runs"),
        (Status::Inconclusive, _) => "an inconclusive run".to_owned(),
        _ if row[Quantity::Stopped].n > 0 => "the run with the median downtime".to_owned(),
        _ => format!("one of {} runs", row.runs),
    };
    match words::crash_point(record) {
        Some(point) => format!("Seed {}, {point}: {reason}.", record.run.seed),
        None => format!("{seed}, {reason}."),
    }
}

/// The first `most` runs of a case, each with its links.
fn run_list(row: &Row, name: &str, most: usize) -> Value {
    let runs = row.history.as_deref();
    let example = runs.and_then(|runs| runs.example()?.history.as_deref());
    let nodes = example.map_or(&[][..], |history| &history.nodes);
    let run = |run: &ListedRun| {
        context! {
            name => seed_name((run.seed, run.stratum)),
            status => words::status(run.status),
            downtime => summary::duration(run.downtime),
            links => links(row, run.folder.as_deref(), nodes),
        }
    };
    let listed: Vec<Value> = runs.iter().flat_map(|runs| &runs.runs).take(most).map(run).collect();
    context! { name => name.to_owned(), left_out => row.runs - listed.len() as u64, runs => listed }
}

/// Links to a run's history or rows, to the logs of its nodes, and to its folder.
pub(super) fn links(row: &Row, folder: Option<&str>, nodes: &[String]) -> Vec<Value> {
    let Some(folder) = folder.and_then(relative_url) else { return Vec::new() };
    let logs = nodes.iter().map(|node| format!("{node}.log"));
    let merged = (!row.is_in_real_time()).then(|| MERGED_LOG.to_owned());
    let results = match row.application() {
        Some(runs) => runs.outputs.keys().flat_map(|output| row_files(output)).collect(),
        None => vec!["history.jsonl".to_owned()],
    };
    let files = results.into_iter().chain(merged).chain(logs);
    let files = files.map(|file| (encoded(&file), file));
    let all = files.chain([(String::new(), "all files".to_owned())]);
    // Percent-encoding has left nothing that HTML would have to escape.
    let link = |(file, name)| {
        context! { url => Value::from_safe_string(format!("{folder}/{file}")), name }
    };
    all.map(link).collect()
}

/// A folder below that of the report as a URL; `None` for any other path, since a record may come
/// from anywhere.
fn relative_url(folder: &str) -> Option<String> {
    let parts = folder.trim_end_matches('/').split('/');
    let parts = parts.map(|part| (!matches!(part, "" | "..")).then(|| encoded(part)));
    parts.collect::<Option<Vec<_>>>().map(|parts| parts.join("/"))
}

/// A name as one segment of a URL's path.
fn encoded(name: &str) -> String {
    let byte = |byte: u8| {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    name.bytes().map(byte).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_stay_below_the_folder_of_the_report() {
        assert_eq!(relative_url("runs/a b/50%#?é/0/").unwrap(), "runs/a%20b/50%25%23%3F%C3%A9/0");
        assert_eq!(relative_url("javascript:x\"\\").unwrap(), "javascript%3Ax%22%5C");
        for outside in ["", "/etc", "//host/share", "runs/../..", "file:///x"] {
            assert_eq!(relative_url(outside), None, "{outside}");
        }
    }
}
