//! Flink's restart strategies, as options of `checkpoint-rollback`.

use super::version::Version;
use crate::durations::{MINUTE, SECOND};
use crate::scenario::time;
use crate::settings::{Names, Settings};

/// The most restarts or failed checkpoints that a scenario can count.
pub const ATTEMPTS_MAX: i64 = 1_000_000;

const TYPE: Names = &["restart-strategy.type", "restart-strategy"];

const TYPES: &[Names] = &[
    &["exponential-delay", "exponentialdelay"],
    &["fixed-delay", "fixeddelay"],
    &["failure-rate", "failurerate"],
    &["disable", "none", "off"],
];

const FIXED_DELAY: &str = "restart-strategy.fixed-delay.delay";
const FIXED_ATTEMPTS: &str = "restart-strategy.fixed-delay.attempts";
const RATE_DELAY: &str = "restart-strategy.failure-rate.delay";
const RATE_FAILURES: &str = "restart-strategy.failure-rate.max-failures-per-interval";
const RATE_INTERVAL: &str = "restart-strategy.failure-rate.failure-rate-interval";
const FIRST_BACKOFF: &str = "restart-strategy.exponential-delay.initial-backoff";
const LONGEST_BACKOFF: &str = "restart-strategy.exponential-delay.max-backoff";

const BACKOFF_DETAILS: Names = &[
    "restart-strategy.exponential-delay.backoff-multiplier",
    "restart-strategy.exponential-delay.jitter-factor",
    "restart-strategy.exponential-delay.reset-backoff-threshold",
    "restart-strategy.exponential-delay.attempts-before-reset-backoff",
];

/// The keys that Flink reads only if the type names their strategy.
const KEYS_OF_TYPES: [(&str, Names); 4] = [
    ("fixed-delay", &[FIXED_DELAY, FIXED_ATTEMPTS]),
    ("failure-rate", &[RATE_DELAY, RATE_FAILURES, RATE_INTERVAL]),
    ("exponential-delay", &[FIRST_BACKOFF, LONGEST_BACKOFF]),
    ("exponential-delay", BACKOFF_DETAILS),
];

pub struct Restarts {
    /// The lines for `[strategy]`.
    pub options: String,
    /// The longest delay of a restart while a TaskManager is silent, ms.
    pub longest_delay: u64,
}

/// `silence` is the time for which a lost TaskManager can stay undetected, ms.
pub fn read(settings: &mut Settings, version: Version, silence: u64) -> Restarts {
    let is_chosen = settings.has(TYPE);
    let is_old = version < Version::V1_19;
    let kind = settings.word(TYPE, if is_old { "fixed-delay" } else { "exponential-delay" }, TYPES);
    for (owner, keys) in KEYS_OF_TYPES {
        if !is_chosen || owner != kind {
            settings.ignore(keys, &format!("{} is not set to {owner}", TYPE[0]));
        }
    }
    if is_chosen && kind != "exponential-delay" {
        settings.assume(
            "Nobody resubmits a job without restarts left: its other outputs count as lost.",
        );
    }
    match kind {
        "disable" => Restarts {
            options: format!("restart = \"fixed-delay\"\n{}", attempts(0)),
            longest_delay: 0,
        },
        "fixed-delay" => {
            let delay = settings.duration(&[FIXED_DELAY], SECOND, 0);
            // As the default of old versions, this strategy has no limit.
            let default = if is_chosen { 1 } else { i64::from(i32::MAX) };
            let count = settings.number(&[FIXED_ATTEMPTS], default, 0);
            Restarts { options: policy(kind, delay) + &attempts(count), longest_delay: delay }
        }
        "failure-rate" => {
            let delay = settings.duration(&[RATE_DELAY], SECOND, 0);
            let count = settings.number(&[RATE_FAILURES], 1, 1);
            let window = time(settings.limit(&[RATE_INTERVAL], MINUTE, 1));
            let limit = format!("{}restart_window = {window}\n", attempts(count));
            Restarts { options: policy(kind, delay) + &limit, longest_delay: delay }
        }
        _ => exponential_delay(settings, version, silence),
    }
}

fn exponential_delay(settings: &mut Settings, version: Version, silence: u64) -> Restarts {
    let is_old = version < Version::V1_19;
    let first = settings.duration(&[FIRST_BACKOFF], SECOND, 1);
    let longest = settings.limit(&[LONGEST_BACKOFF], if is_old { 5 * MINUTE } else { MINUTE }, 1);
    if first > longest {
        let message = "Flink needs a `max-backoff` of at least `initial-backoff`";
        settings.reject(&[LONGEST_BACKOFF, FIRST_BACKOFF], message, "raise `max-backoff`");
    }
    if is_old && !settings.has(&BACKOFF_DETAILS[..1]) {
        settings.warn(format!(
            "Flink {version} doubles the restart delay, and the scenario multiplies it by 1.5. The \
             real downtime after several restarts can be longer."
        ));
    }
    let instead = "the delay grows by a factor of 1.5, for any number of attempts";
    settings.unmodelled(&[(BACKOFF_DETAILS, instead)]);
    let limit = format!("restart_delay_max = {}\n", time(longest));
    Restarts {
        options: policy("exponential-delay", first) + &limit,
        longest_delay: longest.min(first + silence),
    }
}

fn policy(kind: &str, delay: u64) -> String {
    format!("restart = \"{kind}\"\nrestart_delay = {}\n", time(delay))
}

fn attempts(count: i64) -> String {
    format!("restart_attempts = {}\n", count.min(ATTEMPTS_MAX))
}
