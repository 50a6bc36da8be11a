//! Finds requests that are only redirected and never reach their code, as when a path lacks a slash or
//! needs a login.
//!
//! A form that works is answered with a redirect too. On the other hand, a framework may set a cookie,
//! store a session, or count and log a request that it turns away. So a request has worked only if it
//! changes rows that are known to be data:
//!
//! | the redirect | the rows that count |
//! |---|---|
//! | tells the client to come back, as `/login?next=/pay` does for `/pay` | none |
//! | leads to a login page otherwise, as after signing up | those with a value that its flow has sent |
//! | leads elsewhere | those, and all rows of an output that is written or has a stated guarantee |
//!
//! A run that ends with the request is compared with one that ends before it. What later requests do
//! with its cookie is therefore not taken for its work.

use super::untested::how_to_allow_refusal;
use crate::compare::comparison::RunComparison;
use aftermath_core::application::{
    Blank, Destination, Message, Row, cells, counted, is_login_page, page,
};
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
pub fn only_redirected(comparison: &RunComparison, number: usize) -> Option<String> {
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
    let leads_to_login = is_login_page(location);

    let mut candidates = answered
        .iter()
        .filter(|(message, reply)| !asks_to_come_back(&application.messages[*message], reply))
        .map(|(message, _)| Request { comparison, message: *message, leads_to_login });
    let mut doubtful = BTreeSet::new();
    // Each costs reference runs, so the first and the last stand for all.
    for request in [candidates.next(), candidates.next_back()].into_iter().flatten() {
        for change in request.changes() {
            if request.is_work(&change) {
                return None;
            }
            if change.before != change.after && !leads_to_login {
                doubtful.insert(change.output);
            }
        }
    }
    let remedy = if leads_to_login { "give its input a `login`" } else { "correct it" };
    Some(format!(
        "even without a fault, {} is redirected to {location}, and no output shows that it has \
         worked; {remedy}, or {}{}",
        first.id,
        how_to_allow_refusal(application, first),
        how_to_confirm_work(comparison, &doubtful).unwrap_or_default()
    ))
}

/// The advice for a user who knows that the change of one of these outputs is the work of a request.
fn how_to_confirm_work(comparison: &RunComparison, changed: &BTreeSet<usize>) -> Option<String> {
    let outputs = changed.iter().map(|output| &comparison.outputs()[*output]);
    let names = Vec::from_iter(outputs.filter(|it| it.lacks_guarantee).map(|it| it.name.clone()));
    let line = format!("{}.guarantee = \"exactly-once\"", names.first()?);
    Some(format!(
        "; it changes {}, so if that is its work and no session, counter or log, write a line such \
         as `{line}` in [discovered]",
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
    /// One change for each output, or none if a run fails.
    fn changes(&self) -> Vec<Change> {
        let before = self.rows_after_first(self.message);
        let after = self.rows_after_first(self.message + 1);
        let pairs = before.into_iter().flatten().zip(after.into_iter().flatten());
        pairs
            .enumerate()
            .map(|(output, (before, after))| Change { output, before, after })
            .collect()
    }

    fn is_work(&self, change: &Change) -> bool {
        let before = self.data(change.output, &change.before);
        let after = self.data(change.output, &change.after);
        let size = |rows: &RowCounts| rows.values().sum::<u64>();
        size(&before) != size(&after) || (before != after && self.has_lasting_effect(change.output))
    }

    /// Whether an output ends with other data without the request. An edit needs that, because the
    /// reference runs have not shown which values are generated in a row that is deleted later, so any
    /// two such rows may differ. If the run fails, later requests depend on this one.
    fn has_lasting_effect(&self, output: usize) -> bool {
        let RunComparison { application, expectation, .. } = self.comparison;
        if application.messages.len() == 1 {
            return true;
        }
        let Ok(without) = self.comparison.run_without(&[self.message]) else { return true };
        let final_data = |run: &Recorded| self.data(output, &self.final_rows(run)[output]);
        final_data(&without) != final_data(&expectation.plain)
    }

    /// Those of the rows of an output whose change shows work.
    fn data(&self, output: usize, rows: &RowCounts) -> RowCounts {
        let is_named_as_data = !self.comparison.outputs()[output].lacks_guarantee;
        if is_named_as_data && !self.leads_to_login {
            return rows.clone();
        }
        let application = self.comparison.application;
        let mut flow = application.earlier_in_flow(self.message);
        flow.push(self.message);
        let sent =
            BTreeSet::from_iter(flow.iter().flat_map(|it| values(&application.messages[*it])));
        // A session may keep a rejected form, but as one text or below a key of its own.
        let has_sent_value = |row: &Row| {
            row.iter().any(|(column, cell)| !column.contains('.') && sent.contains(cell))
        };
        let mut data = rows.clone();
        data.retain(|row, _| has_sent_value(row) && !self.is_log_entry(row));
        data
    }

    /// Whether a row has the path of the request as a word.
    fn is_log_entry(&self, row: &Row) -> bool {
        let request = &self.comparison.application.messages[self.message];
        let is_separator = |letter: char| letter.is_whitespace() || letter == '"';
        let mut words = row.values().flat_map(|cell| cell.split(is_separator));
        words.any(|word| word != "/" && is_address_of(word, request))
    }

    /// The rows of each output in a run that sends only so many messages.
    fn rows_after_first(&self, count: usize) -> Option<Vec<RowCounts>> {
        if count == 0 {
            return Some(self.initial_rows());
        }
        let later = Vec::from_iter(count..self.comparison.application.messages.len());
        let run = self.comparison.run_without(&later).ok()?;
        Some(self.final_rows(&run))
    }

    fn final_rows(&self, run: &Recorded) -> Vec<RowCounts> {
        let outputs = self.comparison.expectation.shape.state_of(run).rows;
        outputs.into_iter().map(|rows| counted(rows.into_values().flatten())).collect()
    }

    fn initial_rows(&self) -> Vec<RowCounts> {
        let expectation = self.comparison.expectation;
        let logs = &expectation.plain.application.outputs;
        let outputs = expectation.shape.views.iter().zip(logs);
        outputs
            .map(|(view, log)| counted(view.iter().flat_map(|it| it.reduce(log.initial_rows()))))
            .collect()
    }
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
