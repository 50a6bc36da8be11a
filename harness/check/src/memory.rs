//! Counts the memory of values while they are parsed, so that no input can exhaust it.

use crate::value::Value;

/// What a value takes, and what a string or a list takes for its allocation, bytes.
pub(crate) const SLOT_BYTES: usize = 32;

/// The memory that parsing may still use. It is counted, so it is the same on every machine.
#[derive(Clone, Copy)]
pub(crate) struct Allowance {
    limit: u64,
    used: u64,
}

/// The allowance is used up.
pub(crate) struct Exhausted {
    pub limit: u64,
}

impl Allowance {
    pub fn new(limit: u64) -> Allowance {
        Allowance { limit, used: 0 }
    }

    pub fn take(&mut self, bytes: usize) -> Result<(), Exhausted> {
        self.used = self.used.saturating_add(bytes as u64);
        if self.used > self.limit { Err(self.exhausted()) } else { Ok(()) }
    }

    pub fn left(&self) -> u64 {
        self.limit.saturating_sub(self.used)
    }

    pub fn exhausted(&self) -> Exhausted {
        Exhausted { limit: self.limit }
    }

    /// Counts a string of this length, before it is allocated.
    pub fn take_text(&mut self, length: usize) -> Result<(), Exhausted> {
        self.take(2 * SLOT_BYTES + length)
    }

    /// Counts a list without its items.
    pub fn take_list(&mut self) -> Result<(), Exhausted> {
        self.take(2 * SLOT_BYTES)
    }
}

/// Adds an item. A long list grows by an eighth, because its spare capacity is not counted.
pub(crate) fn push(items: &mut Vec<Value>, item: Value) {
    if items.len() == items.capacity() && items.len() >= 1 << 16 {
        items.reserve_exact(items.len() / 8);
    }
    items.push(item);
}

/// A list without spare capacity.
pub(crate) fn list(mut items: Vec<Value>) -> Value {
    items.shrink_to_fit();
    Value::List(items)
}

impl Value {
    /// The memory that limits count for the value: 32 bytes for it and for each value in it, 32
    /// more for each list and string, and the bytes of the strings.
    #[doc(hidden)]
    pub fn memory_bytes(&self) -> usize {
        match self {
            Value::Text(text) => 2 * SLOT_BYTES + text.len(),
            Value::List(items) => {
                2 * SLOT_BYTES + items.iter().map(Value::memory_bytes).sum::<usize>()
            }
            _ => SLOT_BYTES,
        }
    }
}
