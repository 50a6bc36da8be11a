//! The fields of Flink's responses that the import uses. All others are dropped as they are read.
//!
//! A field is optional if some version since Flink 1.13 lacks it. Times are in milliseconds.

use serde::{Deserialize, Deserializer, Serialize};
use std::collections::BTreeMap;

/// The id of a job or a vertex. It becomes part of requests and of file names, so it is checked.
#[derive(Clone, Debug, Deserialize, Serialize, PartialEq, Eq, PartialOrd, Ord)]
#[serde(try_from = "String")]
pub struct Id(pub String);

impl TryFrom<String> for Id {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Id, Self::Error> {
        let is_id = text.len() == 32 && text.bytes().all(|digit| digit.is_ascii_hexdigit());
        if is_id { Ok(Id(text)) } else { Err("an id has 32 hexadecimal digits") }
    }
}

/// `/config`
#[derive(Deserialize, Serialize)]
pub struct Dashboard {
    #[serde(rename = "flink-version")]
    pub version: String,
}

/// An element of `/jobmanager/config`.
#[derive(Deserialize, Serialize)]
pub struct Setting {
    pub key: String,
    pub value: String,
}

/// `/taskmanagers`
#[derive(Deserialize, Serialize)]
pub struct TaskManagers {
    pub taskmanagers: Vec<TaskManager>,
}

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct TaskManager {
    pub id: String,
    pub slots_number: u32,
    pub free_slots: u32,
}

/// `/jobs/overview`
#[derive(Deserialize, Serialize)]
pub struct Jobs {
    pub jobs: Vec<JobSummary>,
}

#[derive(Clone, Deserialize, Serialize)]
pub struct JobSummary {
    pub jid: Id,
    pub name: String,
    pub state: State,
}

/// The state of a job, a vertex, a subtask or a checkpoint.
#[derive(Clone, Copy, Debug, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "UPPERCASE")]
pub enum State {
    Running,
    Restarting,
    Finished,
    Failed,
    Canceled,
    Completed,
    #[serde(other)]
    Changing,
}

/// `/jobs/ID`
#[derive(Deserialize, Serialize)]
pub struct JobDetails {
    pub vertices: Vec<VertexSummary>,
    pub plan: Plan,
}

/// A chain of operators that run in one thread.
#[derive(Deserialize, Serialize)]
pub struct VertexSummary {
    pub id: Id,
    pub name: String,
}

#[derive(Deserialize, Serialize)]
pub struct Plan {
    #[serde(rename = "type")]
    pub mode: Option<Mode>,
    pub nodes: Vec<PlanNode>,
}

#[derive(Clone, Copy, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "UPPERCASE")]
pub enum Mode {
    Batch,
    #[serde(other)]
    Streaming,
}

#[derive(Deserialize, Serialize)]
pub struct PlanNode {
    pub id: Id,
    #[serde(default)]
    pub inputs: Vec<PlanInput>,
}

#[derive(Deserialize, Serialize)]
pub struct PlanInput {
    pub id: Id,
    pub ship_strategy: Option<Shipping>,
}

#[derive(Clone, Copy, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "UPPERCASE")]
pub enum Shipping {
    Forward,
    Rescale,
    Hash,
    Broadcast,
    /// Any other way to reach all instances.
    #[serde(other)]
    Rebalance,
}

/// `/jobs/ID/config`
#[derive(Deserialize, Serialize)]
pub struct JobConfig {
    #[serde(rename = "execution-config")]
    pub execution: Option<ExecutionConfig>,
}

#[derive(Deserialize, Serialize)]
pub struct ExecutionConfig {
    /// A sentence, which `restarts` reads.
    #[serde(rename = "restart-strategy")]
    pub restart_strategy: String,
}

/// `/jobs/ID/checkpoints/config`
#[derive(Deserialize, Serialize)]
pub struct CheckpointConfig {
    pub mode: CheckpointMode,
    pub interval: u64,
    pub timeout: u64,
    pub min_pause: u64,
    pub max_concurrent: u64,
    #[serde(default)]
    pub unaligned_checkpoints: bool,
    #[serde(default)]
    pub tolerable_failed_checkpoints: u64,
}

#[derive(Clone, Copy, Deserialize, Serialize, PartialEq, Eq)]
#[serde(rename_all = "snake_case")]
pub enum CheckpointMode {
    ExactlyOnce,
    AtLeastOnce,
}

/// `/jobs/ID/checkpoints`
#[derive(Deserialize, Serialize)]
pub struct Checkpoints {
    pub latest: Latest,
    pub history: Vec<Checkpoint>,
}

#[derive(Deserialize, Serialize)]
pub struct Latest {
    pub completed: Option<Checkpoint>,
    pub restored: Option<Restored>,
}

/// The checkpoint from which tasks were last started.
#[derive(Deserialize, Serialize)]
pub struct Restored {
    pub id: u64,
    pub restore_timestamp: i64,
    pub is_savepoint: bool,
}

#[derive(Deserialize, Serialize)]
pub struct Checkpoint {
    pub id: u64,
    pub status: State,
    pub is_savepoint: bool,
    pub end_to_end_duration: i64,
    #[serde(flatten)]
    pub size: Size,
}

/// `/jobs/ID/checkpoints/details/NUMBER`
#[derive(Deserialize, Serialize)]
pub struct CheckpointDetails {
    pub tasks: BTreeMap<Id, Size>,
}

/// In bytes.
#[derive(Clone, Copy, Default, Deserialize, Serialize)]
pub struct Size {
    pub state_size: u64,
    /// The part that was written. Flink reports it since version 1.15.
    pub checkpointed_size: Option<u64>,
}

impl Size {
    pub fn written(self) -> u64 {
        self.checkpointed_size.unwrap_or(self.state_size)
    }
}

/// `/jobs/ID/vertices/ID`
#[derive(Deserialize, Serialize)]
pub struct Subtasks {
    pub subtasks: Vec<Subtask>,
}

#[derive(Deserialize, Serialize)]
pub struct Subtask {
    pub status: State,
    #[serde(rename = "taskmanager-id")]
    pub taskmanager: String,
    #[serde(rename = "start-time")]
    pub start_time: Option<i64>,
    pub duration: i64,
    #[serde(rename = "status-duration")]
    pub phases: Option<Phases>,
}

#[derive(Deserialize, Serialize)]
pub struct Phases {
    #[serde(rename = "INITIALIZING")]
    pub initializing: Option<i64>,
    #[serde(rename = "RUNNING")]
    pub running: i64,
}

impl Subtask {
    /// For how long it has processed records.
    pub fn running_for(&self) -> i64 {
        self.phases.as_ref().map_or(self.duration, |phases| phases.running)
    }
}

/// An element of `/jobs/ID/vertices/ID/subtasks/metrics`: one metric over all subtasks. It has
/// values only if the query names it.
#[derive(Clone, Deserialize, Serialize, PartialEq)]
pub struct Metric {
    pub id: String,
    #[serde(default, deserialize_with = "measurement")]
    pub max: Option<f64>,
    #[serde(default, deserialize_with = "measurement")]
    pub avg: Option<f64>,
    #[serde(default, deserialize_with = "measurement")]
    pub sum: Option<f64>,
}

/// Flink writes the text "NaN" or a negative number for what it cannot measure.
fn measurement<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<f64>, D::Error> {
    let value = serde_json::Value::deserialize(deserializer)?;
    Ok(value.as_f64().filter(|number| (0.0..1e18).contains(number)))
}
