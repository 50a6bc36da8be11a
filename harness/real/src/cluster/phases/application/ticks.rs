//! The run of a scheduler: an application without inputs, whose outputs never become quiet.
//!
//! A reference run watches until each output has ticked often enough to show its rate. A run with faults
//! gives the schedule time to recover, and then watches for one more window, whose ticks are counted.

use super::progress::Progress;
use super::{outputs, settle};
use crate::cluster::phases::{actions, schedule};
use crate::error::Result;
use aftermath_core::application::cells::TORN;
use aftermath_core::application::{Output, OutputLog, Row};
use aftermath_core::workload::LongOutage;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::Duration;

/// A reference run waits for so many ticks of each output.
const TICKS: usize = 8;

/// It looks this often whether they have come.
const PAUSE: Duration = Duration::from_secs(1);

/// The shares of the wait after which a torn file is read again. They are uneven, because a read after
/// whole periods of a job would find it writing again.
const PAUSES_FOR_TORN_FILES: [f64; 4] = [0.13, 0.29, 0.21, 0.37];

pub fn execute(progress: &'static Progress) -> Result<()> {
    let Progress { run, plan, .. } = progress;
    if plan.is_reference {
        await_ticks(progress);
    }
    schedule::inject_all(run)?;
    actions::repair(run);
    progress.note_healing();
    run.is_waiting_out.store(true, Ordering::SeqCst);
    let ample_ns = if run.spec.deterministic { LongOutage::AMPLE_NS } else { 0 };
    if !plan.is_reference {
        let recovery_ns =
            if plan.may_end_early { plan.quiet_ns } else { run.plan.drain_ns.max(ample_ns) };
        sleep(Duration::from_nanos(recovery_ns + plan.window_ns));
    }
    read_lasting_rows(progress)?;
    outputs::require_whole_files(progress)?;
    progress.is_over.store(true, Ordering::SeqCst);
    let log_endings = run.without_folder(&progress.log_endings(&[]));
    {
        let observation = &mut run.recorded.lock().application;
        observation.watched_until_ns = run.now_ns();
        observation.has_ended_early = plan.may_end_early;
        observation.quiet_for_ns = Some(plan.quiet_ns + plan.window_ns);
        observation.log_endings = log_endings;
    }
    settle::check_nodes(progress);
    Ok(())
}

/// Reads all outputs. A job may just be writing a file, so one counts as torn only if it stays so.
fn read_lasting_rows(progress: &Progress) -> Result<()> {
    let run = progress.run;
    let read_torn = || -> Result<Vec<Row>> {
        outputs::read_all(progress)?;
        let logs = &run.recorded.lock().application.outputs;
        let rows = logs.iter().flat_map(|log| &log.rows);
        Ok(rows.filter(|row| row.contains_key(TORN)).cloned().collect())
    };
    let wait = Duration::from_nanos(run.plan.drain_ns.max(progress.plan.window_ns));
    let mut torn = read_torn()?;
    for share in PAUSES_FOR_TORN_FILES {
        if torn.is_empty() {
            break;
        }
        sleep(wait.mul_f64(share));
        let now = read_torn()?;
        torn.retain(|row| now.contains(row));
    }
    for log in &mut run.recorded.lock().application.outputs {
        log.rows.retain(|row| !row.contains_key(TORN) || torn.contains(row));
    }
    Ok(())
}

/// Waits for the drain time, in which a slow job beside a fast one can show, and until each output has its
/// ticks or has had none for that time.
fn await_ticks(progress: &Progress) {
    let Progress { run, application, .. } = progress;
    sleep(Duration::from_nanos(run.plan.drain_ns));
    let is_done = |(output, log): (&Output, &OutputLog)| {
        let last_ns = log.changes.last().map_or(0, |change| change.at_ns);
        output.must_be_empty()
            || log.changes.iter().filter(|change| change.at_ns > 0).count() >= TICKS
            || run.now_ns() - last_ns > run.plan.drain_ns
    };
    while !application.outputs.iter().zip(&run.recorded.lock().application.outputs).all(is_done) {
        sleep(PAUSE);
    }
}
