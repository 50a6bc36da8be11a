//! Generated values differ from run to run, but which rows share one does not. An order's random id
//! is also in its shipment, and that is a *link*.
//!
//! A value's *profile* is the list of the rows that have it. Two states are equal up to a renaming
//! of values if their profiles can be paired off:
//!
//! ```text
//! without faults                        after a crash
//! 7f…: order 1, shipment 1              03…: order 1, shipment 1       paired
//! c2…: order 2, shipment 2              9a…: order 2                   not paired: a broken link
//!                                       e5…: shipment 2
//! ```
//!
//! Each link is looked for twice. A *certain* one also fits the names of its columns, and breaks a run.
//! A *possible* one is found without regard to names, and can only make a run inconclusive.
//!
//! | module | contents |
//! |---|---|
//! | this file | finds the links in runs without faults |
//! | `check` | finds those that a run has broken |
//! | `apart` | finds those that a run has joined |
//! | `sizes` | finds the numbers that have grown too much |
//! | `times` | finds the times that a run has moved too far, or onto each other |
//! | `updates` | finds the values that a run has failed to replace |

mod apart;
mod check;
mod sizes;
mod times;
mod updates;

pub use apart::joined_links;
pub use sizes::outgrown_numbers;
pub use times::{colliding_times, is_steady, moved_times};
pub use updates::{lost_updates, replaced_in_seed, replaced_value};

use crate::guesses::{are_one_trace_id, is_id, is_of_attempt, names_output};
use crate::rows::state::{OutputState, RowSlot};
use aftermath_core::application::{Output, Row, Source, counted};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Slots that share their values.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ValueLink {
    pub slots: BTreeSet<RowSlot>,
    /// Those in which each row has a value of its own. There is at least one, so the id of a process
    /// is no link.
    owners: BTreeSet<RowSlot>,
    /// Whether the names of its columns were heeded.
    is_certain: bool,
}

/// A row that has a value, with the slot of that value.
type Occurrence<'a> = (&'a RowSlot, &'a Rc<Row>);

/// How often each row has one value.
type Profile<'a> = BTreeMap<Occurrence<'a>, u64>;

impl ValueLink {
    /// Whether two states have the same profiles.
    pub fn is_kept(&self, one: &OutputState, other: &OutputState) -> bool {
        counted(self.profiles(one)) == counted(self.profiles(other))
    }

    fn profiles<'a>(&'a self, state: &'a OutputState) -> Vec<Profile<'a>> {
        let mut profiles: BTreeMap<&String, Profile> = BTreeMap::new();
        for slot in &self.slots {
            for (value, row) in state.values_in(slot) {
                *profiles.entry(value).or_default().entry((slot, row)).or_default() += 1;
            }
        }
        profiles.into_values().collect()
    }
}

/// What the links are found in.
pub struct LinkEvidence<'a> {
    pub outputs: &'a [Output],
    /// The states of the two main reference runs.
    pub states: &'a [OutputState; 2],
    /// The columns that number their rows, with their outputs. All of them count from 1, so their
    /// values prove nothing, and only their names can make a link certain.
    pub row_numbers: &'a BTreeSet<(usize, String)>,
    /// Whether the certain links are wanted, or all that are possible.
    pub is_certain: bool,
}

