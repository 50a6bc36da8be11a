//! Explains a run in words. The terminal, the page, Markdown, JUnit and shrunk scenarios lay out
//! the sentences that are made here.

mod application;
mod history;
mod verdicts;

use crate::caveats;
use crate::cells::{partial_outage, violated_only_an_invariant};
use crate::excuses;
use crate::grid::clean;
use crate::steps;
use aftermath_record::format::record::{Claimed, Fault, REAL, Record, Time};
use aftermath_record::format::timeline::Timeline;
use aftermath_record::words::outcome::Outcome;
use aftermath_record::words::{self, full_run_name, milliseconds, run_name, time};
use serde::Serialize;

/// The longest series of one fault in which each repetition gets a line.
const REPETITIONS_LISTED: usize = 4;

/// A run as sentences, in the order in which a person reads them.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct Explanation {
    /// The name of the run within its scenario.
    pub name: String,
    /// Each fault and its effects, also the faults that were never injected.
    pub faults: Vec<String>,
    pub claimed: String,
    pub observed: String,
    /// What was observed, with its numbers.
    pub happened: String,
    /// Where a fault at a step came and what it did, if the run has one and did not hold.
    pub finding: Option<String>,
    /// The calls of the node around each fault at a step, one line each.
    pub sequence: Vec<String>,
    /// The reasons for its status.
    pub reasons: Vec<String>,
    pub evidence: Vec<String>,
    /// Whether a second run of its seed was the same, if one was made.
    pub repeated: Option<&'static str>,
    /// The folder of its history and logs, relative to the report.
    pub logs: Option<String>,
    /// The command that runs it again.
    pub replay: String,
}

/// Explains a run.
pub fn explain(record: &Record) -> Explanation {
    if let Some(history) = &record.history {
        return history::explain(record, history);
    }
    let faults = fold_repetitions(&record.faults, record.faults.iter().map(fault)).into_iter();
    Explanation {
        name: run_name(&record.run),
        faults: faults.chain(record.unreached.iter().map(words::unreached)).collect(),
        claimed: match &record.claimed {
            Claimed::Guarantee(guarantee) => words::guarantee(guarantee),
            Claimed::NotCovered(why) if violated_only_an_invariant(record) => {
                format!("not covered ({why}), but no fault model allows a violated invariant")
            }
            Claimed::NotCovered(why) => format!("not covered ({why})"),
        },
        observed: words::observed(record),
        happened: words::happened(record),
        finding: None,
        sequence: Vec::new(),
        reasons: record.reasons.clone(),
        evidence: record.witnesses.iter().map(words::witness).collect(),
        repeated: None,
        logs: None,
        replay: record.replay.clone(),
    }
}

/// The lines of the faults, in which a long series of one fault has only its first line and a
/// summary of the rest. `lines` has one line for each fault.
fn fold_repetitions(faults: &[Fault], mut lines: impl Iterator<Item = String>) -> Vec<String> {
    let mut folded = Vec::new();
    for series in faults.chunk_by(|one, next| one.kind == next.kind && one.node == next.node) {
        let mut own: Vec<String> = lines.by_ref().take(series.len()).collect();
        if let [_, rest @ ..] = series
            && let Some(last) = rest.last().filter(|_| series.len() > REPETITIONS_LISTED)
        {
            let with_effect = rest.iter().filter(|fault| !fault.met.is_empty()).count();
            own.truncate(1);
            own.push(format!(
                "{} of {} {} more times until {}, {with_effect} of them with an effect",
                last.kind,
                last.node,
                rest.len(),
                words::seconds(last.healed_ns)
            ));
        }
        folded.append(&mut own);
    }
    folded
}

/// "process-crash of count/0/0 from 120 ms to 300 ms: stopped the active replica".
fn fault(fault: &Fault) -> String {
    let point = fault.point.as_ref().map_or(String::new(), |point| format!(" ({point})"));
    format!(
        "{} of {} from {}{point} to {}: {}",
        fault.kind,
        fault.node,
        milliseconds(fault.at_ns),
        milliseconds(fault.healed_ns),
        effects(fault)
    )
}

/// The effects of a fault in one line.
pub fn effects(fault: &Fault) -> String {
    if fault.met.is_empty() { "no effect".to_owned() } else { fault.met.join(", ") }
}

/// The settings and faults that the seed generated, as TOML indented by `indent` spaces.
pub fn schedule(record: &Record, indent: usize) -> String {
    let Some(schedule) = &record.schedule else { return String::new() };
    let indent = " ".repeat(indent);
    let lines = schedule.lines().filter(|line| !line.is_empty()).map(clean);
    let lines: String = lines.map(|line| format!("{indent}  {line}\n")).collect();
    if lines.is_empty() {
        format!("{indent}the swarm generated no fault\n")
    } else {
        let strategy = clean(&record.run.strategy);
        let drawn = [
            ("[draw]", "`[draw]`"),
            ("[case.draw]", "the case's `draw`"),
            ("[[fault]]", "the swarm"),
        ];
        let places = drawn.iter().filter(|(table, _)| schedule.contains(table));
        let places: Vec<_> = places.map(|(_, place)| *place).collect();
        let places = places.join(" and ");
        format!("{indent}generated for {strategy}; paste in place of {places}:\n{lines}")
    }
}

/// Everything about a run, for a terminal: what arrived, what happened step by step, and why it is
/// broken, if it is.
pub fn in_full(record: &Record, timeline: &Timeline) -> String {
    if let Some(history) = &record.history {
        return history::in_full(record, history);
    }
    let explanation = explain(record);
    let mut text = format!("{}\n{}", full_run_name(&record.run), schedule(record, 2));
    text += &format!("  {}: {}\n", Outcome::of(record).signs_and_words(), explanation.happened);
    if record.felt_recovery().is_some() {
        text += &format!("  {}\n", downtime_and_recovery(record, timeline));
    }
    text += &format!("\n{}\n", steps::as_text(timeline));
    for fault in &explanation.faults {
        text += &format!("  {fault}\n");
    }
    text += &format!("  {}\n", verdicts::of_claim(record, &explanation.claimed));
    text += &excuses::of_run(&record.excuses);
    for line in verdicts::beyond_claim(record) {
        text += &format!("  {line}\n");
    }
    text += &caveats::as_text(&caveats::of_run(&record.conditions));
    for sentence in explanation.reasons.iter().chain(&explanation.evidence) {
        text += &format!("    {sentence}\n");
    }
    let length = milliseconds(record.length_ns);
    let end = if record.run.world == REAL {
        format!("real processes, {length}; the next run of this seed may end differently")
    } else {
        format!(
            "trace hash {}, identical in both runs; {} events in {length} of virtual time",
            record.trace_hash, record.handlers
        )
    };
    text + &format!("  {end}\n")
}

/// "downtime 300 ms (affects 25 % of outputs due meanwhile), recovery time 400 ms".
fn downtime_and_recovery(record: &Record, timeline: &Timeline) -> String {
    let downtime = time(record.stopped_ns().unwrap_or_default() as f64);
    let bound = if record.downtime().ns().is_none() { "> " } else { "" };
    let share = record.affected_ppm().and_then(|ppm| partial_outage(ppm as f64));
    let share = share.map(|share| format!(" ({share})"));
    let recovery = match record.recovery_time() {
        _ if timeline.stays_wrong => "never recovered: values stay wrong".to_owned(),
        Time::Ns(ns) => format!("recovery time {}", time(ns as f64)),
        _ => "not recovered by the end of the run".to_owned(),
    };
    format!("downtime {bound}{downtime}{}, {recovery}", share.unwrap_or_default())
}
