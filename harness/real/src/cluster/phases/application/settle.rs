//! Decides when a run of an application has waited long enough.
//!
//! A redelivery may come minutes after a crash, and bring a missing row or a duplicate. So a run
//! ends only when nothing has happened for a while:
//!
//! | state | wait |
//! |---|---|
//! | the outputs have all rows of the reference run, and the servers hold nothing unusual | the quiet time |
//! | the same with other values, after an input was resent | the quiet time, if the plan allows that |
//! | a row is missing, or a server holds something unusual | the drain time |
//! | after a short drain time, a row would count as lost, or a node keeps failing | the default drain time |
//! | after the default drain time, work would count as stuck | over an hour |
//! | after an outage of minutes, a row would count as lost, or work as stuck | over an hour |
//! | something keeps changing | several drain times, and then the run shows nothing |

use super::ask::{SENDER, ask_patiently};
use super::outputs;
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::cluster::node::setup::await_ready;
use crate::cluster::node::{FAILURES_MAX, Node};
use crate::cluster::phases::operator;
use crate::cluster::run::Run;
use crate::cluster::threads::sleep_until;
use crate::error::{Error, Result};
use aftermath_core::application::{Observation, Output, OutputLog};
use aftermath_core::hosts::{Exit, HostEnd, HostFault, HostPlace};
use aftermath_core::servers::Holdings;
use aftermath_core::workload::LongOutage;
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A reference run takes its inputs for done when each output has changed, and then none has for
/// this long.
const WORK_PAUSE: Duration = Duration::from_secs(15);

/// A node that has run for this long since its last failure does not fail at every start.
const HAS_STARTED_AFTER: Duration = Duration::from_secs(2);

/// A lease may last this long, and so may the backoff of a program whose calls have failed for minutes.
const LONG_BACKOFF: Duration = Duration::from_secs(65 * 60);

/// A run waits for at most so many drain times, and a reference run for so many quiet times.
const WAITS_MAX: u32 = 4;

/// Lets a reference run work off its inputs, so that the rows of the probe can be told from the rest.
pub fn await_work(progress: &Progress) {
    let quiet = Duration::from_nanos(progress.plan.quiet_ns);
    let has_changed = |(log, output): (&OutputLog, &Output)| {
        output.must_be_empty() || log.changes.iter().any(|change| change.at_ns > 0)
    };
    let outputs = &progress.application.outputs;
    let limit = Instant::now() + quiet * WAITS_MAX;
    let short = quiet.min(WORK_PAUSE);
    while await_quiet(progress, short, limit) && progress.quiet_for() < quiet {
        if progress.run.recorded.lock().application.outputs.iter().zip(outputs).all(has_changed) {
            return;
        }
        sleep(short);
    }
}

/// Waits until nothing has happened for a time. Returns `false` if the limit comes first.
fn await_quiet(progress: &Progress, time: Duration, limit: Instant) -> bool {
    while let Some(left) = time.checked_sub(progress.quiet_for()).filter(|left| !left.is_zero()) {
        if Instant::now() >= limit {
            return false;
        }
        sleep(left);
    }
    true
}

/// Waits for the last rows, and completes the result.
pub fn settle(progress: &Progress) -> Result<()> {
    let run = progress.run;
    sleep_until(run.instant(progress.plan.min_length_ns));
    let drain_ns =
        if progress.plan.is_reference { progress.plan.quiet_ns } else { run.plan.drain_ns };
    let is_settled = await_rows(progress, Duration::from_nanos(drain_ns))?;
    let mut quiet_for = progress.quiet_for();
    let has_ended_early = run.recorded.lock().application.has_ended_early;
    if let Some(wait) = confirming_wait(progress).filter(|_| is_settled && !has_ended_early) {
        quiet_for = confirm(progress, wait)?;
    }
    progress.is_over.store(true, Ordering::SeqCst);
    outputs::require_whole_files(progress)?;
    let quiet_for_ns = is_settled.then_some(quiet_for.as_nanos() as u64);
    let log_endings = progress.log_endings(&[]);
    check_nodes(progress);
    let observation = &mut run.recorded.lock().application;
    observation.quiet_for_ns = quiet_for_ns;
    observation.log_endings = run.without_folder(&log_endings);
    Ok(())
}

