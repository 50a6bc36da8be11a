//! Rows as events: the keys are numbered, the numbers have one scale and the times one beginning.

use super::super::diagnostic::{Diagnostic, Mistake, whole};
use super::super::sections::{Malformed, TUPLES_MAX};
use super::super::table::{LazyError, Row, Table};
use super::clock::{self, Clock, Stamp};
use super::number::{self, Decimal, with_point};
use crate::scenario::config::{Columns, Event, Events};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// A wrong file is wrong in every row: the first mistakes say it.
const MISTAKES_MAX: usize = 10;
/// Further decimals of a number are left out.
const DECIMALS_MAX: usize = 6;
/// Operators add up all values, and multiply them by a thousand or two.
const SUM_MAX: i128 = (i64::MAX / 4_000) as i128;

/// So many rows tell how the times of a column are written.
const TIMES_SEEN: usize = 100;

/// Why there are no events.
pub struct Refused {
    pub mistakes: Vec<Diagnostic>,
    /// Whether the other rows can be read without those that are wrong.
    pub can_skip: bool,
}

/// The event of a row, before anything is known of the rows behind it.
struct Draft {
    key: u32,
    value: Decimal,
    at: Stamp,
}

/// Everything that was read so far.
#[derive(Default)]
struct Drafts<'t> {
    list: Vec<Draft>,
    keys: Vec<String>,
    numbers: BTreeMap<String, u32>,
    clock: Clock,
    columns: Vec<&'t str>,
    /// Where the cells of value and time are.
    value: Option<usize>,
    time: Option<usize>,
    /// A time as most rows write it.
    usual: Option<Stamp>,
    /// Where semicolons separate the columns, a comma is the sign before the decimals.
    has_decimal_commas: bool,
    /// Whether the file uses them, so that a point may separate thousands.
    shows_decimal_commas: bool,
}

/// Reads the first `take` well-formed rows, or all.
///
/// # Errors
/// The first mistakes in the file, each with line and column.
pub fn read(
    file: &str,
    tables: &[Table],
    columns: &Columns,
    take: Option<u64>,
) -> Result<Events, Refused> {
    let refused = |mistakes| Refused { mistakes, can_skip: false };
    let names = [Some(&columns.key), columns.value.as_ref(), columns.time.as_ref()];
    let names: Vec<&str> = names.into_iter().flatten().map(String::as_str).collect();
    let value = columns.value.as_ref().map(|_| 1);
    let time = columns.time.as_ref().map(|_| names.len() - 1);
    let usual =
        columns.time.as_ref().and_then(|name| tables.iter().find_map(|own| usual_time(own, name)));
    let mut drafts = Drafts { columns: names.clone(), value, time, usual, ..Drafts::default() };
    let mut mistakes = Vec::new();
    let mut left_out = 0;
    let take = take.unwrap_or(TUPLES_MAX + 1);
    let mut goes_on = true;
    let whole_table = tables.iter().try_for_each(|table| {
        if !goes_on {
            return Ok(());
        }
        drafts.has_decimal_commas = table.separator == Some(b';');
        drafts.shows_decimal_commas = table.shows_decimal_commas();
        table.rows(&names, &mut |row| {
            let mut leave_out = |error: LazyError| {
                left_out += 1;
                mistakes.extend((mistakes.len() < MISTAKES_MAX).then(error));
            };
            match row {
                Ok(row) => {
                    if let Err((nth, wrong)) = drafts.add(&row) {
                        leave_out(&|| table.wrong(&row, nth, names[nth], wrong.clone()));
                    }
                }
                Err(error) => leave_out(error),
            }
            let is_wrong = columns.malformed == Malformed::Refuse && mistakes.len() == MISTAKES_MAX;
            goes_on = !is_wrong && (drafts.list.len() as u64) < take;
            goes_on
        })
    });
    if let Err(wrong) = whole_table {
        mistakes.retain(|_| columns.malformed == Malformed::Refuse);
        mistakes.push(wrong);
        return Err(refused(mistakes));
    }
    if !mistakes.is_empty() && (columns.malformed == Malformed::Refuse || drafts.list.is_empty()) {
        return Err(Refused { mistakes, can_skip: !drafts.list.is_empty() });
    }
    let told = |wrong: Mistake| {
        refused(vec![Diagnostic { help: wrong.help, ..whole(file, wrong.message) }])
    };
    if drafts.list.is_empty() {
        return Err(told(Mistake::new("the recorded stream has columns but no rows")));
    }
    if drafts.list.len() as u64 > TUPLES_MAX {
        let wrong = Mistake::new(format!("the recorded stream has more than {TUPLES_MAX} rows"));
        return Err(told(
            wrong.help(format!("write take = {TUPLES_MAX} or less next to `recorded`")),
        ));
    }
    drafts.events(columns, left_out).map_err(told)
}

