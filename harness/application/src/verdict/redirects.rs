//! Finds requests that are only redirected and never reach their code, as when a path lacks a slash or
//! needs a login.
//!
//! A form that works is answered with a redirect too. On the other hand, a framework may set a cookie,
//! store a session or log a request that it turns away.
//!
//! | the redirect | shows that the request has worked |
//! |---|---|
//! | tells the client to come back, as `/login?next=/pay` does for `/pay` | never |
//! | leads to a login page otherwise, as after signing up | if a new row has a text from its body |
//! | leads elsewhere | if the outputs change by more than a session |
//!
//! In the last two cases, it has also worked if a later request undoes it, or if the run fails without
//! it. A log with the paths of the requests never counts.

use super::untested::how_to_allow_refusal;
use crate::compare::comparison::RunComparison;
use crate::rows::mentions::InputMentions;
use aftermath_core::application::{
    Blank, Destination, Message, Row, cells, counted, is_login_page, page,
};
use aftermath_core::workload::Recorded;
use percent_encoding::percent_decode_str;
use serde_json::Value;
use std::collections::BTreeMap;

const TELLING_LENGTH_MIN: usize = 3;

/// How often an output has each row, as it is compared.
type RowCounts = BTreeMap<Row, u64>;

/// Why no run can hold, if an input that should write is always redirected and has no effect. Each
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
    let are_turned_away = answered
        .iter()
        .all(|(message, reply)| asks_to_come_back(&application.messages[*message], reply));
    let requests = Requests { comparison, messages: &own, lead_to_login: is_login_page(location) };
    if !are_turned_away && (requests.have_effect() || requests.are_undone_later()) {
        return None;
    }
    let remedy = if requests.lead_to_login { "give its input a `login`" } else { "correct it" };
    Some(format!(
        "even without a fault, {} is redirected to {location}, and no output shows that it has \
         worked; {remedy}, or {}",
        first.id,
        how_to_allow_refusal(application, first)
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

/// All messages of one input.
struct Requests<'a> {
    comparison: &'a RunComparison<'a>,
    messages: &'a [usize],
    lead_to_login: bool,
}

impl Requests<'_> {
    /// Whether the outputs have other data without them. If that run fails, other inputs depend on them.
    fn have_effect(&self) -> bool {
        let RunComparison { application, expectation, .. } = self.comparison;
        let without = if self.messages.len() == application.messages.len() {
            self.initial_rows()
        } else {
            let Ok(run) = self.comparison.run_without(self.messages) else { return true };
            self.final_rows(&run)
        };
        let with = self.final_rows(&expectation.plain);
        with.iter().zip(&without).enumerate().any(|(output, (with, without))| {
            if self.is_log(output, with) {
                false
            } else if self.lead_to_login {
                added(with, without).into_iter().any(|row| self.repeats(row, is_in_body))
            } else {
                with != without && !self.add_only_sessions(output, with, without)
            }
        })
    }

    /// Whether an output is discovered, and has the path of one of the requests as a word.
    fn is_log(&self, output: usize, rows: &RowCounts) -> bool {
        let has_path = |request: &Message, text: &str| {
            let mut words = text.split(|letter: char| letter.is_whitespace() || letter == '"');
            words.any(|word| word != "/" && is_address_of(word, request))
        };
        self.comparison.application.outputs[output].is_discovered
            && rows.keys().any(|row| self.repeats(row, has_path))
    }

    /// Whether the requests get cookies, and add rows that are all alike, have generated values and repeat
    /// nothing of what was sent. Many frameworks store such a session for each visitor before they ask
    /// for a login.
    fn add_only_sessions(&self, output: usize, with: &RowCounts, without: &RowCounts) -> bool {
        let RunComparison { application, expectation, .. } = self.comparison;
        let Ok(view) = &expectation.shape.views[output] else { return false };
        let is_new_visitor = |message: &usize| {
            let flow = &application.messages[*message].flow;
            flow.as_ref().is_none_or(|part| part.login.is_none())
                && expectation.plain.application.given_cookies.contains(message)
        };
        let has_generated_values = !view.masks.is_empty() || !view.left_out.is_empty();
        let is_anonymous = |row: &Row| {
            InputMentions::of(application).in_rows(std::slice::from_ref(row)).is_empty()
                && !self.repeats(row, is_in_body)
                && !self.repeats(row, is_part_of_path)
        };
        self.messages.iter().any(is_new_visitor)
            && application.outputs[output].is_discovered
            && has_generated_values
            && without.iter().all(|(row, count)| with.get(row) >= Some(count))
            && matches!(added(with, without)[..], [row] if is_anonymous(row))
    }

    /// Whether a row has a text that `is_in` finds in one of the requests.
    fn repeats(&self, row: &Row, is_in: fn(&Message, &str) -> bool) -> bool {
        let all = &self.comparison.application.messages;
        let mut texts = row.values().filter(|cell| is_telling(cell));
        texts.any(|text| self.messages.iter().any(|message| is_in(&all[*message], text)))
    }

    /// Whether the requests add or remove rows of an output, and the later requests of their flows do the
    /// opposite. Only numbers of rows are compared: the reference runs have not shown which values
    /// are generated in a row that is deleted later, so any two such rows may differ.
    fn are_undone_later(&self) -> bool {
        let RunComparison { application, expectation, .. } = self.comparison;
        let is_later = |message: &usize| {
            let mut earlier = self.messages.iter().filter(|own| *own < message);
            earlier.any(|own| application.is_same_flow(*own, *message))
        };
        let later = Vec::from_iter((0..application.messages.len()).filter(is_later));
        if later.is_empty() {
            return false;
        }
        let sizes = |run: &Recorded| {
            Vec::from_iter(self.final_rows(run).iter().map(|rows| rows.values().sum::<u64>()))
        };
        let before = self.comparison.run_without(&[&later, self.messages].concat());
        let after = self.comparison.run_without(&later);
        let (Ok(before), Ok(after)) = (before, after) else { return false };
        let [before, after, in_the_end] = [&*before, &after, &expectation.plain].map(sizes);
        (0..after.len()).any(|output| {
            let change = after[output].cmp(&before[output]);
            change.is_ne() && in_the_end[output].cmp(&after[output]) == change.reverse()
        })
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

/// The distinct rows that are more frequent with the requests than without them.
fn added<'a>(with: &'a RowCounts, without: &RowCounts) -> Vec<&'a Row> {
    with.keys().filter(|row| with.get(*row) > without.get(*row)).collect()
}

/// A short text, a number, `true` or `null` could be anywhere by chance.
fn is_telling(text: &str) -> bool {
    let json = serde_json::from_str(text);
    text.len() >= TELLING_LENGTH_MIN
        && !matches!(json, Ok(Value::Number(_) | Value::Bool(_) | Value::Null))
}

/// Whether a text is in the body of a request, or has the value of one of its fields, as a mail may.
fn is_in_body(request: &Message, text: &str) -> bool {
    let of_json = cells::from_text(request.body.as_bytes()).into_values();
    let of_form = request.body.split('&').filter_map(|pair| Some(decoded(pair.split_once('=')?.1)));
    let mut values = of_json.chain(of_form).filter(|value| is_telling(value));
    decoded(&request.body).contains(text)
        || values.any(|value| value.contains(text) || text.contains(&value))
}

/// Only a part counts, because a session may remember the whole path.
fn is_part_of_path(request: &Message, text: &str) -> bool {
    request.path.split(['/', '?', '&', '=']).any(|part| decoded(part) == text)
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}
