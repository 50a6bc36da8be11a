//! Translates Flink's settings into those of a scenario, and into cases in which a TaskManager or
//! the JobManager fails.

use super::job_manager::{self, Loss};
use super::version::Version;
use super::{checkpoints, restarts};
use crate::durations::{MINUTE, SECOND, written};
use crate::scenario::{Case, Detection, Guarantee, Job, line, quoted, time};
use crate::settings::{Names, Settings};
use crate::stand_in::restore_hint;

/// From the end of the restart delay until the tasks run on a TaskManager that has not run the job
/// before, ms. A transactional sink first has to end the transactions of its predecessor. Both are
/// fitted to the real runs that docs/flink-accuracy.md describes.
const DEPLOYMENT: u64 = 1_000;
const WITH_TRANSACTIONS: u64 = 1_800;

/// A guess at the time until a new pod or container has registered as a TaskManager, ms.
const REPLACEMENT: u64 = 30 * SECOND;

/// The longest heartbeat interval in a case that loses the JobManager, ms. A restarted coordinator
/// waits for a timeout of heartbeats, whereas TaskManagers register with a new leader at once.
const REGISTRATION: u64 = SECOND;

/// The rate of a restore that the scenario suggests.
pub const RESTORE_MB_PER_S: u64 = 100;

/// The size of a network buffer, and the most credits that a scenario can have.
const SEGMENT_BYTES: u64 = 32 << 10;
const CREDITS_MAX: u64 = 1_000_000;

const HEARTBEAT: &str = "heartbeat.interval";
const TIMEOUT: &str = "heartbeat.timeout";
const FAILOVER: &str = "jobmanager.execution.failover-strategy";
const SLOT_TIMEOUT: &str = "slot.request.timeout";

const UNMODELLED: &[(Names, &str)] = &[
    (
        &["jobmanager.scheduler", "scheduler-mode", "jobmanager.adaptive-scheduler"],
        "the parallelism stays after a failure, and the job restarts as soon as it has its slots",
    ),
    (&["job.autoscaler", "pipeline.jobvertex-parallelism-overrides"], "the parallelism is fixed"),
    (&["execution.checkpointing.max-concurrent-checkpoints"], "one checkpoint runs at a time"),
    (&["execution.checkpointing.interval-during-backlog"], "the interval never changes"),
    (
        &[
            "execution.checkpointing.aligned-checkpoint-timeout",
            "execution.checkpointing.alignment-timeout",
        ],
        "a checkpoint is aligned or unaligned from its start",
    ),
    (
        &[
            "execution.state-recovery.without-channel-state",
            "execution.checkpointing.recover-without-channel-state",
        ],
        "the data in flight is restored, whereas Flink drops that of this checkpoint",
    ),
    (&["state.changelog", "state.backend.changelog"], "state is saved only by checkpoints"),
    (
        &["taskmanager.network.memory.buffer-debloat", "taskmanager.memory.segment-size"],
        "buffers have 32 KiB; lower network.credits for smaller ones",
    ),
    (&["akka.ask.timeout", "pekko.ask.timeout"], "only heartbeats time out"),
    (&["task.cancellation"], "tasks stop at once"),
    (&["execution.runtime-mode"], "the job is a stream"),
];

/// What a translation needs to know beside Flink's keys.
pub struct Deployment {
    pub version: Option<Version>,
    /// The machines that stand for the TaskManager that fails.
    pub lost_nodes: Vec<String>,
    /// Whether any task runs on another TaskManager, and sees the connections close.
    pub has_other_workers: bool,
    /// Whether the slots that remain are enough for the job, if that is known.
    pub has_idle_worker: Option<bool>,
    /// Whether only a committer, which the scenario lacks, connects the instances of the job.
    pub is_joined_by_committer: bool,
    pub sinks: Vec<Sink>,
    /// The lines of `[storage]`, or nothing for those of a small state.
    pub storage: String,
    /// The time that the restore and the backlog add to a recovery, ms.
    pub catch_up: u64,
    /// The tuples that a channel can buffer.
    pub credits: u64,
}

