//! Collects all responses about one job, and removes what could be a secret.
//!
//! Everything else works on the result. A scenario therefore contains nothing that a saved folder
//! lacks, and both give the same scenario.

use super::api::Api;
use super::metrics::Metrics;
use super::responses::{
    CheckpointConfig, CheckpointDetails, Checkpoints, Dashboard, Id, JobConfig, JobDetails,
    JobSummary, Jobs, Mode, Setting, State, Subtask, Subtasks, TaskManagers,
};
use super::{restarts, secrets};
use crate::flink::HIGH_AVAILABILITY;
use aftermath_tables::diagnostic::Diagnostic;
use serde::Serialize;
use std::collections::BTreeMap;
use std::time::Duration;

/// Flink's rates are means over 60 s, which are updated every 5 s and fetched every 10 s. Those of
/// a task that has run for less than this many ms are too low.
const RUNNING_MIN: i64 = 75_000;
/// Metrics that were fetched more than this many ms ago are read again.
const METRICS_AGE_MAX: f64 = 30_000.0;
const METRICS_READS_MAX: usize = 12;
const METRICS_PAUSE: Duration = Duration::from_secs(1);

/// No scenario can hold a job with more vertices, and each takes several requests.
const VERTICES_MAX: usize = 500;

pub const TOO_LARGE: &str = "pass its configuration file with --from, and describe the branch with \
                             the largest state in [pipeline.operators]";

/// Ends the name of a vertex that has a window.
pub const WINDOW_MARK: &str = " -> Window";

pub struct Capture {
    pub dashboard: Dashboard,
    pub settings: Vec<Setting>,
    pub taskmanagers: TaskManagers,
    pub summary: JobSummary,
    pub details: JobDetails,
    pub config: JobConfig,
    pub checkpoint_config: CheckpointConfig,
    pub checkpoints: Checkpoints,
    /// The number of the latest complete checkpoint.
    latest: u64,
    pub latest_details: CheckpointDetails,
    /// These two have an element for each of `details.vertices`.
    pub subtasks: Vec<Subtasks>,
    pub metrics: Vec<Metrics>,
}

impl Capture {
    /// `wanted` is the id or the name of the job.
    pub fn read(api: &Api, wanted: Option<&str>) -> Result<Capture, Diagnostic> {
        let dashboard = api.get("config")?;
        let summary = choose_job(api, api.get("jobs/overview")?, wanted)?;
        let job = format!("jobs/{}", summary.jid.0);
        let details: JobDetails = api.get(&job)?;
        check_plan(api, &details)?;
        let mut subtasks = Vec::new();
        for vertex in &details.vertices {
            subtasks.push(api.get(&vertex_path(&summary.jid, &vertex.id))?);
        }
        check_tasks(api, &subtasks)?;
        let checkpoint_config = checkpoint_config(api, &job)?;
        let checkpoints: Checkpoints = api.get(&format!("{job}/checkpoints"))?;
        let Some(latest) = checkpoints.latest.completed.as_ref().map(|latest| latest.id) else {
            let help = "only a checkpoint shows the size of the state: wait for the first one, or \
                        find out why they fail";
            return Err(api.error("the job has not completed a checkpoint", help));
        };
        let mut capture = Capture {
            latest_details: api.get(&format!("{job}/checkpoints/details/{latest}"))?,
            config: api.get(&format!("{job}/config"))?,
            settings: api.get("jobmanager/config")?,
            taskmanagers: api.get("taskmanagers")?,
            metrics: Vec::new(),
            dashboard,
            summary,
            details,
            checkpoint_config,
            checkpoints,
            latest,
            subtasks,
        };
        capture.metrics = capture.settled_metrics(api)?;
        capture.remove_secrets();
        Ok(capture)
    }

