//! The sections about machines and links, with the checks of values that exclude each other.

use crate::config::Pace;
use crate::pipeline::Dataflow;
use crate::sections::{Cluster, Sink, Timing};
use crate::settings::Settings;
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::{Problem, suggest};
use std::collections::BTreeMap;

/// Reads the sections; `pace` is that of the tuples.
pub fn read(settings: &Settings, flow: Option<&Dataflow>, pace: Pace) -> Cluster {
    let cluster: Cluster = settings.read("").unwrap_or_default();
    let network = &cluster.network;
    if settings.get("network.latency").is_none() && network.tick.ns() > network.latency.ns() {
        let default = format_duration(network.latency.ns());
        let message = format!("the tick is longer than the link latency ({default} by default)");
        let help = "a message between nodes takes at least one tick: set `network.latency`";
        settings.error("network.tick", Problem::new(message).help(help));
    }
    for name in settings.keys("network.edges") {
        if let Some(wrong) = flow.and_then(|flow| no_edge(&name, flow)) {
            settings.key_error(&format!("network.edges.{name}"), wrong);
        }
    }
    check_phases(settings, &cluster.timing, pace);
    Cluster { network: network.spelt_out(), sinks: single_sinks(settings, flow), ..cluster }
}

/// Each table of `[sinks]`, with the keys of `[sink]` that it leaves out.
fn single_sinks(settings: &Settings, flow: Option<&Dataflow>) -> BTreeMap<String, Sink> {
    let table = |path: &str| settings.get(path).and_then(|it| it.as_object().cloned());
    let mut sinks = BTreeMap::new();
    for name in settings.keys("sinks") {
        let path = format!("sinks.{name}");
        if let Some(flow) = flow.filter(|flow| flow.graph.sinks().all(|sink| sink != name)) {
            let message = format!("pipeline `{}` has no sink `{name}`", flow.pipeline.name);
            let help = suggest(&name, flow.graph.sinks(), "sinks");
            settings.key_error(&path, Problem { message, help });
        }
        let mut keys = table("sink").unwrap_or_default();
        keys.extend(table(&path).unwrap_or_default());
        // The schema has reported any wrong value.
        sinks.insert(name, serde_json::from_value(keys.into()).unwrap_or_default());
    }
    sinks
}

fn check_phases(settings: &Settings, timing: &Timing, pace: Pace) {
    let phases = &timing.phases;
    if phases.tuple.is_some() && pace.spacing().is_none() {
        let wrong = Problem::new("events that follow their timestamps have no phase");
        settings.error("timing.phases.tuple", wrong.help("remove the key"));
    }
    let of_interval = ("`timing.interval`", timing.interval.ns());
    for (name, phase, (what, period)) in [
        ("heartbeat", phases.heartbeat, ("`timing.heartbeat`", timing.heartbeat.ns())),
        ("ack", phases.ack, of_interval),
        ("checkpoint", phases.checkpoint, of_interval),
        ("tuple", phases.tuple, ("the time between tuples", pace.spacing().unwrap_or(Nanos::MAX))),
    ] {
        let is_late = |period: Nanos| phase.is_some_and(|phase| phase.ns() >= period);
        if is_late(period) {
            let period = format_duration(period);
            let message = format!("a phase must be less than its period, {what} ({period})");
            settings.error(&format!("timing.phases.{name}"), Problem::new(message));
        }
    }
}

/// Why a name is not that of an edge, `source -> count`, or of its links to one replica.
fn no_edge(name: &str, flow: &Dataflow) -> Option<Problem> {
    let (from, to) = name.split_once("->").map_or(("", ""), |(a, b)| (a.trim(), b.trim()));
    let mut parts = to.split('/');
    let operator = parts.next().unwrap_or_default();
    let connections = &flow.topology.connections;
    if !connections.iter().any(|edge| edge.from == from && edge.to == operator) {
        let edges: Vec<String> =
            connections.iter().map(|edge| format!("{} -> {}", edge.from, edge.to)).collect();
        let message = format!("pipeline `{}` has no edge `{name}`", flow.pipeline.name);
        return Some(Problem {
            message,
            help: suggest(name, edges.iter().map(String::as_str), "edges"),
        });
    }
    let number = |part: &str| part.parse::<u16>().ok().filter(|_| !part.starts_with('+'));
    let numbers: Vec<Option<u16>> = parts.map(number).collect();
    let replicas = 1 + u16::from(flow.protect.iter().any(|name| name == operator));
    let is_there = match numbers[..] {
        [] => true,
        [Some(instance), Some(replica)] => {
            instance < flow.instances(operator) && replica < replicas
        }
        _ => false,
    };
    let help = format!(
        "`{from} -> {operator}` selects all links of the edge, `{from} -> {operator}/0/1` the \
         links to replica 1 of instance 0"
    );
    let wrong = Problem::new(format!("`{to}` is not a replica of `{operator}`"));
    (!is_there).then(|| wrong.help(help))
}
