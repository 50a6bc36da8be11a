//! The words for the values by which rows are compared, and for the limits on them.

use crate::format::quantity::{Quantity, Unit};
use crate::summary::measure::{Certainty, Extent};
use crate::words::{in_unit, percent, time};

/// A warning about a limit such as `network < 10`, whose number is read as ppm. Only for runs
/// without a history: the others count bytes.
pub fn bare_share_warning(limit: &str) -> Option<String> {
    let (name, number) = limit.split_at(limit.find(['<', '>', '='])?);
    let ppm: u64 = number.trim_start_matches(['<', '>', '=']).trim().parse().ok()?;
    (name.trim().split('.').next() == Some("network") && ppm > 0).then(|| {
        let share = ppm as f64 / 1e4;
        format!("warning: in \"{limit}\", {ppm} means {ppm} ppm, or {share} %; write {ppm}% for percent\n")
    })
}

/// A value with three digits. A time is rounded up, so that it never seems to meet a limit that it
/// misses.
pub fn rounded_up(quantity: Quantity, value: f64) -> String {
    match quantity.unit() {
        Unit::Nanoseconds => {
            let ns = value.ceil() as u64;
            let step = 10_u64.pow(ns.checked_ilog10().unwrap_or(0).saturating_sub(2));
            time(ns.div_ceil(step).saturating_mul(step) as f64)
        }
        Unit::Millionths => percent(value),
        unit => in_unit(unit, value),
    }
}

impl Extent {
    /// The worst value as text: "540 ms", "> 9 s", "never".
    pub fn worst_text(&self) -> String {
        let value = match self.certainty {
            Certainty::LowerBound => in_unit(self.quantity.unit(), self.worst),
            _ => rounded_up(self.quantity, self.worst),
        };
        match self.certainty {
            Certainty::Exact | Certainty::Partial => value,
            Certainty::LowerBound => format!("> {value}"),
            Certainty::Never => "never".to_owned(),
        }
    }
}
