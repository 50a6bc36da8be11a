//! One row as its visitor sees it: the cells of the wanted columns, and where each is in the file.

use crate::blocks::Blocks;
use crate::commas::Commas;
use crate::decode::SAVE_AS_UTF8;
use crate::diagnostic::{Diagnostic, Problem};
use crate::head::Head;
use crate::json::Cell;
use crate::unions;
use std::collections::BTreeSet;
use std::ops::Range;

/// Describes an error. That takes a pass over a block, so it is done only for those that are shown.
pub type LazyError<'a> = &'a dyn Fn() -> Diagnostic;

/// Gets each row, or why it cannot be read, and returns whether to go on.
pub type Visitor<'a> = &'a mut dyn FnMut(Result<&Row, LazyError>) -> bool;

/// What lasts from one row to the next.
pub(super) struct Scan<'a> {
    pub columns: &'a [&'a str],
    /// Whether some row had each column.
    pub found: Vec<bool>,
    pub commas: Commas,
    /// The last line, if it was cut off and left out.
    pub torn: Option<u64>,
    /// The keys of JSON that the head lacks, if it asks for them.
    pub later_keys: BTreeSet<String>,
    separator: Option<u8>,
    /// The values of columns that are in the names of folders.
    partitions: Vec<Option<String>>,
    /// The cells of the present row, one behind the other, and their bounds.
    text: String,
    bounds: Vec<usize>,
}

impl<'a> Scan<'a> {
    pub fn new(columns: &'a [&'a str], head: &Head) -> Scan<'a> {
        Scan {
            columns,
            found: vec![false; columns.len()],
            commas: Commas::new(columns.len()),
            torn: None,
            later_keys: BTreeSet::new(),
            separator: head.separator,
            partitions: columns.iter().map(|name| head.partition(name).map(String::from)).collect(),
            text: String::new(),
            bounds: vec![0; columns.len() + 1],
        }
    }

    /// Visits a row, in which missing cells are empty.
    #[inline]
    pub fn visit<'c>(
        &mut self,
        cell: impl Fn(usize) -> Cell<'c>,
        blocks: &Blocks,
        line: u64,
        place: &dyn Fn(usize) -> Range<usize>,
        go_on: Visitor,
    ) -> bool {
        self.text.clear();
        for nth in 0..self.columns.len() {
            match cell(nth) {
                Ok(None) => self.text.extend(self.partitions[nth].as_deref()),
                Ok(Some(cell)) => {
                    self.found[nth] = true;
                    self.text += &cell;
                }
                Err(_) => {
                    let wrong = Problem::new("a path leads through a text that is no JSON object")
                        .help("correct its JSON, which quotes all keys and texts");
                    return go_on(Err(&|| blocks.at(place(nth), wrong.clone())));
                }
            }
            self.bounds[nth + 1] = self.text.len();
        }
        go_on(Ok(&Row { line, scan: self, blocks, place }))
    }
}

pub struct Row<'r> {
    pub line: u64,
    scan: &'r Scan<'r>,
    blocks: &'r Blocks,
    place: &'r dyn Fn(usize) -> Range<usize>,
}

impl Row<'_> {
    /// The text of a wanted column, without spaces around it.
    #[inline]
    pub fn cell(&self, nth: usize) -> &str {
        &self.scan.text[self.scan.bounds[nth]..self.scan.bounds[nth + 1]]
    }

    /// The text of a cell that may be a number.
    ///
    /// # Errors
    /// If it has a point that may separate thousands.
    #[inline]
    pub fn unambiguous(&self, nth: usize) -> Result<&str, Problem> {
        let text = self.cell(nth);
        self.scan.commas.check(nth, text, |wrong| self.wrong(nth, wrong)).map(|()| text)
    }

    /// The sign that may separate thousands in a cell: 0 for a point, 1 for a comma. Unlike
    /// [`Row::unambiguous`], this leaves a doubt to [`Scanned::is_in_doubt`](crate::Scanned).
    #[inline]
    pub fn doubtful_sign(&self, nth: usize) -> Option<usize> {
        self.scan.commas.note(nth, self.cell(nth))
    }

    /// # Errors
    /// If one of so many first cells is not UTF-8, which `Layout::asked` allows in a file.
    #[inline]
    pub fn check_encoding(&self, cells: usize) -> Result<(), Diagnostic> {
        let mut cells = 0..if self.blocks.has_replaced { cells } else { 0 };
        let Some(nth) = cells.find(|nth| self.cell(*nth).contains('\u{fffd}')) else {
            return Ok(());
        };
        Err(self.wrong(nth, Problem::new("the text is not UTF-8").help(SAVE_AS_UTF8)))
    }

    /// What separates the columns; `None`: the line is JSON.
    pub fn separator(&self) -> Option<u8> {
        self.scan.separator
    }

    /// A mistake in a cell.
    pub fn wrong(&self, nth: usize, wrong: Problem) -> Diagnostic {
        let column = self.scan.columns[nth];
        let message = format!("column `{column}`: {}", wrong.message);
        let help = match unions::builtin_wrapper(self.cell(nth)) {
            Some(wrapper) => {
                Some(format!("{}; name the column `{column}.{wrapper}`", unions::CAUSE))
            }
            None => wrong.help,
        };
        self.blocks.at((self.place)(nth), Problem { message, help })
    }
}
