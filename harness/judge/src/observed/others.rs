//! Finds the columns that differ although the user has neither compared nor ignored them. They break no
//! guarantee, because a column such as an offset may rightly differ, but they keep it from holding.
//!
//! This keeps a short hash of each cell, and only as many as fit. What does not fit is reported as
//! unchecked.

use super::budget::{Budget, reserve};
use super::index::hash;
use aftermath_record::words::amount;
use aftermath_tables::diagnostic::list;

/// So many columns that differ are named.
const NAMED_MAX: usize = 20;

/// Bytes for a cell: its hash, and its entry among those of repeated ids.
const CELL: usize = 12;

/// The bits of a cell's hash that tell which sign in its number may separate thousands.
const SIGNS: u64 = 0b11;

/// What a file leaves unclear about a column.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unclear {
    Nothing,
    /// `1.000` may be 1 or 1000, so it is only known to equal `1.000`.
    DecimalSign,
    /// Several columns have its name, and only the first is read.
    Name,
}

#[derive(Clone, Copy, PartialEq)]
enum Id {
    Unique,
    Repeated,
    /// One of its rows was not kept.
    Unknown,
}

pub struct Others {
    names: Vec<String>,
    /// For each column, the bits in which the hashes of its cells differ.
    differences: Vec<u64>,
    /// The cells of the first expected rows.
    cells: Vec<u32>,
    cells_max: usize,
    has_all: bool,
    /// For the first row with each id; empty if all are unique.
    ids: Vec<Id>,
    /// The sorted keys of the cells of repeated ids.
    repeated: Vec<u64>,
}

/// The hash of a cell with this value.
pub fn cell(value: &str, doubtful_sign: Option<usize>) -> u32 {
    (hash(value.as_bytes()) & !SIGNS) as u32 | doubtful_sign.map_or(0, |sign| 1 << sign)
}

fn key(row: u32, column: usize, cell: u32) -> u64 {
    let key =
        hash([row, column as u32, cell & !(SIGNS as u32)].map(u32::to_le_bytes).as_flattened());
    key & !SIGNS | u64::from(cell) & SIGNS
}

impl Others {
    pub fn new(names: &[String], budget: &Budget) -> Others {
        let rows = budget.limit / 4 / (CELL * names.len().max(1)) as u64;
        Others {
            names: names.to_vec(),
            differences: vec![0; names.len()],
            cells: Vec::new(),
            cells_max: usize::try_from(rows * names.len() as u64).unwrap_or(usize::MAX),
            has_all: true,
            ids: Vec::new(),
            repeated: Vec::new(),
        }
    }

    fn rows(&self) -> usize {
        self.cells.len() / self.names.len().max(1)
    }

    /// Keeps the cells of expected rows, and returns the bytes that they take.
    pub fn keep(&mut self, cells: &[u32]) -> usize {
        let fitting = cells.len().min(self.cells_max - self.cells.len());
        self.has_all &= fitting == cells.len();
        reserve(&mut self.cells, fitting);
        self.cells.extend(&cells[..fitting]);
        CELL * fitting
    }

    /// `classes` has for each expected row the first one with its id, or is empty.
    pub fn index(&mut self, classes: &[u32]) {
        let width = self.names.len();
        let rows = self.rows();
        if classes.is_empty() || width == 0 {
            return;
        }
        self.ids = vec![Id::Unique; rows];
        for (row, class) in classes.iter().map(|class| *class as usize).enumerate() {
            if class != row && class < rows {
                self.ids[class] = if row < rows { Id::Repeated } else { Id::Unknown };
            }
        }
        for (cells, class) in self.cells.chunks(width).zip(classes) {
            if self.ids[*class as usize] == Id::Repeated {
                reserve(&mut self.repeated, width);
                self.repeated.extend((0..width).map(|nth| key(*class, nth, cells[nth])));
            }
        }
        self.repeated.sort_unstable();
    }

    /// Notes the columns in which an observed row differs from all expected ones with its id. `rows`
    /// has the first of those for each.
    pub fn compare(&mut self, cells: &[u32], rows: impl Iterator<Item = Option<u32>>) {
        let width = self.names.len();
        let kept = self.rows();
        for (cells, row) in cells.chunks(width.max(1)).zip(rows) {
            let Some(row) = row.filter(|row| (*row as usize) < kept) else { continue };
            let id = self.ids.get(row as usize).copied().unwrap_or(Id::Unique);
            for (nth, bits) in
                self.differences.iter_mut().enumerate().filter(|(_, bits)| **bits <= SIGNS)
            {
                *bits |= match id {
                    Id::Unique => u64::from(self.cells[row as usize * width + nth] ^ cells[nth]),
                    Id::Repeated => {
                        let key = key(row, nth, cells[nth]);
                        let next = self.repeated.partition_point(|known| *known < key);
                        let around = self.repeated[next.saturating_sub(1)..].iter().take(2);
                        around.fold(u64::MAX, |bits, known| bits.min(known ^ key))
                    }
                    Id::Unknown => 0,
                };
            }
        }
    }

    /// Why the outputs are not known to be equal in the other columns, as reasons of a record. `all` has
    /// every such column, also those that were not read. `unclear` is that of both sides.
    pub fn doubts<'n>(
        &self,
        all: impl Iterator<Item = &'n str>,
        unclear: [&[Unclear]; 2],
    ) -> Vec<String> {
        let differing = self.names.iter().zip(&self.differences).filter(|(_, bits)| **bits > SIGNS);
        let differing = Vec::from_iter(differing.map(|(name, _)| name.as_str()));
        let is_clear = |nth: usize| match unclear[0][nth].max(unclear[1][nth]) {
            Unclear::Nothing => true,
            Unclear::DecimalSign => self.differences[nth] == 0,
            Unclear::Name => false,
        };
        let is_settled = |name: &str| {
            let nth = self.names.binary_search_by(|known| known.as_str().cmp(name));
            nth.is_ok_and(|nth| self.differences[nth] > SIGNS || self.has_all && is_clear(nth))
        };
        let unchecked = Vec::from_iter(all.filter(|name| !is_settled(name)));
        let mut doubts = Vec::new();
        if !differing.is_empty() {
            doubts.push(doubt(&differing, ["differs", "differ"], ""));
        }
        if !unchecked.is_empty() {
            let beyond = if self.has_all {
                String::new()
            } else {
                format!(" beyond row {}", amount(self.rows() as f64))
            };
            doubts.push(doubt(&unchecked, ["was not checked", "were not checked"], &beyond));
        }
        doubts
    }
}

/// Says something about columns, with the verb for one and for several.
fn doubt(columns: &[&str], [singular, plural]: [&str; 2], rest: &str) -> String {
    let named = list(&columns[..columns.len().min(NAMED_MAX)]);
    let more = if columns.len() > NAMED_MAX { ", …" } else { "" };
    let (noun, verb, them) =
        if columns.len() == 1 { ("column", singular, "it") } else { ("columns", plural, "them") };
    format!(
        "the {noun} {named}{more} {verb}{rest}; compare {them} with --value, or leave {them} out with \
         --ignore"
    )
}