    /// The JobManager fetches metrics only after a request for them, and answers that request with
    /// what it had: nothing, or values that may be days old. So they are read until they are recent,
    /// and two reads in a row agree, which shows that no fetch fell between two vertices.
    fn settled_metrics(&self, api: &Api) -> Result<Vec<Metrics>, Diagnostic> {
        let mut metrics = self.read_metrics(api)?;
        let reads = if api.is_live { METRICS_READS_MAX } else { 1 };
        for _ in 1..reads {
            #[expect(clippy::disallowed_methods, reason = "a real JobManager lives in real time")]
            std::thread::sleep(METRICS_PAUSE);
            let earlier = std::mem::replace(&mut metrics, self.read_metrics(api)?);
            if earlier == metrics && self.is_complete(&metrics) && !self.is_old(&metrics) {
                break;
            }
        }
        if self.is_complete(&metrics) {
            return Ok(metrics);
        }
        let help = if api.is_live {
            "try again; if that does not help, check that `metrics.fetcher.update-interval` is not \
             0, and that the JobManager reaches `metrics.internal.query-service.port` of each \
             TaskManager"
        } else {
            "the JobManager fetches them after the first request: save them again, with a query \
             `?get=` that names them"
        };
        Err(api.error("the metrics of some tasks are missing", help))
    }

    fn read_metrics(&self, api: &Api) -> Result<Vec<Metrics>, Diagnostic> {
        let vertices = self.details.vertices.iter();
        vertices
            .map(|vertex| Metrics::read(api, &self.metrics_path(&vertex.id), &vertex.name))
            .collect()
    }

    fn metrics_path(&self, vertex: &Id) -> String {
        format!("{}/subtasks/metrics", vertex_path(&self.summary.jid, vertex))
    }

    fn is_complete(&self, metrics: &[Metrics]) -> bool {
        self.subtasks.iter().zip(metrics).all(|(subtasks, metrics)| {
            let count = running(subtasks).count();
            count == 0 || metrics.covers(count)
        })
    }

    /// Whether the metrics were fetched long before the other responses.
    pub fn is_old(&self, metrics: &[Metrics]) -> bool {
        self.subtasks.iter().zip(metrics).any(|(subtasks, metrics)| {
            let youngest = running(subtasks).map(Subtask::running_for).min().unwrap_or(0);
            metrics.elapsed().is_some_and(|elapsed| elapsed + METRICS_AGE_MAX < youngest as f64)
        })
    }

    fn remove_secrets(&mut self) {
        self.dashboard.version = secrets::version(&self.dashboard.version);
        for setting in &mut self.settings {
            if HIGH_AVAILABILITY.contains(&setting.key.as_str()) {
                setting.value = secrets::high_availability(&setting.value).to_string();
            }
        }
        self.settings.retain(|setting| secrets::is_harmless_setting(&setting.key, &setting.value));
        self.settings.sort_by(|first, second| first.key.cmp(&second.key));
        self.summary.name = secrets::label(&self.summary.name);
        for vertex in &mut self.details.vertices {
            let mark = if vertex.name.contains("Window") { WINDOW_MARK } else { "" };
            vertex.name = secrets::label(&vertex.name) + mark;
        }
        if let Some(execution) = &mut self.config.execution
            && restarts::settings(&execution.restart_strategy).is_none()
        {
            execution.restart_strategy = "unknown".to_string();
        }
        // The id of a TaskManager contains its address or the name of its pod.
        let mut numbers = BTreeMap::new();
        let registered = self.taskmanagers.taskmanagers.iter_mut().map(|worker| &mut worker.id);
        let subtasks = self.subtasks.iter_mut().flat_map(|vertex| &mut vertex.subtasks);
        for id in registered.chain(subtasks.map(|subtask| &mut subtask.taskmanager)) {
            let next = numbers.len() + 1;
            *id = format!("taskmanager-{}", numbers.entry(id.clone()).or_insert(next));
        }
    }

    /// The files of a folder from which [`Capture::read`] gets the same values.
    pub fn files(&self) -> Vec<(String, String)> {
        let job = format!("jobs/{}", self.summary.jid.0);
        let mut files = vec![
            file("config", &self.dashboard),
            file("jobmanager/config", &self.settings),
            file("taskmanagers", &self.taskmanagers),
            file("jobs/overview", &Jobs { jobs: vec![self.summary.clone()] }),
            file(&job, &self.details),
            file(&format!("{job}/config"), &self.config),
            file(&format!("{job}/checkpoints"), &self.checkpoints),
            file(&format!("{job}/checkpoints/config"), &self.checkpoint_config),
            file(&format!("{job}/checkpoints/details/{}", self.latest), &self.latest_details),
        ];
        for (nth, vertex) in self.details.vertices.iter().enumerate() {
            files.push(file(&vertex_path(&self.summary.jid, &vertex.id), &self.subtasks[nth]));
            files.push(file(&self.metrics_path(&vertex.id), &self.metrics[nth].0));
        }
        files
    }
}

