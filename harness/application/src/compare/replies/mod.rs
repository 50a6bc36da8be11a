//! Checks that the replies of a run fit a run without faults that explains its rows.
//!
//! Two guests who are both told that the one seat is theirs leave the same row as one who is. So each
//! reply that acknowledges an input is compared with the reply to that input in the reference run. If
//! the input was sent more than once, each field may also be that of a repeat without faults.
//!
//! | a reply | the run is |
//! |---|---|
//! | lacks a [tie](ties) to a row | broken, unless a repeat lacks it too and no guarantee is end to end |
//! | has another value that may depend on timing, on the process or on a cache | inconclusive |
//! | has any other wrong value | broken |
//! | has a [form](forms) of its own | judged by its rows, as after an unknown outcome |

pub mod forms;
mod shape;
mod ties;

use super::comparison::{OutputDiff, RunComparison};
use super::copies::PossibleCopies;
use crate::expect::columns::ColumnNames;
use crate::expect::shape::OutputShape;
use crate::guesses::NameGuess;
use crate::plan::ReferenceVariation;
use crate::rows::differences::MisplacedRow;
use crate::rows::state::{OutputState, RowSlot};
use crate::rows::wording;
use aftermath_core::application::Row;
use aftermath_core::application::cells::PAGE;
use aftermath_core::application::masks::ANY;
use aftermath_core::workload::Recorded;
use aftermath_judge::history::shorten;
use shape::{ReplyShape, cells_in, replies_to};
use std::collections::BTreeSet;
use ties::{Field, Tie, fields_of, ties_of};

/// A reply that the reference run does not explain.
struct WrongReply {
    message: usize,
    column: String,
    /// It follows "the reply to orders-3".
    text: String,
    /// The output whose row it should fit.
    output: Option<usize>,
    /// Why that may be no bug. It follows "but".
    doubt: Option<&'static str>,
}

pub struct ReplyCheck<'a> {
    pub comparison: &'a RunComparison<'a>,
    pub shape: &'a OutputShape,
    /// The indices of the outputs that were explained together.
    pub group: &'a [usize],
    pub copies: &'a PossibleCopies,
}

