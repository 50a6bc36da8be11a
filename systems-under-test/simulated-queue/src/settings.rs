//! The settings in which message queues differ when something fails.

use aftermath_core::{OptionDoc, OptionKind, Options};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The options of the engine, with their defaults: those of a careful queue.
pub const OPTIONS: &[OptionDoc] = &[
    OptionDoc {
        name: "confirms",
        kind: OptionKind::Choice(&["synced", "written", "buffered"]),
        default: "synced",
        doc: "When a message is confirmed: after fsync, once it is in the page cache, or while it \
              is only in the queue's memory.",
    },
    OptionDoc {
        name: "sync_every",
        kind: OptionKind::Duration,
        default: "1s",
        doc: "How often messages and acknowledgements that are not yet durable are fsynced.",
    },
    OptionDoc {
        name: "acknowledges",
        kind: OptionKind::Choice(&["at-once", "late"]),
        default: "at-once",
        doc: "When an acknowledgement is as durable as a message: when it is confirmed, or only \
              after the next `sync_every`.",
    },
    OptionDoc {
        name: "redelivers_after",
        kind: OptionKind::Duration,
        default: "",
        doc: "The timeout after which an unacknowledged message is redelivered. If not set, it is \
              redelivered when its consumer disconnects.",
    },
    OptionDoc {
        name: "redelivers",
        kind: OptionKind::Choice(&["first", "last"]),
        default: "first",
        doc: "Whether a redelivered message comes before newer ones or after them.",
    },
];

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Confirms {
    Synced,
    Written,
    Buffered,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Settings {
    pub confirms: Confirms,
    pub sync_every: Duration,
    pub acknowledges_late: bool,
    /// `None`: when the connection of the consumer ends.
    pub redelivers_after: Option<Duration>,
    pub redelivers_last: bool,
}

impl Settings {
    pub fn of(options: &Options) -> Settings {
        let time = |name| options.duration(name).map(Duration::from_nanos);
        Settings {
            confirms: match options.choice("confirms") {
                "written" => Confirms::Written,
                "buffered" => Confirms::Buffered,
                _ => Confirms::Synced,
            },
            sync_every: time("sync_every").unwrap_or_default(),
            acknowledges_late: options.choice("acknowledges") == "late",
            redelivers_after: time("redelivers_after"),
            redelivers_last: options.choice("redelivers") == "last",
        }
    }
}
