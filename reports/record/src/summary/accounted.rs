//! The counts that results show for runs with an account of their inputs.
//!
//! `lost`, `wrong` and `unexpected` compare outputs with the reference run. If a count forgets 500
//! inputs, all its later totals differ, but the result to show is "500 inputs missing". Likewise a
//! window of processing time that only the reference run has is no loss. Limits and stored files use
//! the plain comparison, and tables and sentences use these numbers.

use crate::format::quantity::{Number, Quantity};
use crate::format::reading::Reading;
use crate::format::record::Record;
use crate::summary::spread::Spread;

/// The quantities that an account decides.
const ACCOUNTED: [Quantity; 5] = [
    Quantity::InputsMissing,
    Quantity::InputsRepeated,
    Quantity::Lost,
    Quantity::Wrong,
    Quantity::Unexpected,
];

/// The sums of [`ACCOUNTED`] over the runs of a row.
#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct AccountedCounts {
    spreads: [Spread; ACCOUNTED.len()],
    /// Whether more inputs may be missing or repeated than some run could count.
    pub is_partial: bool,
}

impl AccountedCounts {
    pub fn add(&mut self, record: &Record) {
        self.is_partial |= record.counts.inputs.is_some_and(|account| account.is_partial);
        for (spread, quantity) in self.spreads.iter_mut().zip(ACCOUNTED) {
            let reading = match by_account(quantity, record) {
                Some(count) => Reading::Measured(Number::Exactly(count)),
                None => Reading::of(quantity, record),
            };
            spread.add_reading(reading, record.weight_ppm());
        }
    }

    /// `None` for a quantity that no account decides.
    pub fn get(&self, quantity: Quantity) -> Option<&Spread> {
        ACCOUNTED.iter().position(|known| *known == quantity).map(|at| &self.spreads[at])
    }
}

/// A count by the account of a run; `None` if the comparison of outputs stands.
fn by_account(quantity: Quantity, record: &Record) -> Option<u64> {
    let account = record.counts.inputs?;
    match quantity {
        Quantity::InputsMissing => Some(account.missing),
        Quantity::InputsRepeated => Some(account.repeated),
        Quantity::Lost => Some(record.counts.shown_lost(record.observed)),
        // The unexplained outputs include the unexpected ones.
        Quantity::Wrong => Some(account.unexplained),
        Quantity::Unexpected => Some(0),
        _ => None,
    }
}
