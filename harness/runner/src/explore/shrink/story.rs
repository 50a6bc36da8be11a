//! The story of a shrunk run, as a comment of its scenario: the pipeline, the claim, the faults and
//! the points that machines reached, the outputs, and the origin.

use super::Size;
use crate::dataflow::world::machine::FaultHit;
use crate::dataflow::world::run::RunLog;
use aftermath_record::explain::{Explanation, effects, explain};
use aftermath_record::record::{Fault, Record, Status, Time};
use aftermath_record::words::{self, capital, milliseconds, plural};
use aftermath_scenario::config::{Case, Expect, InputConfig, Pace, ServiceCase};
use aftermath_scenario::write_expect;
use aftermath_systems::planted_bugs;
use aftermath_systems::protocol::{Nanos, NodeId, SECOND};
use std::collections::BTreeMap;
use std::fmt::Write;

/// Most reached points that are told.
const POINTS_MAX: usize = 16;
const COLUMNS: usize = 100;
const HEADLINE_MAX: usize = 200;

/// The origin of a shrunk scenario.
pub struct Origin<'a> {
    /// The expectations in the file.
    pub expect: &'a Expect,
    /// The record of the run that was shrunk.
    pub record: &'a Record,
    pub before: Size,
    pub after: Size,
    pub evaluations: u32,
    /// Whether nothing more could be left out.
    pub is_smallest: bool,
}

/// The violation in one line.
pub fn headline(record: &Record) -> String {
    record.reasons.join("; ").chars().take(HEADLINE_MAX).collect()
}

/// The story, each line a comment.
pub fn story(found: &Origin, case: &Case, record: &Record, log: &RunLog) -> String {
    told(found, record, setting(case, log, record), events(record, log))
}

/// The same of a service.
pub fn service_story(found: &Origin, case: &ServiceCase, record: &Record) -> String {
    let Explanation { claimed, observed, faults, .. } = explain(record);
    let (service, label) = (case.config.service.name, case.config.label());
    let noun = if case.config.workload.is_some() { "operation" } else { "input" };
    let inputs = plural(found.after.tuples, noun);
    let setting = vec![
        format!("The service is {service}, run as {label}, with {inputs}."),
        format!("Claimed: {claimed}. Observed: {observed}."),
    ];
    let events = faults.iter().map(|fault| format!("{}.", capital(fault))).collect();
    told(found, record, setting, events)
}

fn told(found: &Origin, record: &Record, setting: Vec<String>, events: Vec<String>) -> String {
    let mut text = String::new();
    let mut paragraph = |sentences: Vec<String>| {
        if !sentences.is_empty() {
            let gap = if text.is_empty() { "" } else { "#\n" };
            text += gap;
            sentences.iter().for_each(|sentence| text += &comment(sentence));
        }
    };
    let wrong = record.reasons.iter().map(|reason| format!("{}.", capital(reason)));
    paragraph(wrong.collect());
    paragraph(setting);
    paragraph(events);
    paragraph(outcome(record));
    paragraph(origin(found));
    // A file has one `expect` line.
    let place = match write_expect(found.expect) {
        Some(_) => "replace the `expect` line with this one",
        None => "add this line",
    };
    let mended = Expect { status: Some(Status::Held), ..found.expect.clone() };
    let line = write_expect(&mended).unwrap_or_default();
    let end = format!("Once the bug is fixed, {place} to make the file a regression test:");
    text += &format!("#\n{}# {line}\n", comment(&end));
    text
}

/// A sentence in lines that are not too long; those that follow are indented.
fn comment(sentence: &str) -> String {
    let mut text = String::new();
    let mut line = "#".to_string();
    // A recorded stream may have characters that no comment can have.
    let sentence = sentence.replace(char::is_control, " ");
    for word in sentence.split_whitespace() {
        if line.chars().count() + 1 + word.chars().count() > COLUMNS && line.len() > 3 {
            let _ = writeln!(text, "{line}");
            line = "#  ".to_string();
        }
        let _ = write!(line, " {word}");
    }
    let _ = writeln!(text, "{line}");
    text
}

