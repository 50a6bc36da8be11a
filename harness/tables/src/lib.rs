//! A file as rows of texts: CSV with any of the usual separators, a table of psql, or JSON with one
//! object a line. A column can be a dotted path into the JSON of a line or of a cell.
//!
//! A file is read once, in blocks of whole lines, so it can be a pipe and larger than memory.

mod blocks;
pub mod clock;
mod commas;
pub mod decode;
mod delimited;
pub mod diagnostic;
pub mod files;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod head;
mod header;
mod json;
mod json_lines;
pub mod meaning;
pub mod notation;
pub mod number;
#[cfg(feature = "parquet")]
mod parquet;
mod partitions;
pub mod progress;
mod quotes;
mod row;

pub use blocks::LINE_MAX;
pub use head::{COLUMNS_MAX, Head, Layout};
pub use row::{LazyError, Row, Visitor};

use crate::diagnostic::Diagnostic;
use blocks::Blocks;
use decode::Chunks;
use files::{Files, Unread};
use row::Scan;
use std::path::Path;

/// One file, of which the first lines have been read.
pub struct Table {
    pub head: Head,
    blocks: Blocks,
}

impl Table {
    /// # Errors
    /// A first line that names no columns.
    pub fn open(file: &str, chunks: Chunks, layout: Layout) -> Result<Table, Diagnostic> {
        let mut blocks = Blocks::new(file, chunks);
        Ok(Table { head: Head::read(&mut blocks, layout)?, blocks })
    }

    /// Whether the file has a column of this name, or its first rows have such a key or path.
    pub fn has(&self, name: &str) -> bool {
        let is_column = self.head.count(name) > 0;
        let may_be_path = name.contains('.') && self.head.is_of_json(name);
        is_column || (may_be_path && self.peek(&[name], &mut |_| true)[0])
    }

    /// Whether the file has a header and no rows.
    pub fn is_empty(&self) -> bool {
        let mut is_empty = self.blocks.is_last;
        self.peek(&[], &mut |_| {
            is_empty = false;
            false
        });
        is_empty
    }

    /// Visits the first rows without consuming them, and returns which columns they have.
    pub fn peek(&self, columns: &[&str], go_on: Visitor) -> Vec<bool> {
        let mut scan = Scan::new(columns, &self.head);
        // A table that breaks off is reported when its rows are read.
        let _ = self.block(self.head.begin, &mut scan, go_on);
        scan.found
    }

    /// Visits the rows, with the cells of these columns. Returns which of the columns some row has,
    /// even if it is empty or null there.
    ///
    /// # Errors
    /// The file cannot be read on, or has a quote that is not closed, so that nobody knows which
    /// lines behind it are rows.
    pub fn rows(mut self, columns: &[&str], go_on: Visitor) -> Result<Vec<bool>, Diagnostic> {
        let (mut scan, mut begin) = (Scan::new(columns, &self.head), self.head.begin);
        while let Some(used) = self.block(begin, &mut scan, go_on)? {
            if self.blocks.is_last {
                break;
            }
            self.blocks.advance(used)?;
            begin = 0;
        }
        Ok(scan.found)
    }

    /// Visits the rows of the present block. Returns where they end, unless the visitor stopped.
    fn block(
        &self,
        begin: usize,
        scan: &mut Scan,
        go_on: Visitor,
    ) -> Result<Option<usize>, Diagnostic> {
        match self.head.separator {
            Some(separator) => {
                delimited::rows(&self.head, separator, &self.blocks, begin, scan, go_on)
            }
            None => Ok(json_lines::rows(&self.head, &self.blocks, scan, go_on)),
        }
    }
}

/// The tables of a file or folder, each opened when its turn comes. Empty files are left out.
///
/// # Errors
/// If a folder cannot be listed, or has no files.
pub fn tables<'a>(
    path: &Path,
    layout: Layout<'a>,
) -> Result<impl Iterator<Item = Result<Table, Unread>> + use<'a>, Unread> {
    let root = path.to_path_buf();
    let tables = Files::list(path)?.map(move |file| {
        let (path, chunks) = file?;
        let table = Table::open(&path.display().to_string(), chunks, layout);
        let mut table = table.map_err(Unread::Content)?;
        table.head.partitions = partitions::columns(&root, &path);
        Ok(table)
    });
    Ok(tables.filter(|table| !table.as_ref().is_ok_and(|table| table.head.names.is_empty())))
}
