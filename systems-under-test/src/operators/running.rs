//! A running aggregate per key, since the start of the stream.

use super::keyed::Keyed;
use crate::operator::{Aggregate, Operator, OperatorClass, Outputs, StatePart};
use crate::protocol::{Nanos, Payload, Tuple};

/// The kind of aggregate.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RunningKind {
    /// How many pairs the key has had.
    Count,
    /// The sum of their numbers.
    Sum,
}

/// Answers each pair with its key's aggregate, this pair included.
#[derive(Clone, Debug)]
pub struct Running {
    kind: RunningKind,
    aggregates: Keyed<i64>,
}

impl Running {
    /// Empty.
    pub fn new(kind: RunningKind) -> Running {
        Running { kind, aggregates: Keyed::default() }
    }
}

/// The output of a running sum that has grown by `step`.
pub(super) fn plus(total: Option<&Payload>, key: u32, step: i64) -> Payload {
    Payload::Pair { key, value: total.and_then(Payload::value).unwrap_or(0).wrapping_add(step) }
}

impl Operator for Running {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let step = match self.kind {
            RunningKind::Count => 1,
            RunningKind::Sum => value,
        };
        let value = self.aggregates.update(key, |old| old.unwrap_or(0).wrapping_add(step));
        out.added(Aggregate::total(key), input, |total| plus(total, key, step));
        out.emit(input.semantic, Payload::Pair { key, value });
        out.reported(Aggregate::total(key));
    }

    fn entries_held(&self) -> usize {
        self.aggregates.len()
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        vec![&mut self.aggregates]
    }

    fn is_split_by_key(&self) -> bool {
        true
    }

    fn has_aggregates(&self) -> bool {
        true
    }

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn digest(&self) -> u64 {
        self.aggregates.digest()
    }
}
