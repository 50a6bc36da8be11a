//! The words for one run that is judged by its history.

use super::{application, counted, list, seconds, time, transactions};
use crate::format::evidence::Unproven;
use crate::format::history::{Anomaly, History, NodeExits, Operation, kind};
use crate::format::record::{Record, Status, Time};
use crate::words::outcome::NO_GUARANTEE;

/// What every workload checks, and all that `ping` does.
pub const SERVES_AGAIN: &str = "serves after healing";

/// What the absence of stale reads means in a log, whose polls may lag by any amount.
pub const NO_GAP_IN_A_POLL: &str = "no record skipped within a poll";

/// The guarantee that rules out a kind of anomaly: "no stale reads".
pub fn guarantee_against(anomaly: &str) -> &'static str {
    match anomaly {
        kind::LOST => "no acknowledged write lost",
        kind::STALE => "no stale reads",
        kind::UNEXPECTED => "no unexpected values",
        kind::DUPLICATED => "no duplicates",
        kind::REORDERED => "delivered in order",
        kind::OFFSET_CONFLICT => "one value per offset",
        kind::SKIPPED => "no record skipped between polls",
        kind::NOT_LINEARIZABLE => "linearizable",
        kind::SPLIT_BRAIN => "at most one leader",
        kind::WRONG_TOTAL => "the total stays",
        kind::NEGATIVE_VALUE => "no negative balance",
        _ if kind::is_of_transactions(anomaly) => "isolated as claimed",
        _ => "valid by the custom checker",
    }
}

pub fn unacknowledged_phrase(size: f64) -> String {
    format!("{} lost after being acknowledged or read", counted(size, "write"))
}

/// [`anomaly_phrase`] for the anomaly of one run.
pub fn finding_phrase(anomaly: &Anomaly, size: f64) -> String {
    if let Some(output) = &anomaly.output {
        application::anomaly_phrase(output, &anomaly.kind, size)
    } else if anomaly.has_unacknowledged() {
        unacknowledged_phrase(size)
    } else {
        anomaly_phrase(&anomaly.kind, size)
    }
}

/// A kind of anomaly with its size: "28 stale reads", "two leaders for 5 s". `size` is a count or a
/// mean of counts, and ns for split brain.
pub fn anomaly_phrase(anomaly: &str, size: f64) -> String {
    match anomaly {
        kind::LOST => format!("{} lost", counted(size, "acknowledged write")),
        kind::STALE => counted(size, "stale read"),
        kind::UNEXPECTED => counted(size, "unexpected value"),
        kind::DUPLICATED => counted(size, "duplicate"),
        kind::REORDERED => format!("{} out of order", counted(size, "value")),
        kind::OFFSET_CONFLICT => counted(size, "offset conflict"),
        kind::SKIPPED => counted(size, "skipped record"),
        kind::NOT_LINEARIZABLE => "not linearizable".to_owned(),
        kind::SPLIT_BRAIN if size > 0.0 => format!("two leaders for {}", time(size)),
        kind::SPLIT_BRAIN => "two leaders".to_owned(),
        _ => match transactions::describe(anomaly) {
            Some(description) => format!("{} of {}", counted(size, "case"), description.name),
            None => format!("{} of the custom checker", counted(size, "finding")),
        },
    }
}

/// The kind of anomaly that the checker looked for, and that the run may have had nevertheless.
fn maybe_hidden(record: &Record, history: &History) -> Option<&'static str> {
    let has = |kind| history.count(kind) > Some(0);
    match &*history.workload {
        // Most sets store a repeated value once. Only a cluster writes one twice to find out.
        "set" if !record.run.is_real() => Some(kind::DUPLICATED),
        // In a sum, losses and duplicates make up for each other.
        "counter" if has(kind::DUPLICATED) => Some(kind::LOST),
        "counter" if has(kind::LOST) => Some(kind::DUPLICATED),
        _ => None,
    }
}

/// The claimed guarantees whose violation the run would have shown. Only these are said to hold.
pub fn measured_guarantees(record: &Record, history: &History) -> Vec<String> {
    let hidden = maybe_hidden(record, history).map(guarantee_against);
    let mut measured = history.checked.clone();
    measured.retain(|phrase| Some(phrase.as_str()) != hidden);
    if measured.is_empty() { vec![SERVES_AGAIN.to_owned()] } else { measured }
}

/// The measured guarantees that a summary names. Nobody expects a system to invent values or to
/// confuse offsets, so those checks are named only if they fail.
pub fn main_guarantees(measured: &[String]) -> Vec<String> {
    let minor = [kind::UNEXPECTED, kind::OFFSET_CONFLICT].map(guarantee_against);
    let main = measured.iter().filter(|phrase| !minor.contains(&phrase.as_str()));
    let main: Vec<String> = main.cloned().collect();
    match measured {
        [] => vec![SERVES_AGAIN.to_owned()],
        _ if main.is_empty() => measured.to_vec(),
        _ => main,
    }
}

