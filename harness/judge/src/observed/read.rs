//! Reads one side of a comparison, and hands its rows on in batches, with one spelling for each value.

use super::budget::{Budget, ROWS_MAX};
use super::columns::Columns;
use super::listing::Listing;
use super::others::{self, Unclear};
use super::texts::{BEHIND_ID, BETWEEN, Texts};
use aftermath_core::hash::TraceHash;
use aftermath_record::words::{amount, plural};
use aftermath_tables::clock::{Clock, Stamp};
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::{Layout, Row, Scanned, Table, Tables, meaning, number};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};
use std::path::Path;

/// A batch ends with so many rows, or so many bytes.
const BATCH_ROWS: usize = 256;
const BATCH_BYTES: usize = 1 << 20;

/// The most warnings about the files of one side.
const NOTES_MAX: usize = 5;

#[derive(Default)]
pub struct Batch {
    pub texts: Texts,
    /// For each row a hash of each of the other columns.
    pub others: Vec<u32>,
}

/// Gets a batch, and returns how many bytes it keeps of it.
pub type Sink<'a> = &'a mut dyn FnMut(&Batch) -> usize;

/// A file or folder, of which the first lines have been read.
pub struct Input<'a> {
    pub first: Option<Table>,
    rest: Tables<'a>,
}

pub struct Read {
    pub listing: Listing,
    pub has_values: bool,
    /// The names of the columns in all of its rows and files, if they were to be listed.
    pub all_columns: BTreeSet<String>,
    /// For each of the other columns, what keeps it from being read with certainty.
    pub unclear: Vec<Unclear>,
    /// A warning that lines above a header were skipped.
    pub titles: Option<String>,
    /// Other warnings about what was left out.
    pub notes: Vec<String>,
    pub hash: String,
}

impl<'a> Input<'a> {
    pub fn open(path: &Path, layout: Layout<'a>) -> Result<Input<'a>, Diagnostic> {
        let mut rest = aftermath_tables::tables(path, layout)?;
        Ok(Input { first: rest.next().transpose()?, rest })
    }

    pub fn read(
        self,
        columns: &Columns,
        budget: &mut Budget,
        sink: Sink,
    ) -> Result<Read, Diagnostic> {
        let first = self.first.as_ref().map(|table| table.head.clone());
        let mut reader = Reader {
            columns,
            budget,
            sink,
            batch: Batch::default(),
            listing: Listing::default(),
            clock: Clock::default(),
            last_time: None,
            ignores_times: false,
            notes: self.rest.notes().to_vec(),
            hash: TraceHash::default(),
            found: vec![false; columns.value.len()],
            all_columns: BTreeSet::new(),
            unclear: vec![Unclear::Nothing; columns.others.len()],
        };
        let mut titles = None;
        for table in self.first.map(Ok).into_iter().chain(self.rest) {
            let table = table?;
            titles = titles.or_else(|| title_warning(&table));
            reader.read(table)?;
        }
        let Reader { mut listing, mut hash, found, mut notes, all_columns, unclear, .. } = reader;
        if notes.len() > NOTES_MAX + 1 {
            let more = notes.drain(NOTES_MAX..).count();
            notes.push(format!("And {more} more such warnings."));
        }
        let mut wanted = columns.value.iter().zip(&found);
        if listing.len() > 0
            && let Some(head) = first
            && let Some((column, _)) = wanted.find(|(column, found)| column.is_required && !**found)
        {
            return Err(column.missing(&head));
        }
        listing.sort().iter().for_each(|row| row.hash(&mut hash));
        let hash = format!("{:016x}", hash.finish());
        let has_values = found.contains(&true);
        Ok(Read { listing, has_values, all_columns, unclear, titles, notes, hash })
    }
}

fn title_warning(table: &Table) -> Option<String> {
    let file = Path::new(&table.head.file).file_name().unwrap_or_default().to_string_lossy();
    let lines = plural(table.head.titles as u64, "line");
    (table.head.titles > 0).then(|| format!("Skipped {lines} above the header of {file}."))
}

struct Reader<'r, 's> {
    columns: &'r Columns,
    budget: &'r mut Budget,
    sink: Sink<'s>,
    batch: Batch,
    listing: Listing,
    clock: Clock,
    last_time: Option<Stamp>,
    /// Whether the column `time`, which nobody asked for, has turned out to be unusable.
    ignores_times: bool,
    notes: Vec<String>,
    hash: TraceHash,
    /// Whether some file has each column of the value.
    found: Vec<bool>,
    all_columns: BTreeSet<String>,
    unclear: Vec<Unclear>,
}

impl Reader<'_, '_> {
    fn read(&mut self, mut table: Table) -> Result<(), Diagnostic> {
        let Columns { id, value, time, others, .. } = self.columns;
        let has_time = self.columns.check(&table, value.len())?;
        let names = id.iter().chain(value).map(|column| &column.name).chain(others);
        let names = names.chain(has_time.then_some(&time.name));
        let names: Vec<&str> = names.map(String::as_str).collect();
        let is_named: Vec<bool> =
            value.iter().map(|column| table.head.count(&column.name) > 0).collect();
        let is_repeated = Vec::from_iter(others.iter().map(|name| table.head.count(name) > 1));
        let file = table.head.file.clone();
        if table.head.guesses_backslashes() {
            let name = Path::new(&file).file_name().unwrap_or_default().display();
            self.notes.push(format!("Read {name} with backslashes that escape quotes."));
        }
        if has_time && table.head.count(&time.name) > 1 {
            self.ignore_times(&file, "it is there twice");
        }
        if self.columns.lists_later_columns {
            self.all_columns.extend(table.head.all().map(str::to_string));
            table.list_later_keys();
        }
        self.listing.begin_file(&file);
        let mut result = Ok(());
        let scanned = table.rows(&names, &mut |row| {
            match row.map_err(|error| error()).and_then(|row| self.add(row, has_time, &file)) {
                Ok(()) => return true,
                Err(wrong) => result = Err(wrong),
            }
            false
        });
        let Scanned { found, is_in_doubt, torn, later_keys } = result.and(scanned)?;
        for (nth, unclear) in self.unclear.iter_mut().enumerate() {
            if is_repeated[nth] {
                *unclear = Unclear::Name;
            } else if is_in_doubt[id.len() + value.len() + nth] {
                *unclear = Unclear::DecimalSign.max(*unclear);
            }
        }
        self.notes.extend(torn);
        self.all_columns.extend(later_keys);
        for (nth, all) in self.found.iter_mut().enumerate() {
            *all |= is_named[nth] || found[id.len() + nth];
        }
        self.flush(&file)
    }

