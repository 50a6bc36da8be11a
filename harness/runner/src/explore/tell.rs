//! Runs again, with all messages, the runs that a report shows in pictures.

use super::campaign::Block;
use super::threads::at_once;
use crate::judge::record::RunId;
use aftermath_record::record::RunIdentity;
use aftermath_record::story::ToldRun;
use aftermath_record::summary::Report;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Adds the runs to a report that its pictures show, as far as they are of these blocks.
pub fn tell(report: &mut Report, blocks: &[Block], jobs: usize) {
    report.stories = stories(&report.wanted(), blocks, jobs);
}

/// Repeats those of the runs that belong to these blocks, and returns their timelines in order.
pub fn stories(wanted: &[RunIdentity], blocks: &[Block], jobs: usize) -> Vec<ToldRun> {
    let next = AtomicUsize::new(0);
    let told = Mutex::new(Vec::new());
    at_once(jobs, &|| {
        while let Some(run) = wanted.get(next.fetch_add(1, Ordering::Relaxed)) {
            let name = run.case_name();
            let Some(block) = blocks.iter().find(|block| block.name() == name) else { continue };
            let story = block.tell(RunId { seed: run.seed, stratum: run.stratum });
            let run = run.clone();
            told.lock().expect("no run panicked").push(ToldRun { run, story });
        }
    });
    let mut told = told.into_inner().expect("no run panicked");
    told.sort_by(|a, b| a.run.cmp(&b.run));
    told
}
