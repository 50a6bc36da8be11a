//! The system that a run tests, as the table `[system]` of its scenario names it.

use serde::{Deserialize, Serialize};

/// The identity of a run in the comparison of systems.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct System {
    /// The name of the system, such as `etcd`.
    pub name: String,
    /// The version that the scenario states, or that the system reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// Whether the run tests a model of the system instead of the system itself.
    #[serde(default)]
    pub model: bool,
    /// The timeouts that decide how long a failover takes, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeouts: Option<String>,
}
