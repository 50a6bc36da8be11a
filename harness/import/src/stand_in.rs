//! The job that stands in for the user's, which no configuration describes: it reads partitions,
//! counts by key, and writes to a topic.

use super::scenario::Job;

/// The rate is lowered until a run has at most so many tuples, or one per second.
const TUPLES_MAX: u64 = 25_000;
const RATES: [u64; 2] = [100, 10];

/// The state of an instance for which the scenario offers a longer stream, in MB.
const LARGE_STATE_MB: u64 = 20_000;

/// The operator that writes to its sink.
pub const WRITER: &str = "count";
pub const SINK: &str = "output";

pub struct StandIn {
    pub job: Job,
    pub instances: i64,
    /// How inputs reach the instances: "key" or "forward".
    pub partition: &'static str,
    /// The rate of `restore_hint` in MB/s, unless a standby has the state already.
    pub restore_mb_per_s: Option<u64>,
}

/// The commented line of `[storage]` that belongs to the commented size of the state.
pub fn restore_hint(mb_per_s: u64) -> String {
    format!("# restore_bytes_per_s = \"{mb_per_s}MB\"\n")
}

impl StandIn {
    /// Inputs per second. Round rates make the duplicates of two configurations easy to compare.
    pub fn rate(&self) -> u64 {
        RATES.into_iter().find(|rate| rate * self.job.seconds() <= TUPLES_MAX).unwrap_or(1)
    }

    /// Its `[pipeline]` and `[input]`.
    pub fn tables(&self) -> String {
        let StandIn { instances, partition, .. } = self;
        let rate = self.rate();
        let tuples = rate * self.job.seconds();
        let advice = self.restore_mb_per_s.map_or(String::new(), |mb_per_s| {
            let per_gb = rate * 1_000_u64.div_ceil(mb_per_s);
            let large = tuples + per_gb * LARGE_STATE_MB / 1_000;
            format!(
                "# With state_bytes and restore_bytes_per_s, the stream must also outlast the\n\
                 # restore: add {per_gb} to `tuples` for each GB, which makes {large} for 20 GB.\n"
            )
        });
        format!(
            r#"# A configuration does not describe the job, so this one stands in for it. Give it
# your operators, state and rate: duplicates grow with the rate, and downtime with
# the state. `aftermath list operators` prints the kinds.
[pipeline]
parallelism = {{ input = {instances}, count = {instances} }}
{advice}# state_bytes = {{ count = "1GB" }}

[pipeline.operators]
input = {{ kind = "source" }}
count = {{ kind = "count", from = "input", partition = "{partition}" }}
output = {{ kind = "sink", from = "count" }}

[input]
generated = {{ tuples = {tuples}, keys = 1000 }}
rate_per_s = {rate}
"#
        )
    }
}
