//! Tells the user what was measured on the job, what was guessed, and where the scenario is unlike
//! the job.

use super::capture::Capture;
use super::responses::{CheckpointMode, Shipping};
use super::restore::{Origin, Restore};
use super::stages::{self, Stage};
use super::stand_in::{Kind, LOAD_IF_SATURATED, Operator, SATURATED, StandIn};
use super::storage::{LARGE_STATE, Storage};
use super::tables::size;
use super::{RECORD_BYTES, cluster};
use crate::flink::SinkKind;
use crate::settings::Settings;
use aftermath_record::words::{amount, plural, time};

/// A simulated rate that differs from the real one by more than this share is mentioned.
const DIFFERENCE_MAX: f64 = 0.05;
/// Outputs that are more than so many seconds apart are mentioned.
const GAP_MAX: f64 = 2.0;
/// A writer sends up to so many messages to its committer for each checkpoint, and each of them
/// stands for at least so many rows.
const MESSAGES_MAX: f64 = 3.0;
const ROWS_PER_MESSAGE_MIN: f64 = 100.0;

pub struct Findings<'f> {
    pub capture: &'f Capture,
    pub stages: &'f [Stage],
    pub stand_in: &'f StandIn,
    pub storage: &'f Storage,
    pub restore: &'f Restore,
}

