//! A running aggregate per key, since the start of the stream.

use super::keyed::Keyed;
use crate::operator::{Operator, OperatorClass, Outputs, StatePart};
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

impl Operator for Running {
    fn apply(&mut self, _now: Nanos, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let step = match self.kind {
            RunningKind::Count => 1,
            RunningKind::Sum => value,
        };
        let value = self.aggregates.update(key, |old| old.unwrap_or(0).wrapping_add(step));
        out.emit(input.semantic, Payload::Pair { key, value });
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

    fn class(&self) -> OperatorClass {
        OperatorClass::Deterministic
    }

    fn digest(&self) -> u64 {
        self.aggregates.digest()
    }
}
