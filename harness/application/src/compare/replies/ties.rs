//! A reply may have a generated value that a row has too, such as the code of a voucher. That is a *tie*.
//!
//! A reply must have the ties of a first delivery. It may lack one that a repeat lacks too, unless the
//! guarantee of that output is end to end.

use super::shape::{ReplyShape, replies_to};
use super::{MessageReplies, WrongReply};
use crate::expect::shape::OutputShape;
use crate::guesses::NameGuess;
use crate::rows::state::{OutputState, RowSlot, sha256};
use crate::rows::wording;
use aftermath_core::application::masks::Mask;
use aftermath_core::application::{Generated, Row};
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// A place in a reply: a column, and a position within its cells.
pub type Field = (String, usize);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Tie {
    field: Field,
    slot: RowSlot,
    /// The row of the output, as it is compared.
    row: Row,
}

fn generated(shape: &ReplyShape, reply: &Row) -> Vec<Generated> {
    let rows = shape.view.unfold(std::slice::from_ref(reply));
    rows.iter().flat_map(|row| shape.view.generated(row)).collect()
}

/// The fields of a reply that have generated values.
fn fields_of(shape: &ReplyShape, reply: &Row) -> BTreeSet<Field> {
    generated(shape, reply).into_iter().map(|value| (value.column, value.nth)).collect()
}

/// The ties between a reply and the end state of its run.
fn ties_of(shape: &ReplyShape, reply: &Row, state: &OutputState) -> BTreeSet<Tie> {
    let mut ties = BTreeSet::new();
    for Generated { column, nth, value } in generated(shape, reply) {
        let hash = sha256(&value);
        for (slot, values) in &state.values {
            for (_, row) in values.iter().filter(|(other, _)| *other == value || *other == hash) {
                let field = (column.clone(), nth);
                ties.insert(Tie { field, slot: slot.clone(), row: Row::clone(row) });
            }
        }
    }
    ties
}

/// The fields and the slots that the replies of a run tie together.
pub fn places(
    shape: &ReplyShape,
    run: &Recorded,
    state: &OutputState,
) -> BTreeSet<(Field, RowSlot)> {
    let replies = shape.messages.iter().flat_map(|message| replies_to(run, *message));
    let ties = replies.flat_map(|reply| ties_of(shape, &reply, state));
    ties.map(|tie| (tie.field, tie.slot)).collect()
}

/// Makes generated values of those fields that have the row number of their own row in both of these
/// runs, which get the inputs in opposite orders. The outputs no longer compare such a number, so a reply
/// must have the one that its row has got.
pub fn mask_row_numbers(shape: &mut ReplyShape, outputs: &OutputShape, runs: [&Recorded; 2]) {
    let states = runs.map(|run| outputs.state_of(run));
    let first_reply = |run: &Recorded, message: usize| replies_to(run, message).into_iter().next();
    let pairs = shape
        .messages
        .iter()
        .filter_map(|it| Some([first_reply(runs[0], *it)?, first_reply(runs[1], *it)?]));
    let pairs = Vec::from_iter(pairs);
    let changing = pairs.iter().flat_map(|[one, other]| shape.differing_columns(one, other));
    for column in BTreeSet::from_iter(changing) {
        let mut masked = shape.clone();
        masked.view.masks.insert(column.clone(), Mask::Numbers { kept: BTreeSet::new() });
        let is_tied = |[one, other]: &[Row; 2]| {
            let lasting = &ties_of(&masked, one, &states[0]) & &ties_of(&masked, other, &states[1]);
            lasting.iter().any(|tie| tie.field.0 == column && outputs.is_row_number(&tie.slot))
        };
        if pairs.iter().all(is_tied) {
            *shape = masked;
        }
    }
}

impl MessageReplies<'_> {
    /// The first tie that a reply lacks, of those between the `steady` places.
    pub(super) fn broken_tie(
        &self,
        steady: &BTreeSet<(Field, RowSlot)>,
    ) -> Result<Option<WrongReply>, String> {
        let comparison = self.check.comparison;
        let mut owed = ties_of(self.shape, &self.usual, self.expected);
        owed.retain(|Tie { field, slot, .. }| {
            self.check.group.contains(&slot.output)
                && !comparison.outputs()[slot.output].claims.guarantee().gap
                && steady.contains(&(field.clone(), slot.clone()))
        });
        let lacking = |reply: &Row, state: &OutputState| {
            let (fields, kept) = (fields_of(self.shape, reply), ties_of(self.shape, reply, state));
            // Several tables may have the same row numbers, so one of them is enough.
            let has_other = |tie: &Tie| {
                self.check.shape.is_row_number(&tie.slot)
                    && owed.iter().any(|other| other.field == tie.field && kept.contains(other))
            };
            let is_lacking =
                |tie: &&Tie| fields.contains(&tie.field) && !kept.contains(tie) && !has_other(tie);
            Vec::from_iter(owed.iter().filter(is_lacking))
        };
        let mut missing = Vec::new();
        for reply in &self.replies {
            let mut own = lacking(reply, self.observed);
            if !own.is_empty()
                && let Some(repeating) = self.repeating_run()?
            {
                let state = self.check.shape.state_of(&repeating);
                let kept = ties_of(self.shape, reply, self.observed);
                for repeat in replies_to(&repeating, self.message) {
                    let usual = lacking(&repeat, &state);
                    // A repeat that stores a further row is tied to that one.
                    let common = &kept & &ties_of(self.shape, &repeat, &state);
                    own.retain(|tie| {
                        (comparison.is_end_to_end(tie.slot.output) || !usual.contains(tie))
                            && !common
                                .iter()
                                .any(|it| (&it.field, &it.slot) == (&tie.field, &tie.slot))
                    });
                }
            }
            missing.extend(own);
        }
        Ok(missing.first().map(|Tie { field: (column, _), slot, row }| WrongReply {
            message: self.message,
            column: Some(column.clone()),
            text: format!(
                "has another {column} than the {} in {} for {}",
                wording::column(&slot.column),
                comparison.outputs()[slot.output].name,
                wording::row(row)
            ),
            output: Some(slot.output),
            doubt: self.check.doubt_about_redeliveries().or_else(|| {
                NameGuess::AttemptId.doubts(column).then_some("it may be the id of an attempt")
            }),
        }))
    }
}
