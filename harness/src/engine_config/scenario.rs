//! Writes the scenario of a job that reads partitions, keeps state by key, and writes to a topic.

use super::durations::{SECOND, written};

/// The most instances of an operator, and the most missed heartbeats, that a scenario can have.
pub const INSTANCES_MAX: i64 = 16;
const MISSES_MAX: u64 = 1_000;

/// The rate is lowered until a run has at most so many tuples, or one per second.
const TUPLES_MAX: u64 = 25_000;
const RATES: [u64; 2] = [100, 10];

/// All times are milliseconds.
pub struct Job {
    pub about: &'static str,
    pub strategy: &'static str,
    pub instances: i64,
    /// How inputs reach the instances: "key" or "forward".
    pub partition: &'static str,
    /// Of checkpoints or commits.
    pub interval: u64,
    /// No failure stops the job for longer.
    pub outage: u64,
    /// The tables between `[input]` and `[[fault]]`.
    pub settings: String,
    /// A name, the entries of `set`, and the fault's kind with its target.
    pub cases: Vec<(String, String, String)>,
}

/// The period of heartbeats and the number of missed ones that make a timeout, and the time left over.
pub fn detection(heartbeat: u64, timeout: u64) -> (u64, u64, u64) {
    let heartbeat = heartbeat.max(timeout.div_ceil(MISSES_MAX)).min(timeout).max(1);
    (heartbeat, timeout / heartbeat, timeout % heartbeat)
}

/// `key = value`, with a comment in a column of its own.
pub fn line(key: &str, value: &str, comment: &str) -> String {
    format!("{:36} # {comment}\n", format!("{key} = {value}"))
}

pub fn time(ms: u64) -> String {
    format!("\"{}\"", written(ms))
}

impl Job {
    /// The fault comes at any phase of an interval, after the first two.
    fn fault(&self) -> (u64, u64) {
        let from = (2 * self.interval).max(2 * SECOND);
        (from, from + self.interval.max(SECOND))
    }

    /// The length of the stream leaves the job time to recover.
    fn seconds(&self) -> u64 {
        (self.fault().1 + self.outage + 4 * self.interval).div_ceil(SECOND) + 5
    }

    /// Inputs per second. Round rates make the duplicates of two configurations easy to compare.
    pub fn rate(&self) -> u64 {
        RATES.into_iter().find(|rate| rate * self.seconds() <= TUPLES_MAX).unwrap_or(1)
    }

    pub fn write(&self, account: &str) -> String {
        let Job { about, strategy, instances, partition, settings, .. } = self;
        let (from, until) = self.fault();
        let seconds = self.seconds();
        let rate = self.rate();
        let tuples = rate * seconds;
        let lasts = time(self.outage + self.interval);
        let from = time(from);
        let until = time(until);
        let comments = String::from_iter(account.lines().map(|line| format!("# {line}\n")));
        let cases = String::from_iter(self.cases.iter().map(|(name, set, fault)| {
            let set = if set.is_empty() { String::new() } else { format!("set = {{ {set} }}\n") };
            format!(
                "\n[[case]]\nname = \"{name}\"\n{set}\n[[case.fault]]\n{fault}\n\
                 at = {{ between = [{from}, {until}] }}\nfor = {lasts}\n"
            )
        }));
        format!(
            r#"{comments}about = "{about}"
seeds = "0..20"
strategies = ["{strategy}"]

# A configuration does not describe the job, so this one stands in for it. Give it
# your operators, state and rate: duplicates grow with the rate, and downtime with
# the state. `aftermath list operators` prints the kinds.
[pipeline]
parallelism = {{ input = {instances}, count = {instances} }}
# state_bytes = {{ count = "1GB" }}

[pipeline.operators]
input = {{ kind = "source" }}
count = {{ kind = "count", from = "input", partition = "{partition}" }}
output = {{ kind = "sink", from = "count" }}

[input]
generated = {{ tuples = {tuples}, keys = 1000 }}
rate_per_s = {rate}

# Neither engine drops a record that it gets twice.
[protection]
dedup = "off"

{settings}{cases}"#
        )
    }
}
