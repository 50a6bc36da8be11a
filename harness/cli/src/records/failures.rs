//! Failing runs by kind: the same case and strategy, broken in the same respects.

use aftermath_judge::signature::Signature;
use aftermath_record::record::{CaseName, Record};
use std::collections::BTreeMap;

/// Runs of each kind that are kept to be shown.
pub const SHOWN_MAX: usize = 3;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct FailureKind {
    pub name: CaseName,
    /// In which respects the runs are broken; `None`: their status is not the expected one.
    pub signature: Option<Signature>,
}

impl FailureKind {
    pub fn of(record: &Record) -> FailureKind {
        FailureKind { name: record.run.case_name(), signature: Signature::of(record) }
    }

    pub fn properties(&self) -> String {
        let signature = self.signature.as_ref();
        signature.map_or("unexpected status".into(), Signature::to_string)
    }
}

pub struct FailureGroup {
    pub kind: FailureKind,
    pub count: u64,
    /// The first runs.
    pub shown: Vec<Record>,
}

/// Groups in the order of their first runs.
#[derive(Default)]
pub(super) struct FailureGroups {
    pub groups: Vec<FailureGroup>,
    /// The place of each kind in the groups.
    places: BTreeMap<FailureKind, usize>,
}

impl FailureGroups {
    pub fn add(&mut self, record: Record) {
        let kind = FailureKind::of(&record);
        let place = *self.places.entry(kind).or_insert_with_key(|kind| {
            self.groups.push(FailureGroup { kind: kind.clone(), count: 0, shown: Vec::new() });
            self.groups.len() - 1
        });
        let group = &mut self.groups[place];
        group.count += 1;
        if group.shown.len() < SHOWN_MAX {
            group.shown.push(record);
        }
    }
}
