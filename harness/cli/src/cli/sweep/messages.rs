//! What a sweep of real programs says on stderr about its own course.

use super::watch::SweepWatch;
use crate::cli::args::SweepArgs;
use crate::cli::selection::jobs;
use aftermath_core::dependencies::{self, DependencyDoubt};
use aftermath_core::oversight;
use aftermath_judge::record::quote;
use aftermath_record::words::{clean, plural};
use aftermath_runner::sweep::programs::{Resumption, SurveyedCase, SweepPhase, UnmatchedOption};
use indicatif::HumanDuration;
use std::time::Duration;

/// A run with a fault takes about this much longer than one without. It has a restart, and may need
/// a longer wait and further reference runs.
const TRIAL_COST: f64 = 1.5;

/// Says how many runs are planned, and estimates their time from the runs so far.
pub fn announce_plan(args: &SweepArgs, cases: &[SurveyedCase], reused: usize, watch: &SweepWatch) {
    let runs = cases.iter().map(|case| case.single_runs).sum::<usize>().saturating_sub(reused);
    if runs == 0 {
        return;
    }
    let run_time = watch.bar.elapsed().mul_f64(TRIAL_COST / oversight::ended_runs().max(1) as f64);
    let time = run_time * runs.div_ceil(jobs(args.jobs)) as u32;
    let time = HumanDuration(time.max(Duration::from_secs(1)));
    let more = match (cases.iter().any(SurveyedCase::has_unsurveyed_timers), args.second) {
        (false, false) => "",
        (false, true) => "; those of --second will follow",
        (true, false) => "; those at timers will follow",
        (true, true) => "; those at timers and of --second will follow",
    };
    watch.say(&format!(
        "making {} with a fault, in about {time}{more}\n",
        plural(runs as u64, "run")
    ));
}

/// Says where a sweep was cut short, after `done` runs with faults.
pub fn how_far(phase: SweepPhase, cases: &[SurveyedCase], done: usize) -> String {
    let first_pass: usize = cases.iter().map(|case| case.first_pass_runs).sum();
    if phase == SweepPhase::FirstPass {
        return format!(
            "in the first pass, after {done} of its {}",
            plural(first_pass as u64, "run")
        );
    }
    if phase == SweepPhase::FirstPair {
        return "before the last run of the first pass".to_string();
    }
    // A failed audit withdraws runs.
    let further = done.saturating_sub(first_pass);
    format!("after the first pass and {}", plural(further as u64, "further run"))
}

/// Says that a value of an option selects no run in any case.
pub fn selects_nothing(args: &SweepArgs, option: &UnmatchedOption) -> String {
    match option {
        UnmatchedOption::Step(text) => {
            let nodes = if args.roles.is_empty() { "" } else { " of the chosen nodes" };
            format!(
                "--step {} selects no run: no step{nodes} has such a name, or the chosen faults apply \
                 to none; `--limit 1 --all` in place of --step shows the steps",
                quote(&clean(text))
            )
        }
        UnmatchedOption::Role(name) => format!(
            "--role {} selects no run: it has none of the chosen steps, or the chosen faults apply \
             to none; omit it, or change --step or --faults",
            quote(&clean(name))
        ),
    }
}

/// Says why a case has no trial.
pub fn no_steps(args: &SweepArgs, case: &str) -> String {
    let why = if !args.steps.is_empty() && !args.roles.is_empty() {
        "no step of the chosen nodes has such a name, or the chosen faults apply to none; give \
         --role once for each role to sweep, and `--limit 1 --all` in place of --step shows the steps"
    } else if !args.steps.is_empty() {
        "no step has such a name, or the chosen faults apply to none; `--limit 1 --all` in place of \
         --step shows the steps"
    } else if !args.roles.is_empty() || !args.faults.is_empty() {
        "the chosen faults apply to no step of the chosen nodes; change --faults or --role"
    } else {
        "no node sends to another host or changes a file during the load; raise `workload.length`"
    };
    format!("nothing ran in case {}: {why}\n", quote(case))
}

/// Says what becomes of the previous sweep's runs, and returns how many are reused.
pub fn announce_resumption(resumption: &Resumption, watch: &SweepWatch) -> usize {
    let changed = match resumption {
        Resumption::Fresh => return 0,
        Resumption::Resumed(runs) => {
            watch.say(&format!("resuming after {}\n", plural(*runs as u64, "finished run")));
            return *runs;
        }
        Resumption::OtherSettings => "an option, the scenario or the environment".to_string(),
        Resumption::ChangedFile(path) if path.is_dir() => {
            format!("the list of files in {}", path.display())
        }
        Resumption::ChangedFile(path) => path.display().to_string(),
    };
    watch.say(&format!("starting anew, because {changed} has changed since the last sweep\n"));
    0
}

/// Says how a sweep that was cut short goes on, as a clause.
pub fn how_to_resume() -> String {
    let why = match dependencies::of_command().as_ref().map(|used| &used.doubt) {
        Some(None) => return "run the same command to resume".to_string(),
        Some(Some(DependencyDoubt::Changed(used))) => {
            format!("{} has changed", used.path.display())
        }
        Some(Some(DependencyDoubt::Unlisted)) => {
            "a run could not list all of its files".to_string()
        }
        None => "its runs charge CPU time".to_string(),
    };
    format!("it cannot be resumed from here, because {why}")
}
