//! What the first lines of a file say: its format and the names of its columns.

use crate::blocks::{Blocks, lines};
use crate::diagnostic::{Diagnostic, Place, Problem, list, nearest, whole};
use crate::json::{self, Object};
use crate::quotes::{self, Quotes};
use crate::{header, meaning};
use std::collections::BTreeSet;

/// The most columns of a table, and the most keys at the top of a line of JSON.
pub const COLUMNS_MAX: usize = 250_000;

/// So many lines are read ahead, unless they have more than [`HEAD_BYTES`].
const HEAD_LINES: usize = 100;
const HEAD_BYTES: usize = 4 << 20;

/// So many columns are listed in a message.
const LISTED_MAX: usize = 50;

/// What the user has said about the columns of a file.
#[derive(Clone, Copy)]
pub struct Layout<'a> {
    /// A column that the file must have; it tells the header from a title above it.
    pub key: &'a str,
    /// The names of all columns, if the file has no header.
    pub columns: &'a [String],
    /// The columns that will be used; `None`: any.
    pub asked: Option<&'a [String]>,
    /// `None`: the first lines decide, and quotes that could be read in two ways are an error.
    pub quotes: Option<Quotes>,
    /// Whether its writer may have been killed, so that half a last line is no error.
    pub may_be_torn: bool,
}

impl<'a> Layout<'a> {
    /// That of a complete file with standard quotes.
    pub fn new(key: &'a str, columns: &'a [String]) -> Layout<'a> {
        Layout { key, columns, asked: None, quotes: Some(Quotes::Standard), may_be_torn: false }
    }
}

#[derive(Clone, Default)]
pub struct Head {
    pub file: String,
    /// The names of its columns, or the sorted keys of its first lines; none: the file is empty.
    pub names: Vec<String>,
    /// What separates the columns; `None`: the lines are JSON.
    pub separator: Option<u8>,
    /// The number of lines with a title above the header.
    pub titles: usize,
    /// The header, or the first row if there is none.
    place: Option<Box<Place>>,
    /// A later line in which the table may begin.
    doubtful: Option<u64>,
    /// The byte of the first block at which `place` is.
    pub(super) begin: usize,
    pub(super) is_psql: bool,
    pub(super) quotes: Quotes,
    /// Whether the user has not said how fields are quoted.
    pub(super) guesses_quotes: bool,
    pub(super) may_be_torn: bool,
    pub(super) lists_later_keys: bool,
    /// The columns in the names of its folders, with their values.
    pub(super) partitions: Vec<(String, String)>,
}

impl Head {
    pub(super) fn read(blocks: &mut Blocks, layout: Layout) -> Result<Head, Diagnostic> {
        while !blocks.is_last {
            let filled = blocks.text.lines().filter(|line| header::has_content(line));
            match filled.take(HEAD_LINES).count() {
                0 => blocks.advance(blocks.text.len())?,
                HEAD_LINES => break,
                _ if blocks.text.len() > HEAD_BYTES => break,
                _ => blocks.advance(0)?,
            }
        }
        let text = &blocks.text;
        let start = text.len() - text.trim_start().len();
        let first = text[start..].lines().next().unwrap_or_default();
        let mut head = Head {
            file: blocks.file.clone(),
            quotes: layout.quotes.unwrap_or_default(),
            guesses_quotes: layout.quotes.is_none(),
            may_be_torn: layout.may_be_torn,
            ..Head::default()
        };
        let refused = |message: &str, help: &str| {
            Err(blocks.at(start..start + 1, Problem::new(message).help(help)))
        };
        if first.is_empty() || header::is_trailer(text.trim()) {
            return Ok(head);
        } else if !layout.columns.is_empty() {
            head.separator = Some(header::separator_of_row(first, layout.columns.len()));
            head.names = layout.columns.to_vec();
        } else if first.trim_start_matches(['[', '(']).starts_with("{:") {
            let help = "check a Jepsen history with `aftermath history FILE --model MODEL`";
            return refused("this is EDN, not JSON Lines", help);
        } else if first.starts_with('[') {
            let help = "write one object per line: convert the file with `jq -c '.[]' FILE`";
            return refused("this is a JSON array, not JSON Lines", help);
        } else if first == "{" {
            let help = "write one object per line: convert the file with `jq -c . FILE`";
            return refused("this JSON object has several lines", help);
        } else if json::is_tombstone(first) && !has_object(&text[start..]) {
            return Err(json::tombstone(blocks, start));
        } else if first.starts_with('{') || json::is_tombstone(first) {
            head.begin = start;
            head.names = keys(blocks, start, layout.may_be_torn)?;
        } else if header::is_drawn(&text[start..]) {
            let help =
                "export CSV: `duckdb -csv`, `sqlite3 -csv -header`, `psql --csv`, `mysql -B`";
            return refused("this table is drawn for a terminal", help);
        } else {
            head.header(blocks, layout.key)?;
        }
        if let Some(separator) = head.separator.filter(|_| head.guesses_quotes) {
            let mut first = text.lines().take(HEAD_LINES);
            if first.any(|line| quotes::needs_backslash(line, separator)) {
                head.quotes = Quotes::Backslash;
            }
        }
        let end = text[head.begin..].find(['\r', '\n']).map_or(text.len(), |end| head.begin + end);
        head.place = blocks.at(head.begin..end, Problem::new("")).place.map(Box::new);
        if head.names.len() > COLUMNS_MAX {
            return Err(head.at(too_wide()));
        }
        Ok(head)
    }

