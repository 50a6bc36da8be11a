//! A reply may have a generated value that a row has too, such as the code of a voucher. That is a *tie*.
//!
//! A reply must have the ties of a first delivery. It may lack one that a repeat lacks too, unless the
//! guarantee of that output is end to end.

use super::shape::{ReplyShape, replies_to};
use super::{MessageReplies, WrongReply};
use crate::guesses::NameGuess;
use crate::rows::state::{OutputState, RowSlot, sha256};
use crate::rows::wording;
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
            Vec::from_iter(
                owed.iter().filter(|tie| fields.contains(&tie.field) && !kept.contains(tie)),
            )
        };
        let mut missing =
            Vec::from_iter(self.replies.iter().flat_map(|it| lacking(it, self.observed)));
        if !missing.is_empty()
            && let Some(repeating) = self.repeating_run()?
        {
            let state = self.check.shape.state_of(&repeating);
            for reply in replies_to(&repeating, self.message) {
                let usual = lacking(&reply, &state);
                missing.retain(|tie| {
                    comparison.is_end_to_end(tie.slot.output) || !usual.contains(tie)
                });
            }
        }
        Ok(missing.first().map(|Tie { field: (column, _), slot, row }| WrongReply {
            message: self.message,
            column: Some(column.clone()),
            text: format!(
                "has a {column} that does not match {} in {} for {}",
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
