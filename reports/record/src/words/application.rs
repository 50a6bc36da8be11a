//! The words for one run of an application: its inputs, and the rows of its outputs.

use super::outcome::NO_GUARANTEE;
use super::{amount, counted, distinct, guarantee, list, time};
use crate::format::application::Application;
use crate::format::history::{Anomaly, kind};
use crate::format::record::Guarantee;

/// The most keys that a record has of an anomaly.
const KEYS_MAX: u64 = 5;

/// What happened to the rows that have a kind of anomaly.
pub fn fate(anomaly: &str) -> &str {
    match anomaly {
        kind::REORDERED => "out of order",
        kind::GIVEN_UP => "given up",
        other => other,
    }
}

/// "1 row of payments lost". `rows` is a count, or a mean of counts.
pub fn anomaly_phrase(output: &str, anomaly: &str, rows: f64) -> String {
    format!("{} of {output} {}", counted(rows, "row"), fate(anomaly))
}

/// The words for a cell of a table of steps: "1 lost", or "1 lost in payments" if the application
/// has several outputs.
pub(crate) fn short_phrase(output: &str, anomaly: &Anomaly, application: &Application) -> String {
    let phrase = format!("{} {}", amount(anomaly.count as f64), fate(&anomaly.kind));
    if application.outputs.len() > 1 { format!("{phrase} in {output}") } else { phrase }
}

/// "1 row of payments lost (n = 7)". A key may have commas, so semicolons separate the keys.
pub(crate) fn phrase_with_keys(output: &str, anomaly: &Anomaly) -> String {
    let phrase = anomaly_phrase(output, &anomaly.kind, anomaly.count as f64);
    if anomaly.values.is_empty() {
        return phrase;
    }
    // Several copies of a row have one key, so only a full list can have left some out.
    let named = anomaly.values.len() as u64;
    let more = if named >= KEYS_MAX && named < anomaly.count { "; …" } else { "" };
    format!("{phrase} ({}{more})", anomaly.values.join("; "))
}

/// "exactly once", "exactly once, end to end".
pub fn claim(claimed: &Guarantee, end_to_end: bool) -> String {
    format!("{}{}", guarantee(claimed), if end_to_end { ", end to end" } else { "" })
}

/// The guarantee that each output showed: "mails at least once, payments exactly once".
pub(crate) fn observed<'a>(outputs: impl Iterator<Item = (&'a str, Option<Guarantee>)>) -> String {
    let phrases = outputs.map(|(name, observed)| match observed {
        Some(observed) => format!("{name} {}", guarantee(&observed)),
        None => format!("{NO_GUARANTEE} for {name}"),
    });
    phrases.reduce(|a, b| format!("{a}, {b}")).unwrap_or_else(|| NO_GUARANTEE.to_owned())
}

/// "9 of 10 inputs acknowledged, 2 resent".
pub(crate) fn inputs(application: &Application) -> String {
    let Application { offered, acknowledged, resent, redelivered, .. } = *application;
    if offered == 0 {
        return "no inputs".to_owned();
    }
    let mut text = format!("{} acknowledged", counted(offered as f64, "input"));
    if acknowledged < offered {
        text = format!("{} of {text}", amount(acknowledged as f64));
    }
    for (count, fate) in [(resent, "resent"), (redelivered, "redelivered")] {
        if count > 0 {
            text += &format!(", {} {fate}", amount(count as f64));
        }
    }
    text
}

/// The files in the folder of a run that have the rows of an output, and those of the reference run.
pub fn row_files(output: &str) -> [String; 2] {
    [format!("{output}.jsonl"), format!("{output}.reference.jsonl")]
}

/// The work that servers still held: "work stuck (1 pending entry of orders)".
pub(crate) fn stuck(application: &Application) -> String {
    if !application.given_up.is_empty() {
        let all = distinct(application.given_up.iter().chain(&application.held).cloned());
        return format!("work given up ({})", list(all));
    }
    if application.held.is_empty() {
        return STUCK.to_owned();
    }
    format!("{STUCK} ({})", list(application.held.clone()))
}

/// Stands for the work that servers still held, which may be of several kinds.
pub const STUCK: &str = "work stuck";

/// The note on the columns of an output that were not compared.
pub fn left_out<'a>(output: &str, columns: impl IntoIterator<Item = &'a String>) -> String {
    let columns = list(columns.into_iter().map(|column| format!("`{column}`")).collect());
    format!("the generated values in {columns} of {output} are not compared")
}

/// The note on the places that no output names.
pub fn unwatched<'a>(stores: impl IntoIterator<Item = &'a String>) -> String {
    format!(
        "no output names {}, which the inputs change",
        list(stores.into_iter().cloned().collect())
    )
}

/// The note on how long a run has waited before it was called held.
pub fn waited(quiet_ns: u64) -> String {
    format!("waited {} for redeliveries; a later one would not be seen", time(quiet_ns as f64))
}
