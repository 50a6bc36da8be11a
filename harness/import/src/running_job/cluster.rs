//! What the responses say about a job's settings and its TaskManagers.

use super::capture::{Capture, running};
use super::responses::CheckpointMode;
use super::restarts;
use crate::durations;
use crate::flink::Version;
use std::collections::BTreeMap;

/// The present and the former names of the keys that the job's checkpoints show.
const UNALIGNED: [&str; 2] =
    ["execution.checkpointing.unaligned.enabled", "execution.checkpointing.unaligned"];
const INCREMENTAL: [&str; 2] = ["execution.checkpointing.incremental", "state.backend.incremental"];
const BACKEND: [&str; 2] = ["state.backend.type", "state.backend"];
const RESTART: [&str; 2] = [restarts::TYPE, "restart-strategy"];

/// The cluster's configuration under Flink's keys, with what the job itself reports in the place of
/// the cluster's values.
pub fn settings(
    capture: &Capture,
    version: Option<Version>,
    is_incremental: bool,
) -> Vec<(String, String)> {
    let of_cluster = capture.settings.iter().map(|each| (each.key.clone(), each.value.clone()));
    let mut settings = Keys {
        values: of_cluster.collect(),
        has_former_names: version.is_some_and(|version| version < Version::V2_0),
    };
    let checkpoints = &capture.checkpoint_config;
    let mode = match checkpoints.mode {
        CheckpointMode::ExactlyOnce => "EXACTLY_ONCE",
        CheckpointMode::AtLeastOnce => "AT_LEAST_ONCE",
    };
    settings.set("execution.checkpointing.mode", mode);
    settings.set("execution.checkpointing.interval", checkpoints.interval);
    settings.set("execution.checkpointing.timeout", checkpoints.timeout);
    settings.set("execution.checkpointing.min-pause", checkpoints.min_pause);
    let tolerated = checkpoints.tolerable_failed_checkpoints;
    settings.set("execution.checkpointing.tolerable-failed-checkpoints", tolerated);
    if checkpoints.max_concurrent > 1 {
        settings
            .set("execution.checkpointing.max-concurrent-checkpoints", checkpoints.max_concurrent);
    }
    settings.set_renamed(UNALIGNED, checkpoints.unaligned_checkpoints);
    settings.set_renamed(INCREMENTAL, is_incremental);
    if is_incremental {
        settings.set_renamed(BACKEND, "rocksdb");
    }
    let of_job = restart_settings(capture).unwrap_or_default();
    if !of_job.is_empty() {
        settings.values.retain(|key, _| !key.starts_with(RESTART[1]));
    }
    for (key, value) in of_job {
        if key == restarts::TYPE {
            settings.set_renamed(RESTART, value);
        } else {
            // The sentence has durations in ISO 8601 also where the configuration may not.
            settings.set(&key, durations::parse(&value).map_or(value, |ms| ms.to_string()));
        }
    }
    settings.values.into_iter().collect()
}

struct Keys {
    values: BTreeMap<String, String>,
    has_former_names: bool,
}

impl Keys {
    fn set(&mut self, key: &str, value: impl ToString) {
        self.values.insert(key.to_string(), value.to_string());
    }

    fn set_renamed(&mut self, [present, former]: [&str; 2], value: impl ToString) {
        self.values.remove(present);
        self.values.remove(former);
        self.set(if self.has_former_names { former } else { present }, value);
    }
}

/// The job's own restart strategy; `None` if Flink's description of it is not understood.
pub fn restart_settings(capture: &Capture) -> Option<Vec<(String, String)>> {
    restarts::settings(&capture.config.execution.as_ref()?.restart_strategy)
}

/// Whether a failure restarts only the tasks that are connected to it.
pub fn restarts_regions(capture: &Capture) -> bool {
    !capture.settings.iter().any(|setting| {
        setting.key == "jobmanager.execution.failover-strategy"
            && setting.value.eq_ignore_ascii_case("full")
    })
}

/// The TaskManagers of the job, each with the number of its tasks.
pub fn workers(capture: &Capture) -> BTreeMap<&str, usize> {
    let mut tasks = BTreeMap::new();
    for subtask in capture.subtasks.iter().flat_map(running) {
        *tasks.entry(subtask.taskmanager.as_str()).or_default() += 1;
    }
    tasks
}

/// The TaskManager with the most tasks of the job.
pub fn busiest_worker(capture: &Capture) -> &str {
    workers(capture).into_iter().max_by_key(|(_, tasks)| *tasks).map_or("", |(id, _)| id)
}

/// Whether the other TaskManagers have enough free slots to take over from this one.
pub fn has_slots_for(capture: &Capture, lost_worker: &str) -> bool {
    let mut needed = 1;
    let mut free = 0_u64;
    for worker in &capture.taskmanagers.taskmanagers {
        if worker.id == lost_worker {
            needed = worker.slots_number.saturating_sub(worker.free_slots).max(1);
        } else {
            free += u64::from(worker.free_slots);
        }
    }
    free >= u64::from(needed)
}
