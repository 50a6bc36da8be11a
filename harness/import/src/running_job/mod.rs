//! Turns a running Flink job into a scenario, for `aftermath init flink --from URL`.
//!
//! 1. `api` gets the `responses` and `metrics` from the `server`, or reads them from a folder.
//! 2. `capture` collects those about one job, and keeps only what `secrets` allows.
//!    `chain` and `roles` tell from the names of operators what they do.
//! 3. `stages`, `sinks`, `storage` and `restore` measure the job and its checkpoints, and `cluster`
//!    finds its settings and the TaskManager to kill.
//! 4. `stand_in` and `flows` fit a dataflow to the stages, and `tables` writes it.
//! 5. `findings` lists what was measured and what was guessed.
//!
//! The settings are translated like those of a configuration file.

mod api;
mod capture;
mod chain;
mod cluster;
mod findings;
mod flows;
mod metrics;
mod responses;
mod restarts;
mod restore;
mod roles;
mod secrets;
#[cfg(feature = "http")]
mod server;
mod sinks;
mod stages;
mod stand_in;
mod storage;
mod tables;

use super::Translated;
use super::flink::{self, Deployment, Version};
use super::scenario::{self, Job};
use super::settings::Settings;
use aftermath_tables::diagnostic::{Diagnostic, Diagnostics};
use api::Api;
use capture::Capture;
use findings::Findings;
use restore::Restore;
#[cfg(feature = "http")]
use server::connect;
use stages::Stage;
use stand_in::{SATURATED, StandIn};
use std::path::Path;
use storage::Storage;
use tables::{Sizes, Stream};

/// The default of a scenario's `sizes.tuple`.
const RECORD_BYTES: u64 = 100;
/// Records per second.
const OUTPUT_RATE_MIN: f64 = 1.0 / 60.0;

pub struct Imported {
    pub translated: Translated,
    /// The responses without secrets: relative paths and their contents.
    pub responses: Vec<(String, String)>,
}

/// Whether `--from` names a server. A mistyped URL counts, so that its password is not printed as
/// the name of a missing file.
pub fn is_url(from: &Path) -> bool {
    let text = from.to_string_lossy();
    let after_colon = text.rsplit_once(':').map_or("", |(_, after)| after);
    let has_port = after_colon.starts_with(|digit: char| digit.is_ascii_digit());
    let has_password = after_colon.contains('@');
    (text.contains(":/") || has_port || has_password) && !from.exists() && !from.is_absolute()
}

/// `from` is the URL of a JobManager or a folder of its responses, and `job` an id or a name.
pub fn import(from: &Path, job: Option<&str>) -> Result<Imported, Diagnostics> {
    let api = if is_url(from) { connect(&from.to_string_lossy())? } else { Api::folder(from) };
    let capture = Capture::read(&api, job)?;
    Ok(Imported { translated: translate(&api, &capture)?, responses: capture.files() })
}

#[cfg(not(feature = "http"))]
fn connect(_: &str) -> Result<Api, Diagnostic> {
    let help = "build it with `--features http`, or pass a folder of saved responses";
    Err(api::error("--from", "this build of aftermath has no HTTP client", help))
}

