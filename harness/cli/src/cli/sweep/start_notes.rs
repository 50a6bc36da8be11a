//! Says how many runs of a sweep have skipped the start, and how to make a JVM restart faster.

use super::watch::SweepWatch;
use crate::cli::args::{SweepArgs, When};
use crate::cli::cpu_time;
use aftermath_judge::record::quote;
use aftermath_record::words::clean;
use aftermath_runner::sweep::programs::{ProgramSweep, StartSummary};
use std::time::Duration;

/// A JVM gets advice if its restarts have taken at least this share of the CPU time of the sweep.
const JVM_SHARE_MIN: f64 = 1.0 / 3.0;

pub fn print(args: &SweepArgs, sweep: &ProgramSweep, watch: &SweepWatch) {
    let summaries = Vec::from_iter((0..sweep.case_count()).map(|it| sweep.start_summary(it)));
    let was_asked = matches!(args.skip_start, When::Always);
    for (index, summary) in summaries.iter().enumerate() {
        let case = match summaries.len() {
            1 => String::new(),
            _ => format!("case {}: ", quote(sweep.case_name(index))),
        };
        for note in notes(summary, was_asked) {
            watch.say(&format!("{case}{}\n", clean(&note)));
        }
    }
    if let Some(advice) = cpu_time::used().and_then(|used| jvm_advice(&summaries, used)) {
        watch.say(&format!("{advice}\n"));
    }
}

fn notes(summary: &StartSummary, was_asked: bool) -> Vec<String> {
    let StartSummary { skipped, confirmed, obstacle, has_differed, cost, .. } = summary;
    if *has_differed {
        return vec![
            "a run that skipped the start differed from the whole run, so only whole runs count; \
             the programs do not repeat exactly, or aftermath has a bug"
                .to_string(),
        ];
    }
    let mut notes = Vec::new();
    if *skipped > 0 {
        let runs = if *skipped == 1 { "run" } else { "runs" };
        notes.push(format!("{skipped} {runs} skipped the start; whole runs confirmed {confirmed}"));
    }
    // Without a recording, it is not known whether skipping would have paid.
    if let Some(why) = obstacle
        && (was_asked || cost.is_some())
    {
        let subject = if *skipped > 0 { "some runs" } else { "the runs" };
        notes.push(format!("{subject} could not skip the start: {why}"));
    }
    notes
}

fn jvm_advice(summaries: &[StartSummary], used: Duration) -> Option<String> {
    let mut restarts_ns = 0;
    let mut nodes = Vec::new();
    for StartSummary { cost, restarts, .. } in summaries {
        for (node, start_ns) in cost.iter().flat_map(|cost| &cost.of_jvms_ns) {
            let Some(count) = restarts.get(node) else { continue };
            restarts_ns += count * start_ns;
            if !nodes.contains(&node.as_str()) {
                nodes.push(node.as_str());
            }
        }
    }
    let share = Duration::from_nanos(restarts_ns).div_duration_f64(used);
    (share >= JVM_SHARE_MIN).then(|| {
        format!(
            "restarts of the JVM on {} took much of the CPU time; `-XX:TieredStopAtLevel=1` and a \
             class archive (`-XX:SharedArchiveFile`) can halve them, or better",
            nodes.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_jvm_gets_advice_only_if_its_own_restarts_are_costly() {
        let mut summary = StartSummary { cost: Some(Default::default()), ..Default::default() };
        summary.cost.as_mut().unwrap().of_jvms_ns.insert("api1".into(), 10_000_000_000);
        summary.restarts.extend([("api1".to_string(), 4), ("worker1".to_string(), 100)]);
        let advice =
            |used_s| jvm_advice(std::slice::from_ref(&summary), Duration::from_secs(used_s));
        assert!(advice(100).unwrap().contains("the JVM on api1 took"));
        assert_eq!(advice(200), None);
    }
}