impl Findings<'_> {
    pub fn report(&self, settings: &mut Settings) {
        self.measurements(settings);
        self.sinks(settings);
        self.warnings(settings);
        self.restore(settings);
        self.guesses(settings);
        self.differences(settings);
    }

    fn measurements(&self, settings: &mut Settings) {
        for operator in &self.stand_in.operators {
            settings.measured(described(operator));
        }
        let Storage { checkpoints, duration, changed, .. } = self.storage;
        let share = changed.map_or("all".to_string(), percent);
        settings.measured(format!(
            "A checkpoint takes {} and writes {share} of the state (the median of {checkpoints}).",
            time(*duration as f64 * 1e6)
        ));
        let workers = cluster::workers(self.capture).len() as u64;
        let all = self.capture.taskmanagers.taskmanagers.iter();
        let free = all.map(|worker| u64::from(worker.free_slots)).sum();
        settings.measured(format!(
            "The job runs on {}, and the cluster has {}. The TaskManager with the most tasks fails.",
            plural(workers, "TaskManager"),
            plural(free, "free slot")
        ));
    }

    fn sinks(&self, settings: &mut Settings) {
        let of_kind = |kind| self.named(|stage| stage.sinks.iter().any(|sink| sink.kind == kind));
        if let Some(names) = of_kind(SinkKind::Transactional) {
            settings.measured(format!("The output of {names} is committed with the checkpoints."));
        }
        if let Some(names) = of_kind(SinkKind::Plain) {
            settings
                .measured(format!("The output of {names} has no committer, so no transactions."));
            if of_kind(SinkKind::Transactional).is_some() {
                settings.caution(format!(
                    "The job is not exactly once, because {names} writes without transactions."
                ));
            }
        }
        if let Some(names) = of_kind(SinkKind::Unknown) {
            settings.guess(format!(
                "Flink does not show whether the sink of {names} has transactions. Only one half \
                 of the cases applies to it."
            ));
        }
        if let Some(names) = self.named(|stage| stage.is_sink_guessed) {
            settings.caution(format!(
                "No sink was found in {names}, so each input there is taken for an output."
            ));
        }
        if let Some(names) = self.named(|stage| self.may_get_no_rows(stage)) {
            settings.caution(format!(
                "The sink of {names} gets only a few records for each checkpoint. If those are \
                 commit messages, the sink is not understood, and the numbers are not those of \
                 your rows."
            ));
        }
        if let Some(names) = self.named(|stage| stage.has_namesakes) {
            settings.caution(format!(
                "Several sinks in {names} have the same name, and Flink reports only one of them. \
                 Each is guessed to have that rate."
            ));
        }
        if let Some(names) = self.named(|stage| stage.are_writers_mixed) {
            settings.guess(format!(
                "Only some of the sinks in {names} have a committer. Each is guessed to get an \
                 equal part of their rows."
            ));
        }
        if self.stages.iter().any(|stage| stage.writes_file_table) {
            settings.guess(
                "A file table shows its rows at each checkpoint, as with Parquet or compaction. \
                 With CSV or JSON, they also wait until sink.rolling-policy closes their file.",
            );
        }
    }

    /// Whether a stage's sinks get no more than writers would send to a committer, although the job
    /// reads far more. A sink that `roles` does not know looks like that.
    fn may_get_no_rows(&self, stage: &Stage) -> bool {
        let Some(rate) = stage.sink_rate() else { return false };
        let widest = self.stages.iter().map(|stage| stage.parallelism).max().unwrap_or(1);
        let interval_s = self.capture.checkpoint_config.interval as f64 / 1e3;
        let of_messages = MESSAGES_MAX * widest as f64 / interval_s;
        let input_rate: f64 = self.stages.iter().map(|stage| stage.source_rate).sum();
        let is_known = stage.sinks.iter().all(|sink| sink.kind == SinkKind::Transactional);
        !is_known && rate <= of_messages && input_rate > ROWS_PER_MESSAGE_MIN * rate
    }

    fn warnings(&self, settings: &mut Settings) {
        if let Some(names) = self.named(|stage| stage.load >= Some(SATURATED)) {
            settings.caution(format!(
                "The job has no time to spare in {names}. If that is usual, it never catches up \
                 after a failure. The scenario assumes a load of {}, so its recovery times say \
                 nothing about your job.",
                percent(LOAD_IF_SATURATED)
            ));
        }
        if let Some(names) = self.named(|stage| stage.has_window) {
            settings.caution(format!(
                "The windows in {names} are simulated as a steady output at their mean rate. That \
                 gives the mean of the duplicates. A real failure repeats the results of whole \
                 windows or none, and delays them only if a window closes during the outage."
            ));
        }
        let gap = self.stand_in.widest() as f64 / self.stand_in.output_rate();
        if gap > GAP_MAX {
            settings.caution(format!(
                "An instance has an output only every {}, so the downtime can be that much shorter \
                 than the time for which the job stands still.",
                time(gap * 1e9)
            ));
        }
        if self.capture.is_old(&self.capture.metrics) {
            settings.caution(
                "The JobManager's metrics were more than 30 s old, so rates and loads may be out of \
                 date. Import the job again.",
            );
        }
        let latest = self.capture.checkpoints.latest.completed.as_ref();
        if latest.is_some_and(|latest| latest.size.checkpointed_size.is_none()) {
            settings.caution(
                "This version of Flink reports only what a checkpoint wrote. If checkpoints are \
                 incremental, the state is larger: correct pipeline.state_bytes.",
            );
        }
        let has_count = self.stand_in.operators.iter().any(|operator| operator.kind == Kind::Count);
        if self.capture.checkpoint_config.mode == CheckpointMode::AtLeastOnce && !has_count {
            settings.caution(
                "With AT_LEAST_ONCE checkpoints, the job's state can count an input twice. No \
                 operator of the scenario counts, so it reports no wrong values.",
            );
        }
        if cluster::restart_settings(self.capture).is_none() {
            settings.caution(
                "The job's restart strategy could not be read, so that of the cluster is used. \
                 Check strategy.restart.",
            );
        }
    }

    fn restore(&self, settings: &mut Settings) {
        let speed = size(self.restore.speed);
        let in_words = |ms: u64| time(ms as f64 * 1e6);
        let guess = match self.restore.origin {
            Origin::Timed { bytes, duration } => {
                return settings.measured(format!(
                    "The last restart restored {} for each instance in {}, which is {speed} a second.",
                    size(bytes),
                    in_words(duration)
                ));
            }
            Origin::TimedWithoutSize { duration } => format!(
                "the last restart restored for {}, which is {speed} a second if the state was as \
                 large as today",
                in_words(duration)
            ),
            Origin::Writes => format!(
                "an instance restores its state as fast as it writes it, at {speed} a second"
            ),
            Origin::Usual => format!("{speed} a second for each instance"),
        };
        let sentence = format!(
            "The speed of a restore is a guess: {guess}. If you have timed one, set \
             storage.restore_bytes_per_s."
        );
        // A small state is restored in no time at any usual speed.
        if self.stages.iter().any(|stage| stage.state >= LARGE_STATE) {
            settings.guess(sentence);
        } else {
            settings.assume(sentence);
        }
    }

    fn guesses(&self, settings: &mut Settings) {
        settings.assume(
            "The last minute is typical, and the sources can replay their input as fast as the job \
             reads it. Each instance is as busy as the busiest of its vertex, and has an equal part \
             of its state.",
        );
        if let Some(names) = self.named(|stage| stage.load.is_none() && stage.input_rate() > 0.0) {
            settings.guess(format!(
                "Flink measures no busy time in {names}, which takes none here, so the job may \
                 catch up more slowly."
            ));
        }
        if stages::record_bytes(self.stages).is_none() {
            settings.guess(format!(
                "The metrics do not show the size of a record, so {RECORD_BYTES} bytes are a guess. \
                 The overhead as a share of the data rests on it: set sizes.tuple."
            ));
        }
        let operators = &self.stand_in.operators;
        let has_rescale = operators.iter().any(|operator| {
            let mut inputs = operator.stage.inputs.iter().zip(&operator.forwards);
            inputs.any(|(input, is_forwarded)| input.shipping == Shipping::Rescale && !is_forwarded)
        });
        if has_rescale {
            settings
                .guess("An edge that rescales connects all instances, so more of them restart.");
        }
    }

    fn differences(&self, settings: &mut Settings) {
        if self.stand_in.is_narrowed {
            settings.assume(
                "Fewer instances stand for those of the job. Each has the load and the state of a \
                 real one, so times and counts hold for the job, and [real_job] scales the totals.",
            );
        }
        if self.stand_in.is_merged {
            settings.assume(
                "Some operators stand for several vertices in a row, with the highest load and the \
                 largest state among them.",
            );
        }
        let real: f64 = self.stages.iter().map(|stage| stage.source_rate).sum();
        let simulated = self.stand_in.input_rate();
        if (simulated / real - 1.0).abs() > DIFFERENCE_MAX {
            settings.assume(format!(
                "The scenario reads {} inputs a second in the place of {}, so that it repeats as \
                 many outputs as the job. [real_job] scales its backlog and its traffic.",
                amount(simulated),
                amount(real)
            ));
        }
    }

    /// The names of the operators whose stages meet a condition, if there are any.
    fn named(&self, condition: impl Fn(&Stage) -> bool) -> Option<String> {
        let meeting = self.stand_in.operators.iter().filter(|operator| condition(&operator.stage));
        let names: Vec<String> = meeting.map(|operator| format!("`{}`", operator.name)).collect();
        (!names.is_empty()).then(|| names.join(", "))
    }
}

fn described(operator: &Operator) -> String {
    let stage = &operator.stage;
    let instances = plural(stage.parallelism, "instance");
    let mut text =
        format!("{}: {instances}, {} records/s in", operator.name, amount(stage.input_rate()));
    if let Some(rate) = stage.sink_rate() {
        text += &format!(", {} to a sink", amount(rate));
    }
    if let Some(load) = stage.load {
        text += &format!(", {} busy", percent(load));
    }
    text + &format!(", {} of state each", size(stage.state))
}

fn percent(share: f64) -> String {
    aftermath_record::words::share(share * 1e6)
}