/// Everything that is claimed for the run: "no acknowledged write lost, no stale reads".
pub fn claimed(history: &History) -> String {
    history.checked.join(", ")
}

/// The failure of a broken run that is no anomaly of its history.
pub fn failure(record: &Record) -> Option<&'static str> {
    match record.unproven {
        _ if record.status != Status::Broken => None,
        Some(Unproven::Failed) => Some("a node failed"),
        _ => (!record.observed.settles).then_some("never recovered"),
    }
}

/// The anomalies of a run, or the guarantees that it showed, without numbers. Equal outcomes have
/// equal words.
pub(crate) fn observed(record: &Record, history: &History) -> String {
    if let Some(run) = &history.application {
        let outputs = run.outputs.iter();
        return application::observed(outputs.map(|output| (&*output.name, output.observed)));
    }
    let kinds: Vec<&str> = history.anomalies.iter().map(|anomaly| &*anomaly.kind).collect();
    observed_kinds(&kinds, record.is_unproven(), &measured_guarantees(record, history))
}

/// As [`observed`], for the anomalies of one run or of several.
pub(crate) fn observed_kinds(kinds: &[&str], is_unproven: bool, measured: &[String]) -> String {
    let name = |anomaly: &&str| match *anomaly {
        kind::LOST => "acknowledged writes lost",
        kind::STALE => "stale reads",
        kind::UNEXPECTED => "unexpected values",
        kind::DUPLICATED => "duplicates",
        kind::REORDERED => "values out of order",
        kind::OFFSET_CONFLICT => "offset conflicts",
        kind::SKIPPED => "skipped records",
        kind::NOT_LINEARIZABLE => "not linearizable",
        kind::SPLIT_BRAIN => "two leaders",
        other => transactions::describe(other)
            .map_or("invalid by the custom checker", |description| description.name),
    };
    if !kinds.is_empty() {
        kinds.iter().map(name).collect::<Vec<_>>().join(", ")
    } else if is_unproven {
        NO_GUARANTEE.to_owned()
    } else {
        main_guarantees(measured).join(", ")
    }
}

/// "28 stale reads; 612 writes were acknowledged".
pub(crate) fn happened(record: &Record, history: &History) -> String {
    if history.ok + history.failed + history.unknown == 0 {
        let is_application = history.application.is_some();
        return if is_application { "no input was sent" } else { "no operation was recorded" }
            .into();
    }
    let mut found: Vec<String> = Vec::new();
    for anomaly in &history.anomalies {
        let phrase = finding_phrase(anomaly, history.size_of(anomaly) as f64);
        found.push(if anomaly.allowed { format!("{phrase} (allowed)") } else { phrase });
    }
    found.extend(failure(record).map(str::to_owned));
    if let Some(stuck) = stuck(history) {
        found.push(stuck);
    } else if record.counts.pending > 0 {
        let noun = if history.application.is_some() { "row" } else { "write" };
        found.push(format!("{} still pending", counted(record.counts.pending as f64, noun)));
    }
    let found = if found.is_empty() { observed(record, history) } else { list(found) };
    if let Some(run) = &history.application {
        return format!("{found}; {}", application::inputs(run));
    }
    format!("{found}; {} acknowledged", counted(history.acknowledged_writes as f64, "write"))
}

/// The work that the system still held at the end, if any: "3 writes stuck".
pub(crate) fn stuck(history: &History) -> Option<String> {
    let size = history.stuck?;
    Some(match &history.application {
        Some(run) => application::stuck(run),
        None => format!("{} stuck", counted(size as f64, "write")),
    })
}

/// "n2 exited by itself 3 times".
pub fn exits(exits: &NodeExits) -> String {
    let times =
        if exits.count == 1 { "once".to_owned() } else { counted(exits.count as f64, "time") };
    format!("{} exited by itself {times}", exits.node)
}

/// Whether a failover happened, as a sentence.
pub fn failover(has_happened: bool) -> &'static str {
    if has_happened {
        "another node took over during the fault"
    } else {
        "no failover happened during the fault, so none was tested"
    }
}

/// What a reader would miss in the verdict and the numbers of a run.
pub fn notes(history: &History) -> Vec<String> {
    if history.application.is_some() {
        return history.exits.iter().map(exits).chain(history.notes.iter().cloned()).collect();
    }
    let partial = history.lost_after_healing.then(|| {
        "all lost writes were made after healing, including the one that showed recovery, so \
         `final` may be partial or stale"
            .to_owned()
    });
    let unserved = history.clients.iter().filter(|client| client.ok == 0).filter_map(|client| {
        let name = &client.name;
        let error = client.error.as_ref()?;
        Some(format!("{name} never got an ok; its most frequent error: {error}"))
    });
    let no_failover = (history.failover == Some(false)).then(|| failover(false).to_owned());
    let notes = partial.into_iter().chain(unserved).chain(history.exits.iter().map(exits));
    notes.chain(no_failover).chain(history.notes.iter().cloned()).collect()
}