/// The longer wait of a run that would accuse a program which may only be slow. Work that a server still
/// holds accuses nobody, so a short drain time is extended for it only after a long fault.
fn confirming_wait(progress: &Progress) -> Option<Duration> {
    let Progress { run, plan, .. } = progress;
    if !run.spec.deterministic || plan.is_reference {
        return None;
    }
    let ample = Duration::from_nanos(LongOutage::AMPLE_NS);
    let has_work =
        !run.recorded.lock().application.holdings.beyond(&plan.normal_holdings).is_empty();
    let lacks_rows = !has_met_goals(progress);
    let wait = if run.nodes.iter().any(is_failing) {
        ample
    } else if has_work && run.plan.drain_ns >= LongOutage::AMPLE_NS && !has_given_up(progress) {
        LONG_BACKOFF
    } else if run.plan.faults.iter().any(HostFault::is_long) && (has_work || lacks_rows) {
        if had_outage(run) && !has_given_up(progress) { LONG_BACKOFF } else { ample }
    } else if lacks_rows && !has_work {
        ample
    } else {
        return None;
    };
    (wait > Duration::from_nanos(run.plan.drain_ns)).then_some(wait)
}

/// Whether the program lists work that it will not try again, and no output lacks more rows than that.
fn has_given_up(progress: &Progress) -> bool {
    let logs = &progress.run.recorded.lock().application.outputs;
    let outputs = progress.application.outputs.iter().zip(logs);
    let listed: usize =
        outputs.filter(|(it, _)| it.lists_given_up).map(|(_, log)| log.rows.len()).sum();
    let mut goals = logs.iter().zip(&progress.plan.goals);
    listed > 0
        && goals
            .all(|(log, goal)| goal.iter().all(|goal| goal.rows.len() <= log.rows.len() + listed))
}

/// Whether a server or a third party was away for long.
fn had_outage(run: &Run) -> bool {
    run.plan.faults.iter().filter(|fault| fault.is_long()).any(|fault| {
        let is_at_server =
            matches!(&fault.place, HostPlace::Host(node) if run.spec.server_at(node).is_some());
        is_at_server || fault.settings.effect().fails_request()
    })
}

/// Whether a node has failed since the faults healed, and has not shown since that it can run.
fn is_failing(node: &Node) -> bool {
    let has_lasted = node.running().is_some_and(|it| it.life.from.elapsed() >= HAS_STARTED_AFTER);
    node.failures_in_a_row() > 0 && !has_lasted
}

/// Waits for longer, and returns for how long all was quiet in the end. Unless a
/// row comes, the earlier rows stay the result: the wait may have let some of them expire. Work that
/// has vanished meanwhile is no longer held.
fn confirm(progress: &Progress, wait: Duration) -> Result<Duration> {
    let run = progress.run;
    let earlier = run.recorded.lock().application.clone();
    let begun = progress.last_activity();
    let is_settled = await_rows(progress, wait)?;
    let changes = |logs: &[OutputLog]| logs.iter().map(|log| log.changes.len()).sum::<usize>();
    let has_new_rows =
        changes(&run.recorded.lock().application.outputs) > changes(&earlier.outputs);
    if !has_new_rows && !has_met_goals(progress) {
        let observation = &mut run.recorded.lock().application;
        let has_ended_early = observation.has_ended_early;
        let is_held = !observation.holdings.beyond(&progress.plan.normal_holdings).is_empty();
        let mut holdings = earlier.holdings;
        if !is_held && !holdings.beyond(&progress.plan.normal_holdings).is_empty() {
            holdings = observation.holdings.clone();
        }
        *observation = Observation { has_ended_early, holdings, ..earlier };
        return Ok(begun.elapsed());
    }
    if has_new_rows {
        run.note("rows came later than `drain_within`, and the run waited for them".to_string());
    }
    if !is_settled {
        run.doubt("the outputs kept changing after those late rows".to_string());
    }
    Ok(progress.quiet_for())
}