/// A sink of the scenario.
pub struct Sink {
    pub name: String,
    /// The operator that writes to it.
    pub writer: String,
    pub kind: SinkKind,
}

/// Whether a sink commits its outputs with the checkpoints.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SinkKind {
    Unknown,
    Transactional,
    Plain,
}

/// The tuples that fit into the buffers of a channel on both of its sides. The `channels` into one
/// instance share its floating buffers.
pub fn credits(
    settings: &mut Settings,
    version: Option<Version>,
    channels: u64,
    tuple_bytes: u64,
) -> u64 {
    let exclusive: Names = &["taskmanager.network.memory.buffers-per-channel"];
    let floating: Names = &["taskmanager.network.memory.floating-buffers-per-gate"];
    let mut count = |names: Names, default: i64| {
        if version.is_some_and(|version| version >= Version::V2_0) {
            settings.ignore(names, "Flink 2 has removed this key");
        }
        let count = if settings.has(names) { settings.number(names, default, 0) } else { default };
        count.unsigned_abs().min(CREDITS_MAX)
    };
    let channels = channels.max(1);
    let buffers = 2 * (count(exclusive, 2) * channels + count(floating, 8));
    (buffers * SEGMENT_BYTES / (channels * tuple_bytes.max(1))).clamp(2, CREDITS_MAX)
}

pub fn job(settings: &mut Settings, deployment: &Deployment) -> Job {
    let version = deployment.version.unwrap_or(Version::LATEST);
    settings.defaults_of(format!("Flink {version}"));
    version.check(settings);
    let checkpoints = checkpoints::read(settings);
    let interval = checkpoints.interval;
    let heartbeat = settings.duration(&[HEARTBEAT], 10 * SECOND, 1);
    let timeout = settings.duration(&[TIMEOUT], 50 * SECOND, 1);
    if timeout < heartbeat {
        let message = "Flink needs a `heartbeat.timeout` of at least `heartbeat.interval`";
        settings.reject(&[TIMEOUT, HEARTBEAT], message, "raise the timeout");
    }
    let silence = Detection::new(heartbeat, timeout);
    let misses = misses_after_kill(settings, version, silence);
    let buffer = format!("{{ buffer = {} }}", time(buffer(settings, interval)));
    let restarts = restarts::read(settings, version, timeout);
    let mut failover = settings.word(&[FAILOVER], "region", &[&["region"], &["full"]]);
    let mut failover_reason = FAILOVER;
    if deployment.is_joined_by_committer {
        failover = "full";
        failover_reason = "a committer connects all instances";
    }
    let slot_timeout = settings.limit(&[SLOT_TIMEOUT], 5 * MINUTE, 1);
    let replacement = replacement(settings, deployment.has_idle_worker);
    let has_plain_cases = deployment.sinks.iter().any(|sink| sink.kind != SinkKind::Transactional);
    let job_manager = job_manager::loss(settings, timeout, has_plain_cases);
    settings.unmodelled(UNMODELLED);
    if deployment.sinks.iter().any(|sink| sink.kind == SinkKind::Unknown) {
        settings.assume(
            "The job's code changes none of these settings. It chooses the guarantee of its sink, \
             so there are cases for both. An exactly-once sink shows output only at checkpoints.",
        );
    }
    let edges = deployment.sinks.iter().map(|sink| format!("{} -> {}", sink.writer, sink.name));
    let edges: String = edges.map(|edge| line(&quoted(&edge), &buffer, "buffer timeout")).collect();
    let tables = [
        "# Flink does not save watermarks in its checkpoints.\n[source]\nrestore_watermarks = false\n\n\
         # Flink drops no record that it gets twice.\n[protection]\ndedup = \"off\"\n\n\
         # A KafkaSink with EXACTLY_ONCE and a read_committed reader, unless a case differs.\n\
         [sink]\nkind = \"transactional\"\nreads = \"every-write\"\n\
         # transaction_timeout = \"15m\"        # its transaction.timeout.ms\n\n[network]\n",
        &line("credits", &deployment.credits.to_string(), "tuples in the buffers of a channel"),
        "\n[network.edges]\n",
        &edges,
        "\n[timing]\n",
        &line("interval", &time(interval), checkpoints::INTERVAL),
        &line("heartbeat", &time(silence.heartbeat), HEARTBEAT),
        &line("misses", &misses.to_string(), "after a kill: heartbeat.rpc-failure-threshold"),
        &line("redirect", &time(WITH_TRANSACTIONS), "the time to deploy a small job"),
        "\n[storage]\n",
        &storage(deployment),
        "\n[strategy]\n",
        &checkpoints.options,
        &restarts.options,
        &line("failover", &quoted(failover), failover_reason),
        &line(
            "replacement",
            &time(replacement),
            "the start of a new TaskManager; 0 if one is idle",
        ),
        &line("slot_timeout", &time(slot_timeout), SLOT_TIMEOUT),
    ];
    let restart = restarts.longest_delay + replacement + WITH_TRANSACTIONS;
    // The coordinator starts, reads the store, waits for heartbeats and deploys the tasks.
    let without_job_manager = job_manager.gap + misses * REGISTRATION + 3 * WITH_TRANSACTIONS;
    Job {
        about: "a Flink job loses a TaskManager or its JobManager",
        strategy: "checkpoint-rollback",
        interval,
        outage: timeout + restart + deployment.catch_up,
        further_outage: without_job_manager.saturating_sub(timeout + restart),
        settings: tables.concat(),
        cases: cases(deployment, checkpoints.is_exact, silence, &job_manager),
    }
}

