//! The scenario that runs the user's own Flink job.

use super::checkpoints::INTERVAL;
use super::containers::PARALLELISM;
use super::files::{JOB_PARALLELISM, TASK_MANAGER_REPLICAS, UPGRADE_MODE};
use crate::application::{self, Copied};
use crate::scenario::Job;
use crate::settings::{Names, Settings};

pub const SLOTS: &str = "taskmanager.numberOfTaskSlots";

/// Each TaskManager is a JVM that every run starts anew.
const PARALLELISM_MAX: u64 = 2;

/// The keys that give the size of the deployment, which the scenario reduces.
const SIZES: Names = &[JOB_PARALLELISM, PARALLELISM, SLOTS, TASK_MANAGER_REPLICAS];

/// The keys that change what a real job does after a failure, beside those that are simulated.
const FURTHER_KEYS: [&str; 18] = [
    "akka.ask.timeout",
    "execution.buffer-timeout",
    "execution.buffer-timeout.interval",
    "execution.checkpointing.aligned-checkpoint-timeout",
    "execution.checkpointing.interval-during-backlog",
    "execution.checkpointing.max-concurrent-checkpoints",
    "execution.state-recovery.without-channel-state.checkpoint-id",
    "jobmanager.scheduler",
    "pekko.ask.timeout",
    "pipeline.auto-watermark-interval",
    "restart-strategy.exponential-delay.attempts-before-reset-backoff",
    "restart-strategy.exponential-delay.backoff-multiplier",
    "restart-strategy.exponential-delay.jitter-factor",
    "restart-strategy.exponential-delay.reset-backoff-threshold",
    "state.backend",
    "state.backend.type",
    "task.cancellation.interval",
    "task.cancellation.timeout",
];

const WORDS: [&str; 7] =
    ["adaptive", "default", "filesystem", "forst", "hashmap", "jobmanager", "rocksdb"];

/// `slots` are those of one TaskManager.
pub fn write(settings: &Settings, job: &Job, parallelism: u64, slots: u64) -> String {
    let parallelism = parallelism.clamp(1, PARALLELISM_MAX);
    let slots = slots.clamp(1, parallelism);
    let mut copied = Copied::new(settings, ": ", SIZES);
    copied.set(PARALLELISM, &parallelism.to_string());
    copied.set(SLOTS, &slots.to_string());
    if !settings.has(&[INTERVAL]) && settings.is(&[UPGRADE_MODE], "last-state") {
        // The Kubernetes operator would turn these checkpoints on.
        copied.set(INTERVAL, &job.interval.to_string());
    }
    for key in FURTHER_KEYS {
        copied.add(settings, key, &WORDS);
    }
    let task_managers = parallelism.div_ceil(slots).to_string();
    let own_part = include_str!("application.toml.in").replace("@TASK_MANAGERS@", &task_managers);
    application::write(&own_part, &copied, job)
}
