//! Explains a run that is judged by its history.

use super::{Explanation, application, effects, fold_repetitions, verdicts};
use crate::grid::clean;
use crate::sequence;
use aftermath_record::format::history::History;
use aftermath_record::format::record::{Fault, REAL, Record, Status, Time};
use aftermath_record::words::history::{self, duration, is_as_expected, witness_meaning};
use aftermath_record::words::{
    self, amount, counted, failed_check, full_run_name, run_name, seconds, time,
};

/// The entries of a timeline that are printed.
const TIMELINE_MAX: usize = 60;

pub fn explain(record: &Record, history: &History) -> Explanation {
    let times = history.times();
    let downtimes = times.downtimes.iter().copied().chain(std::iter::repeat(Time::None));
    let faults = record.faults.iter().zip(downtimes).map(|(one, downtime)| fault(one, downtime));
    let faults = fold_repetitions(&record.faults, faults).into_iter();
    Explanation {
        name: run_name(&record.run),
        faults: faults.chain(record.unreached.iter().map(words::not_injected)).collect(),
        claimed: history::claimed(history),
        observed: words::observed(record),
        happened: words::happened(record),
        finding: words::step_run::finding(record),
        sequence: sequence::as_text(record),
        reasons: record.reasons.clone(),
        evidence: history::evidence(history),
        repeated: history.repeated.map(repeated),
        logs: history.folder.clone(),
        replay: record.replay.clone(),
    }
}

fn repeated(is_same: bool) -> &'static str {
    if is_same {
        "the run repeated: a second run of the seed had the same hash and history"
    } else {
        "the run did not repeat: a second run of the seed differed, so a replay may not show this \
         failure; the recorded history still does"
    }
}

/// "partition of n1 <-> n2, n3 from 2.400 s to 7.400 s: dropped 80 frames; downtime 1.2 s".
fn fault(fault: &Fault, downtime: Time) -> String {
    let downtime = duration(downtime).map_or_else(String::new, |time| format!("; downtime {time}"));
    let from = seconds(fault.at_ns);
    let until = seconds(fault.healed_ns);
    format!("{} of {} from {from} to {until}: {}{downtime}", fault.kind, fault.node, effects(fault))
}

/// Everything about a run, for a terminal.
pub fn in_full(record: &Record, history: &History) -> String {
    let mut lines = vec![(0, full_run_name(&record.run)), (2, words::happened(record))];
    let measurements = match &history.application {
        Some(run) => application::measurements(record, run),
        None => measurements(history),
    };
    let sequence = sequence::as_text(record);
    let finding = words::step_run::finding(record);
    if finding.is_some() || !sequence.is_empty() {
        lines.push((0, String::new()));
        lines.extend(finding.map(|finding| (2, finding)));
        lines.extend(sequence.into_iter().map(|line| (4, line)));
        if !measurements.is_empty() {
            lines.push((0, String::new()));
        }
    }
    lines.extend(measurements.into_iter().map(|line| (2, line)));
    let timeline = timeline(record, history);
    if !timeline.is_empty() {
        lines.push((0, String::new()));
        lines.extend(timeline.into_iter().map(|line| (2, line)));
    }
    lines.push((0, String::new()));
    lines.push((2, claim_and_verdict(record, history)));
    lines.extend(verdicts::beyond_claim(record).into_iter().map(|line| (2, line)));
    lines.extend(record.reasons.iter().flat_map(|why| why.lines()).map(|why| (4, why.to_owned())));
    for anomaly in history.violations().filter(|anomaly| !anomaly.witness.is_empty()) {
        lines.push((4, format!("witness: {}", witness_meaning(history, anomaly))));
        lines.extend(history::witness_lines(anomaly).into_iter().map(|line| (6, line)));
    }
    let allowed = history.anomalies.iter().filter(|anomaly| anomaly.allowed);
    lines.extend(allowed.map(|anomaly| (4, format!("allowed: {}", anomaly.text))));
    let length = time(record.length_ns as f64);
    let end = if record.run.world == REAL {
        format!("real processes, {length}; the next run of this seed may end differently")
    } else if record.run.is_real() {
        format!("run hash {}; real processes, {length} of virtual time", record.trace_hash)
    } else {
        format!("history hash {}; {length} of virtual time", record.trace_hash)
    };
    lines.push((2, end));
    lines.extend(history.repeated.map(|is_same| (2, repeated(is_same).to_owned())));
    lines.iter().map(|(indent, line)| format!("{:indent$}{}\n", "", clean(line))).collect()
}

