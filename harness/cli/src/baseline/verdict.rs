//! Statuses and guarantees as a baseline stores them. These texts are part of the file format and
//! separate from those of reports, so that rewording a report does not fail `aftermath check`.

use aftermath_record::history::{History, kind};
use aftermath_record::record::{Claimed, Guarantee, Record, Status, ValueClass};
use aftermath_record::words::history::{guarantee_against, measured_guarantees};

pub const NOT_COVERED: &str = "not covered";

/// The kinds of anomaly that stand for wrong values.
const WRONG_VALUES: [&str; 6] = [
    kind::STALE,
    kind::UNEXPECTED,
    kind::NOT_LINEARIZABLE,
    kind::CUSTOM,
    kind::ISOLATION,
    kind::WRONG_TOTAL,
];

/// The findings that a history could have shown.
#[derive(Clone, Copy)]
pub struct Measured {
    lost: bool,
    duplicated: bool,
    wrong: bool,
}

impl Measured {
    /// What earlier releases stored for every workload.
    pub const ALL: Measured = Measured { lost: true, duplicated: true, wrong: true };

    /// `guarantees` are those that the run of this history has measured.
    fn of(history: &History, guarantees: &[String]) -> Measured {
        let rules_out = |kind| guarantees.iter().any(|phrase| phrase == guarantee_against(kind));
        Measured {
            lost: rules_out(kind::LOST),
            duplicated: rules_out(kind::DUPLICATED),
            wrong: WRONG_VALUES.iter().any(|kind| history.count(kind).is_some()),
        }
    }

    /// The text for a history without findings: "no lost or wrong value found".
    fn none_found(self) -> &'static str {
        match (self.lost, self.duplicated, self.wrong) {
            (true, true, true) => "no lost, duplicated or wrong value found",
            (true, true, false) => "no lost or duplicated value found",
            (true, false, true) => "no lost or wrong value found",
            (false, true, true) => "no duplicated or wrong value found",
            (true, false, false) => "no lost value found",
            (false, true, false) => "no duplicated value found",
            (false, false, true) => "no wrong value found",
            (false, false, false) => "no values checked",
        }
    }
}

pub fn status(status: Status) -> &'static str {
    match status {
        Status::Held => "held",
        Status::NotCovered => NOT_COVERED,
        Status::Inconclusive => "inconclusive",
        Status::Broken => "broken",
    }
}

/// The claimed guarantee. The reason for not covering a run is free text, and is not stored.
pub fn claimed(claimed: &Claimed) -> String {
    match claimed {
        Claimed::Guarantee(claim) => guarantee(claim),
        Claimed::NotCovered(_) => NOT_COVERED.to_string(),
    }
}

/// The observed guarantee, unless evidence for it is missing.
pub fn observed(record: &Record) -> String {
    if record.unproven.is_some() {
        "unknown".to_string()
    } else if let Some(history) = &record.history
        && history.application.is_none()
    {
        findings(&record.observed, Measured::of(history, &measured_guarantees(record, history)))
    } else {
        guarantee(&record.observed)
    }
}

pub fn guarantee(guarantee: &Guarantee) -> String {
    with_state(outputs(guarantee.gap, guarantee.duplicates, guarantee.value), guarantee)
}

/// What was found in a history. It names no guarantee, because many workloads cannot show lost
/// writes or duplicates.
pub fn findings(observed: &Guarantee, measured: Measured) -> String {
    let found = [
        (observed.gap, "lost writes"),
        (observed.duplicates, "duplicates"),
        (observed.value == ValueClass::Converges, "wrong results for a while"),
        (observed.value == ValueClass::Diverges, "wrong results"),
    ];
    let found = Vec::from_iter(found.into_iter().filter_map(|(is, text)| is.then_some(text)));
    let text = if found.is_empty() { measured.none_found().to_string() } else { found.join(", ") };
    with_state(text, observed)
}