/// The pipeline, its input and the claim.
fn setting(case: &Case, log: &RunLog, record: &Record) -> Vec<String> {
    let (config, systems) = (&case.config, &log.plan.systems);
    let name = |operator: usize| systems.operators[operator].name.as_str();
    let edges = systems.edges.iter().map(|edge| (edge.from.index(), edge.to.index()));
    let edges: Vec<(usize, usize)> = edges.collect();
    let is_line = edges.windows(2).all(|pair| pair[0].1 == pair[1].0);
    let flow = match (is_line, edges.first()) {
        (true, Some((first, _))) => {
            let rest = edges.iter().map(|(_, to)| format!(" -> {}", name(*to)));
            format!("{}{}", name(*first), rest.collect::<String>())
        }
        _ => {
            let each = edges.iter().map(|(from, to)| format!("{} -> {}", name(*from), name(*to)));
            each.collect::<Vec<_>>().join(", ")
        }
    };
    let mut by_strategy: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for operator in &config.protect {
        by_strategy.entry(config.strategy_of(operator).0.name).or_default().push(operator);
    }
    let protected = by_strategy.iter();
    let protected = protected.map(|(name, of)| format!("{name} protects {}", of.join(" and ")));
    let protected: Vec<_> = protected.collect();
    let protected = match (protected.is_empty(), config.cluster.protection.spares) {
        (true, _) => "nothing is protected".to_string(),
        (false, 0) => format!("{}, without spares", protected.join(", ")),
        (false, _) => format!("{}, with a spare each", protected.join(", ")),
    };
    let mut lines = vec![format!("The pipeline is {flow}; {protected}.")];
    let tuples = plural(systems.workload.inputs.len() as u64, "tuple");
    let drawn = match &config.input {
        InputConfig::Generated { tuples, keys, .. } => {
            format!("out of {tuples}, over {}", plural(u64::from(*keys), "key"))
        }
        InputConfig::Recorded(recording) => {
            format!("out of {}", plural(recording.rows.len() as u64, "recorded row"))
        }
        InputConfig::Events(events) => {
            format!("out of {}", plural(events.list.len() as u64, "recorded event"))
        }
        InputConfig::Nexmark { events } => format!("out of {events} NEXMark events"),
    };
    let pace = match config.pace {
        Pace::Even { tuples, in_ns: SECOND } => format!("at a rate of {tuples} per second"),
        Pace::Even { in_ns, .. } => format!("one every {}", milliseconds(in_ns)),
        Pace::Recorded { speed: 1 } => "at their recorded times".to_string(),
        Pace::Recorded { speed } => format!("at their recorded times, {speed} times faster"),
    };
    lines.push(format!("The source emits {tuples} {drawn}, {pace}."));
    let planted = planted_bugs::ALL.iter().find(|entry| Some(entry.bug) == config.plant);
    lines.extend(planted.map(|bug| format!("Planted bug {}: {}.", bug.name, bug.summary)));
    let Explanation { claimed, observed, .. } = explain(record);
    lines.push(format!("Claimed for these faults: {claimed}. Observed: {observed}."));
    lines
}

/// The faults, and the points that machines reached from then on, by time.
fn events(record: &Record, log: &RunLog) -> Vec<String> {
    let hits = log.hits();
    let targets_in = record.faults.iter().zip(&hits);
    let targets_in = targets_in.map(|(f, (node, hit))| (f.at_ns, befell(f, *node, hit, log)));
    let first = hits.iter().map(|(_, hit)| hit.at).min();
    let mut reached: Vec<(Nanos, String)> = Vec::new();
    for (index, node) in log.nodes.iter().enumerate() {
        let name = &log.plan.systems.nodes[index].name;
        let mut before: Vec<&str> = Vec::new();
        for mark in node.log.marks.iter().filter(|mark| first.is_some_and(|at| mark.at >= at)) {
            // Most points are reached again and again: the first time tells.
            if !before.contains(&mark.name) {
                before.push(mark.name);
                reached.push((mark.at, format!("{name} reaches `{}`", mark.name)));
            }
        }
        let activations = node.log.activations.iter().filter(|at| first.is_some_and(|f| **at > f));
        reached.extend(activations.map(|at| (*at, format!("{name} is activated"))));
    }
    // Stable: a machine's own points stay in their order.
    reached.sort_by_key(|(at, _)| *at);
    let left_out = reached.len().saturating_sub(POINTS_MAX);
    reached.truncate(POINTS_MAX);
    // Points reached at the time of a fault come before it.
    let mut events: Vec<_> = reached.into_iter().chain(targets_in).collect();
    events.sort_by_key(|(at, _)| *at);
    let told = events.iter().map(|(at, event)| format!("At {} {event}.", milliseconds(*at)));
    let mut told: Vec<String> = told.collect();
    if left_out > 0 {
        told.push(format!("Omitted after that: {}.", plural(left_out as u64, "point")));
    }
    if hits.is_empty() {
        told.push("No fault is injected.".to_string());
    }
    let never = record.unreached.iter().map(|fault| format!("{}.", words::unreached(fault)));
    told.extend(never);
    told
}

