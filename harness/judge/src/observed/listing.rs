//! Where the rows of a file or folder are, and in which order they arrived.

use super::budget::push;
use aftermath_tables::files::STDIN;
use std::fmt::Write;
use std::path::Path;

/// Rows on consecutive lines of one file.
struct Run {
    row: u32,
    part: u32,
    line: u64,
}

/// Rows are numbered in the order of the files and their lines.
#[derive(Default)]
pub struct Listing {
    rows: u32,
    /// The names of the files.
    parts: Vec<String>,
    runs: Vec<Run>,
    /// Until [`Listing::sort`]; empty if no file has times.
    times: Vec<i128>,
    /// The rows in the order of arrival; empty if that is their own order.
    order: Vec<u32>,
}

impl Listing {
    pub fn len(&self) -> usize {
        self.rows as usize
    }

    pub fn begin_file(&mut self, file: &str) {
        self.parts.push(name(file));
    }

    /// Adds a row of the present file. Returns the bytes that its place takes.
    #[inline]
    pub fn add(&mut self, line: u64, time: Option<i128>) -> usize {
        let row = self.rows;
        let part = self.parts.len() as u32 - 1;
        self.rows += 1;
        if time.is_some() || !self.times.is_empty() {
            self.times.resize(row as usize, 0);
            push(&mut self.times, time.unwrap_or(0));
        }
        let goes_on = |run: &Run| run.part == part && run.line + u64::from(row - run.row) == line;
        if self.runs.last().is_some_and(goes_on) {
            return 0;
        }
        push(&mut self.runs, Run { row, part, line });
        size_of::<Run>()
    }

    pub fn forget_times(&mut self) {
        self.times = Vec::new();
    }

    /// Orders the rows by time, and returns that order if it is not their own.
    pub fn sort(&mut self) -> &[u32] {
        let mut times = std::mem::take(&mut self.times);
        if times.is_sorted() {
            return &[];
        }
        let (low, high) = times
            .iter()
            .fold((i128::MAX, i128::MIN), |(low, high), time| (low.min(*time), high.max(*time)));
        if high - low < 1 << 95 {
            // With the row in its lowest bits, a time is sorted without a lookup.
            (0..).zip(&mut times).for_each(|(row, time)| *time = (*time - low) << 32 | row);
            times.sort_unstable();
            self.order = times.iter().map(|time| *time as u32).collect();
        } else {
            self.order = (0..self.rows).collect();
            self.order.sort_unstable_by_key(|row| (times[*row as usize], *row));
        }
        &self.order
    }

    /// The rows in the order of arrival.
    pub fn arrivals(&self) -> impl DoubleEndedIterator<Item = u32> {
        (0..self.rows).map(|nth| self.order.get(nth as usize).map_or(nth, |row| *row))
    }

    /// For each row its place in the order of arrival; empty if that is its number.
    pub fn ranks(&self) -> Vec<u32> {
        let mut ranks = vec![0; self.order.len()];
        (0..).zip(&self.order).for_each(|(rank, row)| ranks[*row as usize] = rank);
        ranks
    }

    fn run(&self, row: u32) -> &Run {
        &self.runs[self.runs.partition_point(|run| run.row <= row) - 1]
    }

    pub fn file(&self, row: u32) -> &str {
        &self.parts[self.run(row).part as usize]
    }

    pub fn line(&self, row: u32) -> u64 {
        let run = self.run(row);
        run.line + u64::from(row - run.row)
    }

    /// Appends the lines of up to `max` rows. Those in another file than the first have its name.
    pub fn lines(&self, rows: &[u32], max: usize, between: &str, out: &mut String) {
        for (nth, row) in rows.iter().take(max).enumerate() {
            if nth > 0 {
                *out += between;
                if self.run(*row).part != self.run(rows[0]).part {
                    out.extend([self.file(*row), ":"]);
                }
            }
            write!(out, "{}", self.line(*row)).expect("it is written to memory");
        }
        if rows.len() > max {
            out.extend([between, "…"]);
        }
    }
}

/// A file as records name it: without the folders of this computer.
pub fn name(file: &str) -> String {
    let file = if file == STDIN { "stdin" } else { file };
    let path = Path::new(file);
    match path.file_name() {
        Some(name) if path.is_absolute() => name.to_string_lossy().into_owned(),
        _ => file.to_string(),
    }
}
