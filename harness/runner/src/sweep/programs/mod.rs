//! The sweep of real programs in virtual time: a fault at every step of an application or a cluster.
//!
//! A first run without faults lists the points of all nodes. Each further run repeats it from the
//! start, with one fault at one point. A second fault is planned in the same way, from the points of
//! the run with the first.
//!
//! | question | file |
//! |---|---|
//! | Which kinds of fault are tried, and on which nodes? | `settings`, with `fault` |
//! | At which points can a kind of fault come? | `survey` |
//! | Which few points of a step stand for all of them? | `choice` |
//! | Which faults would leave the same state? | `twins` |
//! | What is the plan, from those four? | `plan` |
//! | Where does a second fault come? | `recovery` |
//! | What is left out? | `not_tried` |
//! | Which planned runs does this command make? | `share` |
//! | How is one run made? | `case` |
//!
//! What only an application has comes from [`aftermath_application::targets`]: the inputs that can
//! race, and the steps that come after the inputs.

mod case;
mod choice;
mod fault;
mod not_tried;
mod plan;
mod recovery;
mod settings;
mod share;
mod survey;
#[cfg(test)]
mod tests;
mod twins;

use crate::explore::real_runs::RealRuns;
use aftermath_judge::threads::{in_order, part};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Scenario, ServiceCase};
use case::CaseSweep;
use fault::SweptFault;
use plan::CaseSweepPlan;
use settings::CaseSweepSettings;
pub use settings::ProgramSweepOptions;
use share::{PlannedRun, pair_runs, single_runs};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

/// The sweep of the selected cases of a scenario.
pub struct ProgramSweep<'a> {
    cases: Vec<CaseSweep<'a>>,
    options: ProgramSweepOptions,
    folders: RealRuns,
}

/// A case whose first run has been made.
pub struct SurveyedCase {
    index: usize,
    first_run: Record,
    plan: CaseSweepPlan,
    /// The number of runs with one fault that this command will make.
    pub single_runs: usize,
    /// About how many runs it took to make the plan, reference runs included.
    pub runs_made: u32,
}

/// How the runs of a sweep are made, and who is told about them.
pub struct SweepControl<'a> {
    /// The number of runs that proceed at once.
    pub jobs: usize,
    /// Set if the user has interrupted.
    pub stop: &'a AtomicBool,
    /// Called after each run with a fault.
    pub on_run: &'a (dyn Fn() + Sync),
    /// Called with the number of runs with two faults, once that is known.
    pub on_pairs: &'a dyn Fn(usize),
}

/// The runs of one case.
#[derive(Default)]
pub struct SweptCase {
    /// The run without faults comes first.
    pub runs: Vec<SweptProgramRun>,
    /// The number of runs with two faults.
    pub pairs: usize,
    /// Whether its run without faults has held, and has no step to try.
    pub lacks_steps: bool,
    /// Whether all runs that this command has planned were made.
    pub is_complete: bool,
}

/// One run of a sweep.
pub struct SweptProgramRun {
    pub record: Record,
    /// For a run with faults that has not held: a scenario that repeats it.
    pub scenario: Option<String>,
}

impl<'a> ProgramSweep<'a> {
    /// Checks that the cases can be run. The files of their runs go below `out`.
    ///
    /// # Errors
    /// If the options do not fit a case, or it cannot be run on this machine.
    pub fn new(
        scenario: &'a Scenario,
        cases: impl IntoIterator<Item = &'a ServiceCase>,
        seed: u64,
        options: ProgramSweepOptions,
        out: &Path,
    ) -> Result<Self, String> {
        let mut sweeps = Vec::new();
        for case in cases {
            let Some(spec) = case.config.cluster() else { continue };
            sweeps.push(CaseSweep::new(
                scenario,
                case,
                seed,
                CaseSweepSettings::of(&options, spec)?,
            )?);
        }
        Ok(ProgramSweep { cases: sweeps, options, folders: RealRuns::in_folder(out) })
    }

    pub fn case_count(&self) -> usize {
        self.cases.len()
    }

    pub fn case_name(&self, index: usize) -> &str {
        self.cases[index].case_name()
    }

    /// The files of the runs so far.
    pub fn folders(&self) -> &RealRuns {
        &self.folders
    }

    /// Makes the first run of a case, and plans its faults.
    pub fn survey(&self, index: usize) -> SurveyedCase {
        let (first_run, plan) = self.cases[index].survey(&self.folders);
        let single_runs = single_runs(&plan, &self.options).len();
        SurveyedCase { index, first_run, single_runs, runs_made: plan.runs_made, plan }
    }

    /// Makes the runs of a case with one fault, and then those with two. The scenarios that repeat
    /// them are for files in the folder `scenarios`.
    pub fn run(
        &self,
        surveyed: SurveyedCase,
        control: &SweepControl,
        scenarios: &Path,
    ) -> SweptCase {
        let SurveyedCase { index, first_run, plan, .. } = surveyed;
        let case = &self.cases[index];
        let lacks_steps = plan.trials.is_empty() && first_run.status == Status::Held;
        let mut swept = SweptCase { lacks_steps, ..SweptCase::default() };
        swept.runs.push(SweptProgramRun { record: first_run, scenario: None });

        // Returns the second faults for each run that was made.
        let mut make = |planned: &[PlannedRun]| -> Vec<Vec<SweptFault>> {
            let (stop, on_run) = (control.stop, control.on_run);
            let run = |place: usize| {
                let PlannedRun { faults, stratum } = &planned[place];
                let is_over = stop.load(Ordering::Relaxed) || self.folders.cannot_write();
                let run =
                    (!is_over).then(|| case.try_faults(&plan, faults, *stratum, &self.folders));
                on_run();
                // Ctrl-C also ends the processes of a run, which then shows nothing about the system.
                run.filter(|_| !stop.load(Ordering::Relaxed))
            };
            let results = in_order(planned.len(), control.jobs, run, Option::is_none);
            let mut seconds = Vec::new();
            for (planned, run) in planned.iter().zip(results.into_iter().flatten()) {
                let has_held = run.record.status == Status::Held;
                let scenario = (!has_held).then(|| case.to_toml(&planned.faults, scenarios));
                swept.runs.push(SweptProgramRun { record: run.record, scenario });
                seconds.push(run.seconds);
            }
            seconds
        };
        let singles = single_runs(&plan, &self.options);
        let seconds = make(&singles);
        let most = part(self.options.pairs, index, self.cases.len());
        let pairs = pair_runs(&plan, |it| case.is_first_of_pairs(it), &singles, &seconds, most);
        (control.on_pairs)(pairs.len());
        let made = make(&pairs).len();
        let is_complete = seconds.len() == singles.len() && made == pairs.len();
        SweptCase { pairs: made, is_complete, ..swept }
    }
}