fn translate(api: &Api, capture: &Capture) -> Result<Translated, Diagnostics> {
    let lost_worker = cluster::busiest_worker(capture);
    let stages = measure(api, capture, lost_worker)?;
    let stand_in = StandIn::new(&stages, cluster::restarts_regions(capture)).ok_or_else(|| {
        let message = "the job has more branches, sources or sinks than a scenario can have";
        api.error(message, capture::TOO_LARGE)
    })?;
    let largest_state = stages.iter().map(|stage| stage.state).max().unwrap_or(0);
    let is_saturated = stages.iter().any(|stage| stage.load >= Some(SATURATED));
    let storage = Storage::measure(capture, largest_state, is_saturated);
    let restore = Restore::measure(capture, &storage);
    let sizes = Sizes { record_bytes: stages::record_bytes(&stages), changed: storage.changed };

    let version = Version::parse(&capture.dashboard.version);
    let pairs = cluster::settings(capture, version, storage.changed.is_some());
    let has_shuffle = stages::has_shuffle(&stages);
    let is_connected = stages::is_connected(&stages);
    let mut deployment = Deployment {
        version,
        lost_nodes: stand_in.lost_nodes(),
        // Otherwise no task has a connection to another TaskManager.
        has_other_workers: is_connected && cluster::workers(capture).len() > 1,
        is_joined_by_committer: is_connected && !has_shuffle,
        has_idle_worker: Some(cluster::has_slots_for(capture, lost_worker)),
        sinks: tables::sinks(&stand_in),
        storage: storage.lines() + &restore.line(),
        catch_up: 0,
        credits: 0,
    };

    // The length of the stream and the size of its sample follow from the settings, and the
    // settings depend on both. So they are translated twice, and the first account is dropped.
    let mut draft = flink::job(&mut Settings::of_pairs(&api.origin, pairs.clone()), &deployment);
    let restoring = restore.time(largest_state);
    let outage = draft.outage + restoring;
    deployment.catch_up = restoring + backlog_time(&draft, &stand_in, restoring, storage.duration);
    draft.outage += deployment.catch_up;
    let stream = Stream::new(&stand_in, draft.seconds(), outage);

    let mut settings = Settings::of_pairs(&api.origin, pairs);
    let widest = stages.iter().map(|stage| stage.parallelism).max().unwrap_or(1);
    let channels = if has_shuffle { widest } else { 1 };
    let record_bytes = sizes.record_bytes.unwrap_or(RECORD_BYTES);
    let credits = flink::credits(&mut settings, version, channels, record_bytes);
    deployment.credits = credits.max(2 * stream.scale);
    let findings = Findings {
        capture,
        stages: &stages,
        stand_in: &stand_in,
        storage: &storage,
        restore: &restore,
    };
    findings.report(&mut settings);
    let job = flink::job(&mut settings, &deployment);
    let workers = cluster::workers(capture).len().max(1);
    let slots = widest.div_ceil(workers as u64);
    let application = flink::application::write(&settings, &job, widest, slots);
    let real_sizes = tables::real_sizes(&stand_in, &stages, workers);
    let real_job = scenario::real_job(&settings.notes, &real_sizes);
    let account = settings.account()?;
    let scenario = job.write(&account, &(tables::write(&stand_in, &stream, &sizes) + &real_job));
    Ok(Translated { scenario, application, account })
}

/// Measures the stages of a job that has input and output.
fn measure(api: &Api, capture: &Capture, lost_worker: &str) -> Result<Vec<Stage>, Diagnostic> {
    let (mut stages, meters) = stages::measure(capture, lost_worker).ok_or_else(|| {
        let help = "pass the responses as Flink gave them";
        api.error("the plan of the job does not match its vertices", help)
    })?;
    sinks::find(&mut stages, &meters);
    let help = "rates and capacities show only under load: import the job when it has its usual \
                traffic, or pass its configuration file with --from";
    if stages.iter().all(|stage| stage.source_rate == 0.0) {
        return Err(api.error("the job is idle: its sources read nothing in the last minute", help));
    }
    if stages.iter().filter_map(Stage::sink_rate).sum::<f64>() < OUTPUT_RATE_MIN {
        let help = "downtime and duplicates are measured on outputs: try again when it has more. \
                    If it does write, its sink is not understood: pass its configuration file \
                    with --from";
        return Err(api.error("the job writes less than one record a minute to its sinks", help));
    }
    Ok(stages)
}

/// The longest time for which the job works off its backlog, ms.
///
/// The backlog is the input from the start of the last complete checkpoint until the restart. At a
/// load of 75 %, a quarter of the time is free for it, so it takes three times as long as that.
fn backlog_time(job: &Job, stand_in: &StandIn, restore: u64, checkpoint_duration: u64) -> u64 {
    let age = job.interval.max(checkpoint_duration) + checkpoint_duration;
    let load = stand_in.highest_load();
    ((age + job.outage + job.further_outage + restore) as f64 * load / (1.0 - load)) as u64
}
