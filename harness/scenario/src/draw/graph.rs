//! Draws a graph from the registered kinds of operators, and estimates the traffic in a graph.

use super::dice::Dice;
use super::options;
use super::stream::Stream;
use aftermath_systems::dataflow::{Graph, OperatorSpec, VertexRole};
use aftermath_systems::kinds::{Inputs, OperatorKind, Role};
use aftermath_systems::operator::Span;
use aftermath_systems::protocol::Nanos;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The table `pipeline.operators` with one to three sources, one to five operators and their sinks.
/// It may break a rule of dataflows. `scale_ns` is that of the operators' options.
pub fn draw(dice: &mut Dice, kinds: &[OperatorKind], scale_ns: Nanos) -> Value {
    let kinds = kinds.iter().filter(|kind| matches!(kind.role, Role::Task(_)));
    // Few kinds can follow a window, so all windows of event time share the chance of one kind.
    let (other_windows, kinds): (Vec<&OperatorKind>, Vec<&OperatorKind>) =
        kinds.partition(|kind| ["hopping-window", "session-window"].contains(&kind.name));
    let sources = dice.pick(&[1, 1, 2, 2, 3]);
    let mut names: Vec<String> = (0..sources).map(|number| format!("s{number}")).collect();
    let mut table: Map<_, _> =
        names.iter().map(|name| (name.clone(), json!({ "kind": "source" }))).collect();
    let mut unread = names.clone();
    let mut tapped = Vec::new();
    for name in (0..dice.pick(&[1, 2, 2, 3, 3, 4, 5])).map(|number| format!("o{number}")) {
        let mut kind = dice.pick(&kinds);
        if kind.name == "tumbling-window" && !other_windows.is_empty() && dice.one_in(2) {
            kind = dice.pick(&other_windows);
        }
        let inputs = match kind.inputs {
            Inputs::Joined => 2,
            Inputs::Merged => dice.pick(&[2, 2, 1, 3]),
            Inputs::AsTheyArrive if OperatorSpec::new("", *kind).has_state() => 1,
            Inputs::AsTheyArrive => dice.pick(&[1, 1, 2]),
        };
        let mut from: Vec<String> = Vec::new();
        for _ in 0..names.len().min(inputs) {
            let pool = if unread.is_empty() || dice.one_in(4) { &names } else { &unread };
            let free: Vec<_> = pool.iter().filter(|name| !from.contains(name)).cloned().collect();
            from.push(dice.pick(&free));
            unread.retain(|name| !from.contains(name));
        }
        let mut spec = json!({ "kind": kind.name, "from": from });
        if dice.one_in(3) {
            let words = from.iter().map(|_| dice.pick(&["key", "key", "broadcast", "forward"]));
            spec["partition"] = words.collect();
        }
        for (option, value) in options::draw(dice, kind.options, scale_ns) {
            spec[option] = value;
        }
        table.insert(name.clone(), spec);
        tapped.extend(dice.one_in(8).then(|| name.clone()));
        unread.push(name.clone());
        names.push(name);
    }
    for (number, from) in unread.iter().chain(&tapped).enumerate() {
        table.insert(format!("k{number}"), json!({ "kind": "sink", "from": from }));
    }
    Value::Object(table)
}

/// An upper estimate of the tuples that each operator reads, in percent of the input.
pub fn traffic(
    graph: &Graph,
    stream: &Stream,
    copies: impl Fn(&OperatorSpec) -> u64,
) -> BTreeMap<&'static str, u64> {
    let sources = graph.operators.iter().filter(|spec| spec.inputs.is_empty()).count().max(1);
    let mut read = BTreeMap::new();
    let mut emitted = BTreeMap::<&str, u64>::new();
    for spec in &graph.operators {
        let inputs = spec.inputs.iter().filter_map(|(from, _)| emitted.get(from).copied());
        let own = inputs.reduce(u64::saturating_add).unwrap_or(100 / sources as u64).max(1);
        // A tuple of a join meets those of the other side, with its key, on both sides of it.
        let matches = match (spec.kind.inputs, spec.build()) {
            (Inputs::Joined, VertexRole::Task(operator)) => match operator.span() {
                Span::Bounded(ns) => (ns / stream.spacing_ns).saturating_mul(own) / stream.keys / 2,
                _ => 0,
            },
            _ => 0,
        };
        let outputs = own.saturating_mul(matches.max(100)) / 100;
        let outputs = outputs.saturating_mul(overlap(spec).unwrap_or(1));
        emitted.insert(spec.name, outputs.saturating_mul(copies(spec)));
        read.insert(spec.name, own);
    }
    read
}

/// The number of windows in which a tuple counts, if the operator is a hopping window.
fn overlap(spec: &OperatorSpec) -> Option<u64> {
    if spec.kind.name != "hopping-window" {
        return None;
    }
    Some(spec.options.duration("size")?.div_ceil(spec.options.duration("hop")?))
}
