//! Names of things in a plan. All are small indexes into the plan's tables.

pub use aftermath_units::{MILLISECOND, Nanos, SECOND};

use serde::{Deserialize, Serialize};
use std::fmt;

/// The leadership epoch of an instance, which increases with each failover. Every item carries its
/// sender's term as a fencing token, so a receiver can reject items from a replaced primary (a
/// *zombie*).
pub type Term = u32;

macro_rules! index {
    ($(#[$doc:meta])* $name:ident, $letter:literal) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub struct $name(pub u16);

        impl $name {
            /// The position in the plan's table.
            pub fn index(self) -> usize {
                usize::from(self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!($letter, "{}"), self.0)
            }
        }
    };
}

index!(
    /// A vertex of the dataflow: a source, an operator or a sink.
    OperatorId,
    "op"
);
index!(
    /// One parallel instance of an operator. Its replicas are nodes.
    InstanceId,
    "i"
);
index!(
    /// One process on one machine: (operator, instance, replica).
    NodeId,
    "n"
);
index!(
    /// A connection of the dataflow between two operators.
    EdgeId,
    "e"
);
index!(
    /// A connection from one sender instance to one receiver instance along an edge. Its items stay
    /// in order and are retained together.
    ChannelId,
    "c"
);
index!(
    /// A path of instances from a source: tuples of one stream keep their source's order.
    StreamId,
    "s"
);

impl InstanceId {
    /// The slot of the shared store that this instance saves to.
    pub fn slot(self) -> u32 {
        u32::from(self.0)
    }
}
