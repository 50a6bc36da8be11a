//! The inputs of a dataflow, and the source of each.

use crate::admission;
use crate::plan::workload::{instants, payloads};
use aftermath_core::seed::Seed;
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::values::Span;
use aftermath_systems::plan::{Input, Workload};
use aftermath_systems::protocol::OperatorId;

/// The memory of an input while it is drawn, bytes.
const DRAWN_BYTES: u64 = 100;

pub fn build(config: &RunConfig, seed: Seed) -> Workload {
    admission::reserve(config.input.tuples() * DRAWN_BYTES);
    let (payloads, symbols) = payloads(&config.input, seed);
    let phase = || {
        let pinned = config.cluster.timing.phases.tuple.map(Span::ns);
        let spacing = config.pace.spacing().unwrap_or(0);
        pinned.unwrap_or_else(|| seed.stream("phase/tuple").below(spacing))
    };
    let instants = instants(&config.input, config.pace, phase, payloads.len());
    let end_at = instants[payloads.len()];
    // Inputs are left out after all are drawn, so the others stay the same.
    let inputs = payloads.into_iter().zip(instants).enumerate();
    let inputs = inputs.filter(|(index, _)| config.kept.contains(*index as u64));
    let mut inputs =
        Vec::from_iter(inputs.map(|(_, (payload, scheduled))| Input { scheduled, payload }));
    inputs.shrink_to_fit();
    let replayable = config.cluster.source.replayable;
    Workload { inputs, symbols, end_at, replayable, sources: sources(config) }
}

/// The source of each input that is kept. Sources take turns, also at inputs that are left out.
fn sources(config: &RunConfig) -> Vec<OperatorId> {
    let operators = (0..).map(OperatorId).zip(&config.graph.operators);
    let sources = operators.filter(|(_, spec)| spec.inputs.is_empty());
    let sources: Vec<OperatorId> = sources.map(|(id, _)| id).collect();
    if sources.len() == 1 {
        return Vec::new();
    }
    let turns = (0..config.input.tuples()).zip(sources.into_iter().cycle());
    turns.filter(|(number, _)| config.kept.contains(*number)).map(|(_, id)| id).collect()
}
