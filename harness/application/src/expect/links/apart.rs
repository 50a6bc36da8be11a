//! Random ids that belong to different links are never equal without faults. If a run has one id in
//! two links, the program has put it in the wrong place, as a secret token in a public address.

use super::ValueLink;
use crate::guesses::is_of_attempt;
use crate::rows::differences::BrokenLink;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::{Output, Row};
use std::collections::{BTreeMap, BTreeSet};

/// A shorter value may be in two links by chance.
const RANDOM_LENGTH_MIN: usize = 12;

/// One cell that has a value, with the index of its link.
#[derive(Clone, Copy)]
struct Cell<'a> {
    link: usize,
    slot: &'a RowSlot,
    row: &'a Row,
}

/// The values of a run that join two links which no value joins in the state `right`.
pub fn joined_links(
    links: &[&ValueLink],
    outputs: &[Output],
    observed: &OutputState,
    right: &OutputState,
) -> Vec<BrokenLink> {
    let usual: BTreeSet<(usize, usize)> =
        joints(links, right).iter().map(|(first, other)| (first.link, other.link)).collect();
    let mut joined = Vec::new();
    for (first, other) in joints(links, observed) {
        if !usual.contains(&(first.link, other.link)) {
            let text = format!(
                "{} for {} has the same id as {} in {}",
                wording::column(&other.slot.column),
                wording::row(other.row),
                wording::column(&first.slot.column),
                outputs[first.slot.output].name
            );
            joined.push(BrokenLink { slot: other.slot.clone(), is_measure: false, text });
        }
    }
    joined
}

/// The pairs of cells of different links that have the same random id.
fn joints<'a>(links: &[&'a ValueLink], state: &'a OutputState) -> Vec<(Cell<'a>, Cell<'a>)> {
    let mut first_cells: BTreeMap<&String, Cell> = BTreeMap::new();
    let mut joints = Vec::new();
    for (link, own) in links.iter().enumerate() {
        let counts = |slot: &&RowSlot| !is_of_attempt(&slot.column, own.is_certain);
        for slot in own.slots.iter().filter(counts) {
            for (value, row) in state.values_in(slot).iter().filter(|(value, _)| is_random(value)) {
                let cell = Cell { link, slot, row };
                let first = *first_cells.entry(value).or_insert(cell);
                if first.link != link {
                    joints.push((first, cell));
                }
            }
        }
    }
    joints
}

/// Ids of digits alone come from counters and clocks, and two of those may well agree.
fn is_random(value: &str) -> bool {
    value.len() >= RANDOM_LENGTH_MIN
        && (value.contains(char::is_alphabetic) || value.matches('-').count() > 1)
}
