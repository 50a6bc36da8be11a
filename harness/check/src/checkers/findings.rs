//! Collects violations and doubts, and turns them into a verdict.

use crate::model::Rules;
use crate::verdict::{Anomaly, AnomalyKind, Verdict};
use std::collections::BTreeMap;
use std::fmt::Display;

/// The most examples in the text of an anomaly.
const EXAMPLES: usize = 5;

/// A violation, with the words that follow its count.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Violation {
    pub kind: AnomalyKind,
    pub one: &'static str,
    pub many: &'static str,
}

struct Cases {
    count: u64,
    examples: Vec<String>,
    has_more: bool,
    witness: Vec<usize>,
}

#[derive(Default)]
pub(super) struct Findings {
    cases: BTreeMap<Violation, Cases>,
    doubt: Option<String>,
    is_incomplete: bool,
}

impl Findings {
    /// Records `count` cases. The witness of the first call is kept.
    pub fn add(&mut self, what: Violation, count: u64, example: impl Display, witness: &[usize]) {
        let cases = self.cases.entry(what).or_insert_with(|| Cases {
            count: 0,
            examples: Vec::new(),
            has_more: false,
            witness: witness.to_vec(),
        });
        cases.count = cases.count.saturating_add(count);
        if cases.examples.len() < EXAMPLES {
            cases.examples.push(example.to_string());
        } else {
            cases.has_more = true;
        }
    }

    /// Records why the history cannot be called valid. The first reason is kept.
    pub fn doubt(&mut self, reason: String) {
        self.doubt.get_or_insert(reason);
    }

    /// Records a doubt that another final read could remove.
    pub fn incomplete(&mut self, reason: String) {
        self.is_incomplete = true;
        self.doubt(reason);
    }

    pub fn is_incomplete(&self) -> bool {
        self.is_incomplete
    }

    pub fn has(&self, kind: AnomalyKind) -> bool {
        self.cases.keys().any(|violation| violation.kind == kind)
    }

    /// The verdict, and the anomalies that `rules` allow.
    pub fn conclude(self, rules: Rules) -> (Verdict, Vec<Anomaly>) {
        let mut anomalies: Vec<Anomaly> = Vec::new();
        for (Violation { kind, one, many }, cases) in self.cases {
            let Cases { count, examples, has_more, witness } = cases;
            let words = if count == 1 { one } else { many };
            let more = if has_more { ", …" } else { "" };
            let text = format!("{count} {words}: {}{more}", examples.join(", "));
            match anomalies.last_mut().filter(|last| last.kind == kind) {
                Some(last) => {
                    last.count = last.count.saturating_add(count);
                    last.text += &format!("; {text}");
                }
                None => anomalies.push(Anomaly { kind, count, text, witness }),
            }
        }
        let (allowed, forbidden): (Vec<_>, Vec<_>) =
            anomalies.into_iter().partition(|anomaly| match anomaly.kind {
                AnomalyKind::Lost => rules.may_lose,
                AnomalyKind::Duplicated => rules.may_duplicate,
                AnomalyKind::Reordered => rules.may_reorder,
                _ => false,
            });
        let verdict = if forbidden.is_empty() {
            self.doubt.map_or(Verdict::Valid, Verdict::Undecided)
        } else {
            Verdict::Invalid(forbidden)
        };
        (verdict, allowed)
    }
}

pub(super) const LOST: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "acknowledged write was lost",
    many: "acknowledged writes were lost",
};

pub(super) const STALE: Violation =
    Violation { kind: AnomalyKind::Stale, one: "read was stale", many: "reads were stale" };

pub(super) const UNEXPECTED: Violation = Violation {
    kind: AnomalyKind::Unexpected,
    one: "value appeared although its write failed or had not been invoked",
    many: "values appeared although their writes failed or had not been invoked",
};

pub(super) const DUPLICATED: Violation = Violation {
    kind: AnomalyKind::Duplicated,
    one: "duplicate appeared",
    many: "duplicates appeared",
};
