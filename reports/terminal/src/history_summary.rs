//! The words and table cells for rows whose runs are judged by their histories. The terminal, the
//! page, Markdown and JUnit all use them. A row is such a row if [`Row::history`] is set.

use crate::{fault_phrase, timed_crashes};
use aftermath_record::format::history::kind;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::record::Status;
use aftermath_record::summary::harm::most_broken;
pub use aftermath_record::summary::history_runs::{AnomalyTotal, HistoryRuns, ListedRun};
use aftermath_record::summary::row::Row;
use aftermath_record::words::history::main_guarantees;
use aftermath_record::words::history::unacknowledged_phrase;
pub use aftermath_record::words::history::{
    NO_GAP_IN_A_POLL, SERVES_AGAIN, anomaly_phrase, claimed, duration, exits, failover, failure,
    finding_phrase, guarantee_against, is_as_expected, measured_guarantees, operation,
    witness_meaning,
};
use aftermath_record::words::outcome::NO_GUARANTEE;
use aftermath_record::words::{self, application, capital, counted, distinct, list, plural};
use serde::Serialize;
use std::fmt;

/// The cases that a headline describes one by one.
const NAMED_MAX: usize = 3;

/// A client's outage gets a note only if it exceeds the downtime by this factor.
const HIDDEN_RATIO: f64 = 10.0;
/// A client's outage gets a note only if it is longer than this.
const HIDDEN_MIN_NS: f64 = 1e9;

/// One part of the outcome of a row. The sign carries the meaning; a colour only repeats it.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Finding {
    pub sign: char,
    /// "no acknowledged write lost", "28 stale reads, in 3 of 5 runs".
    pub words: String,
    /// As [`aftermath_record::words::outcome::Badge::class`]: `same`, `more`, `fewer`, `wrong` or `none`.
    pub class: &'static str,
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.sign, self.words)
    }
}

/// The outcome of a row: its violations or else the guarantees that it showed, and then the
/// anomalies that are allowed. Sizes are means over the runs that had the anomaly.
pub fn findings(row: &Row) -> Vec<Finding> {
    let Some(runs) = &row.history else { return Vec::new() };
    let finding = |sign, words: String, class| Finding { sign, words, class };
    let mut found = Vec::new();
    for total in runs.anomalies.iter().filter(|total| !total.allowed) {
        let class = if total.kind == kind::LOST { "fewer" } else { "wrong" };
        found.push(finding('✕', anomaly_words(total, row), class));
    }
    for (failure, count) in &runs.failures {
        found.push(finding('✕', format!("{failure}{}", share(*count, row)), "wrong"));
    }
    if found.is_empty() {
        if row.is_unproven() {
            found.push(finding('?', NO_GUARANTEE.to_owned(), "none"));
        } else if row.status == Status::Inconclusive {
            let had_effect = row[Quantity::FaultsMet].total > 0;
            let why =
                if had_effect { "a fault was not injected" } else { "no fault had an effect" };
            found.push(finding('○', why.to_owned(), "none"));
        } else {
            let shown = main_guarantees(runs.measured()).into_iter();
            found.extend(shown.map(|words| finding('=', words, "same")));
        }
    }
    for total in runs.anomalies.iter().filter(|total| total.allowed) {
        found.push(finding('+', anomaly_words(total, row), "more"));
    }
    found.extend(unfinished(runs, row).into_iter().map(|words| finding('?', words, "more")));
    found
}

/// The work that was stuck or still pending at the end of some runs.
fn unfinished(runs: &HistoryRuns, row: &Row) -> Vec<String> {
    let is_application = runs.application.is_some();
    let noun = if is_application { "row" } else { "write" };
    let mut phrases = Vec::new();
    if let Some(mean) = runs.stuck.mean() {
        let stuck = if is_application {
            application::STUCK.to_owned()
        } else {
            format!("{} stuck", counted(mean.round(), noun))
        };
        phrases.push(stuck + &share(runs.stuck.n, row));
    }
    if let Some(mean) = runs.pending.mean() {
        let pending = counted(mean.round(), noun);
        phrases.push(format!("{pending} still pending{}", share(runs.pending.n, row)));
    }
    phrases
}