/// A time as most of the first rows write it: one odd time must not refuse all others.
fn usual_time(table: &Table, column: &str) -> Option<Stamp> {
    let (mut clock, mut seen) = (Clock::default(), Vec::new());
    // A table that breaks off is told when its rows are read.
    let _ = table.rows(&[column], &mut |row| {
        seen.extend(row.ok().and_then(|row| clock.read(&row.cells[0]).ok()));
        seen.len() < TIMES_SEEN
    });
    let (dates, numbers): (Vec<Stamp>, Vec<Stamp>) =
        seen.into_iter().partition(|stamp| matches!(stamp, Stamp::Date(_)));
    let usual = if dates.len() >= numbers.len() { dates } else { numbers };
    usual.first().copied()
}

impl Drafts<'_> {
    /// Adds a row. A mistake comes with the number of its cell.
    fn add(&mut self, row: &Row) -> Result<(), (usize, Mistake)> {
        let value = match self.value {
            None => Decimal { units: 1, decimals: 0 },
            Some(nth) => {
                let text = &row.cells[nth];
                if let Some(wrong) =
                    number::ambiguous_point(text).filter(|_| self.shows_decimal_commas)
                {
                    return Err((nth, wrong));
                }
                let point = with_point(text).filter(|_| self.has_decimal_commas);
                let number = Decimal::parse(point.as_ref().unwrap_or(text), DECIMALS_MAX);
                number.ok_or_else(|| (nth, number::mistake(text)))?
            }
        };
        let at = match self.time {
            None => Stamp::Number(0),
            Some(nth) => {
                let at = self.clock.read(&row.cells[nth]).map_err(|wrong| (nth, wrong))?;
                at.like(self.usual).map_err(|wrong| (nth, wrong))?
            }
        };
        let text = &row.cells[0];
        if text.is_empty() {
            let wrong = Mistake::new("a key is missing");
            return Err((0, wrong.help("every row needs a key, by which events are grouped")));
        }
        let key = match self.numbers.get(text) {
            Some(key) => *key,
            None => {
                let key = self.keys.len() as u32;
                self.numbers.insert(text.clone(), key);
                self.keys.push(text.clone());
                key
            }
        };
        self.list.push(Draft { key, value, at });
        Ok(())
    }

    /// All of them, by time.
    fn events(self, columns: &Columns, left_out: u64) -> Result<Events, Mistake> {
        let decimals = self.list.iter().map(|draft| draft.value.decimals).max().unwrap_or(0);
        let sum: i128 = self.list.iter().map(|draft| draft.value.with(decimals).abs()).sum();
        if sum > SUM_MAX {
            let name = self.value.map_or("", |nth| self.columns[nth]);
            let message = format!("the sum of column `{name}` would overflow");
            let help =
                format!("the sum can be at most {SUM_MAX}, in units of the last decimal place");
            return Err(Mistake::new(message).help(help));
        }
        if self.list.iter().all(|draft| clock::is_date_in_digits(draft.at)) {
            let name = self.time.map_or("", |nth| self.columns[nth]);
            let wrong = Mistake::new(format!("the numbers of column `{name}` look like dates"));
            return Err(wrong.help("write them as 2024-03-05 or 2024-03-05T14:30:00; plain numbers are read as seconds"));
        }
        let number = |stamp: Stamp| match stamp {
            Stamp::Date(ns) | Stamp::Number(ns) => ns,
        };
        let largest = self.list.iter().map(|draft| number(draft.at).abs()).max().unwrap_or(0);
        let ns = |stamp: Stamp| match stamp {
            Stamp::Date(ns) => ns,
            Stamp::Number(count) => count * clock::unit(largest) / 1_000_000_000,
        };
        let first = self.list.iter().map(|draft| ns(draft.at)).min().unwrap_or(0);
        let last = self.list.iter().map(|draft| ns(draft.at)).max().unwrap_or(0);
        if last - first > i128::from(Nanos::MAX) {
            let name = self.time.map_or("", |nth| self.columns[nth]);
            let wrong = Mistake::new("the timestamps span more than 584 years");
            return Err(wrong.help(format!("look for a wrong year in column `{name}`")));
        }
        let event = |draft: &Draft| Event {
            key: draft.key,
            // The sum of all is within the limits.
            value: draft.value.with(decimals) as i64,
            // No two times lie further apart than such a number reaches.
            at: (ns(draft.at) - first) as Nanos,
        };
        let mut list: Vec<Event> = self.list.iter().map(event).collect();
        list.sort_by_key(|event| event.at);
        Ok(Events {
            columns: columns.clone(),
            list,
            keys: self.keys,
            left_out,
            ..Events::default()
        })
    }
}
