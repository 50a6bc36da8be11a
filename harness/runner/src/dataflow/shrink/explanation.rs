//! Describes the shrunk run of a strategy: the pipeline, the claim, the faults and the points that
//! machines reached.

use crate::shrink::explanation::Description;
use aftermath_core::sorting::sort_by_key;
use aftermath_record::record::{Fault, Record};
use aftermath_record::words::{self, milliseconds, plural};
use aftermath_scenario::config::{Case, InputConfig, Pace};
use aftermath_streams::world::machine::FaultHit;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::planted_bugs;
use aftermath_systems::protocol::{Nanos, NodeId, SECOND};
use aftermath_terminal::explain::{Explanation, effects, explain};
use std::collections::BTreeMap;
use std::fmt::Write;

/// The most reached points that are listed.
const POINTS_MAX: usize = 16;

pub fn describe(case: &Case, record: &Record, log: &RunLog) -> Description {
    Description { setting: setting(case, log, record), events: events(record, log) }
}

/// The pipeline, its input and the claim.
fn setting(case: &Case, log: &RunLog, record: &Record) -> Vec<String> {
    let config = &case.config;
    let systems = &log.plan.systems;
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
    let tuples = plural(log.plan.input_count(), "tuple");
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
    sort_by_key(&mut reached, |(at, _)| *at);
    let left_out = reached.len().saturating_sub(POINTS_MAX);
    reached.truncate(POINTS_MAX);
    // Points reached at the time of a fault come before it.
    let mut events: Vec<_> = reached.into_iter().chain(targets_in).collect();
    sort_by_key(&mut events, |(at, _)| *at);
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
