//! Finds requests that are only redirected and never reach their code, as when a path lacks a slash or
//! needs a login.
//!
//! A form that works is answered with a redirect too. On the other hand, a framework may set a cookie,
//! store a session, or count and log a request that it turns away. So a change alone shows no work:
//!
//! | the redirect | shows that the request has worked |
//! |---|---|
//! | tells the client to come back, as `/login?next=/pay` does for `/pay` | never |
//! | leads to a login page otherwise, as after signing up | if a value of its body is stored or removed |
//! | leads elsewhere | also if it changes an output that is written, or guaranteed exactly once |
//!
//! A run that ends with the request is compared with one that ends before it. What later requests do
//! with its cookie is therefore not taken for its work.

use super::untested::how_to_allow_refusal;
use crate::compare::comparison::RunComparison;
use aftermath_core::application::{
    Blank, Destination, Message, Row, Source, cells, counted, is_login_page, page,
};
use aftermath_core::claims::Claims;
use aftermath_core::workload::Recorded;
use aftermath_record::words::list;
use percent_encoding::percent_decode_str;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const TELLING_LENGTH_MIN: usize = 3;

/// How often an output has each row, as it is compared.
type RowCounts = BTreeMap<Row, u64>;

/// Why no run can hold, if an input that should write is always redirected and shows no work. Each
/// request of a flow counts as an input.
pub fn only_redirected(comparison: &RunComparison) -> Option<String> {
    (0..comparison.application.inputs.len()).find_map(|input| doubt_about(comparison, input))
}

fn doubt_about(comparison: &RunComparison, number: usize) -> Option<String> {
    let RunComparison { application, expectation, .. } = comparison;
    let input = &application.inputs[number];
    let Destination::Http { method, .. } = &input.destination else { return None };
    if input.may_be_refused || matches!(method.as_str(), "GET" | "HEAD") {
        return None;
    }
    let all = 0..application.messages.len();
    let own = Vec::from_iter(all.filter(|it| application.messages[*it].input == number));
    let first = &application.messages[*own.first()?];
    let replies = &expectation.plain.application.replies;
    let answered = own.iter().filter_map(|it| Some((*it, replies.get(it)?.first()?)));
    let answered = Vec::from_iter(answered);
    let locations: Option<Vec<&String>> =
        answered.iter().map(|(_, reply)| cells::redirect_of(reply)).collect();
    let location = *locations?.first()?;

    let mut candidates = answered
        .iter()
        .filter(|(message, reply)| !asks_to_come_back(&application.messages[*message], reply))
        .map(|(message, reply)| Request {
            comparison,
            message: *message,
            leads_to_login: cells::redirect_of(reply).is_some_and(|it| is_login_page(it)),
        });
    let mut doubtful = BTreeSet::new();
    let mut lack = "no output shows that it has worked".to_string();
    // Each costs reference runs, so the first and the last stand for all.
    for request in [candidates.next(), candidates.next_back()].into_iter().flatten() {
        match request.changes() {
            Ok(changes) if changes.iter().any(|change| request.is_work(change)) => return None,
            Ok(changes) if !request.leads_to_login => {
                let changed = changes.iter().filter(|change| change.before != change.after);
                doubtful.extend(changed.map(|change| change.output));
            }
            Ok(_) => {}
            Err(why) => lack = format!("a run that would show its work has failed ({why})"),
        }
    }
    let finding = match how_to_confirm_work(comparison, &doubtful) {
        Some(advice) => format!("{advice}; otherwise"),
        None => format!("{lack};"),
    };
    let remedy = if is_login_page(location) {
        "give its input a `login`"
    } else {
        "correct its path, its body or its `login`"
    };
    Some(format!(
        "even without a fault, {} is redirected to {location}, and {finding} {remedy}, or {}",
        first.id,
        how_to_allow_refusal(application, first)
    ))
}

/// The advice for a user who knows that the change of one of these outputs is the work of a request.
fn how_to_confirm_work(comparison: &RunComparison, changed: &BTreeSet<usize>) -> Option<String> {
    let outputs = changed.iter().map(|output| &comparison.outputs()[*output]);
    // No mail can be sent exactly once.
    let outputs = outputs.filter(|it| it.lacks_guarantee && !matches!(it.source, Source::Mails(_)));
    let names = Vec::from_iter(outputs.map(|output| output.name.clone()));
    let name = match &names[..] {
        [] => return None,
        [only] => only.clone(),
        _ => "NAME".to_string(),
    };
    Some(format!(
        "its change of {} could be that of a session, a counter or a log; if it is its work, write \
         `{name}.guarantee = \"exactly-once\"` in [discovered]",
        list(names)
    ))
}

/// Whether a redirect has the page of the request in its query, or only corrects its scheme, its host
/// or its last slash.
fn asks_to_come_back(request: &Message, reply: &Row) -> bool {
    let Some(location) = cells::redirect_of(reply) else { return false };
    let is_moved = reply[cells::STATUS] == "301" && is_address_of(location, request);
    let mut values = location.split(['?', '&']).skip(1).filter_map(|pair| pair.split_once('='));
    is_moved || values.any(|(_, value)| is_address_of(value, request))
}

