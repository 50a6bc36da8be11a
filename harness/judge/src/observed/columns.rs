//! Which columns of the two files are compared, and the errors for those that are missing.

use aftermath_tables::diagnostic::{Diagnostic, Problem};
use aftermath_tables::{Head, Layout, Quotes, Table};
use std::collections::BTreeSet;
use std::path::Path;

/// What the user wants compared. A column is `NAME`, or `NAME=OTHER` if the files differ.
pub struct Request<'a> {
    pub expected: &'a Path,
    pub observed: &'a Path,
    /// Together they name an output.
    pub id: &'a [String],
    /// None: `value`, if the expected file has it.
    pub value: &'a [String],
    /// The columns that may differ; `*` stands for all that are not compared.
    pub ignore: &'a [String],
    /// Gives the order of outputs; by default `time`, if there is one.
    pub time: Option<&'a str>,
    /// The names of all columns of the expected and of the observed file, if it has no header.
    pub headers: [&'a [String]; 2],
    /// How each of the two quotes its fields, if the user has said so.
    pub quotes: [Option<Quotes>; 2],
    pub memory_mib: u64,
}

/// A column of one file.
pub struct Column {
    pub name: String,
    pub is_required: bool,
    /// Whether the user has named it.
    pub is_asked: bool,
    /// The option that would name another one, with `NAME` for its name.
    option: String,
    /// The option that names the columns of a file without a header.
    header_option: &'static str,
}

/// The columns that are read from one file.
pub struct Columns {
    pub id: Vec<Column>,
    pub value: Vec<Column>,
    pub time: Column,
    /// The columns of the expected file that are neither compared nor ignored, sorted.
    pub others: Vec<String>,
    /// Whether columns that appear only in later rows or files are listed.
    pub lists_later_columns: bool,
    /// Whether values are not compared because the first expected file has no column `value`.
    lacks_value: bool,
}

/// So many of the other columns are looked at.
const OTHERS_MAX: usize = 1_000;

/// The names of a column in both files.
fn sides(name: &str) -> [&str; 2] {
    name.split_once('=').unwrap_or((name, name)).into()
}

impl<'a> Request<'a> {
    /// The columns of one side that must be readable.
    pub(super) fn asked(&self, side: usize) -> Vec<String> {
        let named = self.id.iter().chain(self.value).map(String::as_str).chain(self.time);
        let all = named.chain(self.has_default_value().then_some("value"));
        all.map(|name| sides(name)[side].to_string()).collect()
    }

