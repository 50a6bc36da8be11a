//! Typed expectations for [`ServiceScenario::expect`](crate::ServiceScenario::expect).

use super::values::{Keys, duration, string};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Status, ValueClass};
use aftermath_scenario::config::DeliveryWord;
use std::ops::RangeInclusive;
use std::time::Duration;

/// Expectations that the runs of a case must meet in addition to the claimed guarantee.
///
/// ```
/// # use aftermath_sim as aftermath;
/// use aftermath::builder::{Expect, Quantity};
/// use std::time::Duration;
///
/// let expect = Expect::default()
///     .each(Quantity::Refused, 0..=0)
///     .max(Quantity::Stopped, Duration::ZERO..=Duration::from_secs(1));
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Expect(pub(super) Keys);

impl Expect {
    /// Bounds a quantity in each run.
    pub fn each<T: Amount>(self, quantity: Quantity, range: RangeInclusive<T>) -> Expect {
        self.bound("", quantity, &range)
    }

    /// Bounds a quantity's mean over all runs.
    pub fn mean<T: Amount>(self, quantity: Quantity, range: RangeInclusive<T>) -> Expect {
        self.bound("mean.", quantity, &range)
    }

    /// Bounds a quantity's minimum over all runs.
    pub fn min<T: Amount>(self, quantity: Quantity, range: RangeInclusive<T>) -> Expect {
        self.bound("min.", quantity, &range)
    }

    /// Bounds a quantity's maximum over all runs.
    pub fn max<T: Amount>(self, quantity: Quantity, range: RangeInclusive<T>) -> Expect {
        self.bound("max.", quantity, &range)
    }

    /// Expects this status of each run; the default is held.
    pub fn status(self, status: Status) -> Expect {
        let name = aftermath_record::words::status(status).replace(' ', "-");
        Expect(self.0.with("status", string(&name)))
    }

    /// Expects lost outputs, duplicates, both or neither, over all runs together.
    pub fn delivery(self, delivery: DeliveryWord) -> Expect {
        let name = match delivery {
            DeliveryWord::None => "none",
            DeliveryWord::Gap => "gap",
            DeliveryWord::Duplicates => "duplicates",
            DeliveryWord::Both => "both",
        };
        Expect(self.0.with("delivery", string(name)))
    }

    /// Expects this class of output values in the worst run.
    pub fn value(self, value: ValueClass) -> Expect {
        let name = match value {
            ValueClass::Same => "same",
            ValueClass::Converges => "converges",
            ValueClass::Diverges => "diverges",
        };
        Expect(self.0.with("value", string(name)))
    }

    /// Each run must show the claimed guarantee, and no stronger one.
    pub fn observed_exactly(self) -> Expect {
        Expect(self.0.with("observed", string("exactly")))
    }

    /// Adds expectations for one variant.
    pub fn under(self, variant: &str, expect: Expect) -> Expect {
        let mut keys = self.0;
        keys.extend(expect.0.below(&string(variant)));
        Expect(keys)
    }

    fn bound<T: Amount>(self, over: &str, quantity: Quantity, range: &RangeInclusive<T>) -> Expect {
        let bound =
            Keys::default().with("min", range.start().toml()).with("max", range.end().toml());
        Expect(self.0.with(&format!("{over}{}", quantity.name()), bound.inline()))
    }
}

/// The bound of a quantity: a `Duration` for times, and a `u64` for all others.
pub trait Amount {
    #[doc(hidden)]
    fn toml(&self) -> String;
}

impl Amount for u64 {
    fn toml(&self) -> String {
        // Integers of TOML are signed.
        i64::try_from(*self).unwrap_or(i64::MAX).to_string()
    }
}

impl Amount for Duration {
    fn toml(&self) -> String {
        duration(*self)
    }
}
