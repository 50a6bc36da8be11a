//! Writes the scenario that runs the user's own job on a real Kafka broker, with the settings that the
//! engine would get from the file.

use super::durations::{self, SECOND, written};
use super::scenario::{Guarantee, Job};
use super::settings::{Names, Settings};

/// The number of inputs, and the shortest time between two of them in milliseconds.
const INPUTS: u64 = 40;
const GAP_MIN: u64 = 100;

/// The time that the job gets to start before the first input.
const START: u64 = 10 * SECOND;

/// What the two engines' scenarios have in common, from the inputs on.
const COMMON: &str = include_str!("application.toml.in");

/// The settings that reach the real job. Their keys and words are spelled in this program, and their
/// other values are numbers and durations, so none is a secret.
pub struct Copied {
    separator: &'static str,
    lines: String,
}

impl Copied {
    /// Starts with the settings that the simulation has used, except those in `left_out`.
    pub fn new(settings: &Settings, separator: &'static str, left_out: Names) -> Copied {
        let mut copied = Copied { separator, lines: String::new() };
        for (key, value) in settings.parsed() {
            if !left_out.contains(&key.as_str()) {
                copied.set(key, value);
            }
        }
        copied
    }

    /// Adds a setting that the simulation does not use, if the file has it. A value that is neither a
    /// number, a duration nor one of the `words` is left to the user.
    pub fn add(&mut self, settings: &Settings, key: &str, words: &[&str]) {
        let Some(value) = settings.peek_key(key) else { return };
        if settings.parsed().contains_key(key) {
            return;
        }
        let is_plain = value.parse::<f64>().is_ok()
            || durations::parse(value).is_some()
            || words.iter().any(|word| word.eq_ignore_ascii_case(value));
        if is_plain {
            self.set(key, value);
        } else {
            self.lines += &format!("# EDIT: add {key}, whose value was not copied.\n");
        }
    }

    pub fn set(&mut self, key: &str, value: &str) {
        // A duration may have a line break before its unit.
        let words: Vec<&str> = value.split_whitespace().collect();
        self.lines += &format!("{key}{}{}\n", self.separator, words.join(" "));
    }
}

/// Completes an engine's part of the scenario, in which `@SETTINGS@` marks the place of the settings.
/// The faults hit the first node of the role `worker`.
pub fn write(engine_part: &str, copied: &Copied, job: &Job) -> String {
    // The load spans three commits or checkpoints, so that the fault finds one to go back to.
    let gap = (3 * job.interval / INPUTS).max(GAP_MIN);
    let load = gap * INPUTS;
    let guarantee = match job.cases.first().map(|case| case.guarantee) {
        Some(Guarantee::AtLeastOnce) => "at-least-once",
        _ => "exactly-once",
    };
    let values = [
        ("@SETTINGS@\n", copied.lines.clone()),
        ("@DRAIN@", written(job.outage + 2 * job.interval + 30 * SECOND)),
        ("@INPUTS@", INPUTS.to_string()),
        ("@START@", written(START)),
        ("@GAP@", written(gap)),
        ("@GUARANTEE@", guarantee.to_string()),
        ("@EARLIEST@", written(START + load * 2 / 5)),
        ("@LATEST@", written(START + load * 4 / 5)),
        ("@PAUSE@", written(job.outage + job.interval)),
    ];
    let mut text = format!("{engine_part}\n{COMMON}");
    for (mark, value) in values {
        text = text.replace(mark, &value);
    }
    text
}