    pub(super) fn layout(&self, side: usize, asked: &'a [String]) -> Layout<'a> {
        Layout {
            key: self.id.first().map_or("", |id| sides(id)[side]),
            columns: self.headers[side],
            asked: Some(asked),
            quotes: self.quotes[side],
            // A part of an expected row would make its output unexpected.
            may_be_torn: side == 1,
        }
    }

    /// The columns of both sides, given their first files if those are open. They are checked at once, so that a wrong
    /// name does not wait for a long read.
    pub(super) fn columns(
        &self,
        expected: Option<&Table>,
        observed: Option<&Table>,
    ) -> Result<[Columns; 2], Diagnostic> {
        let with_default = expected.filter(|_| self.has_default_value());
        let has_value =
            !self.value.is_empty() || with_default.is_some_and(|it| it.head.has_exactly("value"));
        // JSON may have the key in a later row.
        let may_have_value =
            has_value || with_default.is_some_and(|table| table.head.separator.is_none());
        let default = Vec::from_iter(may_have_value.then(|| "value".to_string()));
        let value = if self.value.is_empty() { &default[..] } else { self.value };
        let time = self.time.unwrap_or("time");
        let others = expected.map_or_else(Vec::new, |expected| {
            let names = BTreeSet::from_iter(expected.head.all());
            let others = names.into_iter().filter(|name| self.is_other(name));
            others.take(OTHERS_MAX).map(str::to_string).collect()
        });
        let all = [0, 1].map(|side| {
            let column = |option: &str, name: &str, is_required: bool| Column {
                name: sides(name)[side].to_string(),
                is_required,
                is_asked: option != "--time" || self.time.is_some(),
                option: match (side, sides(name)) {
                    (0, [here, there]) if here != there => format!("{option} NAME={there}"),
                    (0, _) => format!("{option} NAME"),
                    (_, [here, _]) => format!("{option} {here}=NAME"),
                },
                header_option: ["--expected-columns", "--observed-columns"][side],
            };
            let needs_time = self.time.is_some_and(|time| side == 1 || time.contains('='));
            let needs_value = has_value || side == 1;
            Columns {
                id: self.id.iter().map(|name| column("--id", name, true)).collect(),
                value: value.iter().map(|name| column("--value", name, needs_value)).collect(),
                time: column("--time", time, needs_time),
                others: others.clone(),
                lists_later_columns: side == 0 && !self.ignores_all(),
                lacks_value: side == 0 && !may_have_value && self.has_default_value(),
            }
        });
        for (columns, table) in all.iter().zip([expected, observed]) {
            let values = if has_value { columns.value.len() } else { 0 };
            table.map(|table| columns.check(table, values)).transpose()?;
        }
        Ok(all)
    }

    /// Whether the column `value` is compared without being named.
    pub(super) fn has_default_value(&self) -> bool {
        self.value.is_empty() && !self.ignore.iter().any(|name| name.eq_ignore_ascii_case("value"))
    }

    fn ignores_all(&self) -> bool {
        self.ignore.iter().any(|name| name == "*")
    }

    /// Whether a column of the expected file is neither used nor ignored. Databases change the case of
    /// headers, so that does not matter in a name that the user gives.
    pub(super) fn is_other(&self, column: &str) -> bool {
        let is_default =
            column == "value" && self.value.is_empty() || column == "time" && self.time.is_none();
        let named = self.id.iter().chain(self.value).map(String::as_str).chain(self.time);
        // If the files keep a used value at different paths, the JSON around it cannot be equal.
        let is_below = |path: &str| path.strip_prefix(column).is_some_and(|it| it.starts_with('.'));
        let is_used = named.map(sides).any(|[here, there]| {
            here.eq_ignore_ascii_case(column) || is_below(here) && here != there
        });
        let is_ignored =
            self.ignores_all() || self.ignore.iter().any(|name| name.eq_ignore_ascii_case(column));
        !(column.is_empty() || is_default || is_used || is_ignored)
    }
}

impl Columns {
    /// Checks one file for the ids, so many of the values, and the time. Returns whether it has times.
    pub fn check(&self, table: &Table, values: usize) -> Result<bool, Diagnostic> {
        let head = &table.head;
        if self.lacks_value && head.has_exactly("value") {
            let wrong = Problem::new("this file has a column `value`, but the first one has none");
            return Err(head.at(wrong.help("give all files of the folder the same columns")));
        }
        let time = &self.time.name;
        // A column that nobody asked for must have the exact name.
        let is_named = self.time.is_required || time.contains('.');
        let has_time = head.has_exactly(time) || (is_named && table.has(time));
        let time = Some(&self.time).filter(|time| time.is_required || has_time && time.is_asked);
        let in_each_row = self.id.iter().chain(time).map(|column| (column, true));
        let values = self.value[..values].iter().map(|column| (column, false));
        for (column, is_in_each_row) in in_each_row.chain(values) {
            let name = &column.name;
            if head.count(name) > 1 {
                let wrong = Problem::new(format!("several columns are called `{name}`"));
                return Err(head.at(wrong.help("rename all but one")));
            }
            // A key of JSON may be in a later row or file.
            let may_follow = head.is_of_json(name) && (!is_in_each_row || table.is_empty());
            if column.is_required && !may_follow && !table.has(name) {
                return Err(column.missing(head));
            }
        }
        Ok(has_time)
    }
}

impl Column {
    pub fn missing(&self, head: &Head) -> Diagnostic {
        let name = &self.name;
        let all = self.header_option;
        let message = format!("there is no column `{name}`");
        if head.lacks_header() {
            let help = format!(
                "name its columns, such as `{all} id,value`; read JSON in a column with a path, such as `value.amount`"
            );
            let wrong = head.at(Problem::new(message + ": the file has no header").help(help));
            return Diagnostic { notes: Vec::from_iter(head.doubt()), ..wrong };
        }
        let option = self.option.replace("NAME", head.nearest(name).unwrap_or("NAME"));
        let help = head.doubt().unwrap_or(format!("choose one with `{option}`"));
        let notes = vec![format!("the first line names the columns {}", head.listed())];
        Diagnostic { notes, ..head.at(Problem::new(message).help(help)) }
    }
}