/// Whether a path or a URL leads to the page of a request.
fn is_address_of(address: &str, request: &Message) -> bool {
    let address = decoded(address);
    let path = match address.split_once("://") {
        Some((_, rest)) => rest.find('/').map_or("", |start| &rest[start..]),
        None => &address,
    };
    let own = decoded(page(&request.path));
    let is_same = match Blank::text_around(&own) {
        None => page(path) == own,
        // Nothing is known about such a path.
        Some(("" | "/", "")) => false,
        Some((start, end)) => page(path).strip_prefix(start).is_some_and(|it| it.ends_with(end)),
    };
    path.starts_with('/') && is_same
}

/// One message that is answered with a redirect.
struct Request<'a> {
    comparison: &'a RunComparison<'a>,
    message: usize,
    leads_to_login: bool,
}

/// The rows of one output in the run that ends before a request, and in the one that ends with it.
struct Change {
    output: usize,
    before: RowCounts,
    after: RowCounts,
}

impl Request<'_> {
    /// One change for each output.
    fn changes(&self) -> Result<Vec<Change>, String> {
        let before = self.rows_after_first(self.message)?;
        let after = self.rows_after_first(self.message + 1)?;
        let pairs = before.into_iter().zip(after).enumerate();
        Ok(pairs.map(|(output, (before, after))| Change { output, before, after }).collect())
    }

    fn is_work(&self, change: &Change) -> bool {
        let Change { output, before, after } = change;
        let sent = values(&self.comparison.application.messages[self.message]);
        if cells_with(&sent, before) != cells_with(&sent, after) {
            return true;
        }
        // Users also write "at-least-once" for a log, because a resent request is logged twice.
        let definition = &self.comparison.outputs()[*output];
        let is_data = !definition.is_discovered || definition.claims == Claims::ExactlyOnce;
        is_data
            && !self.leads_to_login
            && before != after
            && (size(before) != size(after) || self.has_lasting_edit(*output))
    }

    /// Whether an output ends with other values in as many rows without the request. That is needed
    /// because the reference runs have not shown which values are generated in a row that is deleted
    /// later, so any two such rows may differ.
    fn has_lasting_edit(&self, output: usize) -> bool {
        self.comparison.run_without(&[self.message]).is_ok_and(|run| {
            let with = &self.final_rows(&self.comparison.expectation.plain)[output];
            let without = &self.final_rows(&run)[output];
            with != without && size(with) == size(without)
        })
    }

    /// The rows of each output in a run that sends only so many messages.
    fn rows_after_first(&self, count: usize) -> Result<Vec<RowCounts>, String> {
        let later = Vec::from_iter(count..self.comparison.application.messages.len());
        let run = self.comparison.run_without(&later)?;
        Ok(self.final_rows(&run))
    }

    /// The rows of each output at the end of a run, without the entries of a discovered log.
    fn final_rows(&self, run: &Recorded) -> Vec<RowCounts> {
        let state = self.comparison.expectation.shape.state_of(run);
        let outputs = self.comparison.outputs().iter().zip(state.rows);
        outputs
            .map(|(output, rows)| {
                let rows = rows.into_values().flatten();
                counted(rows.filter(|row| !(output.is_discovered && self.is_log_entry(row))))
            })
            .collect()
    }

    /// Whether a row has the path of the request as a word.
    fn is_log_entry(&self, row: &Row) -> bool {
        let request = &self.comparison.application.messages[self.message];
        let is_separator = |letter: char| letter.is_whitespace() || letter == '"';
        let words = row.values().flat_map(|cell| cell.split(is_separator));
        // Laravel logs a path without its first slash.
        words
            .filter(|word| !matches!(*word, "" | "/"))
            .any(|word| is_address_of(word, request) || is_address_of(&format!("/{word}"), request))
    }
}

fn size(rows: &RowCounts) -> u64 {
    rows.values().sum()
}

/// How many cells are one of these values. A session may keep a rejected form, but within a longer text
/// or below a key of its own, so those do not count.
fn cells_with(values: &[String], rows: &RowCounts) -> u64 {
    let in_row = |row: &Row| {
        row.iter().filter(|(column, cell)| !column.contains('.') && values.contains(cell)).count()
    };
    rows.iter().map(|(row, count)| in_row(row) as u64 * count).sum()
}

/// The values of the fields of a request's body, which is JSON, a form or a multipart form.
fn values(request: &Message) -> Vec<String> {
    let body = &request.body;
    let of_json = cells::from_text(body.as_bytes()).into_values();
    let of_form = body.split('&').filter_map(|pair| pair.split_once('='));
    let of_form = of_form.map(|(_, value)| decoded(&value.replace('+', " ")));
    let parts = body.split("\r\n--").filter_map(|part| part.split_once("\r\n\r\n"));
    let of_parts = parts.map(|(_, content)| content.to_string());
    // A copy of the whole body is a log.
    of_json
        .chain(of_form)
        .chain(of_parts)
        .filter(|value| value != body && is_telling(value))
        .collect()
}

/// A short text, a number, `true` or `null` could be anywhere by chance.
fn is_telling(text: &str) -> bool {
    let json = serde_json::from_str(text);
    text.len() >= TELLING_LENGTH_MIN
        && !matches!(json, Ok(Value::Number(_) | Value::Bool(_) | Value::Null))
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
