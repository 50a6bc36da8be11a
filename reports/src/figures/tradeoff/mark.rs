//! How a point shows its observed guarantee: by a sign, by words, and by a frame around its marker.

use crate::scene::{Colour, Rect, Scene};
use crate::style::{self, MARKER, OCHRE, RED, SOFT, TEAL};
use aftermath_record::frontier::{Objection, Observed, Point};
use aftermath_record::measure::Certainty;
use aftermath_record::outcome::Delivery;
use aftermath_record::quantity::Quantity;

pub(super) const UNBOUNDED: &str = "unbounded memory";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Mark {
    Broken,
    /// Outputs were lost or wrong.
    Harm,
    /// The runs are no evidence for a guarantee.
    Unproven,
    /// Outputs were duplicated, or a history has another anomaly that is allowed.
    Anomaly,
    Clean,
}

impl Mark {
    pub fn of(point: &Point<'_>) -> Mark {
        let row = point.row;
        let has_anomaly = row.history.as_ref().is_some_and(|runs| !runs.anomalies.is_empty());
        match point.observed {
            Err(Objection::Broken) => Mark::Broken,
            Err(Objection::NoGuarantee) => Mark::Harm,
            Err(_) => Mark::Unproven,
            Ok(_) if row[Quantity::Lost].above_zero > 0 => Mark::Harm,
            Ok(_) if row[Quantity::Duplicates].above_zero > 0 || has_anomaly => Mark::Anomaly,
            Ok(_) if !point.is_comparable => Mark::Unproven,
            Ok(_)
                if [point.x, point.y]
                    .iter()
                    .any(|extent| extent.certainty == Certainty::Partial) =>
            {
                Mark::Unproven
            }
            Ok(_) => Mark::Clean,
        }
    }

    pub fn colour(self) -> Colour {
        match self {
            Mark::Broken | Mark::Harm => RED,
            Mark::Unproven => SOFT,
            Mark::Anomaly => OCHRE,
            Mark::Clean => TEAL,
        }
    }

    /// Draws the marker of a series with this mark; returns the area that it covers.
    pub fn draw(self, scene: &mut Scene, at: (i32, i32), series: usize) -> Rect {
        style::marker(scene, at, series, self == Mark::Unproven);
        let reach = if matches!(self, Mark::Clean | Mark::Unproven) { MARKER } else { MARKER + 4 };
        let area = Rect(at.0 - reach, at.1 - reach, at.0 + reach, at.1 + reach);
        match self {
            Mark::Broken => scene.cross(at, reach - 1, RED, 2),
            Mark::Harm => {
                scene.circle(at, reach, RED, false);
                scene.circle(at, reach - 1, RED, false);
            }
            Mark::Anomaly => scene.outline(area, OCHRE),
            Mark::Unproven | Mark::Clean => {}
        }
        area
    }
}

/// The observed guarantee of a point with its sign: "= exactly once", "? inconclusive".
pub(super) fn guarantee(point: &Point<'_>) -> String {
    let (row, outcome) = (point.row, point.row.outcome());
    let unbounded = row.observed.memory_bounded == Some(false);
    let is_harmless = !outcome.wrong && outcome.delivery == Delivery::ExactlyOnce;
    match &point.observed {
        Ok(Observed::Delivery(delivery)) if unbounded => {
            format!("{}; {UNBOUNDED}", delivery.badge())
        }
        Ok(Observed::Delivery(delivery)) => delivery.badge().to_string(),
        Ok(Observed::History(words)) => match Mark::of(point) {
            Mark::Clean | Mark::Unproven => format!("= {words}"),
            Mark::Harm => format!("− {words}"),
            _ => format!("+ {words}"),
        },
        Err(Objection::Broken) => format!("× broken, observed: {}", row.observed_words()),
        Err(Objection::NoGuarantee) if outcome.wrong || outcome.delivery == Delivery::Neither => {
            outcome.signs_and_words()
        }
        Err(Objection::NoGuarantee) => format!("≠ {}", row.observed_words()),
        Err(objection @ (Objection::NotCovered | Objection::Planted)) if !is_harmless => {
            format!("? {}: {}", objection.words(), row.observed_words())
        }
        Err(objection) => format!("? {}", objection.words()),
    }
}

/// What went wrong at a point, and how much: "loses data" and "805 lost, 13,010 wrong". `None` if
/// nothing did.
pub(super) fn harm(point: &Point<'_>) -> Option<(&'static str, String)> {
    let row = point.row;
    let counts = [Quantity::Lost, Quantity::Wrong, Quantity::Unexpected].into_iter();
    let counts =
        counts.filter_map(|harm| Some(format!("{} {}", row.mean_of_harmed(harm)?.0, harm.name())));
    let counts = counts.collect::<Vec<_>>().join(", ");
    match Mark::of(point) {
        Mark::Broken => Some(("is broken", counts)),
        _ if row[Quantity::Lost].above_zero > 0 => Some(("loses data", counts)),
        _ => (!counts.is_empty()).then_some(("corrupts data", counts)),
    }
}
