//! `[real_job]`: what a scenario knows about the job that it stands for. It changes nothing about a
//! run, only how its results are reported.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RealJob {
    /// Sentences that stand below every table of results, such as the guesses on which it rests.
    pub notes: Vec<String>,
    /// The machines of the real job, which results show instead of the simulated ones. Under another
    /// strategy than `checkpoint-rollback`, the machines are then unknown.
    #[schemars(range(min = 1, max = 1_000_000))]
    pub machines: Option<u64>,
    /// The state of the real job as a percentage of the simulated one: 300 if each instance stands
    /// for three. The bytes of checkpoints, heartbeats and acknowledgements are multiplied by it.
    /// Default: 100.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub state_percent: Option<u64>,
    /// The input rate of the real job as a percentage of the simulated one. The bytes of the data
    /// and of its copies are multiplied by it. Default: 100.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub input_percent: Option<u64>,
    /// The same for the backlog, if a simulated fault stops a larger share of the job than a real
    /// one. Default: `input_percent`.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub backlog_percent: Option<u64>,
}