fn file(path: &str, response: &impl Serialize) -> (String, String) {
    let json = serde_json::to_string_pretty(response).expect("all keys are text");
    (format!("{path}.json"), json + "\n")
}

fn vertex_path(job: &Id, vertex: &Id) -> String {
    format!("jobs/{}/vertices/{}", job.0, vertex.0)
}

pub fn running(vertex: &Subtasks) -> impl Iterator<Item = &Subtask> {
    vertex.subtasks.iter().filter(|subtask| subtask.status == State::Running)
}

fn choose_job(api: &Api, all: Jobs, wanted: Option<&str>) -> Result<JobSummary, Diagnostic> {
    let mut candidates: Vec<&JobSummary> = all.jobs.iter().collect();
    if let Some(wanted) = wanted {
        candidates.retain(|job| job.jid.0 == wanted || job.name == wanted);
        if candidates.is_empty() {
            candidates.extend(all.jobs.iter().filter(|job| secrets::label(&job.name) == wanted));
        }
    }
    let is_unknown = wanted.is_some() && candidates.is_empty();
    candidates.retain(|job| job.state == State::Running);
    let choose = "pass the id of a running job with --job";
    let (message, help) = match candidates[..] {
        [job] => return Ok(job.clone()),
        [] if is_unknown => ("the cluster has no job with that id or name", choose),
        [] if wanted.is_some() => ("that job is not running", "wait until it runs"),
        [] => (
            "the cluster has no running job",
            "start the job, or pass its configuration file with --from",
        ),
        _ => ("the cluster has several running jobs", choose),
    };
    let notes = all.jobs.iter().map(described).collect();
    Err(Diagnostic { notes, ..api.error(message, help) })
}

fn described(job: &JobSummary) -> String {
    let state = format!("{:?}", job.state).to_lowercase();
    format!("{}  {state:10}  {}", job.jid.0, secrets::label(&job.name))
}

fn check_plan(api: &Api, details: &JobDetails) -> Result<(), Diagnostic> {
    if details.plan.mode == Some(Mode::Batch) {
        let help = "aftermath simulates streaming jobs, which recover from checkpoints; to check \
                    the output of a batch job, use `aftermath compare`";
        return Err(api.error("this is a batch job", help));
    }
    if details.vertices.len() > VERTICES_MAX {
        let message = format!("the job has more than {VERTICES_MAX} vertices");
        return Err(api.error(message, TOO_LARGE));
    }
    Ok(())
}

fn check_tasks(api: &Api, vertices: &[Subtasks]) -> Result<(), Diagnostic> {
    let mut subtasks = vertices.iter().flat_map(|vertex| &vertex.subtasks);
    let is_settled = subtasks.all(|task| matches!(task.status, State::Running | State::Finished))
        && vertices.iter().all(|vertex| !vertex.subtasks.is_empty());
    let youngest = vertices.iter().flat_map(running).map(Subtask::running_for).min();
    let Some(youngest) = youngest.filter(|_| is_settled) else {
        let help = "try again when all tasks have run for 75 s";
        return Err(api.error("some tasks of the job are not running", help));
    };
    if youngest < RUNNING_MIN {
        let seconds = youngest.max(0) / 1_000;
        let message = format!("some tasks of the job have run for only {seconds} s");
        let wait = RUNNING_MIN / 1_000 - seconds;
        let help = format!("Flink's rates are means over the last minute: try again in {wait} s");
        return Err(api.error(message, help));
    }
    Ok(())
}

/// For a job without checkpoints, Flink answers with the status 404, or with the largest interval.
fn checkpoint_config(api: &Api, job: &str) -> Result<CheckpointConfig, Diagnostic> {
    let config: Option<CheckpointConfig> =
        api.get_if_found(&format!("{job}/checkpoints/config"))?;
    config.filter(|config| config.interval < i64::MAX as u64).ok_or_else(|| {
        let help = "after a failure it has no state to restore; set \
                    `execution.checkpointing.interval`, or try an interval with \
                    `init flink --from FILE`";
        api.error("the job takes no checkpoints", help)
    })
}