impl LinkEvidence<'_> {
    pub fn links(&self) -> Vec<ValueLink> {
        let slots: Vec<&RowSlot> = self.states[0].values.keys().collect();
        let owners: BTreeSet<RowSlot> =
            slots.iter().copied().filter(|slot| self.is_unique(slot)).cloned().collect();
        let link_of = |slots: BTreeSet<RowSlot>| ValueLink {
            owners: &slots & &owners,
            slots,
            is_certain: self.is_certain,
        };
        let is_kept = |link: &ValueLink| link.is_kept(&self.states[0], &self.states[1]);
        let mut groups: Vec<BTreeSet<RowSlot>> = Vec::new();
        for owner in &owners {
            let mut group = BTreeSet::from([owner.clone()]);
            for slot in slots.iter().copied().filter(|slot| self.may_point_at(slot, owner)) {
                if is_kept(&link_of([slot.clone(), owner.clone()].into())) {
                    group.insert(slot.clone());
                }
            }
            if group.len() > 1 || self.stays_unique(owner) {
                for overlapping in
                    groups.extract_if(.., |other| !other.is_disjoint(&group)).collect::<Vec<_>>()
                {
                    group.extend(overlapping);
                }
                groups.push(group);
            }
        }
        groups.into_iter().map(link_of).filter(is_kept).collect()
    }

    /// For each column of row numbers that is no `id` itself, its links to those that it may point at.
    /// Any tables that get one row for each input have the same numbers, so one of these links is enough.
    pub fn choices_of_pointers(&self) -> Vec<Vec<ValueLink>> {
        let numbers =
            Vec::from_iter(self.states[0].values.keys().filter(|it| self.is_row_number(it)));
        let choices = |pointer: &&RowSlot| {
            let owners = numbers.iter().filter(|owner| {
                owner.output != pointer.output
                    && self.is_unique(owner)
                    && self.has_values_of(pointer, owner)
            });
            let link_to = |owner: &&RowSlot| ValueLink {
                slots: [*pointer, *owner].map(RowSlot::clone).into(),
                owners: [RowSlot::clone(owner)].into(),
                is_certain: false,
            };
            Vec::from_iter(owners.map(link_to))
        };
        let pointers = numbers.iter().filter(|slot| !is_id(&slot.column));
        pointers.map(choices).filter(|links| !links.is_empty()).collect()
    }

    fn is_unique(&self, slot: &RowSlot) -> bool {
        self.states.iter().all(|state| {
            let count = state.values_in(slot).len();
            count > 1 && distinct_values(state, slot).len() == count
        })
    }

    /// Whether two rows must not share a value even if nothing points at it. A number may be unique
    /// by chance, as a duration is.
    fn stays_unique(&self, slot: &RowSlot) -> bool {
        let is_number = |(value, _): &(String, Rc<Row>)| value.parse::<i64>().is_ok();
        let is_random_id =
            !self.states[0].values_in(slot).iter().all(is_number) && !self.is_of_attempt(slot);
        is_random_id || identifies_message(slot, self.outputs)
    }

    fn is_of_attempt(&self, slot: &RowSlot) -> bool {
        is_of_attempt(&slot.column, self.is_certain)
    }

    fn may_point_at(&self, slot: &RowSlot, owner: &RowSlot) -> bool {
        let is_allowed = if self.is_row_number(slot) || self.is_row_number(owner) {
            is_id(&owner.column) && names_output(&slot.column, &self.outputs[owner.output].name)
        } else {
            let columns = [slot, owner].map(|it| (&*it.column, &*self.outputs[it.output].name));
            !(are_one_trace_id(columns) || self.is_of_attempt(slot) && self.is_of_attempt(owner))
        };
        is_allowed && self.has_values_of(slot, owner)
    }

    fn is_row_number(&self, slot: &RowSlot) -> bool {
        self.row_numbers.contains(&(slot.output, slot.column.clone()))
    }

    fn has_values_of(&self, slot: &RowSlot, owner: &RowSlot) -> bool {
        let is_independent = |slot: &RowSlot| self.outputs[slot.output].is_independent;
        slot != owner
            && (slot.output == owner.output || !(is_independent(slot) || is_independent(owner)))
            && self
                .states
                .iter()
                .all(|state| distinct_values(state, slot).is_subset(&distinct_values(state, owner)))
    }
}

/// Whether a slot is in the `key` of messages, by which their receiver drops a repeated one. The key
/// of a table is no such slot, because a table gives each further copy a new key.
fn identifies_message(slot: &RowSlot, outputs: &[Output]) -> bool {
    let output = &outputs[slot.output];
    matches!(output.source, Source::Calls(_) | Source::Channel(_))
        && output.key.contains(&slot.column)
}

fn distinct_values<'a>(state: &'a OutputState, slot: &RowSlot) -> BTreeSet<&'a String> {
    state.values_in(slot).iter().map(|(value, _)| value).collect()
}
