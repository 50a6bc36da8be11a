//! What a data type tells the search about the object behind each key.

use crate::checkers::part::Part;
use crate::history::Operation;
use crate::value::Value;

/// The sequential specification of a linearizable data type.
pub(crate) struct Object {
    pub holds: Holds,
    /// What an operation that did not fail does or observes; `None` if it is of no consequence.
    pub meaning: fn(&Operation) -> Option<Meaning<'_>>,
    pub evidence: Evidence,
    /// Why an operation that no order explains is impossible, if its function alone tells that.
    pub hint: fn(&Operation) -> Option<&'static str>,
}

/// What the state of an object is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Holds {
    /// Values that are only compared as a whole.
    Values,
    /// A string that can be appended to. Null stands for the empty string.
    Text,
}

/// The effect of one operation, with what it observed.
pub(crate) enum Meaning<'a> {
    /// It found this value.
    Read(&'a Value),
    Write(&'a Value),
    /// It found `from` and wrote `to`. Only for [`Holds::Values`].
    Cas {
        from: &'a Value,
        to: &'a Value,
    },
    /// It found another value than this. Only for [`Holds::Values`].
    Mismatch(&'a Value),
    /// Only for [`Holds::Text`].
    Append(&'a str),
    /// It found a lock free, and took it. A lock has no other operations than this and the next.
    Acquire,
    /// It found a lock held, and freed it.
    Release,
}

/// What one key must have, so that a violation could have shown. Without it there is no verdict.
pub(crate) enum Evidence {
    /// A read began after a write had been acknowledged.
    ReadAfterWrite,
    /// `is_in` accepts the operations on the key. `missing` is the reason if it accepts none.
    Custom { is_in: fn(&Part) -> bool, missing: &'static str },
}
