//! Runs again, with all messages, the runs that a report shows in pictures.

use super::campaign::{Block, threads};
use aftermath_judge::admission::take_turn;
use aftermath_judge::record::RunId;
use aftermath_judge::threads::at_once;
use aftermath_record::record::RunIdentity;
use aftermath_record::summary::{Report, Row};
use aftermath_record::timeline::TracedRun;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Adds the runs to a report that its pictures show, as far as they are of these blocks and can be
/// repeated. [`add_recorded`] adds those of real runs.
pub fn add_timelines(report: &mut Report, blocks: &[Block], jobs: usize) {
    report.timelines = timelines_of(&report.wanted(), &report.rows, blocks, jobs);
}

/// Adds the timelines that a report shows from those that came with their runs.
pub fn add_recorded(report: &mut Report, recorded: &[TracedRun]) {
    let wanted = report.wanted();
    report.timelines.extend(recorded.iter().filter(|told| wanted.contains(&told.run)).cloned());
    report.timelines.sort_by(|a, b| a.run.cmp(&b.run));
}

/// Repeats those of the runs that belong to these blocks, and returns their timelines in order.
/// Real runs would differ the second time, and workloads have no timelines, so both are left out.
pub fn timelines(wanted: &[RunIdentity], blocks: &[Block], jobs: usize) -> Vec<TracedRun> {
    timelines_of(wanted, &[], blocks, jobs)
}

/// The same, with the rows of the runs, which know where their stepped faults were placed.
fn timelines_of(
    wanted: &[RunIdentity],
    rows: &[Row],
    blocks: &[Block],
    jobs: usize,
) -> Vec<TracedRun> {
    let next = AtomicUsize::new(0);
    let jobs = threads(blocks, jobs);
    let told = Mutex::new(Vec::new());
    at_once(jobs, &|| {
        while let Some(run) = wanted.get(next.fetch_add(1, Ordering::Relaxed)) {
            let name = run.case_name();
            let Some(block) = blocks.iter().find(|block| block.name() == name) else { continue };
            if !block.case.capabilities().deterministic {
                continue;
            }
            let id = RunId { seed: run.seed, stratum: run.stratum };
            let step = rows.iter().find_map(|row| row.step_of(run));
            let Some(timeline) = take_turn(jobs, || block.timeline_of_step(id, step)) else {
                continue;
            };
            let run = run.clone();
            told.lock().expect("no run panicked").push(TracedRun { run, timeline });
        }
    });
    let mut told = told.into_inner().expect("no run panicked");
    told.sort_by(|a, b| a.run.cmp(&b.run));
    told
}