/// "claimed: linearizable; broken, as the scenario expects".
fn claim_and_verdict(record: &Record, history: &History) -> String {
    let claimed = history::claimed(history);
    if history.expected_status.is_some() && record.claim_status() == record.status {
        format!("claimed: {claimed}; {}", status(record, history))
    } else {
        verdicts::of_claim(record, &claimed)
    }
}

fn status(record: &Record, history: &History) -> String {
    let status = words::status(record.status);
    let unmet: Vec<String> =
        record.checks.iter().filter(|check| !check.held).map(failed_check).collect();
    match &history.expected_status {
        Some(_) if record.status == Status::Held && is_as_expected(record) => status.to_owned(),
        Some(_) if is_as_expected(record) => format!("{status}, as the scenario expects"),
        Some(_) if !unmet.is_empty() => format!("{status}, but not as the scenario expects"),
        Some(expected) => format!("{status}, but the scenario expects {expected}"),
        None => status.to_owned(),
    }
}

fn measurements(history: &History) -> Vec<String> {
    let count = |number: u64| amount(number as f64);
    let operations = (history.ok + history.failed + history.unknown > 0).then(|| {
        let ok = count(history.ok);
        let failed = count(history.failed);
        let unknown = count(history.unknown);
        format!("operations: {ok} ok, {failed} failed, {unknown} unknown")
    });
    let measured = history.times();
    let part = measured.part.as_ref().zip(measured.affected_ppm).map(|(part, ppm)| {
        format!("the downtime affected {} of the writes ({part})", words::share(ppm as f64))
    });
    let times = [
        ("downtime", measured.downtime),
        ("downtime after healing", measured.downtime_after_healing),
        ("recovery time", measured.recovery),
    ];
    let times =
        times.iter().filter_map(|(name, time)| Some(format!("{name} {}", duration(*time)?)));
    let steady = [
        history
            .steady_per_s
            .map(|rate| format!("{} per second", counted(rate as f64, "operation"))),
        history.latency_p50_ns.map(|ns| format!("latency p50 {}", time(ns as f64))),
        history.latency_p99_ns.map(|ns| format!("p99 {}", time(ns as f64))),
        history
            .bytes_per_write
            .map(|bytes| format!("{} bytes between nodes per write", count(bytes))),
    ];
    let join = |a: String, b: String| format!("{a}, {b}");
    let steady = steady.into_iter().flatten().reduce(join);
    let steady = steady.map(|numbers| format!("without faults: {numbers}"));
    let untimed = history.untimed_work_ns.map(|ns| words::untimed_work(ns, false));
    [operations, times.reduce(join), untimed, part, steady].into_iter().flatten().collect()
}

/// Faults, leaders and events, in the order of time.
fn timeline(record: &Record, history: &History) -> Vec<String> {
    let mut entries: Vec<(u64, String)> = Vec::new();
    for tenure in history.leaders.iter().flatten() {
        let until = seconds(tenure.until_ns);
        entries.push((tenure.from_ns, format!("{} leads, until {until}", tenure.node)));
    }
    for fault in &record.faults {
        let name = format!("{} of {}", fault.kind, fault.node);
        entries.push((fault.at_ns, format!("{name}: {}", effects(fault))));
        entries.push((fault.healed_ns, format!("{name} ends")));
    }
    let events = history.events.iter();
    entries.extend(events.map(|event| (event.at_ns, format!("{} {}", event.node, event.what))));
    if history.load_end_ns > 0 && history.application.is_none() {
        entries.push((history.load_end_ns, "the load ends".to_owned()));
    }
    entries.sort_by_key(|(at, _)| *at);
    let shown = entries.iter().take(TIMELINE_MAX);
    let mut lines: Vec<_> =
        shown.map(|(at, what)| format!("{:>9}  {what}", seconds(*at))).collect();
    if entries.len() > TIMELINE_MAX {
        lines.push(format!("… and {} more", entries.len() - TIMELINE_MAX));
    }
    lines
}
