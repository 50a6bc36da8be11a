//! The scenario that runs the user's own Kafka Streams job.

use crate::application::{self, Copied};
use crate::scenario::Job;
use crate::settings::Settings;

/// The prefixes with which Kafka Streams passes a key to its clients.
const PREFIXES: [&str; 4] = ["", "consumer.", "main.consumer.", "producer."];

/// The keys that change what a real job does after a failure, beside those that are simulated.
const FURTHER_KEYS: [&str; 18] = [
    "acceptable.recovery.lag",
    "acks",
    "auto.offset.reset",
    "cache.max.bytes.buffering",
    "delivery.timeout.ms",
    "enable.idempotence",
    "isolation.level",
    "linger.ms",
    "max.poll.interval.ms",
    "max.poll.records",
    "max.task.idle.ms",
    "max.warmup.replicas",
    "num.stream.threads",
    "probing.rebalance.interval.ms",
    "retries",
    "statestore.cache.max.bytes",
    "task.timeout.ms",
    "transaction.timeout.ms",
];

const WORDS: [&str; 8] =
    ["all", "earliest", "false", "latest", "none", "read_committed", "read_uncommitted", "true"];

pub fn write(settings: &Settings, job: &Job) -> String {
    let mut copied = Copied::new(settings, "=", &[]);
    for prefix in PREFIXES {
        for key in FURTHER_KEYS {
            copied.add(settings, &format!("{prefix}{key}"), &WORDS);
        }
        // Each instance of a static member needs an id of its own.
        let member = format!("{prefix}group.instance.id");
        if settings.peek_key(&member).is_some() {
            copied.set(&member, "$NAME");
        }
    }
    application::write(include_str!("application.toml.in"), &copied, job)
}