    fn add(&mut self, row: &Row, has_time: bool, file: &str) -> Result<(), Diagnostic> {
        let ids = self.columns.id.len();
        let values = ids + self.columns.value.len();
        let others = values + self.columns.others.len();
        row.check_encoding(others)?;
        let out = &mut self.batch.texts.buffer;
        for nth in 0..ids {
            if row.cell(nth).is_empty() {
                let wrong = Problem::new("the cell is empty");
                let help = "choose an id that every row has with --id, or delete the line";
                return Err(row.wrong(nth, wrong.help(help)));
            }
            if nth > 0 {
                out.push(BETWEEN);
            }
            out.extend_from_slice(meaning::id(row.cell(nth)).as_bytes());
        }
        out.push(BEHIND_ID);
        for nth in ids..values {
            if nth > ids {
                out.push(BETWEEN);
            }
            match row.unambiguous(nth).and_then(|text| value(row, text)) {
                Ok(value) => out.extend_from_slice(value.as_bytes()),
                Err(wrong) => return Err(row.wrong(nth, wrong)),
            }
        }
        self.batch.texts.end_row();
        for (nth, text) in (values..others).map(|nth| (nth, row.cell(nth))) {
            let value = value(row, text).unwrap_or(text.into());
            self.batch.others.push(others::cell(&value, row.doubtful_sign(nth)));
        }
        let mut time = None;
        if has_time && !self.ignores_times {
            match self.clock.read(row.cell(others)).and_then(|at| at.like(self.last_time)) {
                Ok(stamp @ (Stamp::Date(at) | Stamp::Number(at))) => {
                    self.last_time = Some(stamp);
                    time = Some(at);
                }
                Err(wrong) if self.columns.time.is_asked => return Err(row.wrong(others, wrong)),
                Err(wrong) => {
                    self.ignore_times(file, &format!("in line {}, {}", row.line, wrong.message))
                }
            }
        }
        self.budget.take(self.listing.add(row.line, time));
        let texts = &self.batch.texts;
        if texts.len() == BATCH_ROWS || texts.bytes() > BATCH_BYTES {
            self.flush(file)
        } else {
            Ok(())
        }
    }

    fn ignore_times(&mut self, file: &str, why: &str) {
        if !std::mem::replace(&mut self.ignores_times, true) {
            let file = Path::new(file).file_name().unwrap_or_default().display();
            let why = crate::history::shorten(why.to_string());
            self.notes
                .push(format!("The lines of {file} give its order, not the column `time`: {why}."));
            self.listing.forget_times();
        }
    }

    fn flush(&mut self, file: &str) -> Result<(), Diagnostic> {
        for row in self.batch.texts.rows() {
            self.hash.write(row);
            self.hash.write_usize(row.len());
        }
        let fits = self.budget.take((self.sink)(&self.batch));
        self.batch.texts.clear();
        self.batch.others.clear();
        let split = "split both sides by id, and compare each part";
        let rows = || amount(self.listing.len() as f64);
        let (message, help) = if !fits {
            let limit = self.budget.limit >> 20;
            let message =
                format!("the comparison needs more than {limit} MiB, after {} rows", rows());
            (message, format!("allow more with `--memory MIB`, or {split}"))
        } else if self.listing.len() > ROWS_MAX {
            (format!("there are more than {} rows", amount(ROWS_MAX as f64)), split.to_string())
        } else {
            return Ok(());
        };
        Err(Diagnostic { help: Some(help), ..whole(file, message) })
    }
}

/// The one spelling of a value. Where semicolons separate the columns, a comma is the sign before
/// the decimals; in JSON it is part of a text.
#[inline]
fn value<'t>(row: &Row, text: &'t str) -> Result<Cow<'t, str>, Problem> {
    if let Some(number) = meaning::plain(text) {
        return Ok(number.into());
    }
    match row.separator().and_then(|separator| Some((separator, number::with_point(text)?))) {
        Some((b';', point)) => Ok(meaning::value(&point)?.into_owned().into()),
        Some(_) => Err(number::problem(text)),
        None => meaning::value(text),
    }
}
