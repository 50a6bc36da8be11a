//! The guarantee that all runs of a row have shown, or why they show none.

use crate::format::quantity::Quantity;
use crate::format::record::{Guarantee, Status, ValueClass};
use crate::summary::row::Row;
use crate::words::INCOMPLETE;
use crate::words::history::main_guarantees;
use crate::words::outcome::Delivery;

/// The guarantee that every run of a row showed. That of a stream job is no stronger than its strategy
/// claims for those runs.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Observed {
    /// Exactly, at least or at most once, with the right values.
    Delivery(Delivery),
    /// What the checkers of a history confirmed, and the allowed anomalies, in words.
    History(String),
}

/// Why a row is on no frontier, whatever its numbers are. The gravest reason comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Objection {
    /// A claimed guarantee or an expectation was violated.
    Broken,
    /// Runs are missing, and may be the worst.
    Incomplete,
    /// At least one run is inconclusive.
    Inconclusive,
    /// At least one run had no fault with an effect.
    Untested,
    /// Values or states were wrong, or outputs were both lost and duplicated.
    NoGuarantee,
    /// The strategy claims nothing for the faults of at least one run.
    NotCovered,
    /// The strategy is a deliberately wrong variant.
    Planted,
}

impl Observed {
    /// # Errors
    /// The reason why the runs of the row show no guarantee.
    pub fn of(row: &Row) -> Result<Observed, Objection> {
        let outcome = row.outcome();
        let is_wrong = outcome.wrong
            || outcome.delivery == Delivery::Neither
            || row.shown.value != ValueClass::Same
            || !row.shown.state_same
            || !row.shown.settles;
        let is_only_rescaled = row[Quantity::FaultsStruck].total + u128::from(row.unreached) == 0
            && row[Quantity::RunningAgain].above_zero == row.runs;
        if row.verdict() == Status::Broken {
            Err(Objection::Broken)
        } else if row.lacks_runs {
            Err(Objection::Incomplete)
        } else if row.count(Status::Inconclusive) > 0 || row.is_unproven() {
            Err(Objection::Inconclusive)
        } else if row[Quantity::FaultsMet].above_zero < row.trials() && !is_only_rescaled {
            Err(Objection::Untested)
        } else if is_wrong && row.history.is_none() {
            Err(Objection::NoGuarantee)
        } else if row.count(Status::NotCovered) > 0 {
            Err(Objection::NotCovered)
        } else if row.planted.is_some() {
            Err(Objection::Planted)
        } else if row.application().is_some() {
            // Outputs whose claims allow different harms have no guarantee in common.
            let common = (!is_wrong).then_some(Observed::Delivery(outcome.delivery));
            Ok(common.unwrap_or_else(|| Observed::History(row.observed_words())))
        } else if let Some(runs) = &row.history {
            let mut words = main_guarantees(runs.measured()).join(", ");
            if !runs.anomalies.is_empty() {
                words += &format!("; allowed: {}", row.observed_words());
            }
            Ok(Observed::History(words))
        } else if let Some(claimed) = row.claimed.filter(|_| !row.is_of_service()) {
            // A fault between two closes of a window repeats nothing, and that is luck.
            let loses = claimed.gap || outcome.delivery == Delivery::AtMostOnce;
            match (loses, claimed.duplicates || outcome.delivery == Delivery::AtLeastOnce) {
                (true, true) => Err(Objection::NoGuarantee),
                (true, false) => Ok(Observed::Delivery(Delivery::AtMostOnce)),
                (false, true) => Ok(Observed::Delivery(Delivery::AtLeastOnce)),
                (false, false) => Ok(Observed::Delivery(outcome.delivery)),
            }
        } else {
            Ok(Observed::Delivery(outcome.delivery))
        }
    }

    /// Whether the runs of a stream job did less harm than its strategy allows itself.
    pub fn is_lucky(row: &Row) -> bool {
        let delivery = row.outcome().delivery;
        let allows_more = |claimed: Guarantee| {
            (claimed.gap && matches!(delivery, Delivery::ExactlyOnce | Delivery::AtLeastOnce))
                || (claimed.duplicates
                    && matches!(delivery, Delivery::ExactlyOnce | Delivery::AtMostOnce))
        };
        row.history.is_none() && !row.is_of_service() && row.claimed.is_some_and(allows_more)
    }

    /// Whether this guarantee is at least as strong as `other`.
    pub fn implies(&self, other: &Observed) -> bool {
        let exactly_once = Observed::Delivery(Delivery::ExactlyOnce);
        self == other || (*self == exactly_once && matches!(other, Observed::Delivery(_)))
    }
}

impl Objection {
    pub fn words(self) -> &'static str {
        match self {
            Objection::Broken => "broken",
            Objection::Incomplete => INCOMPLETE,
            Objection::Inconclusive => "inconclusive",
            Objection::Untested => "not tested by a fault",
            Objection::NoGuarantee => "no guarantee",
            Objection::NotCovered => "not covered",
            Objection::Planted => "planted bug",
        }
    }
}

impl Observed {
    pub fn words(&self) -> &str {
        match self {
            Observed::Delivery(delivery) => delivery.badge().words,
            Observed::History(words) => words,
        }
    }
}
