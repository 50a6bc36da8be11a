//! The rows in a block of CSV, or of a table of psql.

use crate::blocks::{Blocks, LINE_MAX, lines};
use crate::diagnostic::{Diagnostic, Problem, whole};
use crate::head::Head;
use crate::meaning::trimmed;
use crate::quotes::{self, Quotes};
use crate::row::{Scan, Visitor};
use crate::{header, json};
use aftermath_record::words::plural;
use csv::StringRecord;
use memchr::{memchr, memchr3_iter};
use std::ops::Range;

/// Visits the rows from byte `begin` on. Returns where they end, unless the visitor stopped. A row
/// that goes on in the next block is left.
pub fn rows(
    head: &Head,
    separator: u8,
    blocks: &Blocks,
    begin: usize,
    scan: &mut Scan,
    go_on: Visitor,
) -> Result<Option<usize>, Diagnostic> {
    let text = blocks.text.as_str();
    if separator == b';' {
        scan.commas.look(text);
    }
    let above = blocks.above + lines(&text.as_bytes()[..begin]);
    let columns = scan.columns.iter().map(|name| head.column(name)).collect();
    let mut rows = Rows { head, separator, blocks, columns, scan, go_on };
    match memchr(b'"', text.as_bytes()).filter(|_| head.quotes != Quotes::None) {
        None => Ok(rows.plain(begin, above)),
        Some(_) => rows.quoted(begin, above),
    }
}

struct Rows<'r, 's, 'v> {
    head: &'r Head,
    separator: u8,
    blocks: &'r Blocks,
    /// The number of each wanted column, and the path into its JSON.
    columns: Vec<Option<(usize, Option<&'s str>)>>,
    scan: &'r mut Scan<'s>,
    go_on: Visitor<'v>,
}

