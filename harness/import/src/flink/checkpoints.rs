//! Flink's checkpoints, as the interval and the options of `checkpoint-rollback`.

use super::files::UPGRADE_MODE;
use super::restarts::ATTEMPTS_MAX;
use crate::durations::MINUTE;
use crate::scenario::{line, time};
use crate::settings::{Names, Settings};

pub const INTERVAL: &str = "execution.checkpointing.interval";
const MIN_PAUSE: &str = "execution.checkpointing.min-pause";
const TIMEOUT: &str = "execution.checkpointing.timeout";
const TOLERATED: &str = "execution.checkpointing.tolerable-failed-checkpoints";
const INCREMENTAL: Names = &["execution.checkpointing.incremental", "state.backend.incremental"];
const BACKEND: Names = &["state.backend.type", "state.backend"];
pub const LOCAL_RECOVERY: Names =
    &["execution.state-recovery.from-local", "state.backend.local-recovery"];
const UNALIGNED: Names =
    &["execution.checkpointing.unaligned.enabled", "execution.checkpointing.unaligned"];

pub struct Checkpoints {
    /// In milliseconds.
    pub interval: u64,
    /// Whether each input is in the state exactly once after a restart.
    pub is_exact: bool,
    /// The lines for `[strategy]`.
    pub options: String,
}

pub fn read(settings: &mut Settings) -> Checkpoints {
    let interval = interval(settings);
    let min_pause = settings.duration(&[MIN_PAUSE], 0, 0);
    let modes: &[Names] = &[&["EXACTLY_ONCE"], &["AT_LEAST_ONCE"]];
    let is_exact =
        settings.word(&["execution.checkpointing.mode"], "EXACTLY_ONCE", modes) == "EXACTLY_ONCE";
    if !is_exact && settings.is(UNALIGNED, "true") {
        settings.ignore(UNALIGNED, "only the mode EXACTLY_ONCE has unaligned checkpoints");
    }
    let barriers = match (is_exact, settings.flag(UNALIGNED, false)) {
        (false, _) => "at-least-once",
        (true, true) => "unaligned",
        (true, false) => "aligned",
    };
    let snapshots = if is_incremental(settings) { "incremental" } else { "full" };
    let local_recovery = if settings.flag(LOCAL_RECOVERY, false) { "yes" } else { "no" };
    let timeout = time(settings.limit(&[TIMEOUT], 10 * MINUTE, 10));
    let tolerated = settings.number(&[TOLERATED], 0, 0).min(ATTEMPTS_MAX);
    let mut options = format!(
        "barriers = \"{barriers}\"\nsnapshots = \"{snapshots}\"\n\
         local_recovery = \"{local_recovery}\"\ncheckpoint_timeout = {timeout}\n\
         tolerated_failures = {tolerated}\n"
    );
    options += &line("overdue_checkpoint", "\"start\"", "as soon as the previous one has ended");
    if min_pause > 0 {
        options += &line("min_pause", &time(min_pause), MIN_PAUSE);
    }
    Checkpoints { interval: interval.max(min_pause), is_exact, options }
}

fn interval(settings: &mut Settings) -> u64 {
    if settings.has(&[INTERVAL]) {
        return settings.duration(&[INTERVAL], MINUTE, 10);
    }
    settings.warn_of_lookalikes(&[INTERVAL]);
    if settings.is(&[UPGRADE_MODE], "last-state") {
        settings.assume(
            "The job takes a checkpoint every 5 minutes, which the operator sets for the upgrade \
             mode last-state.",
        );
        return 5 * MINUTE;
    }
    settings.assume(format!(
        "The job's code enables a checkpoint every minute, because the file has no {INTERVAL}. If \
         it enables none, Flink keeps no state and does not restart the job."
    ));
    MINUTE
}

fn is_incremental(settings: &mut Settings) -> bool {
    let is_on_heap =
        ["hashmap", "filesystem", "jobmanager"].iter().any(|name| settings.is(BACKEND, name));
    if is_on_heap && settings.is(INCREMENTAL, "true") {
        let because = "state.backend.type is a backend on the heap, which writes full checkpoints";
        settings.ignore(INCREMENTAL, because);
    }
    let is_incremental = settings.flag(INCREMENTAL, false);
    if is_incremental && !settings.has(BACKEND) {
        settings.warn(
            "Nothing sets state.backend.type, and Flink's default, hashmap, writes only full \
             checkpoints. The scenario has incremental ones, which is right only if the job's code \
             chooses RocksDB.",
        );
    } else if is_incremental && !settings.is(BACKEND, "rocksdb") {
        settings.assume("The state backend can checkpoint incrementally, as RocksDB does.");
    }
    is_incremental
}
