//! The isolation levels that transactions can be checked against, after Adya and Elle.

use serde::{Deserialize, Serialize};

/// What a database promises about concurrent transactions. A *strong session* level also keeps the
/// order of each client's transactions, and a *strong* or *strict* one the order of real time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Isolation {
    /// The writes of transactions do not interleave.
    ReadUncommitted,
    /// Also, reads see only the final writes of committed transactions.
    ReadCommitted,
    /// Adya's PL-2.99. Without predicate reads it equals [`Isolation::Serializable`]. What
    /// PostgreSQL calls repeatable read is [`Isolation::SnapshotIsolation`].
    RepeatableRead,
    /// Each transaction reads one snapshot, and no two concurrent ones write the same key.
    SnapshotIsolation,
    /// The transactions have the results of some serial order.
    Serializable,
    /// Read uncommitted, in the order of each client.
    StrongSessionReadUncommitted,
    /// Read committed, in the order of each client.
    StrongSessionReadCommitted,
    /// Snapshot isolation, in the order of each client.
    StrongSessionSnapshotIsolation,
    /// Serializable, in the order of each client.
    StrongSessionSerializable,
    /// Read committed, in the order of real time.
    StrongReadCommitted,
    /// Snapshot isolation, in the order of real time.
    StrongSnapshotIsolation,
    /// Serializable, in the order of real time.
    #[default]
    StrictSerializable,
}

/// The cycles of dependencies that a level forbids. Each class includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Cycles {
    OfWrites,
    OfWritesAndReads,
    /// Those without two anti-dependencies in a row (Cerone and Gotsman, 2016).
    Nonadjacent,
    All,
}

/// The order of transactions that a level keeps, beyond their dependencies. Each includes the earlier
/// ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Kept {
    Nothing,
    Sessions,
    RealTime,
}

impl Isolation {
    /// All levels.
    pub const ALL: &[Isolation] = &[
        Isolation::ReadUncommitted,
        Isolation::ReadCommitted,
        Isolation::RepeatableRead,
        Isolation::SnapshotIsolation,
        Isolation::Serializable,
        Isolation::StrongSessionReadUncommitted,
        Isolation::StrongSessionReadCommitted,
        Isolation::StrongSessionSnapshotIsolation,
        Isolation::StrongSessionSerializable,
        Isolation::StrongReadCommitted,
        Isolation::StrongSnapshotIsolation,
        Isolation::StrictSerializable,
    ];

    /// The name in scenarios and on the command line, such as `read-committed`.
    pub fn name(self) -> &'static str {
        self.parts().0
    }

    /// Whether this level forbids all that `other` does.
    pub(crate) fn implies(self, other: Isolation) -> bool {
        self.forbids() >= other.forbids() && self.keeps() >= other.keeps()
    }

    pub(crate) fn forbids(self) -> Cycles {
        self.parts().1
    }

    pub(crate) fn keeps(self) -> Kept {
        self.parts().2
    }

    fn parts(self) -> (&'static str, Cycles, Kept) {
        use {Cycles::*, Isolation::*, Kept::*};
        match self {
            ReadUncommitted => ("read-uncommitted", OfWrites, Nothing),
            ReadCommitted => ("read-committed", OfWritesAndReads, Nothing),
            RepeatableRead => ("repeatable-read", All, Nothing),
            SnapshotIsolation => ("snapshot-isolation", Nonadjacent, Nothing),
            Serializable => ("serializable", All, Nothing),
            StrongSessionReadUncommitted => ("strong-session-read-uncommitted", OfWrites, Sessions),
            StrongSessionReadCommitted => {
                ("strong-session-read-committed", OfWritesAndReads, Sessions)
            }
            StrongSessionSnapshotIsolation => {
                ("strong-session-snapshot-isolation", Nonadjacent, Sessions)
            }
            StrongSessionSerializable => ("strong-session-serializable", All, Sessions),
            StrongReadCommitted => ("strong-read-committed", OfWritesAndReads, RealTime),
            StrongSnapshotIsolation => ("strong-snapshot-isolation", Nonadjacent, RealTime),
            StrictSerializable => ("strict-serializable", All, RealTime),
        }
    }
}
