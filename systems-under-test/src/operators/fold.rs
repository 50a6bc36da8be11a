//! One number made of everything so far and its order.

use crate::operator::{Aggregate, Extent, Outputs, StatePart, StateReader, StateWriter, mix};
use crate::protocol::{Payload, SemanticId, Tuple};

/// A prime below which the number stays.
const PRIME: i64 = (1 << 31) - 1;
/// The factor of each step.
const FACTOR: i64 = 65_537;

/// Folds pairs of several streams into a number. If two neighbours of different streams change
/// places, the number changes, provided that their values are less than 65,537 apart. The
/// difference stays for ever, because each step is invertible modulo the prime.
#[derive(Clone, Debug, Default)]
pub(super) struct Fold {
    number: i64,
    /// Since the last cut.
    changed: bool,
}

impl Fold {
    /// The one aggregate of a union, which contains the inputs of all keys.
    pub(super) const AGGREGATE: Aggregate = Aggregate::total(0);

    /// The answer of a union to an input of the stream with this rank: the identity and the key of
    /// the input, and the number so far. `None` if it is not a pair.
    pub(super) fn answer(
        &mut self,
        rank: usize,
        input: &Tuple,
        out: &mut Outputs,
    ) -> Option<(SemanticId, Payload)> {
        let Payload::Pair { key, value } = input.payload else { return None };
        let kind = 1 + rank as u16;
        // The branches of a diamond may bring equal values, so the rank is folded in, too.
        let steps = [i64::from(kind), value.rem_euclid(PRIME)];
        let folded =
            |number| steps.iter().fold(number, |number, step| (number * FACTOR + step) % PRIME);
        self.number = folded(self.number);
        out.added(Fold::AGGREGATE, input, |old| Payload::Pair {
            key,
            value: folded(old.and_then(Payload::value).unwrap_or(0)),
        });
        self.changed = true;
        let semantic = SemanticId { kind, key: 0, index: input.semantic.index };
        Some((semantic, Payload::Pair { key, value: self.number }))
    }

    /// Equal for equal numbers.
    pub(super) fn digest(&self) -> u64 {
        mix(u64::MAX, self.number as u64)
    }
}

impl StatePart for Fold {
    fn write(&mut self, extent: Extent, to: &mut StateWriter) {
        let changed = std::mem::take(&mut self.changed);
        match extent {
            Extent::Whole => to.write(&self.number, 1),
            Extent::Changes => to.write(&changed.then_some(self.number), changed.into()),
        }
    }

    fn read(&mut self, extent: Extent, from: &mut StateReader) {
        match extent {
            Extent::Whole => *self = Fold { number: from.read(), changed: false },
            Extent::Changes => self.number = from.read::<Option<i64>>().unwrap_or(self.number),
        }
    }
}
