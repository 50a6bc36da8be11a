//! The outputs of a run: all that the ledger, recovery times and the series know of it. Outputs of
//! a system that ran elsewhere are judged through the same type.

use crate::world::machine::Delivery;
use aftermath_systems::protocol::{Payload, SemanticId};

#[derive(Clone, Copy)]
pub struct Outputs<'a> {
    /// In the order of arrival.
    pub list: &'a [Delivery],
    pub names: &'a dyn Names,
}

/// Writes outputs for people.
pub trait Names {
    fn output(&self, id: &SemanticId) -> String;

    fn value(&self, value: &Payload) -> String;
}