impl Rows<'_, '_, '_> {
    /// Without quotes, the fields are parts of the text, and splitting it is twice as fast as parsing.
    fn plain(&mut self, begin: usize, above: u64) -> Option<usize> {
        let text = self.blocks.text.as_str();
        let mut at = begin;
        let mut line = above + 1;
        let mut from = begin;
        let mut ends = Vec::new();
        let found = memchr3_iter(self.separator, b'\n', b'\r', &text.as_bytes()[begin..]);
        for end in found.map(|end| begin + end).chain([text.len()]) {
            let byte = text.as_bytes().get(end).copied();
            ends.push((from as u32, end as u32));
            from = end + 1;
            if byte == Some(self.separator) {
                continue;
            }
            let field = |nth: usize| &text[ends[nth].0 as usize..ends[nth].1 as usize];
            if end > at && !self.visit(at, line, ends.len(), field) {
                return None;
            }
            ends.clear();
            at = from;
            line += u64::from(byte == Some(b'\n'));
        }
        Some(text.len())
    }

    fn quoted(&mut self, begin: usize, above: u64) -> Result<Option<usize>, Diagnostic> {
        let Rows { head, blocks, separator, .. } = *self;
        let text = blocks.text.as_str();
        let mut reader = quotes::reader(&text[begin..], separator, head.quotes);
        let mut row = StringRecord::new();
        loop {
            // The reader's position is before the blank lines that it skips.
            let mut at = reader.position().byte() as usize;
            let mut line = reader.position().line();
            at += begin;
            while let Some(end @ (b'\n' | b'\r')) = text.as_bytes().get(at) {
                at += 1;
                line += u64::from(*end == b'\n');
            }
            let failed = |error| whole(&blocks.file, format!("not CSV: {error}"));
            if !reader.read_record(&mut row).map_err(failed)? {
                return Ok(Some(text.len()));
            }
            let end = begin + reader.position().byte() as usize;
            let unclosed = quotes::unclosed(text, at..end, separator, head.quotes);
            if unclosed.is_some() && end == text.len() && !blocks.is_last && end - at <= LINE_MAX {
                return Ok(Some(at));
            }
            if unclosed.is_some() && self.is_torn(at) {
                self.scan.torn = Some(above + line);
                continue;
            }
            if head.quotes == Quotes::Backslash && text[at..end].contains('\\') {
                let fields = quotes::fields(text, at, separator, head.quotes);
                row = fields.map(|field| quotes::unescaped(&text[field])).collect();
            }
            if head.guesses_quotes && head.quotes == Quotes::Standard {
                self.doubt_quotes(at..end, unclosed.is_some())?;
            }
            if let Some(field) = unclosed {
                let mut wrong = blocks.at(field, quotes::problem(head.guesses_quotes));
                let note = || format!("a row may have {} MiB", LINE_MAX >> 20);
                wrong.notes.extend((end - at > LINE_MAX).then(note));
                return Err(wrong);
            }
            if !self.visit(at, above + line, row.len(), |nth| &row[nth]) {
                return Ok(None);
            }
        }
    }

    /// Whether the row at byte `at` may be half a last line.
    fn is_torn(&self, at: usize) -> bool {
        self.head.may_be_torn
            && self.blocks.is_last
            && !self.blocks.text[at..].contains(['\n', '\r'])
    }

    /// Rejects a row whose quotes may mean something else than the standard says.
    fn doubt_quotes(&self, row: Range<usize>, is_unclosed: bool) -> Result<(), Diagnostic> {
        let text = &self.blocks.text;
        let columns = self.head.names.len();
        if quotes::needs_backslash(&text[row.clone()], self.separator) {
            let wrong = Problem::new("a backslash seems to escape a quote in this row");
            let help = "pass `--quotes backslash`, or else `--quotes standard`";
            return Err(self.blocks.at(row.start..row.start, wrong.help(help)));
        }
        let field = quotes::swallowing(text, row, self.separator, columns).filter(|_| !is_unclosed);
        field.map_or(Ok(()), |field| {
            let wrong =
                Problem::new("this quote takes in the lines below it, which look like rows");
            let help = "if neither file quotes fields, pass `--quotes none`, or `--quotes standard=none` \
                        if only the expected one does; if this field has line breaks, `--quotes standard`";
            Err(self.blocks.at(field.start..field.start + 1, wrong.help(help)))
        })
    }

    /// Visits the row at byte `at`, which has `found` fields. Returns whether to go on.
    #[inline]
    fn visit<'f>(
        &mut self,
        at: usize,
        line: u64,
        found: usize,
        field: impl Fn(usize) -> &'f str,
    ) -> bool {
        let Rows { head, separator, blocks, ref columns, .. } = *self;
        let cell = |nth: usize| trimmed(field(nth));
        if is_decoration(head, found, cell) {
            return true;
        }
        let place = |column: usize| {
            let last = quotes::fields(&blocks.text, at, separator, head.quotes)
                .take(column + 1)
                .enumerate()
                .last();
            last.map_or(at..at, |(nth, span)| if nth == column { span } else { span.end..span.end })
        };
        let wanted = head.names.len();
        if found < wanted && self.is_torn(at) {
            self.scan.torn = Some(line);
            return true;
        }
        if found < wanted || (wanted..found).any(|nth| head.is_psql || !cell(nth).is_empty()) {
            let error = || blocks.at(place(wanted.min(found)), wrong_length(head, found));
            return (self.go_on)(Err(&error));
        }
        let cell = |nth: usize| match columns[nth] {
            None => Ok(None),
            Some((number, None)) => Ok(Some(cell(number).into())),
            Some((number, Some(path))) => json::within(cell(number), path),
        };
        let place = |nth: usize| place(columns[nth].map_or(0, |(number, _)| number));
        self.scan.visit(cell, blocks, line, &place, self.go_on)
    }
}

/// Whether a row is no data: the header, which joined files repeat, or a line around a table.
#[inline]
fn is_decoration<'f>(head: &Head, found: usize, cell: impl Fn(usize) -> &'f str) -> bool {
    let first = cell(0);
    let cells = || (0..found).map(&cell);
    let is_markdown = || head.separator == Some(b'|') && head.names[0].is_empty();
    // Spreadsheets write rows of separators below the last one.
    (first.is_empty() && !head.is_psql && cells().all(str::is_empty))
        || (first == head.names[0] && cells().eq(&head.names))
        || (first.is_empty() && is_markdown() && cells().all(header::is_markdown_rule))
        || (found == 1 && header::is_trailer(first))
        || (head.is_psql && found == 1 && (header::is_rule(first) || header::is_footer(first)))
}

fn wrong_length(head: &Head, found: usize) -> Problem {
    let wanted = head.names.len();
    let wrong =
        Problem::new(format!("{} expected, found {found}", plural(wanted as u64, "column")));
    match (head.is_psql, found > wanted) {
        (true, _) => wrong.help("export the table with `psql --csv`"),
        (false, true) => wrong.help("quote any field that contains the separator"),
        (false, false) => wrong,
    }
}
