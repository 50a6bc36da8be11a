//! A reply may have a generated value that a row has too, such as the code of a voucher. That is a *tie*.

use super::shape::ReplyShape;
use crate::rows::state::{OutputState, RowSlot};
use aftermath_core::application::{Generated, Row};
use std::collections::BTreeSet;

/// A place in a reply: a column, and a position within its cells.
pub type Field = (String, usize);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tie {
    pub field: Field,
    pub slot: RowSlot,
    /// The row of the output, as it is compared.
    pub row: Row,
}

fn generated(shape: &ReplyShape, reply: &Row) -> Vec<Generated> {
    let rows = shape.view.unfold(std::slice::from_ref(reply));
    rows.iter().flat_map(|row| shape.view.generated(row)).collect()
}

/// The fields of a reply that have generated values.
pub fn fields_of(shape: &ReplyShape, reply: &Row) -> BTreeSet<Field> {
    generated(shape, reply).into_iter().map(|value| (value.column, value.nth)).collect()
}

/// The ties between a reply and the end state of its run.
pub fn ties_of(shape: &ReplyShape, reply: &Row, state: &OutputState) -> BTreeSet<Tie> {
    let mut ties = BTreeSet::new();
    for Generated { column, nth, value } in generated(shape, reply) {
        for (slot, values) in &state.values {
            for (_, row) in values.iter().filter(|(other, _)| *other == value) {
                let field = (column.clone(), nth);
                ties.insert(Tie { field, slot: slot.clone(), row: Row::clone(row) });
            }
        }
    }
    ties
}
