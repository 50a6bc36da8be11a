//! The loss of the JobManager: for how long a job has none, and whether the next one can resume it.
//!
//! A successor leads only when the lease of the lost JobManager has expired, and without a standby
//! it has to start first. The scenario has one coordinator, which is down for the longer of the two.

use super::files::JOB_MANAGER_REPLICAS;
use crate::durations::{MINUTE, SECOND, written};
use crate::settings::{Names, Settings};

/// The names of the setting that turns high availability on.
pub const HIGH_AVAILABILITY: Names =
    &["high-availability.type", "high-availability", "recovery.mode"];
const REPLICAS: Names = &[JOB_MANAGER_REPLICAS, "kubernetes.jobmanager.replicas"];
const KUBERNETES_LEASE: Names = &["high-availability.kubernetes.leader-election.lease-duration"];
const ZOOKEEPER_SESSION: Names = &["high-availability.zookeeper.client.session-timeout"];

/// A guess at the time until a new JobManager has started, ms.
const START: u64 = 30 * SECOND;

pub struct Loss {
    /// The end of the name of its cases.
    pub name: &'static str,
    /// For how long no JobManager leads, ms.
    pub gap: u64,
}

/// `timeout` is that of heartbeats, ms. `has_plain_cases` says whether any case has a plain sink.
pub fn loss(settings: &mut Settings, timeout: u64, has_plain_cases: bool) -> Loss {
    let loss = name_and_gap(settings);
    if !has_plain_cases {
        return loss;
    }
    let running_on = "Without a JobManager, the simulated tasks run on";
    if loss.gap > timeout {
        settings.guess(format!(
            "{running_on}. Flink stops them after heartbeat.timeout, so a plain sink has up to {} \
             more of downtime, and fewer duplicates.",
            written(loss.gap - timeout)
        ));
    } else {
        settings.assume(format!("{running_on}, so a plain sink gets those outputs twice."));
    }
    loss
}

fn name_and_gap(settings: &mut Settings) -> Loss {
    let service = settings.peek(HIGH_AVAILABILITY).unwrap_or("none").to_lowercase();
    if ["none", "standalone"].contains(&service.as_str()) {
        settings.guess(format!(
            "No high availability is configured, so the job does not resume from its checkpoints \
             if its JobManager is lost. The cases \"if HA\" show what it would do, with a \
             guess of {} for the start of a JobManager.",
            written(START)
        ));
        return Loss { name: "JobManager, if HA", gap: START };
    }
    let lease = if service.contains("zookeeper") {
        settings.duration(ZOOKEEPER_SESSION, MINUTE, 1)
    } else {
        settings.duration(KUBERNETES_LEASE, 15 * SECOND, 1)
    };
    let replicas = settings.peek(REPLICAS).and_then(|text| text.parse::<u64>().ok());
    let name = "JobManager lost";
    if replicas > Some(1) {
        settings.assume("A standby JobManager leads as soon as the lease has expired.");
        return Loss { name, gap: lease };
    }
    let gap = lease.max(START);
    settings.guess(format!(
        "A new JobManager has started and got the lease after {}. That is a guess: measure it, \
         and set `for` in its cases.",
        written(gap)
    ));
    Loss { name, gap }
}
