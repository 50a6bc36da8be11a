//! The aggregates in the state of one replica, each with its newest addition in the journal.

use super::{AdditionId, Aggregate, Content, Journal};
use crate::protocol::{Bytes, Payload, Tuple, decode};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// Takes the notes of one replica.
#[derive(Clone, Debug)]
pub(crate) struct Tracker {
    pub(crate) journal: Rc<RefCell<Journal>>,
    entries: BTreeMap<Aggregate, Entry>,
    /// The aggregates that have changed or closed since the last snapshot or delta.
    changed: Vec<Aggregate>,
    /// Whether all aggregates were closed at some time since the last snapshot or delta.
    was_emptied: bool,
    /// The content of the outputs of the current event, by their index in its list.
    pub(crate) contents: Vec<Option<Content>>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Entry {
    newest: Option<AdditionId>,
    is_changed: bool,
}

/// What a tracker puts in front of the operator's state in a snapshot or delta.
#[derive(Serialize, Deserialize)]
struct TrackedState {
    replaces_all: bool,
    /// A closed window has no addition.
    entries: Vec<(Aggregate, Option<AdditionId>)>,
    state: Bytes,
}

impl Tracker {
    pub(crate) fn new(journal: Rc<RefCell<Journal>>) -> Tracker {
        let (entries, changed, contents) = Default::default();
        Tracker { journal, entries, changed, was_emptied: false, contents }
    }

    pub(crate) fn add(
        &mut self,
        aggregate: Aggregate,
        input: &Tuple,
        fold: &dyn Fn(Option<&Payload>) -> Payload,
    ) {
        let mut journal = self.journal.borrow_mut();
        if journal.is_full() {
            return;
        }
        let entry = self.entries.entry(aggregate).or_default();
        entry.newest = Some(journal.add(entry.newest, input, fold));
        if !std::mem::replace(&mut entry.is_changed, true) {
            self.changed.push(aggregate);
        }
    }

    /// Notes that the last of so many `outputs` reports an aggregate.
    pub(crate) fn report(&mut self, outputs: usize, aggregate: Aggregate) {
        if let Some(newest) = self.newest(aggregate) {
            self.note(
                outputs,
                Content::Aggregate(Aggregate { reopened: None, ..aggregate }, newest),
            );
        }
        if aggregate.is_window() {
            self.entries.remove(&aggregate);
            self.changed.push(aggregate);
            if self.entries.is_empty() {
                self.was_emptied = true;
                self.changed.clear();
            }
        }
    }

    /// Notes that the last of so many `outputs` is a function of these inputs.
    pub(crate) fn derive(&mut self, outputs: usize, inputs: &[&Tuple]) {
        let content = self.journal.borrow().content_of(inputs);
        self.note(outputs, content);
    }

    fn note(&mut self, outputs: usize, content: Content) {
        self.contents.resize(outputs, None);
        if let Some(last) = self.contents.last_mut() {
            *last = Some(content);
        }
    }

    fn newest(&self, aggregate: Aggregate) -> Option<AdditionId> {
        self.entries.get(&aggregate)?.newest
    }

    pub(crate) fn aggregates(&self) -> Vec<(Aggregate, AdditionId)> {
        let entries = self.entries.iter();
        entries.filter_map(|(aggregate, entry)| Some((*aggregate, entry.newest?))).collect()
    }

    /// Adds the aggregates, or their changes, to an encoded state.
    pub(crate) fn attach(&mut self, state: Bytes, is_whole: bool) -> Bytes {
        let mut aggregates = std::mem::take(&mut self.changed);
        for aggregate in &aggregates {
            if let Some(entry) = self.entries.get_mut(aggregate) {
                entry.is_changed = false;
            }
        }
        let replaces_all = std::mem::take(&mut self.was_emptied) || is_whole;
        if replaces_all {
            aggregates = self.entries.keys().copied().collect();
        }
        let entries = aggregates.into_iter().map(|it| (it, self.newest(it))).collect();
        let tracked = TrackedState { replaces_all, entries, state };
        Bytes::encode(&tracked)
    }

    /// Applies what [`Tracker::attach`] has added, and returns the operator's own state.
    pub(crate) fn detach(&mut self, state: &Bytes) -> Bytes {
        let TrackedState { replaces_all, entries, state } = decode(state);
        if replaces_all {
            *self = Tracker::new(Rc::clone(&self.journal));
        }
        for (aggregate, newest) in entries {
            if newest.is_some() {
                self.entries.entry(aggregate).or_default().newest = newest;
            } else {
                self.entries.remove(&aggregate);
            }
        }
        state
    }

    /// As [`Tracker::detach`], but only adds the aggregates of the keys that `keep` accepts.
    pub(crate) fn detach_keys(&mut self, state: &Bytes, keep: &dyn Fn(u32) -> bool) -> Bytes {
        let TrackedState { entries, state, .. } = decode(state);
        for (aggregate, newest) in entries {
            if keep(aggregate.key()) {
                self.entries.entry(aggregate).or_default().newest = newest;
            }
        }
        state
    }
}
