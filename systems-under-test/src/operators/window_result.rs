//! What a window computes from the values of one key.

use super::keyed::CountAndSum;
use crate::protocol::Payload;

/// The result of a window for one key.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum WindowResult {
    /// A record of both numbers, which only a map, a union or a sink can read.
    #[default]
    CountAndSum,
    /// A pair of the key and the number of its values.
    Count,
    /// A pair of the key and the sum of its values.
    Sum,
    /// A pair of the key and its largest value.
    Max,
}

impl WindowResult {
    /// The content of a window with one value more. The largest value takes the place of the sum.
    #[inline]
    pub(super) fn add(self, old: Option<CountAndSum>, value: i64) -> CountAndSum {
        match old {
            Some(old) if self == WindowResult::Max => {
                CountAndSum { count: old.count + 1, sum: old.sum.max(value) }
            }
            _ => CountAndSum::with(old, value),
        }
    }

    /// The output of a window with this content.
    pub(super) fn output(self, key: u32, content: CountAndSum) -> Payload {
        match self {
            WindowResult::CountAndSum => content.record(),
            WindowResult::Count => Payload::Pair { key, value: content.count },
            WindowResult::Sum | WindowResult::Max => Payload::Pair { key, value: content.sum },
        }
    }

    /// The output of a window that has one value more than the one with the output `old`.
    pub(super) fn output_with(self, old: Option<&Payload>, key: u32, value: i64) -> Payload {
        if self == WindowResult::CountAndSum {
            return CountAndSum::record_with(old, value);
        }
        let old = old.and_then(Payload::value).map(|old| CountAndSum { count: old, sum: old });
        self.output(key, self.add(old, value))
    }
}
