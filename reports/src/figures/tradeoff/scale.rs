//! An axis of a trade-off figure: its unit, its title, and the scale that separates the points.

use crate::axis::Axis;
use aftermath_record::measure::{Certainty, Extent, byte_rate, title};
use aftermath_record::quantity::{Quantity, Unit};
use aftermath_record::words::amount;

/// Values are told apart if this share of the axis is between them.
const APART: f64 = 0.04;
const BYTE_UNITS: [(f64, &str); 4] = [(1e12, "TB"), (1e9, "GB"), (1e6, "MB"), (1e3, "kB")];

pub(super) struct Scale {
    /// From the quantity's unit to the one that is shown.
    pub factor: f64,
    pub axis: Axis,
    pub title: String,
    pub has_never: bool,
}

impl Scale {
    pub fn of(quantity: Quantity, extents: &[Extent]) -> Scale {
        let finite = extents.iter().filter(|extent| extent.certainty != Certainty::Never);
        let values: Vec<f64> = finite.map(|extent| extent.worst).collect();
        let (factor, unit) = unit(quantity, values.iter().copied().fold(0.0, f64::max));
        let mut axis = separating(values.iter().map(|value| value * factor).collect());
        // The label of a tick at an end would reach beyond the plot.
        let is_inside = |tick: &f64| (4..=96).contains(&axis.pixel(*tick, 0, 100));
        axis.ticks = axis.ticks.iter().copied().filter(is_inside).collect();
        let when = match quantity {
            Quantity::LagMean | Quantity::LagP99 | Quantity::LagMax => " without faults",
            Quantity::LatencyP50 | Quantity::LatencyP99 => " before the first fault",
            _ => "",
        };
        let comma = if unit.is_empty() { "" } else { ", " };
        let title = format!("{}{when}{comma}{unit}{}", title(quantity), axis.remark());
        Scale { factor, axis, title, has_never: values.len() < extents.len() }
    }
}

/// The factor to the unit in which values up to `most` are shown, and its name.
fn unit(quantity: Quantity, most: f64) -> (f64, &'static str) {
    let plain = quantity.unit().shown(1.0);
    let multiple = BYTE_UNITS.into_iter().find(|(bytes, _)| is_bytes(quantity) && most >= *bytes);
    match (quantity.unit(), multiple) {
        (_, Some((bytes, name))) => (1.0 / bytes, name),
        _ if quantity == Quantity::BytesPerHopPpm => (plain, "% of the data"),
        (Unit::Nanoseconds, _) if most >= 1e9 => (1e-9, "s"),
        (Unit::Nanoseconds, _) => (plain, "ms"),
        (Unit::Millionths, _) => (plain, "%"),
        _ if most * plain >= 1e6 => (plain / 1e6, "millions"),
        _ => (plain, ""),
    }
}

fn is_bytes(quantity: Quantity) -> bool {
    matches!(
        quantity,
        Quantity::SavedBytes
            | Quantity::BytesPerWrite
            | Quantity::BytesPerInput
            | Quantity::CheckpointBytes
            | Quantity::DedupBytes
            | Quantity::SinkIdsBytes
    )
}

/// A value with its unit, of which `plain` is the usual text. Times and shares have theirs already.
pub(crate) fn with_unit(quantity: Quantity, value: f64, plain: String) -> String {
    match BYTE_UNITS.into_iter().find(|(bytes, _)| value >= *bytes) {
        Some((bytes, name)) if is_bytes(quantity) => {
            let bound = if plain.starts_with('>') { "> " } else { "" };
            format!("{bound}{} {name}", amount(value / bytes))
        }
        _ if quantity == Quantity::OverheadBytesPerS => byte_rate(value),
        _ if is_bytes(quantity) => plain + " bytes",
        _ if quantity == Quantity::RetainedMax => plain + " tuples",
        _ => plain,
    }
}

/// The worst value of an extent, with its unit.
pub(crate) fn worst(extent: Extent) -> String {
    with_unit(extent.quantity, extent.worst, extent.worst_text())
}

/// A linear axis, unless a logarithmic one tells half as many values again apart. That has at most
/// four decades, and is linear below them, so that a value near zero does not squeeze the others.
fn separating(mut values: Vec<f64>) -> Axis {
    values.sort_by(f64::total_cmp);
    let (Some(&least), Some(&most)) = (values.first(), values.last()) else {
        return Axis::new(&[]);
    };
    if most <= 0.0 {
        return Axis::new(&[]);
    }
    if least > most / 2.0 && least < most {
        let pad = (0.2 * (most - least)).max(0.01 * most);
        return Axis::over(least - pad, most + pad);
    }
    let linear = Axis::over(-0.06 * most, 1.12 * most);
    let decade = most.log10().floor() as i32;
    let logarithmic = [3, 2].map(|below| Axis::log_from(&values, 10_f64.powi(decade - below)));
    let best = logarithmic.into_iter().max_by_key(|axis| told_apart(axis, &values));
    let gains = |axis: &Axis| 2 * told_apart(axis, &values) >= 3 * told_apart(&linear, &values);
    best.filter(gains).unwrap_or(linear)
}

/// The number of places that these sorted values visibly take.
fn told_apart(axis: &Axis, values: &[f64]) -> usize {
    let step = APART * (axis.range.1 - axis.range.0);
    let mut places: Vec<f64> = values.iter().map(|value| axis.position(*value)).collect();
    places.dedup_by(|next, kept| *next - *kept < step);
    places.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scale_separates_the_values() {
        let even = separating(vec![0.0001, 16.0, 33.0, 65.0, 100.0, 150.0]);
        assert_eq!((even.remark().as_str(), even.ticks), ("", vec![0.0, 50.0, 100.0, 150.0]));
        let with_outlier = separating(vec![0.0001, 10.0, 30.0, 100.0, 3074.0]);
        assert_eq!(with_outlier.ticks, [0.0, 10.0, 100.0, 1000.0]);
        let close = separating(vec![60.1, 61.0, 62.0]);
        assert!(close.pixel(61.0, 0, 100) - close.pixel(60.1, 0, 100) > 25, "{close:?}");
    }
}
