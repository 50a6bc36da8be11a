//! Finds the expected row that each observed one is a copy of. An id may be expected several times.

use super::budget::{OBSERVED_ROW, STRAY_ROW, push};
use super::index::Index;
use super::listing::Listing;
use super::texts::{Texts, id};

/// No row.
pub const NONE: u32 = u32::MAX;

/// Marks the number of a stray: an observed row that equals no expected one.
const STRAY: u32 = 1 << 31;

/// While the observed file is read.
pub struct Pairing {
    /// For each expected row the first one that equals it; empty if all differ.
    pub classes: Vec<u32>,
    index: Index,
    /// The expected row behind the last one that was found. Most files are in the same order.
    next: u32,
    is_in_order: bool,
    pairs: Pairs,
}

pub struct Pairs {
    pub expected: Texts,
    strays: Texts,
    /// For each observed row its expected row, or its number among the strays.
    came: Vec<u32>,
    /// For each stray the expected row with its id, if there is one.
    instead_of: Vec<u32>,
}

impl Pairing {
    pub fn new(expected: Texts) -> Pairing {
        let mut classes = Vec::new();
        let key = |row| expected.row(row);
        let index = Index::of(expected.len(), key, |row, first| {
            if classes.is_empty() {
                classes = (0..expected.len() as u32).collect();
            }
            classes[row as usize] = first;
        });
        let strays = Texts::default();
        let came = Vec::new();
        let instead_of = Vec::new();
        Pairing {
            classes,
            index,
            next: 0,
            is_in_order: true,
            pairs: Pairs { expected, strays, came, instead_of },
        }
    }

    /// Adds observed rows. Returns the bytes that they take.
    pub fn add(&mut self, batch: &Texts) -> usize {
        let Pairs { expected, strays, came, .. } = &mut self.pairs;
        let mut bytes = OBSERVED_ROW * batch.len();
        if !self.is_in_order {
            expected.prefetch(self.index.candidates(batch.rows()).iter().copied());
        }
        let mut jumps = 0;
        for text in batch.rows() {
            let next = self.next;
            let class = if (next as usize) < expected.len() && expected.row(next) == text {
                self.next += 1;
                self.classes.get(next as usize).map_or(next, |class| *class)
            } else if let Some(class) = self.index.find(text, |row| expected.row(row)) {
                self.next = class + 1;
                jumps += 1;
                class
            } else {
                bytes = bytes + STRAY_ROW + text.len();
                jumps += 1;
                strays.push(text);
                STRAY | (strays.len() as u32 - 1)
            };
            push(came, class);
        }
        self.is_in_order = 4 * jumps < batch.len();
        bytes
    }

    /// For so many of the last observed rows, the first expected row that equals each.
    pub fn last(&self, rows: usize) -> impl Iterator<Item = Option<u32>> {
        let came = &self.pairs.came;
        came[came.len() - rows..].iter().map(|class| (class & STRAY == 0).then_some(*class))
    }

    pub fn finish(self, expected: &Listing, observed: &Listing) -> Pairs {
        let Pairing { classes, index, mut pairs, .. } = self;
        drop(index);
        if !classes.is_empty() {
            pairs.spread(classes, expected, observed);
        }
        if pairs.strays.len() > 0 {
            pairs.place_strays(expected, observed);
        }
        pairs
    }
}

/// Expected rows in groups, each in the order of arrival.
struct Queues {
    first: Vec<u32>,
    next: Vec<u32>,
}

impl Queues {
    fn new(groups: usize, rows: usize) -> Queues {
        Queues { first: vec![NONE; groups], next: vec![NONE; rows] }
    }

    fn push_front(&mut self, group: u32, row: u32) {
        self.next[row as usize] = std::mem::replace(&mut self.first[group as usize], row);
    }

    fn pop(&mut self, group: u32) -> Option<u32> {
        let row = Some(self.first[group as usize]).filter(|row| *row != NONE)?;
        self.first[group as usize] = self.next[row as usize];
        Some(row)
    }
}

impl Pairs {
    /// Gives the copies of equal expected rows to one after the other. The last takes the duplicates.
    fn spread(&mut self, classes: Vec<u32>, expected: &Listing, observed: &Listing) {
        let mut queues = Queues::new(classes.len(), classes.len());
        expected.arrivals().rev().for_each(|row| queues.push_front(classes[row as usize], row));
        for copy in observed.arrivals() {
            let class = self.came[copy as usize];
            if class & STRAY == 0 {
                let row = queues.first[class as usize];
                if queues.next[row as usize] != NONE {
                    queues.pop(class);
                }
                self.came[copy as usize] = row;
            }
        }
    }

    /// Another value stands for an output with its id that is still missing, or else for a duplicate.
    fn place_strays(&mut self, expected: &Listing, observed: &Listing) {
        let key = |stray: u32| id(self.strays.row(stray));
        let count = self.strays.len();
        // First the group of each stray, which is the first stray with its id.
        let mut places: Vec<u32> = (0..count as u32).collect();
        let index = Index::of(count, key, |stray, first| places[stray as usize] = first);
        let mut has_come = vec![false; expected.len()];
        self.came
            .iter()
            .filter(|row| *row & STRAY == 0)
            .for_each(|row| has_come[*row as usize] = true);
        let mut missing = Queues::new(count, expected.len());
        let mut last = vec![NONE; count];
        for row in expected.arrivals().rev() {
            let Some(group) = index.find(id(self.expected.row(row)), key) else { continue };
            if last[group as usize] == NONE {
                last[group as usize] = row;
            }
            if !has_come[row as usize] {
                missing.push_front(group, row);
            }
        }
        for stray in observed.arrivals().filter_map(|copy| self.stray(copy)) {
            let group = places[stray as usize];
            places[stray as usize] = missing.pop(group).unwrap_or(last[group as usize]);
        }
        self.instead_of = places;
    }

    /// The number of an observed row among the strays, if it equals no expected row.
    #[inline]
    pub fn stray(&self, copy: u32) -> Option<u32> {
        let came = self.came[copy as usize];
        (came & STRAY != 0).then_some(came & !STRAY)
    }

    pub fn has_strays(&self) -> bool {
        self.strays.len() > 0
    }

    /// The expected row that an observed one is a copy of, whatever its value.
    #[inline]
    pub fn row_of(&self, copy: u32) -> Option<u32> {
        let row =
            self.stray(copy).map_or(self.came[copy as usize], |nth| self.instead_of[nth as usize]);
        (row != NONE).then_some(row)
    }

    /// The id and value of an observed row.
    pub fn observed(&self, copy: u32) -> &[u8] {
        match self.stray(copy) {
            Some(stray) => self.strays.row(stray),
            None => self.expected.row(self.came[copy as usize]),
        }
    }
}