/// "28 stale reads, in 3 of 5 runs", "2 duplicates (allowed)".
pub(crate) fn anomaly_words(total: &AnomalyTotal, row: &Row) -> String {
    let size = total.size.mean().unwrap_or_default().round();
    let phrase = if let Some(output) = &total.output {
        application::anomaly_phrase(output, &total.kind, size)
    } else if total.has_unacknowledged {
        unacknowledged_phrase(size)
    } else {
        anomaly_phrase(&total.kind, size)
    };
    let allowed = if total.allowed { " (allowed)" } else { "" };
    format!("{phrase}{allowed}{}", share(total.size.n, row))
}

/// The findings without their signs: "28 stale reads and two leaders for 5 s (allowed)".
pub fn outcome(row: &Row) -> String {
    list(findings(row).into_iter().map(|finding| finding.words).collect())
}

/// ", in 3 of 5 runs"; nothing if it is all of them.
fn share(count: u64, row: &Row) -> String {
    if count == row.runs { String::new() } else { format!(", in {}", of_runs(count, row)) }
}

fn of_runs(count: u64, row: &Row) -> String {
    format!("{count} of {}", plural(row.runs, "run"))
}

/// Whether the runs of a row are broken, and its scenario expects exactly that.
pub fn is_broken_as_expected(row: &Row) -> bool {
    row.count(Status::Broken) > 0 && row.case_verdict == Some(Status::Held) && !row.lacks_runs
}

/// The verdict on a row: "5 of 5 broken, as expected", "held in 5 of 5 runs".
pub fn verdict(row: &Row) -> String {
    let Some(runs) = &row.history else { return String::new() };
    let broken = row.count(Status::Broken);
    let held = row.count(Status::Held);
    let inconclusive = row.count(Status::Inconclusive);
    let expected =
        runs.expected_status.as_deref().filter(|status| *status != words::status(Status::Held));
    let as_expected = expected.is_some() && runs.verdict == Some(Status::Held);
    let as_expected = if as_expected { ", as expected" } else { "" };
    match expected {
        _ if runs.unmet > 0 => format!("an expectation failed in {}", of_runs(runs.unmet, row)),
        Some(expected) if held > 0 => {
            format!("expected {expected}, but held in {}", of_runs(held, row))
        }
        _ if row.checks_broken > 0 => "an expectation over all runs failed".to_owned(),
        _ if broken > 0 && runs.verdict == Some(Status::Inconclusive) => {
            format!("broken in {}, but the expectations lack evidence", of_runs(broken, row))
        }
        _ if is_broken_as_expected(row) => format!("{broken} of {} broken, as expected", row.runs),
        _ if broken > 0 => format!("{} broken", of_runs(broken, row)),
        _ if row.lacks_runs => words::incomplete(row.runs),
        _ if !row.checks_open.is_empty() => format!("inconclusive: {}", row.checks_open[0]),
        _ if row.status == Status::Inconclusive => {
            format!("inconclusive in {}{as_expected}", of_runs(inconclusive, row))
        }
        _ if runs.verdict == Some(Status::Inconclusive) => {
            "inconclusive: an expectation lacks its quantity in some runs".to_owned()
        }
        _ => confidence(row).unwrap_or_else(|| format!("held in {}", of_runs(held, row))),
    }
}

/// "0 of 5 runs broken (up to 46 % may still break)", where the bound has 95 % confidence.
/// `None` unless the runs were real and held.
pub fn confidence(row: &Row) -> Option<String> {
    let held = row.count(Status::Held);
    (row.is_real() && row.status == Status::Held && !row.is_unproven())
        .then(|| {
            format!(
                "0 of {} broken (up to {} may still break)",
                plural(held, "run"),
                most_broken(held)
            )
        })
        .map(|text| text.replace(" %", "\u{a0}%"))
}

/// The mean of a quantity over the runs that measured it. If the load of any run ended before a time
/// was known, the cell is a lower bound of the mean: "> 8 s".
pub fn cell(row: &Row, quantity: Quantity) -> String {
    row[quantity].mean_text(quantity.unit()).unwrap_or_else(|| "-".to_owned())
}

/// The smallest and the largest value of any run, if they differ: "162–178", "1.04–1.7 s".
pub fn spread(row: &Row, quantity: Quantity) -> Option<String> {
    row[quantity].range_text(quantity.unit())
}

/// What the folder of a run has.
pub fn folder_title(is_application: bool) -> &'static str {
    if is_application { "logs" } else { "history and logs" }
}