impl ReplyCheck<'_> {
    /// Enters the first wrong reply into the results of the group, whose rows must be right, or else
    /// returns a doubt. `chosen` are the copies that have explained the rows, and `explains` says
    /// whether another state does so too.
    ///
    /// # Errors
    /// Returns why a reference run that it needs has no result.
    pub fn apply(
        &self,
        outputs: &mut [OutputDiff],
        chosen: &[u32],
        explains: impl Fn(&OutputState) -> bool,
    ) -> Result<Option<String>, String> {
        let RunComparison { application, expectation, .. } = self.comparison;
        let inputs = 0..application.inputs.len();
        let shapes =
            Vec::from_iter(inputs.filter_map(|it| ReplyShape::of(application, it, expectation)));
        // A loss or a duplicate that a guarantee allows may show in any later reply, as in a total.
        let has_same_rows = outputs.iter().all(|compared| compared.differences.count() == 0);
        let mut wrong = self.first_wrong(&shapes, chosen, has_same_rows)?;
        // A doubtful input may have had an effect that only later replies show.
        for copies in [self.copies.most(), self.copies.fewest()] {
            if wrong.is_some()
                && copies != chosen
                && explains(&self.shape.state_of(&*self.comparison.with_copies(&copies)?))
                && self.first_wrong(&shapes, &copies, has_same_rows)?.is_none()
            {
                wrong = None;
            }
        }
        let Some(WrongReply { message, column, text, output, doubt }) = wrong else {
            return Ok(None);
        };
        let message = &application.messages[message];
        let text = format!("the reply to {} {text}", message.id);
        let input = &application.inputs[message.input].name;
        let line = format!("`ignore_reply = [{column:?}]` in [inputs.{input}]");
        if let Some(why) = doubt {
            return Ok(Some(format!("{text}, but {why}; if that is right, write {line}")));
        }
        let remedy = format!("if {column} in a reply may differ after a fault, write {line}");
        let place = self.group.iter().position(|number| Some(*number) == output).unwrap_or(0);
        outputs[place].differences.misplaced = Some(MisplacedRow { text, remedy });
        Ok(None)
    }

    /// The first reply that the run with these copies does not explain, and a certain one if there is
    /// any.
    fn first_wrong(
        &self,
        shapes: &[ReplyShape],
        copies: &[u32],
        compares_values: bool,
    ) -> Result<Option<WrongReply>, String> {
        let RunComparison { run, expectation, .. } = self.comparison;
        if shapes.is_empty() {
            return Ok(None);
        }
        let right = self.comparison.with_copies(copies)?;
        let runs = [*run, &right, &expectation.plain, &expectation.shifted];
        let [observed, expected, plain, shifted] = &runs.map(|run| self.shape.state_of(run));
        let mut first = None;
        for shape in shapes {
            // Two serial ids may be equal by chance, but not in both of these runs.
            let steady =
                &places_of_ties(shape, runs[2], plain) & &places_of_ties(shape, runs[3], shifted);
            for message in shape.messages.iter().copied() {
                let Some(usual) = replies_to(&right, message).into_iter().next() else { continue };
                let mut owed = ties_of(shape, &usual, expected);
                owed.retain(|tie| {
                    self.is_owed(tie) && steady.contains(&(tie.field.clone(), tie.slot.clone()))
                });
                for reply in replies_to(run, message) {
                    let mut wrong = self.broken_tie(shape, message, &reply, &owed, observed)?;
                    let is_known = !self.comparison.with_unknown_form.contains(&message);
                    if wrong.is_none() && compares_values && is_known {
                        wrong = self.wrong_value(shape, message, &reply, &usual)?;
                    }
                    if wrong.as_ref().is_some_and(|wrong| wrong.doubt.is_none()) {
                        return Ok(wrong);
                    }
                    first = first.or(wrong);
                }
            }
        }
        Ok(first)
    }

    fn is_owed(&self, tie: &Tie) -> bool {
        let output = &self.comparison.outputs()[tie.slot.output];
        self.group.contains(&tie.slot.output) && !output.claims.guarantee().gap
    }

    fn is_repeated(&self, message: usize) -> bool {
        self.copies.most()[message] > 1
    }

    fn broken_tie(
        &self,
        shape: &ReplyShape,
        message: usize,
        reply: &Row,
        owed: &BTreeSet<Tie>,
        observed: &OutputState,
    ) -> Result<Option<WrongReply>, String> {
        let fields = fields_of(shape, reply);
        let kept = ties_of(shape, reply, observed);
        let mut missing =
            Vec::from_iter(owed.difference(&kept).filter(|it| fields.contains(&it.field)));
        if !missing.is_empty() && self.is_repeated(message) {
            let repeating = self.comparison.with_copies(&self.copies.most())?;
            let state = self.shape.state_of(&repeating);
            for other in replies_to(&repeating, message) {
                let (fields, kept) = (fields_of(shape, &other), ties_of(shape, &other, &state));
                missing.retain(|tie| {
                    self.comparison.is_end_to_end(tie.slot.output)
                        || kept.contains(tie)
                        || !fields.contains(&tie.field)
                });
            }
        }
        Ok(missing.first().map(|Tie { field: (column, _), slot, row }| WrongReply {
            message,
            column: column.clone(),
            text: format!(
                "has another {column} than {} in {} for {}",
                wording::column(&slot.column),
                self.comparison.outputs()[slot.output].name,
                wording::row(row)
            ),
            output: Some(slot.output),
            doubt: NameGuess::AttemptId.doubts(column).then_some("it may be the id of an attempt"),
        }))
    }

    fn wrong_value(
        &self,
        shape: &ReplyShape,
        message: usize,
        reply: &Row,
        usual: &Row,
    ) -> Result<Option<WrongReply>, String> {
        let mut columns = shape.differing_columns(reply, usual);
        if !columns.is_empty() && self.is_repeated(message) {
            let repeating = self.comparison.with_copies(&self.copies.most())?;
            for other in replies_to(&repeating, message) {
                columns = &columns & &shape.differing_columns(reply, &other);
            }
        }
        let [own, right] = [reply, usual].map(|reply| shape.rows_of(reply));
        let wrong = |column: String| {
            let [own, right] = [&own, &right].map(|rows| cells_in(rows, &column));
            // A generated value that is missing is wrong, although its mask is the same in all replies.
            let is_unset = right.iter().any(|it| *it == ANY) && !own.iter().any(|it| *it == ANY);
            let is_constant = shape.constant.contains(&column) || right.is_empty();
            let text = if column == PAGE {
                "is another page than without faults".to_string()
            } else {
                format!("has {column} = {} instead of {}", quoted(&own), quoted(&right))
            };
            let doubt = self.doubt_about(shape, &column, is_constant && !is_unset);
            WrongReply { message, column, text, output: None, doubt }
        };
        Ok(columns.into_iter().map(wrong).min_by_key(|wrong| wrong.doubt.is_some()))
    }

    /// Why a column of a reply may have another value without a bug.
    fn doubt_about(
        &self,
        shape: &ReplyShape,
        column: &str,
        is_constant: bool,
    ) -> Option<&'static str> {
        let RunComparison { run, has_known_order, works_in_background, .. } = *self.comparison;
        let is_reordered = run.application.sent.iter().any(|sent| sent.is_late)
            || (!run.application.overlaps.is_empty() && !has_known_order);
        if works_in_background {
            Some("the application also works between requests, so that may only be late")
        } else if is_reordered {
            Some("the inputs may have been handled in another order")
        } else if column == PAGE {
            Some("a page may also show messages about the fault")
        } else if is_constant {
            Some("no input changes that field, so it may only describe the process or the attempt")
        } else if NameGuess::Expendable.doubts(column) || NameGuess::TraceOfFault.doubts(column) {
            Some("its name suggests that it only describes how the request was handled")
        } else if self.changed_by_restart(shape).contains(column) {
            Some("a mere restart changes that field too")
        } else {
            None
        }
    }

    fn changed_by_restart(&self, shape: &ReplyShape) -> ColumnNames {
        let RunComparison { references, expectation, .. } = self.comparison;
        let Ok(restarted) = references(&ReferenceVariation::Restarted) else {
            return ColumnNames::new();
        };
        let pairs = shape.messages.iter().flat_map(|message| {
            replies_to(&restarted, *message)
                .into_iter()
                .zip(replies_to(&expectation.plain, *message))
        });
        pairs.flat_map(|(one, other)| shape.differing_columns(&one, &other)).collect()
    }
}

/// The fields and the slots that the replies of a run tie together.
fn places_of_ties(
    shape: &ReplyShape,
    run: &Recorded,
    state: &OutputState,
) -> BTreeSet<(Field, RowSlot)> {
    let replies = shape.messages.iter().flat_map(|message| replies_to(run, *message));
    let ties = replies.flat_map(|reply| ties_of(shape, &reply, state));
    ties.map(|tie| (tie.field, tie.slot)).collect()
}

/// The values of a column in a sentence. It has several in a list.
fn quoted(cells: &[&String]) -> String {
    match cells {
        [] => "null".to_string(),
        [only] if *only == ANY => "a generated value".to_string(),
        _ => shorten(Vec::from_iter(cells.iter().map(|cell| cell.as_str())).join(", ")),
    }
}
