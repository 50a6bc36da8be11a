//! Writes a scenario from an engine's settings and the tables that describe a job.

use super::durations::{SECOND, written};

/// The most instances of an operator, and the most missed heartbeats, that a scenario can have.
pub const INSTANCES_MAX: i64 = 16;
const MISSES_MAX: u64 = 1_000;

/// What the engine's configuration decides. All times are milliseconds.
pub struct Job {
    pub about: &'static str,
    pub strategy: &'static str,
    /// Of checkpoints or commits.
    pub interval: u64,
    /// No failure of a worker stops the job for longer.
    pub outage: u64,
    /// By how much another failure can exceed that.
    pub further_outage: u64,
    /// The tables between `[input]` and the cases.
    pub settings: String,
    pub cases: Vec<Case>,
}

pub struct Case {
    pub name: String,
    /// The entries of its `set`.
    pub set: Vec<String>,
    pub guarantee: Guarantee,
    /// The fault's kind with its target, after any lines of comment.
    pub fault: String,
    /// For how long the fault lasts; `None` if the job has to recover without its target.
    pub lasts: Option<u64>,
}

/// What a case demands of the output.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Guarantee {
    ExactlyOnce,
    AtLeastOnce,
}

/// A timeout, as a number of missed heartbeats and the time that is left over.
#[derive(Clone, Copy)]
pub struct Detection {
    pub heartbeat: u64,
    pub misses: u64,
    pub rest: u64,
}

impl Detection {
    pub fn new(heartbeat: u64, timeout: u64) -> Detection {
        let heartbeat = heartbeat.max(timeout.div_ceil(MISSES_MAX)).min(timeout).max(1);
        Detection { heartbeat, misses: timeout / heartbeat, rest: timeout % heartbeat }
    }
}

/// `key = value`, with a comment in a column of its own.
pub fn line(key: &str, value: &str, comment: &str) -> String {
    format!("{:36} # {comment}\n", format!("{key} = {value}"))
}

pub fn time(ms: u64) -> String {
    format!("\"{}\"", written(ms))
}

/// A string of TOML.
pub fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// The table `[real_job]`, with these lines after its notes.
pub fn real_job(notes: &[String], sizes: &str) -> String {
    let notes: String = notes.iter().map(|note| format!("    {},\n", quoted(note))).collect();
    format!(
        "\n# Every table of results repeats these notes. Delete one when you have settled it.\n\
         [real_job]\nnotes = [\n{notes}]\n{sizes}"
    )
}

impl Job {
    /// The fault is stepped through one interval from this time on, after the first two intervals.
    fn first_fault(&self) -> u64 {
        (2 * self.interval).max(2 * SECOND)
    }

    /// The length of the stream, which leaves the job time to recover.
    pub fn seconds(&self) -> u64 {
        let last_fault = self.first_fault() + self.interval.max(SECOND);
        (last_fault + self.outage + self.further_outage + 4 * self.interval).div_ceil(SECOND) + 5
    }

    /// `tables` are `[pipeline]`, `[input]` and `[real_job]`.
    pub fn write(&self, account: &str, tables: &str) -> String {
        let Job { about, strategy, settings, .. } = self;
        let comments: String = account.lines().map(|line| format!("# {line}\n")).collect();
        let seeds = line("seeds", "\"0..1\"", "a seed steps the fault through an interval");
        let cases: String = self.cases.iter().map(|case| self.case(case)).collect();
        format!(
            "{comments}about = \"{about}\"\n{seeds}strategies = [\"{strategy}\"]\n\n{}\n\n\
             {settings}{cases}",
            tables.trim()
        )
    }

    fn case(&self, case: &Case) -> String {
        let Case { name, set, guarantee, fault, lasts } = case;
        let mut text = format!("\n[[case]]\nname = \"{name}\"\n");
        if !set.is_empty() {
            text += &format!("set = {{ {} }}\n", set.join(", "));
        }
        text += match guarantee {
            Guarantee::ExactlyOnce => "expect = { lost = 0, duplicates = 0, wrong = 0 }\n",
            Guarantee::AtLeastOnce => "expect = { lost = 0 }\n",
        };
        let from = time(self.first_fault());
        let lasts = time(lasts.unwrap_or(self.outage + self.interval));
        text + &format!(
            "\n[[case.fault]]\n{fault}\nat = {{ stepped_from = {from}, any_instance = true }}\n\
             for = {lasts}\n"
        )
    }
}
