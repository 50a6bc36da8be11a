//! The options of the model.

use aftermath_sim::{OptionDoc, OptionKind, Options};
use std::time::Duration;

pub const OPTIONS: &[OptionDoc] = &[
    OptionDoc {
        name: "mode",
        kind: OptionKind::Choice(&["cold", "warm", "hot-a", "hot-b", "hot-and-mirrored"]),
        default: "cold",
        doc: "The failover mode. The backup samples in hot-a, and also reports in hot-b.",
    },
    OptionDoc {
        name: "queue_size",
        kind: OptionKind::Number(0, 1_000),
        default: "1",
        doc: "The values that a monitored item holds before it discards the oldest; 0 means 1.",
    },
    OptionDoc {
        name: "publishing_interval",
        kind: OptionKind::Duration,
        default: "100ms",
        doc: "The cycle in which a subscription sends its queued values; at least 1 ms.",
    },
    OptionDoc {
        name: "max_keep_alive_count",
        kind: OptionKind::Number(1, 1_000),
        default: "8",
        doc: "The publishing cycles without a value after which a server sends a keep-alive.",
    },
    OptionDoc {
        name: "timeout",
        kind: OptionKind::Duration,
        default: "1s",
        doc: "How long the client waits for any response before it fails over.",
    },
    OptionDoc {
        name: "reconnect_interval",
        kind: OptionKind::Duration,
        default: "500ms",
        doc: "The least time between two attempts to connect to one server; at least 1 ms.",
    },
    OptionDoc {
        name: "deduplicate",
        kind: OptionKind::Choice(&["no", "yes"]),
        default: "no",
        doc: "Whether the client drops a value whose source timestamp it has seen before.",
    },
    OptionDoc {
        name: "session_cost",
        kind: OptionKind::Duration,
        default: "2ms",
        doc: "The CPU time of a server to create a session.",
    },
    OptionDoc {
        name: "sample_cost",
        kind: OptionKind::Duration,
        default: "100us",
        doc: "The CPU time of a server to sample and queue one value.",
    },
    OptionDoc {
        name: "notification_cost",
        kind: OptionKind::Duration,
        default: "100us",
        doc: "The CPU time of a server to send one value, or to receive it from its mirror.",
    },
    OptionDoc {
        name: "bug",
        kind: OptionKind::Choice(&["none", "initial-keep-alive"]),
        default: "none",
        doc: "A known bug: Eclipse Milo's client took an initial keep-alive for message 1.",
    },
];

/// The columns of the table "Redundancy Failover actions" in section 6.6.2.4.5.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    Cold,
    Warm,
    HotA,
    HotB,
    HotAndMirrored,
}

/// The values of [`OPTIONS`].
#[derive(Clone, Copy)]
pub struct Config {
    pub mode: Mode,
    pub queue_size: usize,
    pub publishing_interval: Duration,
    pub max_keep_alive_count: u32,
    pub timeout: Duration,
    pub reconnect_interval: Duration,
    pub deduplicate: bool,
    pub session_cost: Duration,
    pub sample_cost: Duration,
    pub notification_cost: Duration,
    pub has_keep_alive_bug: bool,
}

impl Config {
    pub fn new(options: &Options) -> Config {
        let duration = |name| Duration::from_nanos(options.duration(name).unwrap_or(0));
        let interval = |name| duration(name).max(Duration::from_millis(1));
        Config {
            mode: match options.choice("mode") {
                "cold" => Mode::Cold,
                "warm" => Mode::Warm,
                "hot-a" => Mode::HotA,
                "hot-b" => Mode::HotB,
                _ => Mode::HotAndMirrored,
            },
            queue_size: options.number("queue_size").max(1) as usize,
            publishing_interval: interval("publishing_interval"),
            max_keep_alive_count: options.number("max_keep_alive_count") as u32,
            timeout: duration("timeout"),
            reconnect_interval: interval("reconnect_interval"),
            deduplicate: options.choice("deduplicate") == "yes",
            session_cost: duration("session_cost"),
            sample_cost: duration("sample_cost"),
            notification_cost: duration("notification_cost"),
            has_keep_alive_bug: options.choice("bug") == "initial-keep-alive",
        }
    }
}
