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
mod folder;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod head;
mod header;
mod json;
mod json_lines;
mod logs;
pub mod meaning;
pub mod notation;
pub mod number;
#[cfg(feature = "gzip")]
pub mod packed;
#[cfg(feature = "parquet")]
mod parquet;
mod partitions;
pub mod progress;
mod quotes;
mod row;
mod unfinished;
pub mod unions;

pub use blocks::LINE_MAX;
pub use head::{COLUMNS_MAX, Head, Layout};
pub use header::{separator, separator_of_data};
pub use quotes::Quotes;
pub use row::{LazyError, Row, Visitor};

use crate::diagnostic::Diagnostic;
use blocks::Blocks;
use decode::Chunks;
use files::{Part, Unread};
use folder::Files;
use row::Scan;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// One file, of which the first lines have been read.
pub struct Table {
    pub head: Head,
    blocks: Blocks,
}

/// What reading a table has shown.
pub struct Scanned {
    /// Which of the wanted columns some row has, even if it is empty or null there.
    pub found: Vec<bool>,
    /// Which of them have a number whose sign may separate thousands, for all that the file shows.
    pub is_in_doubt: Vec<bool>,
    /// A warning that the last line was cut off, and left out.
    pub torn: Option<String>,
    /// After [`Table::list_later_keys`], some of the keys of JSON that the first lines lack.
    pub later_keys: BTreeSet<String>,
}

impl Table {
    /// # Errors
    /// A first line that names no columns.
    pub fn open(file: &str, chunks: Chunks, layout: Layout) -> Result<Table, Diagnostic> {
        let mut blocks = Blocks::new(file, chunks);
        blocks.may_be_torn = layout.may_be_torn;
        // A name that is not ASCII would not be found in another encoding.
        blocks.replaces_bytes = layout.asked.is_some_and(|all| all.iter().all(|it| it.is_ascii()));
        Ok(Table { head: Head::read(&mut blocks, layout)?, blocks })
    }

    /// Whether the file has a column of this name, or its first rows have such a key or path.
    pub fn has(&self, name: &str) -> bool {
        let is_column = self.head.count(name) > 0;
        let may_be_path = name.contains('.') && self.head.is_of_json(name);
        is_column || (may_be_path && self.peek(&[name], &mut |_| true)[0])
    }

    /// Lets [`Table::rows`] also look for keys of JSON that the first lines lack.
    pub fn list_later_keys(&mut self) {
        self.head.lists_later_keys = true;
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

    /// Visits the rows, with the cells of these columns.
    ///
    /// # Errors
    /// The file cannot be read on, or has a quote that is not closed, so that nobody knows which
    /// lines behind it are rows. Or it leaves the decimal sign of a number in doubt.
    pub fn rows(mut self, columns: &[&str], go_on: Visitor) -> Result<Scanned, Diagnostic> {
        let mut scan = Scan::new(columns, &self.head);
        let mut begin = self.head.begin;
        while let Some(used) = self.block(begin, &mut scan, go_on)? {
            if self.blocks.is_last {
                break;
            }
            self.blocks.advance(used)?;
            begin = 0;
        }
        let is_in_doubt = scan.commas.finish()?;
        let file = Path::new(&self.head.file).file_name().unwrap_or_default().display();
        let torn =
            scan.torn.map(|line| format!("Left out line {line} of {file}, which is cut off."));
        Ok(Scanned { found: scan.found, is_in_doubt, torn, later_keys: scan.later_keys })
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
pub struct Tables<'a> {
    root: PathBuf,
    files: Files,
    layout: Layout<'a>,
}

/// # Errors
/// If a folder cannot be listed, has no files, or has a log that cannot be followed.
pub fn tables<'a>(path: &Path, layout: Layout<'a>) -> Result<Tables<'a>, Unread> {
    Ok(Tables { root: path.to_path_buf(), files: Files::list(path, layout.asked)?, layout })
}

impl Tables<'_> {
    /// Warnings about the files of a folder that are left out.
    pub fn notes(&self) -> &[String] {
        &self.files.notes
    }
}

impl Iterator for Tables<'_> {
    type Item = Result<Table, Unread>;

    fn next(&mut self) -> Option<Self::Item> {
        let opened = std::iter::from_fn(|| self.files.open_next(self.layout.asked));
        let mut tables = opened.map(|file| {
            let (Part { path, partitions }, chunks) = file?;
            let table = Table::open(&path.display().to_string(), chunks, self.layout);
            let mut table = table.map_err(Unread::Content)?;
            let Head { names, partitions: columns, .. } = &mut table.head;
            *columns = partitions.unwrap_or_else(|| partitions::columns(&self.root, &path));
            columns.retain(|(name, value)| !value.is_empty() || !names.contains(name));
            Ok(table)
        });
        tables.find(|table| !table.as_ref().is_ok_and(|table| table.head.names.is_empty()))
    }
}