/// Returns whether all became quiet before the limit.
fn await_rows(progress: &Progress, drain: Duration) -> Result<bool> {
    let run = progress.run;
    let quiet = Duration::from_nanos(progress.plan.quiet_ns);
    let limit = Instant::now() + drain * WAITS_MAX;
    let mut work = None;
    loop {
        let is_in_time = await_quiet(progress, quiet, limit) && Instant::now() < limit;
        let holdings = ask_servers(progress)?;
        outputs::read_all(progress)?;
        let normal = &progress.plan.normal_holdings;
        // Work that has moved since the last look may yet show in the outputs.
        let left = holdings.as_ref().map(|holdings| holdings.beyond(normal)).ok();
        if work.replace(left.clone()).is_some_and(|earlier| earlier != left) {
            progress.note_activity();
        }
        let is_usual = holdings.as_ref().is_ok_and(|holdings| !holdings.is_unusual(normal));
        let is_complete = has_met_goals(progress);
        let is_done = is_usual
            && (is_complete || may_differ_by_resend(progress))
            && !run.nodes.iter().any(is_failing);
        let needed = if is_done { quiet } else { drain };
        let quiet_for = progress.quiet_for();
        if quiet_for >= needed || !is_in_time {
            run.recorded.lock().application.has_ended_early = is_done && !is_complete;
            match holdings {
                Ok(holdings) => run.recorded.lock().application.holdings = holdings,
                Err(why) => run.doubt(why),
            }
            return Ok(quiet_for >= needed);
        }
        sleep(quiet.max(quiet_for / 2).min(needed - quiet_for));
    }
}

pub fn has_met_goals(progress: &Progress) -> bool {
    let recorded = progress.run.recorded.lock();
    let mut outputs = recorded.application.outputs.iter().zip(&progress.plan.goals);
    outputs.all(|(log, goal)| {
        // A file that is not whole may still be being written.
        log.error.is_none()
            && outputs::torn_file(log).is_none()
            && goal.iter().all(|goal| goal.is_met(&log.rows))
    })
}

/// An input that takes effect twice changes totals and adds rows, and leaves none out.
fn may_differ_by_resend(progress: &Progress) -> bool {
    let observation = &progress.run.recorded.lock().application;
    let mut outputs = observation.outputs.iter().zip(&progress.plan.goals);
    progress.plan.may_end_early
        && observation.sent.iter().any(|sent| sent.attempts() > 1)
        && outputs.all(|(log, goal)| {
            log.error.is_none() && goal.iter().all(|goal| log.rows.len() >= goal.rows.len())
        })
}

fn ask_servers(progress: &Progress) -> Result<Result<Holdings, String>> {
    let holdings = ask_patiently(progress.run, SENDER, Request::Holdings)?;
    let holdings = holdings.map_err(|why| format!("cannot ask for the work that is left at {why}"));
    match holdings {
        Err(why) if progress.plan.is_reference => {
            // A missing file or table is explained better as an error of its output.
            outputs::read_all(progress)?;
            Err(Error::Setup(format!("{why}{}", progress.log_endings(&[]))))
        }
        holdings => Ok(holdings),
    }
}

/// Records the nodes that are not back at work. In virtual time no machine is too slow, so a node
/// that has kept failing for ample time has failed to recover, unless the faults call for an operator.
pub fn check_nodes(progress: &Progress) {
    let run = progress.run;
    let (failing, others): (Vec<_>, Vec<_>) =
        run.nodes.iter().partition(|node| keeps_failing(node));
    let mut not_ready = await_ready(others, Instant::now() + run.ready_within());
    let excuse = operator::why_needed(run);
    let had_ample_time =
        progress.healed_for(run.instant(0)) >= Duration::from_nanos(LongOutage::AMPLE_NS);
    for node in failing {
        let host = node.name().to_string();
        if run.spec.deterministic && had_ample_time && excuse.is_none() {
            let why = format!(
                "it failed {} times in a row after the faults had healed; {}",
                node.failures_in_a_row(),
                run.without_folder(&node.host.log_ending())
            );
            run.recorded.lock().ended.push(HostEnd {
                at: run.now_ns(),
                host,
                exit: Exit::Error,
                why,
            });
        } else {
            not_ready.push(host);
        }
    }
    let mut recorded = run.recorded.lock();
    recorded.not_ready = not_ready;
    recorded.long_outage = excuse.map(LongOutage::Excused);
}

/// Whether a node has failed often, and its latest start has not lasted either.
fn keeps_failing(node: &Node) -> bool {
    if node.failures_in_a_row() < FAILURES_MAX {
        return false;
    }
    let Some(instance) = node.running() else { return true };
    sleep(WORK_PAUSE);
    instance.end().is_some()
}