/// The name of a row among those of its scenario: its case, its variant, or both.
pub fn name(row: &Row, rows: &[Row]) -> String {
    let has_cases = rows.iter().any(|other| other.case != row.case);
    let has_variants = !row.is_real() && rows.iter().any(|other| other.label() != row.label());
    let case = aftermath_record::words::shown_case(&row.case);
    match (has_cases, has_variants) {
        (true, true) => format!("{case} / {}", row.label()),
        (false, true) => row.label(),
        (_, false) => case.to_owned(),
    }
}

/// One sentence about all rows of a scenario, and one about those that are broken.
pub fn headline(rows: &[Row]) -> (String, Option<String>) {
    let faults = distinct(rows.iter().flat_map(|row| row.faults.iter().cloned()));
    let with = match &faults[..] {
        [] if rows.iter().any(|row| row.is_unproven() || row.unreached > 0) => String::new(),
        [] => "without a fault: ".to_owned(),
        [noun] => format!("{}: ", fault_phrase::of_one_kind(noun, rows)),
        _ => "with faults: ".to_owned(),
    };
    let but = timed_crashes::reservation(rows);
    if let [row] = rows {
        let expected = if is_broken_as_expected(row) { ", as the scenario expects" } else { "" };
        let unexpected = is_unexpected(row).then(|| capital(&format!("{}.", verdict(row))));
        return (capital(&format!("{with}{}{expected}{but}.", outcome(row))), unexpected);
    }
    let mut parts = Vec::new();
    let endings = ["held", "broken as expected", "broken", "not as expected", "inconclusive"];
    for ending in endings.into_iter().chain([words::INCOMPLETE]) {
        let count = rows.iter().filter(|row| ending_of(row) == ending).count() as u64;
        match count {
            0 => {}
            _ if parts.is_empty() => {
                parts.push(format!("{count} of {} {ending}", plural(rows.len() as u64, "case")));
            }
            _ => parts.push(format!("{count} {ending}")),
        }
    }
    let mut named: Vec<&Row> =
        rows.iter().filter(|row| row.status == Status::Broken || is_unexpected(row)).collect();
    named.sort_by_key(|row| is_broken_as_expected(row));
    let sentences = named.into_iter().take(NAMED_MAX).map(|row| {
        let what = if is_unexpected(row) { verdict(row) } else { outcome(row) };
        format!("{}: {what}.", name(row, rows))
    });
    let details = sentences.reduce(|a, b| format!("{a} {b}"));
    (capital(&format!("{with}{}{but}.", parts.join(", "))), details)
}

/// Whether a row fails because of its expectations, which its findings do not show.
fn is_unexpected(row: &Row) -> bool {
    row.history.as_ref().is_some_and(|runs| {
        let held_anyway = runs.verdict == Some(Status::Broken)
            && runs
                .expected_status
                .as_deref()
                .is_some_and(|status| status != words::status(Status::Held))
            && row.count(Status::Held) > 0;
        runs.unmet > 0 || row.checks_broken > 0 || held_anyway
    })
}

fn ending_of(row: &Row) -> &'static str {
    let verdict = row.history.as_ref().and_then(|runs| runs.verdict);
    match row.status {
        _ if is_unexpected(row) => "not as expected",
        _ if verdict == Some(Status::Inconclusive) => "inconclusive",
        Status::Broken if is_broken_as_expected(row) => "broken as expected",
        Status::Broken => "broken",
        _ if row.lacks_runs => words::INCOMPLETE,
        Status::Inconclusive => "inconclusive",
        Status::Held | Status::NotCovered => "held",
    }
}

/// Notes without which the numbers of a row would mislead. A note may have several lines.
pub fn notes(row: &Row) -> Vec<String> {
    notes_on_results(row).into_iter().chain(busy_note(std::slice::from_ref(row))).collect()
}

/// The note on runs whose times are unreliable, if these rows have any.
pub(crate) fn busy_note(rows: &[Row]) -> Option<String> {
    let busy: u64 = rows.iter().map(|row| row.untimed).sum();
    let runs = plural(rows.iter().map(|row| row.runs).sum(), "run");
    (busy > 0).then(|| format!("the machine was too busy to measure times in {busy} of {runs}"))
}

