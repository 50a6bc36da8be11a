//! Collects violations and doubts, and turns them into a verdict.

use crate::verdict::{Anomaly, AnomalyKind, Dependency, Explained, Report, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// The most examples in the text of an anomaly.
const EXAMPLES: usize = 5;

/// The most dependencies in the text of a cycle.
const LINKS: usize = 6;

/// A violation, with the words that follow its count.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Violation {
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
pub(crate) struct Findings {
    cases: BTreeMap<Violation, Cases>,
    cycles: BTreeMap<AnomalyKind, Vec<Dependency>>,
    /// The violations that are only listed, whatever their kind.
    tolerated: BTreeSet<Violation>,
    /// The lost and the duplicated values that are among the examples.
    values: BTreeMap<AnomalyKind, Vec<String>>,
    doubt: Option<String>,
    is_incomplete: bool,
}

impl Findings {
    /// Records `count` cases. The witness of the first call is kept. The example of a loss or a
    /// duplicate is the value that it concerns.
    pub fn add(&mut self, what: Violation, count: u64, example: impl Display, witness: &[usize]) {
        if matches!(what.kind, AnomalyKind::Lost | AnomalyKind::Duplicated) {
            self.add_value(what.kind, &example);
        }
        self.add_without_value(what, count, example, witness);
    }

    fn add_value(&mut self, kind: AnomalyKind, value: &dyn Display) {
        let values = self.values.entry(kind).or_default();
        if values.len() < EXAMPLES {
            let value = value.to_string();
            if !values.contains(&value) {
                values.push(value);
            }
        }
    }

    /// As [`Findings::add`], for an example that is no value, such as a sum.
    pub fn add_without_value(
        &mut self,
        what: Violation,
        count: u64,
        example: impl Display,
        witness: &[usize],
    ) {
        let cases = self.cases.entry(what).or_insert_with(|| Cases {
            count: 0,
            examples: Vec::new(),
            has_more: false,
            witness: witness.to_vec(),
        });
        cases.count = cases.count.saturating_add(count);
        let example = (cases.examples.len() < EXAMPLES).then(|| example.to_string());
        if let Some(example) = example.filter(|example| !cases.examples.contains(example)) {
            cases.examples.push(example);
        } else {
            cases.has_more = true;
        }
    }

    /// Records a cycle. Only the first of a kind is asked for its transactions and dependencies.
    pub fn add_cycle(
        &mut self,
        what: Violation,
        explain: impl FnOnce() -> (Vec<usize>, Vec<Dependency>),
    ) {
        if let Some(cases) = self.cases.get_mut(&what) {
            cases.count += 1;
            cases.has_more = true;
            return;
        }
        let (witness, dependencies) = explain();
        let steps = (1..).zip(&dependencies).take(LINKS);
        let steps: String =
            steps.map(|(nth, it)| format!("T{nth} –{}→ ", it.kind.name())).collect();
        let end = if dependencies.len() > LINKS { "… T1" } else { "T1" };
        self.add(what, 1, steps + end, &witness);
        self.cycles.insert(what.kind, dependencies);
    }

    pub fn tolerate(&mut self, what: Violation) {
        self.tolerated.insert(what);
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

    pub fn kinds(&self) -> impl Iterator<Item = AnomalyKind> {
        self.cases.keys().map(|violation| violation.kind)
    }

    pub fn has(&self, kind: AnomalyKind) -> bool {
        self.kinds().any(|found| found == kind)
    }

    /// The verdict, and the anomalies that `allows` accepts.
    pub fn conclude(
        self,
        acknowledged_writes: u64,
        allows: impl Fn(AnomalyKind) -> bool,
    ) -> Explained {
        let mut forbidden = Vec::<Anomaly>::new();
        let mut allowed = Vec::new();
        for (violation @ Violation { kind, one, many }, cases) in self.cases {
            let Cases { count, examples, has_more, witness } = cases;
            let words = if count == 1 { one } else { many };
            let more = if has_more { ", …" } else { "" };
            let text = format!("{count} {words}: {}{more}", examples.join(", "));
            let is_allowed = allows(kind) || self.tolerated.contains(&violation);
            let anomalies = if is_allowed { &mut allowed } else { &mut forbidden };
            match anomalies.last_mut().filter(|last| last.kind == kind) {
                Some(last) => {
                    last.count = last.count.saturating_add(count);
                    last.text += &format!("; {text}");
                }
                None => anomalies.push(Anomaly { kind, count, text, witness }),
            }
        }
        let verdict = if forbidden.is_empty() {
            self.doubt.map_or(Verdict::Valid, Verdict::Undecided)
        } else {
            Verdict::Invalid(forbidden)
        };
        let report = Report { verdict, allowed, acknowledged_writes };
        Explained { report, cycles: self.cycles, values: self.values }
    }
}

pub(crate) const LOST: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "acknowledged write was lost",
    many: "acknowledged writes were lost",
};

pub(crate) const VANISHED: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "unacknowledged write was read and then lost",
    many: "unacknowledged writes were read and then lost",
};

pub(crate) const STALE: Violation =
    Violation { kind: AnomalyKind::Stale, one: "read was stale", many: "reads were stale" };

pub(crate) const UNEXPECTED: Violation = Violation {
    kind: AnomalyKind::Unexpected,
    one: "value appeared although its write failed or had not been invoked",
    many: "values appeared although their writes failed or had not been invoked",
};

pub(crate) const DUPLICATED: Violation = Violation {
    kind: AnomalyKind::Duplicated,
    one: "duplicate appeared",
    many: "duplicates appeared",
};
