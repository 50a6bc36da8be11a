//! Pairs the values of a run with those of a run without faults. Each output keeps its guarantee.
//!
//! | a value of the run | is right |
//! |---|---|
//! | is in the same rows as an expected value | yes |
//! | is also in further copies of those rows | if their outputs allow duplicates |
//! | lacks some of those rows | if their outputs allow losses |
//! | is in any other row | no |
//! | is only in further copies, as the fresh id of a retry | yes, unless it is a message's key, or points at a missing row |

use super::{Occurrence, Profile, ValueLink, identifies_message};
use crate::guesses::{is_id, names_output};
use crate::rows::differences::BrokenLink;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::cells::CALL_NUMBER;
use aftermath_core::application::{Output, Row};
use aftermath_record::record::Guarantee;
use std::collections::{BTreeMap, BTreeSet};

impl ValueLink {
    /// The values of a run that cannot be paired. Its rows, apart from those values, must be right.
    pub fn broken(
        &self,
        outputs: &[Output],
        observed: &OutputState,
        right: &OutputState,
    ) -> Vec<BrokenLink> {
        let check = Check { link: self, outputs };
        let observed = self.profiles(observed);
        let expected = self.profiles(right);
        // If each side's required values can be paired, then one pairing has those of both.
        let is_owed = |profile: &Profile| profile.keys().any(|(slot, _)| !check.claim(slot).gap);
        let missing = unpaired(&expected, is_owed, &observed, |owed, own| check.fits(own, owed));
        if !missing.is_empty() {
            let mut first_with = BTreeMap::new();
            for profile in observed.iter().rev() {
                first_with.extend(profile.keys().map(|occurrence| (*occurrence, profile)));
            }
            return missing.into_iter().map(|owed| check.describe(owed, &first_with)).collect();
        }
        let needs_partner = |profile: &Profile| !check.is_retry(profile);
        let further =
            unpaired(&observed, needs_partner, &expected, |own, owed| check.fits(own, owed));
        further.into_iter().map(|own| check.describe_further(own)).collect()
    }
}

struct Check<'a> {
    link: &'a ValueLink,
    outputs: &'a [Output],
}

impl Check<'_> {
    fn claim(&self, slot: &RowSlot) -> Guarantee {
        self.outputs[slot.output].claims.guarantee()
    }

    fn fits(&self, observed: &Profile, expected: &Profile) -> bool {
        observed.keys().chain(expected.keys()).all(|occurrence| {
            let claim = self.claim(occurrence.0);
            let count = observed.get(occurrence).copied().unwrap_or(0);
            let owed = expected.get(occurrence).copied().unwrap_or(0);
            owed > 0 && (count >= owed || claim.gap) && (count <= owed || claim.duplicates)
        })
    }

    /// Whether a value may belong to an abandoned attempt.
    fn is_retry(&self, profile: &Profile) -> bool {
        let has = |owner: &RowSlot| profile.keys().any(|(slot, _)| *slot == owner);
        profile.keys().all(|(slot, _)| {
            self.claim(slot).duplicates
                && !identifies_message(slot, self.outputs)
                && self.target_of(slot).is_none_or(|owner| has(owner) || self.claim(owner).gap)
        })
    }

    /// The slot whose rows a slot points at, as far as their names tell. Without that, the
    /// guarantee alone decides, and allows a further copy to have fresh ids.
    fn target_of(&self, slot: &RowSlot) -> Option<&RowSlot> {
        let mut others = self.link.owners.iter().filter(|owner| owner.output != slot.output);
        let is_own_id = is_id(&slot.column) || is_call_number(slot);
        others.find(|owner| {
            let is_named = is_id(&owner.column)
                || names_output(&slot.column, &self.outputs[owner.output].name);
            !is_own_id && is_named
        })
    }

    /// The occurrence to blame: one that points at another, if there is one.
    fn subject<'p>(&self, profile: &Profile<'p>) -> Occurrence<'p> {
        let rank =
            |(slot, _): &&Occurrence| (self.target_of(slot).is_some(), !is_call_number(slot));
        *profile.keys().max_by_key(rank).expect("a value is in some row")
    }

    fn describe<'p>(
        &self,
        expected: &Profile<'p>,
        observed: &BTreeMap<Occurrence<'p>, &Profile<'p>>,
    ) -> BrokenLink {
        let subject = self.subject(expected);
        let nothing = Profile::new();
        let own = observed.get(&subject).copied().unwrap_or(&nothing);
        let missing = expected.keys().find(|other| **other != subject && !own.contains_key(other));
        let further = own.keys().find(|other| !expected.contains_key(other));
        let relation = match (missing, further) {
            (Some(other), _) => format!("does not match {}", self.cell(other)),
            (None, Some(other)) => format!("is the same as {}", self.cell(other)),
            (None, None) => "is shared by other copies of its rows".to_string(),
        };
        self.broken(subject, &relation)
    }

    fn describe_further(&self, observed: &Profile) -> BrokenLink {
        let subject = self.subject(observed);
        let relation = match self.target_of(subject.0) {
            Some(owner) => format!("points at no right row of {}", self.outputs[owner.output].name),
            None if identifies_message(subject.0, self.outputs) => {
                "differs between the copies of that row, although it is its `key`".to_string()
            }
            None => "does not match the rows that it belongs to".to_string(),
        };
        self.broken(subject, &relation)
    }

    fn broken(&self, subject: Occurrence, relation: &str) -> BrokenLink {
        let column = wording::column(&subject.0.column);
        let text = format!("{column} for {} {relation}", rest_of(&subject));
        BrokenLink { slot: subject.0.clone(), is_measure: false, text }
    }

    /// "id in orders for ref = orders-2".
    fn cell(&self, occurrence: &Occurrence) -> String {
        let RowSlot { output, column, .. } = occurrence.0;
        let name = &self.outputs[*output].name;
        format!("{} in {name} for {}", wording::column(column), rest_of(occurrence))
    }
}

