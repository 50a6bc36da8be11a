//! Compares the values of a reply with those of the same reply without faults.
//!
//! If its input was sent more than once, each field may also be that of a repeat. Under a guarantee end
//! to end, only one of the copies may be told what a first delivery is told.
//!
//! Any other value breaks the run, unless timing, the order of the inputs, a restart or a cache may
//! explain it. The run is then inconclusive.

use super::shape::{cells_in, replies_to};
use super::{MessageReplies, WrongReply};
use crate::expect::columns::ColumnNames;
use crate::guesses::NameGuess;
use crate::plan::ReferenceVariation;
use aftermath_core::application::Row;
use aftermath_core::application::cells::{PAGE, STATUS};
use aftermath_core::application::masks::{ANY, Mask};
use aftermath_judge::history::shorten;
use std::collections::BTreeSet;

impl MessageReplies<'_> {
    pub(super) fn wrong_values(&self) -> Result<Vec<WrongReply>, String> {
        let mut wrong = Vec::from_iter(self.repeated_first_reply()?);
        for reply in &self.replies {
            let mut columns = self.shape.differing_columns(reply, &self.usual);
            if columns.is_empty() {
                continue;
            }
            let repeats = self.repeats()?;
            for repeat in &repeats {
                columns = &columns & &self.shape.differing_columns(reply, repeat);
            }
            wrong.extend(columns.into_iter().map(|column| self.describe(reply, column, &repeats)));
        }
        Ok(wrong)
    }

    /// The replies to all copies of the message in a run without faults, if it has any copies.
    fn repeats(&self) -> Result<Vec<Row>, String> {
        Ok(self.repeating_run()?.map_or(Vec::new(), |run| replies_to(&run, self.message)))
    }

    /// The field in which several replies say what only a first delivery does, as in `redeemed = true`.
    fn repeated_first_reply(&self) -> Result<Option<WrongReply>, String> {
        let is_end_to_end =
            self.check.group.iter().any(|it| self.check.comparison.is_end_to_end(*it));
        if self.replies.len() < 2 || !is_end_to_end {
            return Ok(None);
        }
        let Some(repeat) = self.repeats()?.into_iter().nth(1) else { return Ok(None) };
        let is_repeated = |column: &String| {
            let is_first =
                |reply: &&Row| !self.shape.differing_columns(reply, &self.usual).contains(column);
            // "Created" instead of "OK" tells a client nothing that it could act on twice.
            column != STATUS && self.replies.iter().filter(is_first).count() > 1
        };
        let columns = self.shape.differing_columns(&self.usual, &repeat);
        Ok(columns.into_iter().find(is_repeated).map(|column| WrongReply {
            message: self.message,
            text: format!("and that to its copy both have the {column} of a first delivery"),
            output: None,
            doubt: self.doubt_by_name(&column).or(self.check.doubt_about_any_value()),
            column: Some(column),
        }))
    }

    /// Whether a cell of a reply differs from the usual one only in numbers, or is part of a list.
    fn has_other_numbers(&self, reply: &Row, column: &str) -> bool {
        let masked =
            |it: &Row| Some(Mask::Numbers { kept: BTreeSet::new() }.apply(it.get(column)?).text);
        !reply.contains_key(column) || masked(reply) == masked(&self.usual)
    }

    fn describe(&self, reply: &Row, column: String, repeats: &[Row]) -> WrongReply {
        let [own, usual] = [reply, &self.usual].map(|reply| self.shape.rows_of(reply));
        let [own, usual] = [&own, &usual].map(|rows| cells_in(rows, &column));
        // A generated value that is missing is wrong, although its mask is the same in all replies.
        let is_unset = usual.iter().any(|it| *it == ANY) && !own.iter().any(|it| *it == ANY);
        let is_constant = !is_unset && (self.shape.constant.contains(&column) || usual.is_empty());
        let text = if column == PAGE {
            "is another page than without faults".to_string()
        } else {
            format!("has {column} = {} instead of {}", quoted(&own), quoted(&usual))
        };
        let doubt = if self.check.comparison.with_unknown_form.contains(&self.message) {
            Some(super::forms::DOUBT)
        } else if is_constant && column != PAGE {
            Some("no input changes that field, so it may only describe the process or the attempt")
        } else {
            self.doubt_about(reply, &column, repeats)
        };
        WrongReply { message: self.message, column: Some(column), text, output: None, doubt }
    }

    /// Why a column of a reply may have another value without a bug.
    fn doubt_about(&self, reply: &Row, column: &str, repeats: &[Row]) -> Option<&'static str> {
        let comparison = self.check.comparison;
        let number = |reply: &Row| reply.get(column)?.parse::<f64>().ok();
        let is_between = |repeat: &Row| match [reply, &self.usual, repeat].map(number) {
            [Some(own), Some(first), Some(repeated)] => (own - first) * (own - repeated) < 0.0,
            _ => false,
        };
        let may_be_serial = || {
            self.has_other_numbers(reply, column)
                && comparison.run.application.overlaps.is_empty()
                && self.changed_in(&ReferenceVariation::Reversed).contains(column)
        };
        if let Some(why) = self.check.doubt_about_any_value().or_else(|| self.doubt_by_name(column))
        {
            Some(why)
        } else if column == PAGE {
            Some("a page may also show messages about the fault")
        } else if repeats.iter().any(is_between) {
            Some("its first attempt may have done a part of the work")
        } else if self.comes_before_its_rival() {
            Some("it may have been read after the other request had taken effect")
        } else if may_be_serial() {
            Some("that may be a serial number, which an interrupted attempt can use up")
        } else if self.changed_in(&ReferenceVariation::Restarted).contains(column) {
            Some("a mere restart changes that field too")
        } else {
            None
        }
    }

    fn doubt_by_name(&self, column: &str) -> Option<&'static str> {
        let fits = NameGuess::Expendable.doubts(column) || NameGuess::TraceOfFault.doubts(column);
        fits.then_some("its name suggests that it only describes how the request was handled")
    }

    /// Whether the message has overlapped with one that the reference run sends after it.
    fn comes_before_its_rival(&self) -> bool {
        let comparison = self.check.comparison;
        let place = |message: usize| {
            comparison.order.iter().position(|it| *it == message).unwrap_or(message)
        };
        comparison.run.application.overlaps.iter().any(|pair| {
            let rivals = comparison.application.rivals_in(pair);
            let others = if pair.held == self.message {
                rivals
            } else {
                Vec::from_iter(rivals.contains(&self.message).then_some(pair.held))
            };
            others.into_iter().any(|other| place(other) > place(self.message))
        })
    }

    /// The columns in which the first replies of a reference run differ from those of the plain one.
    fn changed_in(&self, variation: &ReferenceVariation) -> ColumnNames {
        let comparison = self.check.comparison;
        let Ok(other) = (comparison.references)(variation) else { return ColumnNames::new() };
        let pairs = self.shape.messages.iter().flat_map(|message| {
            replies_to(&other, *message)
                .into_iter()
                .zip(replies_to(&comparison.expectation.plain, *message))
        });
        pairs.flat_map(|(one, other)| self.shape.differing_columns(&one, &other)).collect()
    }
}

/// The values of a column in a sentence. It has several in a list.
fn quoted(cells: &[&String]) -> String {
    match cells {
        [] => "null".to_string(),
        [only] if *only == ANY => "a generated value".to_string(),
        _ => shorten(Vec::from_iter(cells.iter().map(|cell| cell.as_str())).join(", ")),
    }
}
