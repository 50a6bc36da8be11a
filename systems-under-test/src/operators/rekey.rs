//! Gives each pair a new key.

use crate::operator::{Outputs, StatelessOperator};
use crate::protocol::{Payload, Tuple};

/// Replaces the key of a pair by a remainder of its key or its value, as orders belong to fewer shops.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Rekey {
    keys: u32,
    by_value: bool,
}

impl Rekey {
    /// Spreads pairs over this many keys, by their value or by their old key.
    ///
    /// # Panics
    /// When `keys` is zero.
    pub fn new(keys: u32, by_value: bool) -> Rekey {
        assert!(keys > 0, "there must be a key");
        Rekey { keys, by_value }
    }
}

impl StatelessOperator for Rekey {
    fn apply(&self, input: &Tuple, out: &mut Outputs) {
        let Payload::Pair { key, value } = input.payload else { return };
        let number = if self.by_value { value } else { key.into() };
        let key = number.rem_euclid(self.keys.into()) as u32;
        out.emit(input.semantic, Payload::Pair { key, value });
    }
}
