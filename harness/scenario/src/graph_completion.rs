//! Adds to a custom dataflow what it needs to keep the rules in `graph_rules`, where the scenario has
//! left that open.

use crate::graph_rules::{Error, follow};
use crate::sections::Source;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::kinds::RESULT;
use aftermath_systems::plan::Partitioning;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// Lets each window emit its sums as pairs, if an operator behind it reads pairs. `is_default`:
/// whether the result of a window is open.
pub fn choose_results(graph: &mut Graph, is_default: impl Fn(&str) -> bool) {
    for number in 0..graph.operators.len() {
        let window = &graph.operators[number];
        let mut readers = graph.operators[number + 1..].iter().filter(|it| it.kind.reads_pairs);
        if window.emits_records()
            && is_default(window.name)
            && readers.any(|reader| graph.leads_to(window.name, reader.name))
        {
            graph.operators[number] = window.clone().with(RESULT.name, "sum");
        }
    }
}

/// Shuffles by key where an edge cannot connect its instances pairwise. `is_default`: whether an
/// operator's partitioning is open.
pub fn add_shuffles(
    graph: &mut Graph,
    instances: impl Fn(&str) -> u16,
    is_default: impl Fn(&str) -> bool,
) {
    for spec in graph.operators.iter_mut().filter(|spec| is_default(spec.name)) {
        let own = instances(spec.name);
        for (from, partitioning) in &mut spec.inputs {
            if own > 1 && instances(from) != own {
                *partitioning = Partitioning::Keyed { column: 0 };
            }
        }
    }
}

/// Lets operators merge their channels until no output depends on which channel is faster.
pub fn add_merges(
    graph: &mut Graph,
    instances: impl Fn(&str) -> u16,
    may_merge: impl Fn(&Graph, &str) -> bool,
) {
    while let Err(Error::Unmerged(name)) = follow(graph, &instances, true)
        && may_merge(graph, name)
        && let Some(spec) = graph.operators.iter_mut().find(|it| it.name == name && !it.merges)
    {
        spec.merges = true;
    }
}

/// Where the default shuffle by key breaks a rule, and the senders already hold the keys of one
/// receiver each, connects them pairwise. `is_default`: whether an operator's partitioning is open.
/// Returns whether an edge was changed.
pub fn avoid_shuffles(
    graph: &mut Graph,
    instances: impl Fn(&str) -> u16,
    is_default: impl Fn(&str) -> bool,
) -> bool {
    if follow(graph, &instances, false).is_ok() {
        return false;
    }
    let mut upstream = Graph { operators: Vec::new() };
    let mut is_changed = false;
    for (number, spec) in graph.operators.iter_mut().enumerate() {
        upstream.operators.push(spec.clone());
        if follow(&upstream, &instances, false).is_ok() {
            continue;
        }
        let own = instances(spec.name);
        for (from, partitioning) in &mut upstream.operators[number].inputs {
            if own > 1 && instances(from) == own && is_default(spec.name) {
                *partitioning = Partitioning::Forward;
            }
        }
        if follow(&upstream, &instances, false).is_err() {
            break;
        }
        spec.inputs.clone_from(&upstream.operators[number].inputs);
        is_changed = true;
    }
    is_changed
}

/// The default of Flink's `pipeline.auto-watermark-interval`, ns.
pub const FLINK_WATERMARK_EVERY: Nanos = 200 * MILLISECOND;

/// Lets the sources send watermarks if an operator waits for them behind a window. Its inputs alone
/// would not tell it that no older result is to come.
pub fn add_watermarks(graph: &Graph, source: &mut Source) {
    let waits = graph.operators.iter().enumerate().any(|(number, window)| {
        let mut readers = graph.operators[number + 1..].iter().filter(|it| it.reads_watermarks());
        window.is_window_of_pairs() && readers.any(|it| graph.leads_to(window.name, it.name))
    });
    if waits && source.watermark_every.ns() == 0 {
        source.watermark_every.0 = FLINK_WATERMARK_EVERY;
    }
}
