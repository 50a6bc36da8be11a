//! What a reader must know about a point beside its place, in words: a guarantee that differs from
//! that of its panel, and why it is never picked.

use crate::scene::Colour;
use crate::style::{OCHRE, RED, SOFT, TEAL};
use aftermath_record::frontier::{Drift, Objection, Observed, Point};
use aftermath_record::measure::{Certainty, title};
use aftermath_record::outcome::Delivery;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::Status;
use aftermath_record::row::Row;
use std::cmp::Reverse;
use std::collections::BTreeMap;

pub(super) type Remark = (String, Colour);

pub(super) const UNBOUNDED: &str = "unbounded memory";

/// The guarantee that most of these points have; of equally common ones, the strongest.
pub(super) fn usual<'a>(points: impl Iterator<Item = &'a Point<'a>>) -> Option<&'a Observed> {
    let mut counts: BTreeMap<&Observed, usize> = BTreeMap::new();
    for observed in points.filter_map(|point| point.observed.as_ref().ok()) {
        *counts.entry(observed).or_default() += 1;
    }
    counts.into_iter().min_by_key(|(_, count)| Reverse(*count)).map(|(observed, _)| observed)
}

/// A guarantee in the colour that its badge has.
pub(super) fn guarantee(observed: &Observed) -> Remark {
    let colour = match observed {
        Observed::Delivery(Delivery::ExactlyOnce) => TEAL,
        Observed::Delivery(Delivery::AtLeastOnce) => OCHRE,
        Observed::Delivery(_) => RED,
        Observed::History(_) => SOFT,
    };
    (observed.words().to_owned(), colour)
}

/// The remarks about a point in a panel whose points have the `usual` guarantee.
pub(super) fn of(point: &Point<'_>, usual: Option<&Observed>) -> Vec<Remark> {
    let row = point.row;
    let mut remarks = Vec::new();
    match &point.observed {
        Ok(observed) if Some(observed) == usual => {}
        Ok(observed) => remarks.push(guarantee(observed)),
        Err(Objection::NoGuarantee) if harms(row).is_empty() => {
            remarks.push((row.observed_words(), RED));
        }
        Err(Objection::NoGuarantee) => {}
        Err(Objection::Broken) => remarks.push(("broken".to_owned(), RED)),
        Err(objection) => remarks.push((objection.words().to_owned(), SOFT)),
    }
    remarks.extend(harms(row).into_iter().map(|harm| (harm.to_owned(), RED)));
    let mut doubts = Vec::new();
    if !point.is_comparable && point.observed != Err(Objection::Untested) {
        doubts.push("other job, load or faults".to_owned());
    }
    let mut grows = false;
    for extent in [point.x, point.y] {
        let name = title(extent.quantity);
        let drift = Drift::of(row, extent.quantity);
        grows |= drift == Some(Drift::Grows);
        doubts.extend(drift.map(|drift| drift.words(extent.quantity)));
        match extent.certainty {
            Certainty::LowerBound => doubts.push(format!("{name} {}", extent.worst_text())),
            Certainty::Partial => doubts.push(format!("{name} only partly measured")),
            Certainty::Exact | Certainty::Never => {}
        }
    }
    if row.conditions.unbounded_memory && !grows {
        doubts.push(UNBOUNDED.to_owned());
    }
    doubts.dedup();
    remarks.extend(doubts.into_iter().map(|doubt| (doubt, SOFT)));
    remarks
}

fn harms(row: &Row) -> Vec<&'static str> {
    let harms = [
        (Quantity::InputsMissing, "loses data"),
        (Quantity::Lost, "loses data"),
        (Quantity::InputsRepeated, "counts inputs twice"),
        (Quantity::Wrong, "wrong values"),
        (Quantity::Unexpected, "unexpected outputs"),
    ];
    let occurred = harms.into_iter().filter(|(quantity, _)| row.reported(*quantity).above_zero > 0);
    let mut harms: Vec<&str> = occurred.map(|(_, words)| words).collect();
    harms.dedup();
    // A broken point has no guarantee that would name its duplicates.
    let is_broken_application = row.application().is_some() && row.verdict() == Status::Broken;
    if is_broken_application && row[Quantity::Duplicates].above_zero > 0 {
        harms.push("duplicates");
    }
    harms
}
