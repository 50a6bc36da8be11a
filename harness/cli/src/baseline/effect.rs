//! Whether a changed value of a run is better or worse, and whether that fails a check.
//!
//! A change counts as an improvement only with evidence. Whatever cannot be compared fails like a
//! regression.

use super::nature::Nature;
use super::tolerance::{Tolerance, is_tolerated};
use super::value::{Value, unmentioned};
use super::verdict::{self, read_guarantee};
use aftermath_record::quantity::Number::{Exactly, MoreThan};
use aftermath_record::record::Status;
use aftermath_record::row::worse;

/// What fails a check, beside broken cases and exceeded budgets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FailOn {
    Change,
    Regression,
    /// Nothing else.
    Budget,
}

impl FailOn {
    pub const ALL: [(&str, FailOn); 3] = [
        ("change", FailOn::Change),
        ("regression", FailOn::Regression),
        ("budget", FailOn::Budget),
    ];

    pub fn fails(self, effect: Effect) -> bool {
        match self {
            _ if effect == Effect::Saturated => false,
            FailOn::Change => effect > Effect::Tolerated,
            FailOn::Regression => effect > Effect::Better,
            FailOn::Budget => false,
        }
    }
}

/// What a change amounts to, from the mildest on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Effect {
    /// No stored number differs: a different hash, or a new quantity.
    Note,
    Tolerated,
    /// A change of a quantity that follows from others, or of a time by one poll.
    Derived,
    Better,
    /// A time of a saturated job, which noise alone may have changed. The check is inconclusive.
    Saturated,
    /// There is no better direction, or a value is missing or only a bound.
    Unclear,
    Worse,
}

impl Effect {
    /// That of a value of one run that differs from the baseline.
    pub fn of(name: &str, old: &Value, new: &Value, tolerances: &[Tolerance]) -> Effect {
        if let (Value::Text(old), Value::Text(new)) = (old, new) {
            return if name == "status" { of_status(old, new) } else { of_guarantee(old, new) };
        }
        let number = |value: &Value| match value {
            Value::Nothing => unmentioned(name).number(),
            value => value.number(),
        };
        let nature = Nature::of(name);
        let is_less_better = matches!(nature, Nature::Harm | Nature::Cost);
        let better_if = |is_better| if is_better { Effect::Better } else { Effect::Worse };
        match (number(old), number(new)) {
            (Some(Exactly(old)), Some(Exactly(new))) => match nature {
                _ if old == new || is_tolerated(tolerances, name, old, new) => Effect::Tolerated,
                Nature::Harm | Nature::Cost => better_if(new < old),
                Nature::Benefit => better_if(new > old),
                // A tolerance for it asks that it be judged.
                Nature::Derived if !tolerances.iter().any(|it| it.is_about(name)) => {
                    Effect::Derived
                }
                Nature::Derived | Nature::Scope | Nature::Neutral => Effect::Unclear,
            },
            (Some(MoreThan(old)), Some(Exactly(new))) if is_less_better && new <= old => {
                Effect::Better
            }
            (Some(Exactly(old)), Some(MoreThan(new))) if is_less_better && new >= old => {
                Effect::Worse
            }
            _ => Effect::Unclear,
        }
    }

    pub fn words(self) -> &'static str {
        match self {
            Effect::Note | Effect::Derived => "changed",
            Effect::Tolerated => "within tolerance",
            Effect::Saturated => "inconclusive",
            Effect::Better => "better",
            Effect::Unclear => "not comparable",
            Effect::Worse => "worse",
        }
    }
}

fn of_status(old: &str, new: &str) -> Effect {
    let [held, broken] = [Status::Held, Status::Broken].map(verdict::status);
    if new == held {
        Effect::Better
    } else if old == held || new == broken {
        Effect::Worse
    } else {
        Effect::Unclear
    }
}

/// A guarantee is better only if it is weaker in no respect.
fn of_guarantee(old: &str, new: &str) -> Effect {
    match (read_guarantee(old), read_guarantee(new)) {
        (Some(old), Some(new)) if worse(old, new) == old => Effect::Better,
        (Some(_), _) => Effect::Worse,
        (None, _) => Effect::Unclear,
    }
}
