//! Every difference between two files, by the numbers of their rows. They are visited and not stored,
//! since each row can be one.

use super::budget::push;
use super::listing::Listing;
use super::pairs::{NONE, Pairs};
use aftermath_core::sorting::sort_by_key;
use std::convert::Infallible;

/// The texts of so many reordered rows are prefetched at once.
const BATCH: usize = 256;

/// A row is an expected one, and a copy an observed one.
#[derive(Clone, Copy)]
pub enum Found<'a> {
    Lost(u32),
    Duplicate(u32, &'a [u32]),
    Wrong {
        row: u32,
        copies: &'a [u32],
        wrong: u32,
    },
    Unexpected(u32),
    /// The copy arrived after one of the row `after`, which should follow it.
    Reordered {
        copy: u32,
        after: u32,
    },
}

pub struct Differences {
    pub expected: Listing,
    pub observed: Listing,
    pub pairs: Pairs,
    /// The number of expected rows with a copy.
    pub unique: u64,
    ranks: Vec<u32>,
    /// For each expected row its first copy.
    first: Vec<u32>,
    /// The rank of the row of each further copy, and that copy; sorted by rank, then by arrival.
    further: Vec<(u32, u32)>,
}

impl Differences {
    pub fn new(expected: Listing, observed: Listing, pairs: Pairs) -> Differences {
        let ranks = expected.ranks();
        let first = vec![NONE; expected.len()];
        let mut all =
            Differences { expected, observed, pairs, unique: 0, ranks, first, further: Vec::new() };
        for copy in all.observed.arrivals() {
            let Some(row) = all.pairs.row_of(copy) else { continue };
            if all.first[row as usize] == NONE {
                all.first[row as usize] = copy;
                all.unique += 1;
            } else {
                let rank = all.rank(row);
                push(&mut all.further, (rank, copy));
            }
        }
        sort_by_key(&mut all.further, |(rank, _)| *rank);
        all
    }

    fn rank(&self, row: u32) -> u32 {
        self.ranks.get(row as usize).map_or(row, |rank| *rank)
    }

    pub fn lost(&self) -> impl Iterator<Item = u32> {
        self.expected.arrivals().filter(|row| self.first[*row as usize] == NONE)
    }

    pub fn unexpected(&self) -> impl Iterator<Item = u32> {
        self.observed.arrivals().filter(|copy| self.pairs.row_of(*copy).is_none())
    }

    /// The copies with another value, each with its row.
    pub fn wrong(&self) -> impl Iterator<Item = (u32, u32)> {
        let strays = self.observed.arrivals().filter(|copy| self.pairs.stray(*copy).is_some());
        strays.filter_map(|copy| Some((self.pairs.row_of(copy)?, copy)))
    }

    pub fn for_each(&self, mut visit: impl FnMut(Found)) {
        let Ok(()) = self.walk::<Infallible>(false, |found| {
            visit(found);
            Ok(())
        });
    }

    /// For a visitor that reads the texts of all differences.
    pub fn each<E>(&self, visit: impl FnMut(Found) -> Result<(), E>) -> Result<(), E> {
        self.walk(true, visit)
    }

    /// Those of expected outputs in their order, then unexpected outputs, then those that came late.
    fn walk<E>(
        &self,
        prefetches: bool,
        mut visit: impl FnMut(Found) -> Result<(), E>,
    ) -> Result<(), E> {
        let mut has_wrong = vec![false; if self.pairs.has_strays() { self.first.len() } else { 0 }];
        self.wrong().for_each(|(row, _)| has_wrong[row as usize] = true);
        let mut further = self.further.iter().peekable();
        let mut copies = Vec::new();
        for (rank, row) in (0..).zip(self.expected.arrivals()) {
            let first = self.first[row as usize];
            if first == NONE {
                visit(Found::Lost(row))?;
                continue;
            }
            copies.clear();
            copies.push(first);
            while let Some((_, copy)) = further.next_if(|(of_copy, _)| *of_copy == rank) {
                push(&mut copies, *copy);
            }
            if copies.len() > 1 {
                visit(Found::Duplicate(row, &copies))?;
            }
            if has_wrong.get(row as usize) == Some(&true) {
                let wrong = copies.iter().find(|copy| self.pairs.stray(**copy).is_some());
                let wrong = *wrong.expect("one of its copies is a stray");
                visit(Found::Wrong { row, copies: &copies, wrong })?;
            }
        }
        self.unexpected().try_for_each(|copy| visit(Found::Unexpected(copy)))?;
        let mut late = self.reordered();
        let mut batch = Vec::new();
        loop {
            batch.extend(late.by_ref().take(BATCH));
            if batch.is_empty() {
                return Ok(());
            }
            if prefetches {
                self.pairs.expected.prefetch(batch.iter().map(|(row, ..)| *row));
            }
            batch
                .drain(..)
                .try_for_each(|(_, copy, after)| visit(Found::Reordered { copy, after }))?;
        }
    }

    /// The row, the first copy and a later row that arrived before it.
    fn reordered(&self) -> impl Iterator<Item = (u32, u32, u32)> {
        let mut is_further = vec![false; self.observed.len()];
        let mut newest = (0, 0);
        self.further.iter().for_each(|(_, copy)| is_further[*copy as usize] = true);
        self.observed.arrivals().filter_map(move |copy| {
            let row = self.pairs.row_of(copy)?;
            if is_further[copy as usize] {
                return None;
            }
            let own = (self.rank(row), row);
            newest = newest.max(own);
            (own < newest).then_some((row, copy, newest.1))
        })
    }
}