/// "1.2 s", or "> 8 s" if the load ended first.
pub fn duration(measured: Time) -> Option<String> {
    match measured {
        Time::Ns(ns) => Some(time(ns as f64)),
        Time::MoreThanNs(ns) => Some(format!("> {}", time(ns as f64))),
        Time::None => None,
    }
}

/// "c2 at 3.120 s to 3.125 s: has(17) → false".
pub fn operation(operation: &Operation) -> String {
    let Operation { client, text, invoked_ns, completed_ns } = operation;
    match completed_ns {
        Some(end) => format!("{client}, {} to {}: {text}", seconds(*invoked_ns), seconds(*end)),
        None => format!("{client}, from {}: {text}", seconds(*invoked_ns)),
    }
}

/// Why the operations of a witness prove its anomaly, in one sentence.
pub fn witness_meaning(history: &History, anomaly: &Anomaly) -> &'static str {
    match &*anomaly.kind {
        kind::LOST | kind::STALE if history.workload == "counter" => {
            "The sum is too low for the adds before it. A sum cannot tell which add is missing."
        }
        kind::DUPLICATED if history.workload == "counter" => {
            "The sum is higher than all adds together. A sum cannot tell which add is one too many."
        }
        kind::STALE if history.workload == "log" => {
            "The final read has a record that lies between two of those that the poll returned."
        }
        kind::SKIPPED => {
            "The final read has this record, and the consumer went past it between the two polls."
        }
        kind::LOST if anomaly.has_unacknowledged() => {
            "The write was acknowledged or read, and the final read does not have it."
        }
        kind::LOST => "The write was acknowledged, and the final read does not have it.",
        kind::STALE => "The write was acknowledged before the read began, and the read missed it.",
        kind::UNEXPECTED => "No write that may have taken effect explains the last result.",
        kind::DUPLICATED => "The same value appears more than once.",
        kind::REORDERED => "A value was delivered after one that was enqueued later.",
        kind::OFFSET_CONFLICT => "These operations disagree on which record is at which offset.",
        kind::NOT_LINEARIZABLE => {
            "No order of these operations that respects their times explains the last result."
        }
        kind::SPLIT_BRAIN => "Two nodes were observed to lead at the same time.",
        other => transactions::describe(other)
            .map_or("The custom checker rejects these operations.", |description| {
                description.witness_meaning
            }),
    }
}

/// The operations of a witness, a line each. Those of a cycle are numbered, and its reasons follow.
pub fn witness_lines(anomaly: &Anomaly) -> Vec<String> {
    let name =
        |nth: usize| if anomaly.cycle.is_empty() { String::new() } else { format!("T{nth}: ") };
    let operations = (1..).zip(&anomaly.witness).map(|(nth, step)| name(nth) + &operation(step));
    operations
        .chain(anomaly.cycle.iter().map(|dependency| format!("{}.", dependency.text)))
        .collect()
}

/// The witnesses of a run's violations: for each its meaning, and then its operations.
pub fn evidence(history: &History) -> Vec<String> {
    let mut lines = Vec::new();
    for anomaly in history.violations().filter(|anomaly| !anomaly.witness.is_empty()) {
        lines.push(witness_meaning(history, anomaly).to_owned());
        lines.extend(witness_lines(anomaly));
    }
    lines
}

/// Whether a run ended as its scenario expects: with the expected status and no unmet expectation.
pub fn is_as_expected(record: &Record) -> bool {
    let expected = record.history.as_ref().and_then(|history| history.expected_status.as_deref());
    expected.unwrap_or(super::status(Status::Held)) == super::status(record.status)
        && record.checks.iter().all(|check| check.held)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_that_was_only_read_is_not_called_acknowledged() {
        let lost = |text: &str| Anomaly {
            kind: kind::LOST.into(),
            output: None,
            count: 2,
            text: text.into(),
            values: Vec::new(),
            allowed: false,
            witness: Vec::new(),
            cycle: Vec::new(),
        };
        let read = lost("2 unacknowledged writes were read and then lost: 8, 9");
        assert_eq!(finding_phrase(&read, 2.0), "2 writes lost after being acknowledged or read");
        let meaning = witness_meaning(&History::default(), &read);
        assert!(meaning.starts_with("The write was acknowledged or read"));
        let acknowledged = lost("2 acknowledged writes were lost: 8, 9");
        assert_eq!(finding_phrase(&acknowledged, 2.0), "2 acknowledged writes lost");
    }
}