/// From version 1.14 on, Flink gives up early on a TaskManager that refuses its heartbeats.
fn misses_after_kill(settings: &mut Settings, version: Version, silence: Detection) -> u64 {
    if version < Version::V1_14 {
        return silence.misses;
    }
    let threshold = settings.number(&["heartbeat.rpc-failure-threshold"], 2, -1);
    let threshold = u64::try_from(threshold).ok().filter(|threshold| *threshold > 0);
    threshold.unwrap_or(silence.misses).min(silence.misses)
}

/// A buffer without a timeout is sent when it is full, or with the next barrier.
fn buffer(settings: &mut Settings, interval: u64) -> u64 {
    let names = &["execution.buffer-timeout.interval", "execution.buffer-timeout"];
    let is_off = ["-1", "-1ms", "-1 ms"].iter().any(|value| settings.is(names, value));
    let enabled = &["execution.buffer-timeout.enabled"];
    if is_off || (settings.has(enabled) && !settings.flag(enabled, true)) {
        settings.assume("Buffers have no timeout, and do not fill up between two checkpoints.");
        return interval;
    }
    settings.duration(names, 100, 0)
}

fn replacement(settings: &mut Settings, has_idle_worker: Option<bool>) -> u64 {
    let guess = written(REPLACEMENT);
    match has_idle_worker {
        Some(true) => {
            settings.assume("The deployment has an idle TaskManager, which takes over at once.");
        }
        Some(false) => settings.guess(format!(
            "No TaskManager is idle, and a new one takes {guess} to start. That is a guess: measure \
             it, and set strategy.replacement."
        )),
        None => settings.guess(format!(
            "An idle TaskManager takes over at once. Flink keeps none by default: if you have none, \
             set strategy.replacement to the time that a new one takes to start, such as {guess}."
        )),
    }
    if has_idle_worker == Some(false) { REPLACEMENT } else { 0 }
}

fn storage(deployment: &Deployment) -> String {
    if !deployment.storage.is_empty() {
        return deployment.storage.clone();
    }
    line("latency", "\"50ms\"", "of the folder with the checkpoints")
        + &restore_hint(RESTORE_MB_PER_S)
}