    fn header(&mut self, blocks: &Blocks, key: &str) -> Result<(), Diagnostic> {
        let header::Found { begin, separator, doubtful } = header::find(&blocks.text, key);
        let (above, text) = blocks.text.split_at(begin);
        self.is_psql = text.lines().nth(1).is_some_and(header::is_rule);
        let separator = if self.is_psql { b'|' } else { separator };
        self.begin = begin;
        self.separator = Some(separator);
        self.titles = above.lines().filter(|line| header::has_content(line)).count();
        self.doubtful = doubtful.map(|at| blocks.above + lines(&blocks.text.as_bytes()[..at]) + 1);
        let mut rows = quotes::reader(text, separator, self.quotes).into_records();
        let names = rows.next().and_then(Result::ok).unwrap_or_default();
        let end = begin + rows.reader().position().byte() as usize;
        if let Some(field) = quotes::unclosed(&blocks.text, begin..end, separator, self.quotes) {
            return Err(blocks.at(field, quotes::problem(self.guesses_quotes)));
        }
        self.names = names.iter().take(COLUMNS_MAX + 1).map(|name| name.trim().into()).collect();
        Ok(())
    }

    /// Whether the first lines have shown that backslashes escape its quotes.
    pub fn guesses_backslashes(&self) -> bool {
        self.guesses_quotes && self.quotes == Quotes::Backslash
    }

    /// A mistake in the header.
    pub fn at(&self, wrong: Problem) -> Diagnostic {
        let place = self.place.as_deref().cloned();
        Diagnostic { place, help: wrong.help, ..whole(&self.file, wrong.message) }
    }

    /// The number of a column of CSV, and the path into the JSON of its cells.
    pub(super) fn column<'n>(&self, name: &'n str) -> Option<(usize, Option<&'n str>)> {
        let number = |name: &str| self.named(name).next();
        let whole = number(name).map(|number| (number, None));
        whole
            .or_else(|| json::splits(name).find_map(|(key, path)| Some((number(key)?, Some(path)))))
    }

    /// Whether a name would be a key of JSON, which rows may lack, and no column of CSV.
    pub fn is_of_json(&self, name: &str) -> bool {
        self.separator.is_none() || self.column(name).is_some_and(|(_, path)| path.is_some())
    }

    /// The columns with this name. Databases change the case of headers, so if none has the exact
    /// name, the case does not matter.
    fn named(&self, name: &str) -> impl Iterator<Item = usize> {
        let is_exact = self.separator.is_none() || self.has_exactly(name);
        let fits = move |column: &String| {
            if is_exact { column == name } else { column.eq_ignore_ascii_case(name) }
        };
        (0..self.names.len()).filter(move |nth| fits(&self.names[*nth]))
    }

    /// How many columns have this name.
    pub fn count(&self, name: &str) -> usize {
        self.named(name).count().max(usize::from(self.partition(name).is_some()))
    }

    pub fn has_exactly(&self, name: &str) -> bool {
        self.all().any(|column| column == name)
    }

    /// The names of all columns, with those of partitions.
    pub fn all(&self) -> impl Iterator<Item = &str> {
        self.names.iter().chain(self.partitions.iter().map(|(name, _)| name)).map(String::as_str)
    }

    pub(super) fn partition(&self, name: &str) -> Option<&str> {
        self.partitions.iter().rfind(|(column, _)| column == name).map(|(_, value)| &**value)
    }

    /// Whether the first line looks like data, so that the file seems to have no header.
    pub fn lacks_header(&self) -> bool {
        let is_data = |name: &String| name.starts_with('{') || meaning::number(name).is_some();
        self.separator.is_some() && self.names.iter().any(is_data)
    }

    /// What to do if the table may begin in a later line.
    pub fn doubt(&self) -> Option<String> {
        self.doubtful
            .map(|line| format!("if the table begins in line {line}, delete the lines above it"))
    }

    /// The names of the columns, for a message.
    pub fn listed(&self) -> String {
        let names: Vec<&str> = self.all().take(LISTED_MAX).collect();
        list(&names) + if self.names.len() > LISTED_MAX { ", …" } else { "" }
    }

    /// The column that was probably meant.
    pub fn nearest(&self, name: &str) -> Option<&str> {
        let short = self.all().filter(|column| column.len() <= 2 * name.len() + 2);
        nearest(name, short)
    }
}

pub(super) fn too_wide() -> Problem {
    let wrong = Problem::new(format!("the line has more than {COLUMNS_MAX} columns or keys"));
    wrong.help("write one row per line, and export only the columns that you need")
}

/// Whether one of the first lines seems to be a JSON object.
fn has_object(text: &str) -> bool {
    text.lines().take(HEAD_LINES).any(|line| line.starts_with('{'))
}

/// The keys of the first lines, since a line may lack some.
fn keys(blocks: &Blocks, start: usize, may_be_torn: bool) -> Result<Vec<String>, Diagnostic> {
    let mut keys = BTreeSet::new();
    let mut object = Object::default();
    let lines = blocks.text[start..].lines().flat_map(json::objects);
    for (nth, (_, line)) in lines.take(HEAD_LINES).enumerate() {
        match object.parse(line) {
            Err(_) if json::is_tombstone(line) => {}
            Err(error)
                if nth == 0 && may_be_torn && json::is_torn(blocks, start + line.len(), &error) => {
            }
            Err(error) if nth == 0 => return Err(json::not_an_object(blocks, start, &error)),
            // Other lines are reported when the rows are read.
            Err(_) => {}
            Ok(()) if nth > 0 && keys.len() + object.len() > COLUMNS_MAX => {}
            Ok(()) => keys.extend(object.keys().take(COLUMNS_MAX + 1).map(str::to_string)),
        }
    }
    // Objects without keys are still rows.
    Ok(if keys.is_empty() { vec![String::new()] } else { Vec::from_iter(keys) })
}