/// The note on a downtime that is not that of the whole service.
fn partial_note(row: &Row) -> Option<String> {
    let runs = row.history.as_ref()?;
    let part = runs.part.as_ref()?;
    let affected = words::share(runs.partial.mean()?);
    let of_runs = share(runs.partial.n, row);
    let which = match runs.partial.n {
        _ if part == "some writes" => String::new(),
        1 => format!(" ({part})"),
        _ => format!(" (for example {part})"),
    };
    Some(format!("the downtime affected {affected} of the writes{of_runs}{which}"))
}

/// The note on a client that was out for far longer than the downtime shows.
fn client_note(row: &Row) -> Option<String> {
    let client = &row[Quantity::ClientDowntime];
    let down = row[Quantity::Stopped].least_mean()?;
    let is_hidden = client.least_mean()? > (HIDDEN_RATIO * down).max(HIDDEN_MIN_NS);
    let time = cell(row, Quantity::ClientDowntime);
    is_hidden
        .then(|| format!("one client stalled for {time}; downtime omits clients of failed nodes"))
}

/// The note on lost writes of a cluster whose scenario does not say how long to wait for them.
pub(crate) fn late_note(row: &Row) -> Option<String> {
    let may_be_late = row.is_real() && row.history.as_ref()?.may_be_late;
    let mut keys = row.setting.iter().flat_map(|setting| setting.values().flatten());
    let waits_in_full = keys.any(|key| key.starts_with("drain_within"));
    (may_be_late && !waits_in_full && !is_broken_as_expected(row))
        .then(|| "if the lost writes may only be late, set a longer `drain_within`".to_owned())
}

/// The notes on the downtime and the recovery time of a workload.
fn notes_on_times(row: &Row) -> Vec<String> {
    let mut notes = Vec::new();
    notes.extend(partial_note(row).or_else(|| client_note(row)));
    let down = &row[Quantity::Stopped];
    let slow = &row[Quantity::NormalAgain];
    let down_again = &row[Quantity::DowntimeAfterHealing];
    let hint = "to measure it, raise `workload.after` or heal the fault with `for`";
    if down.beyond + down_again.beyond > 0 {
        let count = of_runs(down.beyond.max(down_again.beyond), row);
        notes.push(format!("the load ended during the downtime in {count}; {hint}"));
    } else if slow.beyond > 0 {
        notes.push(format!(
            "throughput had not recovered by the end of the load in {}; raise `workload.after`, \
             or lower `workload.steady` if a node and its client stay off",
            of_runs(slow.beyond, row)
        ));
    }
    notes
}

/// The notes of a row without [`busy_note`]. Those on the outputs of an application are in
/// [`outputs::notes`](super::outputs::notes).
pub(crate) fn notes_on_results(row: &Row) -> Vec<String> {
    let Some(runs) = &row.history else { return Vec::new() };
    let mut notes = timed_crashes::notes(row);
    notes.extend(crate::untimed::notes(row));
    if runs.ended_a_sweep {
        notes.push("the sweep tried no step, because its run without faults did not hold".into());
    }
    if runs.application.is_none() {
        notes.extend(notes_on_times(row));
    }
    let of_some = |count: u64| {
        if count == row.runs { String::new() } else { format!(" (in {})", of_runs(count, row)) }
    };
    notes.extend(runs.notes.iter().map(|(note, count)| format!("{note}{}", of_some(*count))));
    if runs.unrepeated > 0 {
        let broken = plural(row.count(Status::Broken), "broken run");
        notes.push(format!("{} of {broken} did not repeat from the same seed", runs.unrepeated));
    }
    notes.extend(late_note(row));
    if let Some(why) = &row.inconclusive {
        let count = row.count(Status::Inconclusive);
        let because = if count > 1 { ", for example because " } else { ": " };
        notes.push(format!("inconclusive in {}{because}{why}", of_runs(count, row)));
        // Each obstacle that is not shown would cost the user a further attempt.
        if runs.ended_a_sweep
            && let Some(first_run) = runs.inconclusive()
        {
            notes.extend(first_run.reasons.iter().filter(|reason| *reason != why).cloned());
        }
    } else if !runs.unchecked.is_empty() {
        let names = list(runs.unchecked.iter().map(|name| format!("`{name}`")).collect());
        notes.push(format!("expected, but not measured in every run: {names}"));
    }
    if row.setting.is_none() {
        notes.push("the settings differ between these runs".to_owned());
    }
    notes
}