/// One fault: its target, its point and its effects.
fn befell(fault: &Fault, node: NodeId, hit: &FaultHit, log: &RunLog) -> String {
    let mut text = format!("{} targets {}", fault.kind, fault.node);
    let of_node = log.plan.systems.node(node).name == fault.node;
    if of_node && hit.was_primary {
        text += ", the leader,";
    }
    if fault.healed_ns < log.length_ns {
        let _ = write!(text, " for {}", milliseconds(fault.healed_ns - fault.at_ns));
    } else {
        text += " until the end";
    }
    if let Some(point) = &fault.point {
        let _ = write!(text, ", at the {point}");
    } else if of_node {
        let mut marks = log.nodes[node.index()].log.marks.iter().rev();
        let last = marks.find(|mark| mark.at <= hit.at);
        if let Some(mark) = last {
            let ago = milliseconds(hit.at - mark.at);
            let _ = write!(text, ", {ago} after its `{}`", mark.name);
        }
    }
    let _ = write!(text, ": {}", effects(fault));
    text
}

/// Outputs that were delivered, lost, repeated or wrong, and the times of recovery.
fn outcome(record: &Record) -> Vec<String> {
    let c = &record.counts;
    let arrive = if c.unique == 1 { "arrives" } else { "arrive" };
    let mut counts = vec![format!("{} of {} {arrive}", c.unique, plural(c.expected, "output"))];
    let others = [
        (c.lost, "lost"),
        (c.duplicates, "duplicated"),
        (c.wrong, "with a wrong value"),
        (c.unexpected, "not in the reference run"),
    ];
    let others = others.iter().filter(|(count, _)| *count > 0);
    counts.extend(others.map(|(count, how)| format!("{count} {how}")));
    let mut lines = vec![format!("{}.", counts.join(", "))];
    lines.extend(explain(record).evidence.iter().map(|sentence| format!("- {sentence}")));
    for fault in &record.faults {
        let Some(recovery) = fault.recovery else { continue };
        let name = format!("{} of {}", fault.kind, fault.node);
        lines.push(match recovery.r3 {
            Time::Ns(ns) => format!(
                "Recovery from {name} takes {} and ends at {}.",
                milliseconds(ns),
                milliseconds(fault.at_ns.saturating_add(ns))
            ),
            Time::MoreThanNs(_) => format!("The stream ends before recovery from {name}."),
            Time::None => format!("No output shows a recovery from {name}."),
        });
    }
    lines
}

fn origin(found: &Origin) -> Vec<String> {
    let Origin { record, before, after, evaluations, is_smallest, .. } = found;
    let run = &record.run;
    let stratum = run.stratum.map_or(String::new(), |stratum| format!(", stratum {stratum}"));
    let size = |size: &Size| {
        format!("{} and {}", plural(size.faults, "fault"), plural(size.tuples, "tuple"))
    };
    let end = match is_smallest {
        true => "Nothing more can be removed.",
        false => "It may shrink further: shrinking was interrupted or used up its budget.",
    };
    vec![format!(
        "Found by seed {}{stratum} of scenario {}, case {}, under {}, with {}; shrunk to {} in {}. \
         {end}",
        run.seed,
        run.scenario,
        run.case,
        run.strategy,
        size(before),
        size(after),
        plural(u64::from(*evaluations), "run"),
    )]
}