fn is_call_number(slot: &RowSlot) -> bool {
    slot.column.ends_with(CALL_NUMBER)
}

/// Names a row without the cell that a sentence is about.
fn rest_of((slot, row): &Occurrence) -> String {
    let mut rest = Row::clone(row);
    rest.retain(|column, _| *column != slot.column || row.len() == 1);
    wording::row(&rest)
}

/// The required profiles that get no partner of their own, if as many as possible do.
fn unpaired<'p, 'a>(
    profiles: &'p [Profile<'a>],
    is_required: impl Fn(&Profile) -> bool,
    partners: &[Profile<'a>],
    fits: impl Fn(&Profile, &Profile) -> bool,
) -> Vec<&'p Profile<'a>> {
    let mut equal: BTreeMap<&Profile, Vec<usize>> = BTreeMap::new();
    for (partner, profile) in partners.iter().enumerate() {
        equal.entry(profile).or_default().push(partner);
    }
    // Whatever fits one of two equal profiles fits the other, so pairing them first loses nothing.
    let mut rest: Vec<&Profile> = profiles.iter().filter(|profile| is_required(profile)).collect();
    rest.retain(|profile| equal.get_mut(profile).and_then(Vec::pop).is_none());

    let mut by_occurrence: BTreeMap<&Occurrence, Vec<usize>> = BTreeMap::new();
    for partner in equal.into_values().flatten() {
        for occurrence in partners[partner].keys() {
            by_occurrence.entry(occurrence).or_default().push(partner);
        }
    }
    let choices_of = |profile: &&Profile| {
        let near = profile.keys().filter_map(|occurrence| by_occurrence.get(occurrence)).flatten();
        near.copied().filter(|partner| fits(profile, &partners[*partner])).collect()
    };
    let mut pairing =
        Pairing { choices: rest.iter().map(choices_of).collect(), taken: BTreeMap::new() };
    let left = (0..rest.len()).filter(|seeker| !pairing.add(*seeker, &mut BTreeSet::new()));
    left.map(|seeker| rest[seeker]).collect()
}

/// A bipartite matching that grows by augmenting paths.
struct Pairing {
    /// The partners that fit each seeker.
    choices: Vec<BTreeSet<usize>>,
    /// The seeker of each partner that has one.
    taken: BTreeMap<usize, usize>,
}

impl Pairing {
    /// Finds a partner for a seeker, if necessary by moving other seekers to other partners.
    fn add(&mut self, seeker: usize, visited: &mut BTreeSet<usize>) -> bool {
        let mut choices = Vec::from_iter(self.choices[seeker].iter().copied());
        choices.sort_by_key(|partner| self.taken.contains_key(partner));
        for partner in choices {
            let holder = self.taken.get(&partner).copied();
            if visited.insert(partner) && holder.is_none_or(|holder| self.add(holder, visited)) {
                self.taken.insert(partner, seeker);
                return true;
            }
        }
        false
    }
}
