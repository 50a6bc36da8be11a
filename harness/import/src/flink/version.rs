//! Versions of Flink, and the keys and values that only later ones understand.

use crate::settings::{Names, Settings};
use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version {
    major: u32,
    minor: u32,
}

/// The first version that knows each of these keys.
const INTRODUCED: [(Version, Names); 3] = [
    (Version::V1_14, &["heartbeat.rpc-failure-threshold"]),
    (
        Version::new(1, 17),
        &[
            "restart-strategy.type",
            "state.backend.type",
            "execution.checkpointing.unaligned.enabled",
            "execution.buffer-timeout.interval",
            "execution.buffer-timeout.enabled",
        ],
    ),
    (Version::V1_20, SINCE_1_20),
];

const SINCE_1_20: Names =
    &["execution.checkpointing.incremental", "execution.state-recovery.from-local"];

/// Before version 1.20 these were numbers of milliseconds.
const FORMER_NUMBERS: Names = &["heartbeat.interval", "heartbeat.timeout", "slot.request.timeout"];

/// The other durations that a scenario takes over.
const DURATIONS: Names = &[
    "execution.checkpointing.interval",
    "execution.checkpointing.min-pause",
    "execution.checkpointing.timeout",
    "execution.buffer-timeout.interval",
    "execution.buffer-timeout",
    "restart-strategy.fixed-delay.delay",
    "restart-strategy.failure-rate.delay",
    "restart-strategy.failure-rate.failure-rate-interval",
    "restart-strategy.exponential-delay.initial-backoff",
    "restart-strategy.exponential-delay.max-backoff",
];

impl Version {
    /// The first version that notices refused heartbeats.
    pub const V1_14: Version = Version::new(1, 14);
    /// The last version that has only flink-conf.yaml.
    pub const V1_18: Version = Version::new(1, 18);
    /// The first version with config.yaml, and with exponential delays by default.
    pub const V1_19: Version = Version::new(1, 19);
    const V1_20: Version = Version::new(1, 20);
    pub const V2_0: Version = Version::new(2, 0);
    /// The version that is taken if nothing names one.
    pub const LATEST: Version = Version::new(2, 3);

    const fn new(major: u32, minor: u32) -> Version {
        Version { major, minor }
    }

    /// `1.20.1`, `1.18-java11`, or the operator's `v1_18`.
    pub fn parse(text: &str) -> Option<Version> {
        let mut parts = text.trim_start_matches('v').split(['.', '_', '-']);
        let major = parts.next()?.parse().ok().filter(|major| *major > 0)?;
        Some(Version::new(major, parts.next()?.parse().ok()?))
    }

    /// The tag of any other image than Flink's is the version of a job, so it does not count.
    pub fn of_image(image: &str) -> Option<Version> {
        let name_and_tag = image.split('@').next()?.rsplit('/').next()?;
        let (name, tag) = name_and_tag.split_once(':')?;
        Version::parse(tag).filter(|_| matches!(name, "flink" | "cp-flink"))
    }

    /// The version of a flink-conf.yaml: 1.18, unless it has something that needs 1.20.
    pub fn of_legacy_file(settings: &Settings) -> Version {
        let has_units = FORMER_NUMBERS.iter().any(|key| has_unit(settings, key));
        if has_units || settings.has(SINCE_1_20) { Version::V1_20 } else { Version::V1_18 }
    }

    /// Takes out the keys that this version does not know, and warns of values that it refuses.
    pub fn check(self, settings: &mut Settings) {
        for (since, keys) in INTRODUCED {
            if self < since {
                settings.ignore(keys, &format!("Flink has this key only from {since} on"));
            }
        }
        for key in FORMER_NUMBERS {
            if self < Version::V1_20 && has_unit(settings, key) {
                settings.warn(format!("Flink {self} refuses a unit in {key}. Write milliseconds."));
            }
        }
        for key in DURATIONS.iter().chain(FORMER_NUMBERS) {
            let is_iso = settings.peek(&[key]).is_some_and(|text| text.starts_with(['P', 'p']));
            if self < Version::V2_0 && is_iso {
                settings.warn(format!("Flink {self} refuses the ISO 8601 duration in {key}."));
            }
        }
    }
}

fn has_unit(settings: &Settings, key: &'static str) -> bool {
    settings.peek(&[key]).is_some_and(|text| text.parse::<i64>().is_err())
}

impl fmt::Display for Version {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        write!(formatter, "{}.{}", self.major, self.minor)
    }
}