/// A kill and a pause of a TaskManager, and a kill of the JobManager. If the kind of some sink is
/// unknown, they come once for each kind. `is_exact` says whether the state is exact.
fn cases(
    deployment: &Deployment,
    is_exact: bool,
    silence: Detection,
    job_manager: &Loss,
) -> Vec<Case> {
    let nodes: Vec<String> = deployment.lost_nodes.iter().map(|node| quoted(node)).collect();
    let kill = if deployment.has_other_workers {
        "# The other TaskManagers see its connections close.\nprocess-crash"
    } else {
        "# No task on another TaskManager sees a connection close.\npower-loss"
    };
    let pause = "# The JobManager waits for heartbeat.timeout.\npause";
    let mut cases = Vec::new();
    let has = |kind| deployment.sinks.iter().any(|sink| sink.kind == kind);
    let usual_kinds: &[SinkKind] = match (has(SinkKind::Unknown), has(SinkKind::Transactional)) {
        (true, _) => &[SinkKind::Transactional, SinkKind::Plain],
        (false, true) => &[SinkKind::Transactional],
        (false, false) => &[SinkKind::Plain],
    };
    for &kind in usual_kinds {
        let is_other = |sink: &&Sink| ![SinkKind::Unknown, kind].contains(&sink.kind);
        let others: Vec<&Sink> = deployment.sinks.iter().filter(is_other).collect();
        let is_transactional = kind == SinkKind::Transactional;
        // The strategy's own claim holds each transactional sink to exactly once.
        let guarantee = if is_transactional && is_exact && others.is_empty() {
            Guarantee::ExactlyOnce
        } else {
            Guarantee::AtLeastOnce
        };
        let name = match (is_transactional, others.is_empty()) {
            (true, false) if usual_kinds.len() == 1 => "mixed sinks",
            (true, false) => "unknown sinks commit",
            (false, false) => "unknown sinks are plain",
            (true, true) if is_exact => "exactly once",
            (true, true) => "at least once, transactions",
            (false, true) => "at least once",
        };
        for (what, fault, silence) in [("killed", kill, None), ("paused", pause, Some(silence))] {
            cases.push(Case {
                name: format!("{name}, {what}"),
                set: differences(kind, &others, silence),
                guarantee,
                fault: format!("{fault} = {{ node = [{}] }}", nodes.join(", ")),
                lasts: None,
            });
        }
        let mut set = differences(kind, &others, None);
        if silence.heartbeat > REGISTRATION {
            set.push(format!("\"timing.heartbeat\" = {}", time(REGISTRATION)));
        }
        cases.push(Case {
            name: format!("{name}, {}", job_manager.name),
            set,
            guarantee,
            fault: "# It lasts until another JobManager leads, which then restarts all tasks.\n\
                    power-loss = { node = \"coordinator\" }"
                .to_string(),
            lasts: Some(job_manager.gap),
        });
    }
    cases
}

/// What a case sets differently from a kill with transactional sinks. Its sinks have this `kind`, apart
/// from the `others`. A pause has a `silence`.
fn differences(kind: SinkKind, others: &[&Sink], silence: Option<Detection>) -> Vec<String> {
    let mut set = Vec::new();
    let mut redirect = WITH_TRANSACTIONS;
    if kind == SinkKind::Plain {
        set.push("\"sink.kind\" = \"append\"".to_string());
        if others.is_empty() {
            redirect = DEPLOYMENT;
        }
    }
    let other_kind = if kind == SinkKind::Plain { "transactional" } else { "append" };
    set.extend(
        others.iter().map(|sink| format!("\"sinks.{}.kind\" = \"{other_kind}\"", sink.name)),
    );
    if let Some(silence) = silence {
        set.push(format!("\"timing.misses\" = {}", silence.misses));
        redirect += silence.rest;
    }
    if redirect != WITH_TRANSACTIONS {
        set.push(format!("\"timing.redirect\" = {}", time(redirect)));
    }
    set
}
