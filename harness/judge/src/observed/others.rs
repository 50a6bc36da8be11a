//! Where only ids are compared: which of the other columns differ for the same id. This is a hint and
//! no verdict, so it keeps a short hash of each cell, and only as many as fit.

use super::budget::{Budget, reserve};
use super::columns::OTHERS_MAX;
use super::index::hash;
use aftermath_record::difference::ONLY_IDS;
use aftermath_record::words::amount;
use aftermath_tables::diagnostic::list;
use std::collections::BTreeSet;

/// So many columns that differ are named.
const NAMED_MAX: usize = 20;

/// Bytes for a cell: its hash, and its entry among those of repeated ids.
const CELL: usize = 12;

#[derive(Clone, Copy, PartialEq)]
enum Id {
    Unique,
    Repeated,
    /// One of its rows was not kept.
    Unknown,
}

pub struct Others {
    names: Vec<String>,
    is_shared: Vec<bool>,
    differs: Vec<bool>,
    /// The cells of the first expected rows.
    cells: Vec<u32>,
    cells_max: usize,
    has_all: bool,
    /// For the first row with each id; empty if all are unique.
    ids: Vec<Id>,
    /// The sorted keys of the cells of repeated ids.
    repeated: Vec<u64>,
}

fn key(row: u32, column: usize, cell: u32) -> u64 {
    hash([row, column as u32, cell].map(u32::to_le_bytes).as_flattened())
}

impl Others {
    pub fn new(names: &[String], budget: &Budget) -> Others {
        let rows = budget.limit / 4 / (CELL * names.len().max(1)) as u64;
        Others {
            names: names.to_vec(),
            is_shared: vec![true; names.len()],
            differs: vec![false; names.len()],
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

    /// Leaves out the columns that the observed file lacks.
    pub fn restrict<'n>(&mut self, observed: impl Iterator<Item = &'n str>) {
        let observed = BTreeSet::from_iter(observed);
        self.is_shared = self.names.iter().map(|name| observed.contains(&**name)).collect();
    }

    /// Notes the columns in which an observed row differs from all expected ones with its id. `rows`
    /// has the first of those for each.
    pub fn compare(&mut self, cells: &[u32], rows: impl Iterator<Item = Option<u32>>) {
        let width = self.names.len();
        let kept = self.rows();
        for (cells, row) in cells.chunks(width.max(1)).zip(rows) {
            let Some(row) = row.filter(|row| (*row as usize) < kept) else { continue };
            let id = self.ids.get(row as usize).copied().unwrap_or(Id::Unique);
            for (nth, differs) in
                self.differs.iter_mut().enumerate().filter(|(_, differs)| !**differs)
            {
                *differs = match id {
                    Id::Unique => self.cells[row as usize * width + nth] != cells[nth],
                    Id::Repeated => {
                        self.repeated.binary_search(&key(row, nth, cells[nth])).is_err()
                    }
                    Id::Unknown => false,
                };
            }
        }
    }

    pub fn warning(&self) -> String {
        let differing =
            (0..self.names.len()).filter(|nth| self.is_shared[*nth] && self.differs[*nth]);
        let differing: Vec<&str> = differing.map(|nth| &*self.names[nth]).collect();
        let named = list(&differing[..differing.len().min(NAMED_MAX)]);
        let more = if differing.len() > NAMED_MAX { ", …" } else { "" };
        let mut warning = match differing.len() {
            0 => format!("{ONLY_IDS}, since there is no column `value`; name others with --value."),
            1 => format!("{ONLY_IDS}, and the column {named} differs; compare it with --value."),
            _ => format!(
                "{ONLY_IDS}, and the columns {named}{more} differ; compare them with --value."
            ),
        };
        if !self.has_all || self.names.len() == OTHERS_MAX {
            let [columns, rows] = [self.names.len(), self.rows()].map(|count| amount(count as f64));
            warning += &format!(
                " The search for columns that differ covered {columns} columns of the first {rows} expected rows."
            );
        }
        warning
    }
}
