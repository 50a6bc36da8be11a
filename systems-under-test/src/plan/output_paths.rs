//! Keeps the outputs of a custom dataflow apart. One input may reach two sinks, or one sink along
//! two branches or through every instance of a broadcast, each time with the same semantic id. The
//! judge would take these outputs for duplicates, so a sink adds the number of the output's *path*
//! to the id.
//!
//! A path is coarser than a stream. It leaves out everything that may differ between two correct
//! runs: which instance owns a key, and which input made a window close.

use super::{OperatorRole, Partitioning, Plan};
use crate::kinds::Inputs;
use crate::operator::Span;
use crate::options::format_duration;
use crate::protocol::{OperatorId, SemanticId, StreamId};
use std::collections::BTreeMap;

/// The low bits of a semantic kind belong to operators, and the others hold the path.
const KIND_BITS: u32 = 8;

/// An operator on a path, with its instance if several instances may emit one id.
type Step = (OperatorId, Option<u16>);

/// The paths that end at sinks. Built-in pipelines have none: their ids are unique as they are.
#[derive(Clone, Debug, Default)]
pub struct OutputPaths {
    paths: Vec<Vec<Step>>,
    /// The number of the path of each stream that reaches a sink.
    numbers: BTreeMap<(OperatorId, StreamId), u16>,
    /// The path on which each stream has come.
    of_stream: BTreeMap<StreamId, Vec<Step>>,
}

impl OutputPaths {
    /// The most paths that a dataflow can have.
    pub const MAX: usize = 1 << (u16::BITS - KIND_BITS);

    /// Finds the paths of a plan whose streams are numbered.
    pub fn of(plan: &Plan) -> OutputPaths {
        let mut all = OutputPaths::default();
        let mut of_stream: BTreeMap<StreamId, Vec<Step>> = BTreeMap::new();
        for instance in &plan.instances {
            let id = instance.operator;
            let operator = plan.operator(instance.operator);
            let is_rescaled = plan.rescale.is_some_and(|rescale| rescale.operator == id);
            let index = (operator.instances.len() > 1 && !is_rescaled).then_some(instance.index);
            let names_outputs =
                operator.operator().is_some_and(|it| it.fans_out() && it.span() != Span::Stateless);
            for (input, output) in instance.streams.iter().chain(&instance.later_streams) {
                let mut channels = instance.inputs.iter().map(|channel| plan.channel(*channel));
                let channel = channels.find(|channel| channel.streams.contains(input));
                let path = match channel.filter(|_| !names_outputs) {
                    None => vec![(id, index)],
                    Some(channel) => {
                        let is_copy =
                            plan.edge(channel.edge).partitioning == Partitioning::Broadcast;
                        [&of_stream[input][..], &[(id, index.filter(|_| is_copy))]].concat()
                    }
                };
                if matches!(operator.role, OperatorRole::Sink) {
                    let number = all.number(&path);
                    all.numbers.insert((id, *input), number);
                }
                of_stream.insert(*output, path);
            }
        }
        OutputPaths { of_stream, ..all }
    }

    /// For each stream, a number that it shares with the other streams of its path.
    pub fn numbers_of_streams(&self) -> Vec<u16> {
        let mut first_of_path = BTreeMap::new();
        let mut numbers = Vec::new();
        for (stream, path) in &self.of_stream {
            numbers.resize(usize::from(stream.0), 0);
            numbers.push(*first_of_path.entry(path).or_insert(stream.0));
        }
        numbers
    }

    /// Reverses [`OutputPaths::tagged`].
    pub fn untagged(&self, id: SemanticId) -> SemanticId {
        if self.is_custom() { SemanticId { kind: id.kind % (1 << KIND_BITS), ..id } } else { id }
    }

    /// Whether the plan is that of a custom dataflow.
    pub fn is_custom(&self) -> bool {
        !self.paths.is_empty()
    }

    fn number(&mut self, path: &[Step]) -> u16 {
        let known = self.paths.iter().position(|known| known == path);
        known.unwrap_or_else(|| {
            self.paths.push(path.to_vec());
            self.paths.len() - 1
        }) as u16
    }

    /// The id by which the judge knows an output that reaches `sink` on `stream`.
    pub fn tagged(&self, sink: OperatorId, stream: StreamId, id: SemanticId) -> SemanticId {
        match self.numbers.get(&(sink, stream)) {
            Some(number) => SemanticId { kind: id.kind.wrapping_add(number << KIND_BITS), ..id },
            None => id,
        }
    }

    fn path(&self, id: &SemanticId) -> &[Step] {
        self.paths.get(usize::from(id.kind >> KIND_BITS)).map_or(&[], Vec::as_slice)
    }

    /// The sink that received an output with this tagged id.
    pub fn sink(&self, id: &SemanticId) -> Option<OperatorId> {
        self.path(id).last().map(|(sink, _)| *sink)
    }

    /// Whether an output comes from a window, which emits it only when a later input arrives.
    pub fn is_of_window(&self, plan: &Plan, id: &SemanticId) -> bool {
        let origin = self.path(id).first().map(|(it, _)| &plan.graph.operators[it.index()]);
        origin.is_some_and(|spec| spec.is_task() && spec.kind.inputs == Inputs::AsTheyArrive)
    }

    /// Names an output for people: its id in the terms of the operator that made it, and its path.
    pub fn describe(&self, plan: &Plan, id: &SemanticId) -> Option<String> {
        let path = self.path(id);
        let origin = plan.graph.operators.get(path.first()?.0.index())?;
        let own = SemanticId { kind: id.kind % (1 << KIND_BITS), ..*id };
        let name = match origin.kind.name {
            "join" => crate::operators::WindowedJoin::describe(&own),
            "tumbling-window" | "hopping-window" | "timeout-window" => {
                format!("key {}, window {}", id.key, id.index)
            }
            "session-window" => {
                format!("key {}, session until {}", id.key, format_duration(id.index))
            }
            _ if (own.kind, own.key) == (0, 0) => format!("tuple {}", id.index),
            _ => format!("kind {}, key {}, output {}", own.kind, id.key, id.index),
        };
        if self.paths.len() == 1 {
            return Some(name);
        }
        let steps = path.iter().map(|(operator, index)| match index {
            Some(index) => format!("{}/{index}", plan.operator(*operator).name),
            None => plan.operator(*operator).name.clone(),
        });
        Some(format!("{name} ({})", steps.collect::<Vec<_>>().join(" -> ")))
    }
}
