//! Finds requests that are only redirected and never reach their code, as when a path lacks a slash or
//! needs a login.
//!
//! A form that works is answered with a redirect too. On the other hand, a framework may set a cookie,
//! store a session, or count and log a request that it turns away. So a change alone shows no work:
//!
//! | the redirect | shows that the request has worked |
//! |---|---|
//! | tells the client to come back, as `/login?next=/pay` does for `/pay`, or a login page for itself | never |
//! | leads to a login page otherwise, as after signing up | if a value of its own is stored or removed |
//! | leads elsewhere | also if it changes an output that is written, or guaranteed exactly once |
//!
//! A run that ends with the request is compared with one that ends before it. What later requests do
//! with its cookie is therefore not taken for its work.

mod values;

use super::untested::how_to_allow_refusal;
use crate::compare::comparison::RunComparison;
use aftermath_core::application::{
    Blank, Destination, Message, Row, Source, cells, counted, is_login_page, page,
};
use aftermath_core::claims::Claims;
use aftermath_core::workload::Recorded;
use aftermath_record::words::list;
use percent_encoding::percent_decode_str;
use std::collections::{BTreeMap, BTreeSet};
use values::{all_values, cells_with, own_values};

const HOW_TO_MAKE_VALUE_OWN: &str = "a log could store the same values of it; if storing them is its \
                                     work, put `{id}` into one of them";

/// How often an output has each row, as it is compared.
type RowCounts = BTreeMap<Row, u64>;

/// Why no run can hold, if an input that should write is redirected and shows no work. Each request of
/// a flow counts as an input.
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
    let own = all.filter(|it| application.messages[*it].input == number);
    let replies = &expectation.plain.application.replies;
    let answered = Vec::from_iter(own.filter_map(|it| Some((it, replies.get(&it)?.first()?))));
    let (first, location) = answered.iter().find_map(|(message, reply)| {
        Some((&application.messages[*message], cells::redirect_of(reply)?))
    })?;

    // A page beside such redirects may be the form again, with a complaint.
    let not_redirected = answered.iter().find(|(_, reply)| cells::redirect_of(reply).is_none());
    let mut redirected = answered.iter().filter(|(message, reply)| {
        cells::redirect_of(reply).is_some()
            && !asks_to_come_back(&application.messages[*message], reply)
    });
    // Each costs reference runs, so these stand for all. Work of one shows that the code is reached.
    let samples = [redirected.next(), redirected.next_back(), not_redirected];
    let mut doubtful = BTreeSet::new();
    let mut stores_shared_value = false;
    let mut lack = "no output shows that it has worked".to_string();
    for (message, reply) in samples.into_iter().flatten() {
        let leads_to_login = cells::redirect_of(reply).is_some_and(|it| is_login_page(it));
        let request = Request { comparison, message: *message, method, leads_to_login };
        let changes = request.changes().unwrap_or_else(|why| {
            lack = format!("a run that would show its work has failed ({why})");
            Vec::new()
        });
        for change in &changes {
            if request.is_work(change) {
                return None;
            }
            stores_shared_value |= request.stores(&all_values(request.sent()), change);
            if !leads_to_login && change.before != change.after {
                doubtful.insert(change.output);
            }
        }
    }
    let finding = match how_to_confirm_work(comparison, &doubtful) {
        Some(advice) => format!("{advice}; otherwise"),
        None if stores_shared_value => format!("{HOW_TO_MAKE_VALUE_OWN}; otherwise"),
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

/// Whether a redirect has the page of the request in its query, only corrects its scheme, its host or
/// its last slash, or leads a login back to its own page.
fn asks_to_come_back(request: &Message, reply: &Row) -> bool {
    let Some(location) = cells::redirect_of(reply) else { return false };
    let is_repeated = (reply[cells::STATUS] == "301" || is_login_page(location))
        && is_address_of(location, request);
    let mut values = location.split(['?', '&']).skip(1).filter_map(|pair| pair.split_once('='));
    is_repeated || values.any(|(_, value)| is_address_of(value, request))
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

/// One message of an input that is answered with redirects.
struct Request<'a> {
    comparison: &'a RunComparison<'a>,
    message: usize,
    method: &'a str,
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

    fn sent(&self) -> &Message {
        &self.comparison.application.messages[self.message]
    }

    /// Whether a change adds or removes one of these values.
    fn stores(&self, values: &[String], change: &Change) -> bool {
        let source = &self.comparison.outputs()[change.output].source;
        cells_with(values, source, &change.before) != cells_with(values, source, &change.after)
    }

    fn is_work(&self, change: &Change) -> bool {
        let Change { output, before, after } = change;
        let definition = &self.comparison.outputs()[*output];
        let telling = match definition.source {
            // No log is kept by mail to an address from the form.
            Source::Mails(_) => all_values(self.sent()),
            _ => own_values(self.comparison.application, self.message),
        };
        if self.stores(&telling, change) {
            return true;
        }
        // Users also write "at-least-once" for a log, because a resent request is logged twice.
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
        let is_separator = |letter: char| letter.is_whitespace() || letter == '"';
        let is_path = |word: &str| word != "/" && is_address_of(word, self.sent());
        // Laravel logs a path without its first slash. After other words, that may be ordinary text.
        let lacks_slash = |word: &str| word != "/" && is_path(&format!("/{word}"));
        row.values().any(|cell| {
            let words = Vec::from_iter(cell.split(is_separator).filter(|word| !word.is_empty()));
            words.iter().any(|word| is_path(word))
                || lacks_slash(cell)
                || words.array_windows().any(|[one, next]| *one == self.method && lacks_slash(next))
        })
    }
}

fn size(rows: &RowCounts) -> u64 {
    rows.values().sum()
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
