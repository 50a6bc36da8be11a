//! Rows as events: the keys are numbered, the numbers have one scale and the times one beginning.

use crate::TUPLES_MAX;
use crate::events::{Columns, Event, Events, Malformed};
use crate::symbols::{self, Symbols};
use aftermath_systems::protocol::Nanos;
use aftermath_tables::clock::{self, Clock, Stamp};
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::number::{self, Decimal, with_point};
use aftermath_tables::{LazyError, Row, Table, meaning};

/// A wrong file is wrong in every row: the first problems say it.
const PROBLEMS_MAX: usize = 10;
/// Further decimals of a number are left out.
const DECIMALS_MAX: usize = 6;
/// Operators add up all values, and multiply them by a thousand or two.
const SUM_MAX: i128 = (i64::MAX / 4_000) as i128;

/// So many rows tell how the times of a column are written.
const TIMES_SEEN: usize = 100;

/// Why there are no events.
pub struct Refused {
    pub problems: Vec<Diagnostic>,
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
pub struct Drafts<'c> {
    columns: &'c Columns,
    /// The names of the key, and of value and time if there are such columns.
    names: Vec<&'c str>,
    /// Whether some file has each of them.
    pub found: Vec<bool>,
    /// So many well-formed rows are wanted.
    take: u64,
    list: Vec<Draft>,
    keys: Symbols,
    clock: Clock,
    /// A time as most rows write it.
    usual: Option<Stamp>,
    problems: Vec<Diagnostic>,
    left_out: u64,
}

/// A time as most of the first rows write it: one odd time must not refuse all others.
fn usual_time(table: &Table, column: &str) -> Option<Stamp> {
    let mut clock = Clock::default();
    let mut seen = Vec::new();
    table.peek(&[column], &mut |row| {
        seen.extend(row.ok().and_then(|row| clock.read(row.cell(0)).ok()));
        seen.len() < TIMES_SEEN
    });
    let (dates, numbers): (Vec<Stamp>, Vec<Stamp>) =
        seen.into_iter().partition(|stamp| matches!(stamp, Stamp::Date(_)));
    let usual = if dates.len() >= numbers.len() { dates } else { numbers };
    usual.first().copied()
}