/// Whether two texts both say that a history had no findings, and differ at most in what they name
/// as measured. That is no change, because earlier releases named everything. A count that is no
/// longer measured is a change of its own quantity.
pub fn agree_on_no_findings(old: &str, new: &str) -> bool {
    state_without_findings(old).is_some_and(|state| state_without_findings(new) == Some(state))
}

/// What follows the words for a history without findings, such as "; stuck".
fn state_without_findings(text: &str) -> Option<&str> {
    every_measured().find_map(|measured| text.strip_prefix(measured.none_found()))
}

fn every_measured() -> impl Iterator<Item = Measured> {
    (0..8_u8).map(|bits| {
        let [lost, duplicated, wrong] = [1, 2, 4].map(|bit| bits & bit != 0);
        Measured { lost, duplicated, wrong }
    })
}

fn with_state(mut text: String, guarantee: &Guarantee) -> String {
    for (applies, suffix) in [
        (!guarantee.state_same, "; state differs"),
        (guarantee.memory_bounded == Some(false), "; unbounded memory"),
        (!guarantee.settles, "; stuck"),
    ] {
        if applies {
            text.push_str(suffix);
        }
    }
    text
}

/// The guarantee that is stored as this text; `None` for "unknown" and "not covered".
pub fn read_guarantee(text: &str) -> Option<Guarantee> {
    let classes = [ValueClass::Same, ValueClass::Converges, ValueClass::Diverges];
    let mut all = classes.into_iter().flat_map(|value| {
        (0..32_u8).map(move |bits| {
            let [gap, duplicates, state_same, is_bounded, settles] =
                [1, 2, 4, 8, 16].map(|bit| bits & bit != 0);
            let memory_bounded = Some(is_bounded);
            Guarantee { gap, duplicates, value, state_same, memory_bounded, settles }
        })
    });
    all.find(|candidate| {
        guarantee(candidate) == text
            || every_measured().any(|measured| findings(candidate, measured) == text)
    })
}

/// The part of a guarantee that is about delivery and values.
pub fn outputs(gap: bool, duplicates: bool, value: ValueClass) -> String {
    let delivery = match (gap, duplicates) {
        (false, false) => "exactly once",
        (false, true) => "at least once",
        (true, false) => "at most once",
        (true, true) => "some lost, some twice",
    };
    match value {
        ValueClass::Same => delivery.to_string(),
        ValueClass::Converges => format!("{delivery}, wrong values for a while"),
        ValueClass::Diverges if gap || duplicates => format!("{delivery}, wrong values"),
        ValueClass::Diverges => "wrong values".to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_history_without_findings_names_only_what_was_measured() {
        let cases: [(&[&str], &str); 5] = [
            (&[kind::LOST, kind::DUPLICATED, kind::STALE], Measured::ALL.none_found()),
            (&[kind::LOST, kind::UNEXPECTED], "no lost or wrong value found"),
            (&[kind::DUPLICATED], "no duplicated value found"),
            (&[kind::NOT_LINEARIZABLE], "no wrong value found"),
            (&[kind::SPLIT_BRAIN], "no values checked"),
        ];
        for (kinds, expected) in cases {
            let counted = kinds.iter().map(|kind| kind.to_string()).collect();
            let history = History { counted, ..History::default() };
            let guarantees: Vec<String> =
                kinds.iter().map(|kind| guarantee_against(kind).into()).collect();
            assert_eq!(Measured::of(&history, &guarantees).none_found(), expected);
            assert!(agree_on_no_findings(Measured::ALL.none_found(), expected));
            assert!(read_guarantee(expected).is_some_and(|read| !read.gap && !read.duplicates));
        }
    }

    #[test]
    fn a_finding_or_a_stuck_system_is_a_change() {
        for other in ["duplicates", "no lost value found; stuck", "unknown"] {
            assert!(!agree_on_no_findings("no lost value found", other), "{other}");
            assert!(!agree_on_no_findings(other, "no lost value found"), "{other}");
        }
    }
}
