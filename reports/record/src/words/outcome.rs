//! The outcome of a run: its outputs, compared with those of the reference run. The page, the
//! terminal, Markdown and JUnit all show it by the same signs.

use crate::format::quantity::Quantity;
use crate::format::record::{Fault, Guarantee, Record, Status, ValueClass};
use serde::Serialize;
use std::fmt;

/// The worst that any run of a row showed, in the words of the field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Delivery {
    /// No fault touched anything, so the run tested nothing.
    NoEffect,
    ExactlyOnce,
    AtLeastOnce,
    AtMostOnce,
    /// Some outputs were lost, others were duplicated.
    Neither,
    /// A run failed or lacks evidence, so its counts show no guarantee.
    Unproven,
}

/// The outcome of a run, or the worst of several.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Outcome {
    pub delivery: Delivery,
    /// Whether outputs had another value, or should not have been there at all.
    pub wrong: bool,
}

/// A sign with its words. The sign carries the meaning; a colour only repeats it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize)]
pub struct Badge {
    pub sign: char,
    pub words: &'static str,
    /// Its class in the page, and its colour.
    pub class: &'static str,
}

/// "= exactly once".
impl fmt::Display for Badge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.sign, self.words)
    }
}

const fn badge(sign: char, words: &'static str, class: &'static str) -> Badge {
    Badge { sign, words, class }
}

impl Delivery {
    pub fn badge(self) -> Badge {
        match self {
            Delivery::NoEffect => badge('○', "no fault had an effect", "none"),
            Delivery::ExactlyOnce => badge('=', "exactly once", "same"),
            Delivery::AtLeastOnce => badge('+', "at least once", "more"),
            Delivery::AtMostOnce => badge('−', "at most once", "fewer"),
            Delivery::Neither => badge('±', "loss and duplicates", "fewer"),
            Delivery::Unproven => badge('?', NO_GUARANTEE, "none"),
        }
    }
}

/// Stands in place of the observed guarantee of a run that lacks evidence.
pub const NO_GUARANTEE: &str = "no guarantee shown";

const WRONG: Badge = badge('≠', "wrong values", "wrong");
pub const UNEXPECTED: Badge = badge('≠', "unexpected outputs", "wrong");

impl Outcome {
    pub fn of(record: &Record) -> Outcome {
        let is_idle = |fault: &Fault| fault.met.is_empty();
        let planned = !record.faults.is_empty() || !record.unreached.is_empty();
        let inconclusive = record.status == Status::Inconclusive;
        let idle = (planned || inconclusive) && record.faults.iter().all(is_idle);
        let any = |quantity: Quantity| quantity.read(record).is_some_and(|n| n.at_least() > 0);
        let outcome = match record.counts.inputs {
            Some(_) => Outcome::shown(&record.shown_guarantee(), idle),
            None => Outcome::new(any, idle),
        };
        outcome.unless(record.is_unproven())
    }

    /// The outcome of runs whose inputs were counted, and showed this guarantee.
    pub(crate) fn shown(guarantee: &Guarantee, without_effect: bool) -> Outcome {
        let any = |quantity| match quantity {
            Quantity::Lost => guarantee.gap,
            Quantity::Duplicates => guarantee.duplicates,
            _ => guarantee.value != ValueClass::Same,
        };
        Outcome::new(any, without_effect)
    }

    /// This outcome, unless evidence for it is missing. Wrong values were seen in any case.
    pub(crate) fn unless(self, unproven: bool) -> Outcome {
        if unproven { Outcome { delivery: Delivery::Unproven, ..self } } else { self }
    }

    /// `any`: whether there is any output that was lost, duplicated or wrong.
    pub fn new(any: impl Fn(Quantity) -> bool, without_effect: bool) -> Outcome {
        let wrong = any(Quantity::Wrong) || any(Quantity::Unexpected);
        let delivery = match (any(Quantity::Lost), any(Quantity::Duplicates)) {
            (true, true) => Delivery::Neither,
            (true, false) => Delivery::AtMostOnce,
            (false, true) => Delivery::AtLeastOnce,
            (false, false) if !wrong && without_effect => Delivery::NoEffect,
            (false, false) => Delivery::ExactlyOnce,
        };
        Outcome { delivery, wrong }
    }

    /// The outcome that a guarantee allows.
    pub fn promised(guarantee: &Guarantee) -> Outcome {
        let delivery = match (guarantee.gap, guarantee.duplicates) {
            (false, false) => Delivery::ExactlyOnce,
            (false, true) => Delivery::AtLeastOnce,
            (true, false) => Delivery::AtMostOnce,
            (true, true) => Delivery::Neither,
        };
        Outcome { delivery, wrong: guarantee.value != ValueClass::Same }
    }

    /// One or two: lost outputs do not hide wrong values.
    pub fn badges(self) -> Vec<Badge> {
        let delivery = self.delivery.badge();
        match (self.wrong, self.delivery) {
            (false, _) => vec![delivery],
            (true, Delivery::ExactlyOnce | Delivery::NoEffect) => vec![WRONG],
            (true, _) => vec![delivery, WRONG],
        }
    }

    /// How bad it is, for the order of rows: wrong values, then lost outputs, then duplicates.
    pub fn harm(self) -> (bool, Delivery) {
        (self.wrong, self.delivery)
    }

    /// "− at most once, ≠ wrong values".
    pub fn signs_and_words(self) -> String {
        self.badges().iter().map(Badge::to_string).collect::<Vec<_>>().join(", ")
    }

    /// "at most once, wrong values".
    pub fn words(self) -> String {
        self.badges().iter().map(|badge| badge.words).collect::<Vec<_>>().join(", ")
    }
}