impl<'c> Drafts<'c> {
    pub fn new(columns: &'c Columns, take: Option<u64>) -> Drafts<'c> {
        let names = [Some(&columns.key), columns.value.as_ref(), columns.time.as_ref()];
        let names: Vec<&str> = names.into_iter().flatten().map(String::as_str).collect();
        Drafts {
            columns,
            found: vec![false; names.len()],
            names,
            take: take.unwrap_or(TUPLES_MAX + 1),
            list: Vec::new(),
            keys: Symbols::default(),
            clock: Clock::default(),
            usual: None,
            problems: Vec::new(),
            left_out: 0,
        }
    }

    /// Reads the rows of one file, and returns whether more are wanted.
    pub fn read(&mut self, table: Table) -> Result<bool, Refused> {
        let time = self.columns.time.as_ref();
        self.usual = self.usual.or_else(|| usual_time(&table, time?));
        let names = self.names.clone();
        for (found, name) in self.found.iter_mut().zip(&names) {
            *found |= table.has(name);
        }
        let mut full = None;
        let read = table.rows(&names, &mut |row| {
            match row.map(|row| (row, self.add(row))) {
                Ok((_, Ok(()))) => {}
                Ok((row, Err((nth, wrong)))) if self.keys.is_full() => {
                    full = Some(row.wrong(nth, wrong));
                }
                Ok((row, Err((nth, wrong)))) => self.leave_out(&|| row.wrong(nth, wrong.clone())),
                Err(error) => self.leave_out(error),
            }
            full.is_none() && self.wants_more()
        });
        let found = full.map_or(read, Err).map_err(|wrong| {
            self.problems.retain(|_| self.columns.malformed == Malformed::Refuse);
            self.problems.push(wrong);
            Refused { problems: std::mem::take(&mut self.problems), can_skip: false }
        })?;
        self.found.iter_mut().zip(found.found).for_each(|(all, found)| *all |= found);
        Ok(self.wants_more())
    }

    fn leave_out(&mut self, error: LazyError) {
        self.left_out += 1;
        self.problems.extend((self.problems.len() < PROBLEMS_MAX).then(error));
    }

    fn wants_more(&self) -> bool {
        let refuses = self.columns.malformed == Malformed::Refuse;
        !(refuses && self.problems.len() == PROBLEMS_MAX) && (self.list.len() as u64) < self.take
    }

    /// Adds a row. A mistake comes with the number of its cell.
    fn add(&mut self, row: &Row) -> Result<(), (usize, Problem)> {
        let value = match self.columns.value {
            None => Decimal { units: 1, decimals: 0 },
            Some(_) => {
                let text = row.unambiguous(1).map_err(|wrong| (1, wrong))?;
                let point = with_point(text).filter(|_| row.separator() == Some(b';'));
                let number = Decimal::parse(point.as_deref().unwrap_or(text), DECIMALS_MAX);
                number.ok_or_else(|| (1, number::problem(text)))?
            }
        };
        let at = match self.columns.time {
            None => Stamp::Number(0),
            Some(_) => {
                let nth = self.names.len() - 1;
                let at = self.clock.read(row.cell(nth)).and_then(|at| at.like(self.usual));
                *self.usual.insert(at.map_err(|wrong| (nth, wrong))?)
            }
        };
        if row.cell(0).is_empty() {
            let wrong = Problem::new("a key is missing");
            return Err((0, wrong.help("every row needs a key, by which events are grouped")));
        }
        let key = self.keys.number(&meaning::id(row.cell(0))).map_err(|wrong| (0, wrong))?;
        self.list.push(Draft { key, value, at });
        Ok(())
    }

    /// # Errors
    /// The first problems in the file, each with line and column.
    pub fn finish(self, file: &str) -> Result<Events, Refused> {
        let refuses = self.columns.malformed == Malformed::Refuse || self.list.is_empty();
        if refuses && !self.problems.is_empty() {
            return Err(Refused { problems: self.problems, can_skip: !self.list.is_empty() });
        }
        self.events().map_err(|wrong| Refused {
            problems: vec![Diagnostic { help: wrong.help, ..whole(file, wrong.message) }],
            can_skip: false,
        })
    }

    /// All of them, by time.
    fn events(self) -> Result<Events, Problem> {
        if self.list.is_empty() {
            return Err(Problem::new("the recorded stream has columns but no rows"));
        }
        if self.list.len() as u64 > TUPLES_MAX {
            let wrong =
                Problem::new(format!("the recorded stream has more than {TUPLES_MAX} rows"));
            return Err(wrong.help(format!("write take = {TUPLES_MAX} or less next to `recorded`")));
        }
        let decimals = self.list.iter().map(|draft| draft.value.decimals).max().unwrap_or(0);
        let sum: i128 = self.list.iter().map(|draft| draft.value.with(decimals).abs()).sum();
        if sum > SUM_MAX {
            let name = self.columns.value.as_deref().unwrap_or_default();
            let message = format!("the sum of column `{name}` would overflow");
            let help =
                format!("the sum can be at most {SUM_MAX}, in units of the last decimal place");
            return Err(Problem::new(message).help(help));
        }
        if self.list.iter().all(|draft| clock::is_date_in_digits(draft.at)) {
            let name = self.columns.time.as_deref().unwrap_or_default();
            let wrong = Problem::new(format!("the numbers of column `{name}` look like dates"));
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
            let name = self.columns.time.as_deref().unwrap_or_default();
            let wrong = Problem::new("the timestamps span more than 584 years");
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
        let keys = self.keys.into_list();
        let mut warnings = symbols::warnings(&keys);
        if self.list.iter().all(|draft| clock::may_be_spreadsheet_date(draft.at)) {
            let name = self.columns.time.as_deref().unwrap_or_default();
            warnings.push(format!(
                "The numbers of column `{name}` are read as seconds. If they are the dates of a \
                 spreadsheet, which counts days, export them as 2024-03-05T14:30:00."
            ));
        }
        Ok(Events {
            columns: self.columns.clone(),
            list,
            keys,
            warnings,
            left_out: self.left_out,
            ..Events::default()
        })
    }
}
