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
        doc: "A message is confirmed when it is on the disk, when the operating system has it, or \
              when it is in the memory of the queue.",
    },
    OptionDoc {
        name: "sync_every",
        kind: OptionKind::Duration,
        default: "1s",
        doc: "Messages and acknowledgements that are not on the disk yet are synced this often.",
    },
    OptionDoc {
        name: "acknowledges",
        kind: OptionKind::Choice(&["at-once", "late"]),
        default: "at-once",
        doc: "An acknowledgement is as safe as a message when it is answered, or only after the next \
              `sync_every`.",
    },
    OptionDoc {
        name: "redelivers_after",
        kind: OptionKind::Duration,
        default: "",
        doc: "A message that was taken and not acknowledged comes again after this time; when the \
              connection of its consumer ends, if not set.",
    },
    OptionDoc {
        name: "redelivers",
        kind: OptionKind::Choice(&["first", "last"]),
        default: "first",
        doc: "Such a message comes before newer ones, or after them.",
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
