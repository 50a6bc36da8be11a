//! The grounds of a verdict as values. `reasons` says the same to people, in words that may change
//! and that quote the system under test, so no program may decide by them.

use crate::format::checker::Checker;
use serde::{Deserialize, Serialize};
use std::fmt;

/// Why a run is not held, as far as `unproven` and `checks` do not say it.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Grounds {
    /// What the checkers found in a broken run, each kind once.
    pub violations: Vec<Violation>,
    /// Whether the run or its reference run was ended early, so that its numbers are partial.
    pub cut_short: bool,
    /// Whether the run or its reference run differs between two worlds.
    pub worlds_differ: bool,
}

/// A kind of violation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Violation {
    /// The checker that found it.
    pub checker: Checker,
    /// The property of the claimed guarantee that is broken, or that no fault explains; `None` for
    /// an invariant, an anomaly of a history or an error in the reference run.
    pub property: Option<Property>,
}

/// A property of a guarantee.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Property {
    Settles,
    Gap,
    Duplicates,
    Value,
    State,
    Memory,
}

impl Property {
    /// The property that a checker of outputs or state checks.
    pub fn checked_by(checker: Checker) -> Option<Property> {
        match checker {
            Checker::Stuck => Some(Property::Settles),
            Checker::Lost => Some(Property::Gap),
            Checker::Duplicate => Some(Property::Duplicates),
            Checker::WrongValue | Checker::Unexpected => Some(Property::Value),
            Checker::State => Some(Property::State),
            Checker::Memory => Some(Property::Memory),
            _ => None,
        }
    }
}

/// The name in records and signatures.
impl fmt::Display for Property {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Property::Settles => "settles",
            Property::Gap => "gap",
            Property::Duplicates => "duplicates",
            Property::Value => "value",
            Property::State => "state",
            Property::Memory => "memory",
        })
    }
}

impl Grounds {
    /// Whether this checker found a violation.
    pub fn has_violation(&self, checker: Checker) -> bool {
        self.violations.iter().any(|violation| violation.checker == checker)
    }

    /// Reads the reasons of a record that predates this field. The texts are those of the releases
    /// up to f5b96282, and must not follow later changes of wording. Violations that `claimed` and
    /// `observed` show are left out.
    pub(crate) fn of_old_reasons(reasons: &[String]) -> Grounds {
        const STOPS: [&str; 2] = ["the run was stopped at", "the reference run was stopped at"];
        let violation = |reason: &String| {
            let (checker, property) = match reason.split_once(':')?.0 {
                "unexplained gap" => (Checker::Lost, Some(Property::Gap)),
                "unexplained duplicates" => (Checker::Duplicate, Some(Property::Duplicates)),
                "unexplained value" => (Checker::WrongValue, Some(Property::Value)),
                name => (Checker::UNEXCUSED.into_iter().find(|known| known.name() == name)?, None),
            };
            Some(Violation { checker, property })
        };
        let is_stop = |reason: &String| STOPS.iter().any(|start| reason.starts_with(start));
        let mut violations: Vec<Violation> = reasons.iter().filter_map(violation).collect();
        violations.dedup();
        Grounds {
            violations,
            cut_short: reasons.iter().any(is_stop),
            worlds_differ: reasons.iter().any(|reason| reason == "the two worlds differ"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::{files, load};
    use crate::sample;

    const OLD_REASONS: [&str; 5] = [
        "pair: count/0",
        "unexplained gap: no injected fault explains 3 lost outputs, starting with the input at 1 s",
        "outside the fault model: leader: count/0; observed: exactly once",
        "the reference run was stopped at 0.500 s: it needs more than 1 MB",
        "the two worlds differ",
    ];

    /// The grounds of a record with those reasons, after writing and reading it.
    fn reloaded(mut record: crate::format::record::Record, grounds: Option<Grounds>) -> Grounds {
        record.reasons = OLD_REASONS.map(String::from).to_vec();
        record.grounds = grounds;
        load::record(files::jsonl(&[record]).trim()).unwrap().grounds()
    }

    #[test]
    fn only_a_record_without_grounds_is_read_by_its_reasons() {
        let record = sample::record("s", "c", "a", 1);
        let violations = vec![
            Violation { checker: Checker::Pair, property: None },
            Violation { checker: Checker::Lost, property: Some(Property::Gap) },
        ];
        let old = Grounds { violations, cut_short: true, worlds_differ: true };
        assert_eq!(reloaded(record.clone(), None), old);
        assert_eq!(reloaded(record, Some(Grounds::default())), Grounds::default());
    }

    #[test]
    fn the_text_of_a_custom_checker_is_not_read_in_an_old_record_either() {
        assert_eq!(reloaded(sample::cluster("s", "c", 1), None), Grounds::default());
    }
}
