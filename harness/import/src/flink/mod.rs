//! Apache Flink. `files` finds a job's keys, with the help of `syntax` and `containers`, and `job`
//! translates them for the right `version`. `job_manager` times the loss of the JobManager. This file
//! places the stand-in job on TaskManagers.

pub(super) mod application;
mod checkpoints;
mod containers;
mod files;
mod job;
mod job_manager;
mod restarts;
mod syntax;
mod version;

pub(super) use checkpoints::LOCAL_RECOVERY;
pub(super) use job::{Deployment, Sink, SinkKind, credits, job};
pub(super) use job_manager::HIGH_AVAILABILITY;
pub(super) use version::Version;

use super::scenario::INSTANCES_MAX;
use super::settings::{Names, Settings};
use super::stand_in::{SINK, StandIn, WRITER};
use super::{Engine, Translation};
use aftermath_tables::diagnostic::Diagnostic;
use containers::PARALLELISM;
use files::{Found, JOB_PARALLELISM, TASK_MANAGER_REPLICAS, TaskManagers};

/// The default of a scenario's `sizes.tuple`.
const TUPLE_BYTES: u64 = 100;

const REDUNDANT: Names = &["slotmanager.redundant-taskmanager-num"];

pub const ENGINE: Engine = Engine {
    name: "flink",
    summary: "a scenario from a Flink job's config.yaml: pass it with --from",
    example: "config.yaml, a FlinkDeployment, a ConfigMap or a Compose file",
    translate,
};

fn translate(
    settings: &mut Settings,
    name: Option<&str>,
) -> Result<Option<Translation>, Diagnostic> {
    let Some(found) = files::read(settings, name)? else { return Ok(None) };
    let version = version(settings, &found);
    let slots = settings.number(&[application::SLOTS], 1, 1);
    let parallelism = parallelism(settings, slots);
    let instances = parallelism.min(INSTANCES_MAX);
    if instances < parallelism {
        settings.assume(format!("A slice of {INSTANCES_MAX} instances stands for the whole job."));
    }
    let share =
        i128::from(slots.min(parallelism)) * i128::from(instances) / i128::from(parallelism);
    let on_worker = (share as i64).max(1);
    let deployment = Deployment {
        version,
        lost_nodes: (0..on_worker).map(|nth| format!("count/{nth}/0")).collect(),
        has_other_workers: on_worker < instances,
        has_idle_worker: has_idle_worker(settings, found.task_managers, slots, parallelism),
        is_joined_by_committer: false,
        sinks: vec![Sink {
            name: SINK.to_string(),
            writer: WRITER.to_string(),
            kind: SinkKind::Unknown,
        }],
        storage: String::new(),
        catch_up: 0,
        credits: credits(settings, version, instances.unsigned_abs(), TUPLE_BYTES),
    };
    let job = job(settings, &deployment);
    let restore_mb_per_s = Some(job::RESTORE_MB_PER_S);
    let application =
        application::write(settings, &job, parallelism.unsigned_abs(), slots.unsigned_abs());
    let stand_in = StandIn { job, instances, partition: "key", restore_mb_per_s };
    Ok(Some(Translation { stand_in, application }))
}

/// The version that the file names, or that its name suggests.
fn version(settings: &mut Settings, found: &Found) -> Option<Version> {
    let image = settings.peek(&["kubernetes.container.image.ref", "kubernetes.container.image"]);
    if let Some(version) = found.version.or(image.and_then(Version::of_image)) {
        return Some(version);
    }
    let guess = found.is_legacy.then(|| Version::of_legacy_file(settings));
    let reason =
        if found.is_legacy { "which reads flink-conf.yaml" } else { "as nothing names one" };
    settings.assume(format!(
        "The version of Flink is {}, {reason}. The default restart strategy is fixed-delay up to \
         1.18, and exponential-delay after that.",
        guess.unwrap_or(Version::LATEST)
    ));
    guess
}

fn parallelism(settings: &mut Settings, slots: i64) -> i64 {
    let default: Names = &[PARALLELISM];
    if settings.has(&[TASK_MANAGER_REPLICAS]) {
        let because = "the operator takes taskManager.replicas times the slots instead";
        settings.ignore(&[JOB_PARALLELISM, default[0]], because);
        return settings.number(&[TASK_MANAGER_REPLICAS], 1, 1).saturating_mul(slots);
    }
    let names = if settings.has(&[JOB_PARALLELISM]) { &[JOB_PARALLELISM] } else { default };
    settings.number(names, 1, 1)
}

/// Whether the job has enough slots after it has lost a TaskManager, if the file shows that.
fn has_idle_worker(
    settings: &mut Settings,
    task_managers: TaskManagers,
    slots: i64,
    parallelism: i64,
) -> Option<bool> {
    if matches!(task_managers, TaskManagers::Count(_) | TaskManagers::AsNeeded) {
        settings.ignore(REDUNDANT, "Flink starts no TaskManagers in a standalone cluster");
    }
    if settings.has(REDUNDANT) {
        return Some(settings.number(REDUNDANT, 0, 0) > 0);
    }
    let target = settings.peek(&["execution.target"]).unwrap_or_default();
    let is_managed = target.starts_with("kubernetes")
        || target.starts_with("yarn")
        || settings.has(&["kubernetes.cluster-id"]);
    match task_managers {
        TaskManagers::Count(count) => {
            let has_enough = count.saturating_sub(1).saturating_mul(slots) >= parallelism;
            let is_known = settings.has(&[TASK_MANAGER_REPLICAS, JOB_PARALLELISM, PARALLELISM]);
            if has_enough && !is_known {
                settings
                    .assume("The job needs every TaskManager, as nothing sets its parallelism.");
            }
            Some(has_enough && is_known)
        }
        TaskManagers::Unknown if !is_managed => None,
        _ => Some(false),
    }
}
