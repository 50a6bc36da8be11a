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
//! | Which of them get the faults that last for minutes? | `long` |
//! | Which faults would leave the same state? | `twins` at files, and `silent` at reads |
//! | What is the plan, from those four? | `plan` |
//! | Where does a second fault come? | `recovery` |
//! | What is left out? | `not_tried` |
//! | Which options select nothing? | `unmatched` |
//! | Which planned runs does this command make? | `share` |
//! | Which come first? | `order`, with `impact` |
//! | How is the place of a fault named? | `place` |
//! | Which faults of a scenario make up a trial? | `injection` |
//! | How is one run made? | `case` |
//! | Which runs skip the start of the programs? | `start` |
//! | Which runs get source lines? | `source` |
//! | When is a run of an earlier command reused? | `journal` |
//!
//! What only an application has comes from [`aftermath_application::targets`]: the inputs that can
//! race, and the steps that come after the inputs.

mod case;
mod choice;
mod fault;
mod impact;
mod injection;
mod journal;
mod long;
mod not_tried;
mod order;
mod place;
mod plan;
mod recovery;
mod settings;
mod share;
mod silent;
mod source;
mod start;
mod survey;
#[cfg(test)]
mod tests;
mod twins;
mod unmatched;

use crate::explore::interrupt::INTERRUPTED;
use crate::explore::real_runs::RealRuns;
use aftermath_core::dependencies::{self, Dependencies};
use aftermath_core::finding::{Access, FileUse};
use aftermath_core::hash::TraceHash;
use aftermath_judge::record::demand_of;
use aftermath_judge::threads::{in_order, part};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::{Scenario, ServiceCase};
use case::{CaseSurvey, CaseSweep};
pub use fault::is_swept_fault;
use fault::{SweptFault, SweptFaultKind};
pub use journal::Resumption;
use journal::{EarlierSweep, FinishedRun, SweepJournal};
use plan::CaseSweepPlan;
use settings::CaseSweepSettings;
pub use settings::ProgramSweepOptions;
use share::{PlannedRun, SingleRuns, pair_runs, single_runs};
pub use start::{SkipStart, StartSummary};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::Ordering;
pub use unmatched::UnmatchedOption;

/// The sweep of the selected cases of a scenario.
pub struct ProgramSweep<'a> {
    cases: Vec<CaseSweep<'a>>,
    options: ProgramSweepOptions,
    folders: RealRuns,
    /// The folder of the scenarios that repeat single runs.
    pub points_folder: PathBuf,
    scenario: &'a Scenario,
    out: &'a Path,
    /// The previous sweep in that folder. [`ProgramSweep::resume`] drops it unless it is reused.
    earlier: EarlierSweep,
    /// One run of each of its findings. These faults are tried first.
    earlier_findings: Vec<Record>,
    journal: Option<Mutex<SweepJournal>>,
}

/// A case whose first run has been made.
pub struct SurveyedCase {
    survey: CaseSurvey,
    /// The second faults for each run that has been made, by its stratum.
    seconds: BTreeMap<u32, Vec<SweptFault>>,
    /// The number of runs with one fault that this command will make, without those at timers.
    pub single_runs: usize,
    /// How many of those are in the first pass.
    pub first_pass_runs: usize,
}

impl SurveyedCase {
    /// Whether its run without faults has held, and has no step to try.
    pub fn lacks_steps(&self) -> bool {
        self.survey.lacks_steps()
    }

    /// Whether a file of the programs was edited during the sweep.
    pub fn is_stale(&self) -> bool {
        self.survey.plan.table.edited_file.is_some()
    }

    /// Whether runs at timers have yet to be planned.
    pub fn has_unsurveyed_timers(&self) -> bool {
        !self.survey.timers.is_empty()
    }
}

/// The parts of a sweep after its first runs, in their order. Each covers all cases.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SweepPhase {
    FirstPass,
    /// The end of the first pass: the likeliest call that fails during a restart.
    FirstPair,
    Timers,
    OtherRuns,
    Pairs,
}

/// Gets the runs of a sweep as they end, and can cut it short.
pub trait SweepObserver: Sync {
    /// A phase with this many runs with faults begins.
    fn begin(&self, phase: SweepPhase, runs: usize);

    /// Takes a run of the case with this index. A first run comes again when its plan has grown.
    fn add(&self, case: usize, run: SweptProgramRun);

    /// Drops the runs with faults that have held in the case with this index. They are made again.
    fn withdraw(&self, case: usize);

    /// Whether no further run may start.
    fn must_stop(&self) -> bool;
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
        out: &'a Path,
    ) -> Result<Self, String> {
        let cases = Vec::from_iter(cases);
        // Listing the files of a run would add to the CPU time that it is charged.
        if cases.iter().filter_map(|case| case.config.cluster()).all(|it| it.computing.is_none()) {
            *dependencies::of_command() = Some(Dependencies::default());
        }
        let earlier = EarlierSweep::read(out);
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
        Ok(ProgramSweep {
            cases: sweeps,
            options,
            folders: RealRuns::in_folder(out),
            points_folder: out.join("points"),
            scenario,
            out,
            earlier_findings: earlier.examples(),
            earlier,
            journal: None,
        })
    }

    pub fn case_count(&self) -> usize {
        self.cases.len()
    }

    pub fn case_name(&self, index: usize) -> &str {
        self.cases[index].case_name()
    }

    /// What the runs of a case have made of its start.
    pub fn start_summary(&self, index: usize) -> StartSummary {
        self.cases[index].start.summary()
    }

    /// The files of the runs so far.
    pub fn folders(&self) -> &RealRuns {
        &self.folders
    }

    /// Makes the first run of each case, and plans its faults. Returns `None` after an interruption.
    pub fn survey(&self) -> Option<Vec<SurveyedCase>> {
        let mut surveyed = Vec::new();
        for (index, case) in self.cases.iter().enumerate() {
            let survey = case.survey(&self.folders);
            if is_interrupted() {
                return None;
            }
            let runs = self.single_runs(index, &survey.plan);
            surveyed.push(SurveyedCase {
                survey,
                seconds: BTreeMap::new(),
                single_runs: runs.first_pass.len() + runs.others.len(),
                first_pass_runs: runs.first_pass.len(),
            });
        }
        Some(surveyed)
    }

    /// A value of an option that selects no run. That is unknown while a plan lacks steps.
    pub fn unmatched_option(&self, cases: &[SurveyedCase]) -> Option<UnmatchedOption> {
        let mut plans = Vec::new();
        for (sweep, case) in self.cases.iter().zip(cases) {
            plans.push((sweep.spec, case.survey.complete_plan()?));
        }
        unmatched::first_unmatched(&self.options, &plans)
    }

    /// Takes over the runs of the previous sweep in the folder, if it was cut short and nothing has
    /// changed. With `even_if_complete`, it need not have been cut short.
    ///
    /// # Errors
    /// If the journal of this sweep cannot be written.
    pub fn resume(
        &mut self,
        cases: &mut [SurveyedCase],
        even_if_complete: bool,
    ) -> io::Result<Resumption> {
        let key = self.key(cases);
        let is_wanted = even_if_complete || !self.earlier.is_complete;
        let resumption = if is_wanted { self.earlier.resumption(key) } else { Resumption::Fresh };
        if !matches!(resumption, Resumption::Resumed(_)) {
            self.earlier = EarlierSweep::default();
        }
        for run in &self.earlier.runs {
            cases[run.case]
                .seconds
                .insert(run.record.run.stratum.unwrap_or(0), run.seconds.clone());
        }
        self.journal = Some(Mutex::new(SweepJournal::start(self.out, key, &self.earlier)?));
        Ok(resumption)
    }

    /// The runs that [`ProgramSweep::resume`] has taken over, as the index of the case and the stratum.
    pub fn reused_runs(&self) -> impl Iterator<Item = (usize, u32)> {
        self.earlier.runs.iter().map(|run| (run.case, run.record.run.stratum.unwrap_or(0)))
    }

    /// A hash of all that the runs depend on apart from files; `None` if that is not known.
    fn key(&self, cases: &[SurveyedCase]) -> Option<u64> {
        let mut hash = TraceHash::default();
        let dependencies = dependencies::of_command();
        let used =
            dependencies.as_ref().filter(|it| it.doubt.is_none() && !it.settings.is_empty())?;
        let build = FileUse { path: std::env::current_exe().ok()?, access: Access::Executed };
        (dependencies::stamp(&build), &used.settings, &self.options).hash(&mut hash);
        (&self.scenario.name, demand_of(self.scenario)).hash(&mut hash);
        for (sweep, case) in self.cases.iter().zip(cases) {
            let scenario = sweep.to_toml(&[], &self.points_folder);
            (sweep.case_name(), scenario, case.survey.trace_hash()).hash(&mut hash);
        }
        Some(hash.finish())
    }

    fn write_journal(&self, write: impl FnOnce(&mut SweepJournal) -> io::Result<()>) {
        if let Some(journal) = &self.journal
            && let Err(error) = write(&mut journal.lock().expect("no run panicked"))
        {
            self.folders.note_unwritten(self.out, &error);
        }
    }

    fn single_runs(&self, index: usize, plan: &CaseSweepPlan) -> SingleRuns {
        let mut runs = single_runs(plan, &self.options);
        let own = self.earlier_findings.iter().filter(|it| it.run.case == self.case_name(index));
        runs.begin_with(&Vec::from_iter(own), plan, &self.options);
        runs
    }

    /// Makes the runs with faults, `jobs` at once. Returns the phase in which it was cut short, if any.
    pub fn run(
        &self,
        cases: &mut [SurveyedCase],
        jobs: usize,
        observer: &dyn SweepObserver,
    ) -> Option<SweepPhase> {
        self.report_plans(cases, observer);
        for FinishedRun { case, record, scenario, .. } in self.earlier.runs.iter().cloned() {
            observer.add(case, SweptProgramRun { record, scenario });
        }
        for (sweep, case) in self.cases.iter().zip(&*cases) {
            sweep.start.expect_runs(case.single_runs.saturating_sub(case.seconds.len()));
        }
        let mut cut_in = self.run_phases(cases, jobs, observer);
        while self.withdraw_runs(cases, observer) && cut_in.is_none() {
            cut_in = self.run_phases(cases, jobs, observer);
        }
        if cut_in.is_none() {
            self.write_journal(SweepJournal::end);
        }
        if let Some(file) = self.edited_file() {
            for case in &mut *cases {
                case.survey.plan.table.edited_file = Some(file.clone());
            }
            self.report_plans(cases, observer);
        }
        cut_in
    }

    /// Adds source lines to the records that stand for findings, which takes further runs. The records
    /// are listed by the index of their case and their stratum.
    pub fn add_source_lines(
        &self,
        cases: &[SurveyedCase],
        records: &mut BTreeMap<(usize, u32), Record>,
    ) {
        for (index, (sweep, case)) in self.cases.iter().zip(cases).enumerate() {
            if is_interrupted() || case.is_stale() {
                return;
            }
            let own = records.range((index, 0)..(index + 1, 0)).map(|(_, record)| record.clone());
            for record in source::annotated(sweep, &case.survey.plan, &Vec::from_iter(own)) {
                self.folders.rewrite_record(&record);
                records.insert((index, record.run.stratum.unwrap_or(0)), record);
            }
        }
    }

    /// The name of a file of the programs that has been edited since a run used it.
    fn edited_file(&self) -> Option<String> {
        let dependencies = dependencies::of_command();
        let path = dependencies.as_ref()?.edited_file(!self.earlier.runs.is_empty())?;
        Some(path.file_name()?.to_string_lossy().into_owned())
    }

    fn run_phases(
        &self,
        cases: &mut [SurveyedCase],
        jobs: usize,
        observer: &dyn SweepObserver,
    ) -> Option<SweepPhase> {
        for phase in [
            SweepPhase::FirstPass,
            SweepPhase::FirstPair,
            SweepPhase::Timers,
            // A case with timers can number this run only now.
            SweepPhase::FirstPair,
            SweepPhase::OtherRuns,
            SweepPhase::Pairs,
        ] {
            let is_whole = match phase {
                SweepPhase::Timers => self.survey_timers(cases, jobs, observer),
                _ => self.make_runs(phase, cases, jobs, observer),
            };
            if !is_whole {
                return Some(phase);
            }
        }
        None
    }

    /// Drops the runs of each case in which a whole run has differed from one that skipped the
    /// start. Returns whether there is such a case.
    fn withdraw_runs(&self, cases: &mut [SurveyedCase], observer: &dyn SweepObserver) -> bool {
        let mut has_any = false;
        for (index, (sweep, case)) in self.cases.iter().zip(cases).enumerate() {
            if sweep.start.must_withdraw() {
                case.seconds.clear();
                observer.withdraw(index);
                sweep.start.note_withdrawal();
                has_any = true;
            }
        }
        has_any
    }

    fn report_plans(&self, cases: &[SurveyedCase], observer: &dyn SweepObserver) {
        for (index, case) in cases.iter().enumerate() {
            let record = self.cases[index].first_record(&case.survey);
            observer.add(index, SweptProgramRun { record, scenario: None });
        }
    }

    /// Returns whether the sweep goes on. It does without the timers whose survey has failed.
    fn survey_timers(
        &self,
        cases: &mut [SurveyedCase],
        jobs: usize,
        observer: &dyn SweepObserver,
    ) -> bool {
        observer.begin(SweepPhase::Timers, 0);
        for (sweep, case) in self.cases.iter().zip(&mut *cases) {
            sweep.survey_timers(&mut case.survey, jobs, || self.must_stop(observer));
        }
        self.report_plans(cases, observer);
        !(cases.iter().any(SurveyedCase::has_unsurveyed_timers) && self.must_stop(observer))
    }

    /// The runs of a phase, each with the index of its case. The cases take turns.
    fn runs_of(&self, phase: SweepPhase, cases: &[SurveyedCase]) -> Vec<(usize, PlannedRun)> {
        let mut all = Vec::new();
        for (index, case) in cases.iter().enumerate() {
            let plan = &case.survey.plan;
            let pairs = || {
                let most = part(self.options.pairs, index, cases.len());
                pair_runs(plan, |it| self.cases[index].is_first_of_pairs(it), &case.seconds, most)
            };
            let runs = match phase {
                SweepPhase::FirstPass => self.single_runs(index, plan).first_pass,
                SweepPhase::Timers => Vec::new(),
                SweepPhase::OtherRuns => self.single_runs(index, plan).others,
                // The strata of pairs depend on the whole plan.
                SweepPhase::FirstPair | SweepPhase::Pairs if case.has_unsurveyed_timers() => {
                    Vec::new()
                }
                SweepPhase::FirstPair => {
                    let is_of_restart =
                        |run: &PlannedRun| run.faults[0].kind == SweptFaultKind::RestartError;
                    Vec::from_iter(pairs().into_iter().find(is_of_restart))
                }
                SweepPhase::Pairs => pairs(),
            };
            let to_do = runs.into_iter().filter(|run| !case.seconds.contains_key(&run.stratum));
            all.extend(to_do.map(|run| (index, run)).enumerate());
        }
        all.sort_by_key(|(turn, _)| *turn);
        all.into_iter().map(|(_, run)| run).collect()
    }

    /// Returns whether all runs of the phase were made.
    fn make_runs(
        &self,
        phase: SweepPhase,
        cases: &mut [SurveyedCase],
        jobs: usize,
        observer: &dyn SweepObserver,
    ) -> bool {
        let runs = self.runs_of(phase, cases);
        observer.begin(phase, runs.len());
        let make = |place: usize| {
            let (index, planned) = &runs[place];
            self.make_run(*index, &cases[*index].survey, planned, observer)
        };
        let results = in_order(runs.len(), jobs, make, |_| false);
        for ((index, planned), seconds) in runs.iter().zip(results) {
            let Some(seconds) = seconds else { return false };
            cases[*index].seconds.insert(planned.stratum, seconds);
        }
        true
    }

    /// Gives one run to the observer, and returns its second faults; `None` if it was not made.
    fn make_run(
        &self,
        index: usize,
        survey: &CaseSurvey,
        planned: &PlannedRun,
        observer: &dyn SweepObserver,
    ) -> Option<Vec<SweptFault>> {
        let case = &self.cases[index];
        let faults = Vec::from_iter(&planned.faults);
        if self.must_stop(observer) {
            return None;
        }
        let run = case.try_faults(&survey.plan, &faults, planned.stratum, &self.folders);
        if case.start.must_withdraw() {
            self.write_journal(SweepJournal::forbid_reuse);
        }
        // An interruption ends the processes of a run, which then shows nothing about the system.
        if is_interrupted() {
            return None;
        }
        let has_held = run.record.status == Status::Held;
        let scenario = (!has_held).then(|| case.to_toml(&faults, &self.points_folder));
        let run = FinishedRun { case: index, record: run.record, scenario, seconds: run.seconds };
        if !case.names_secret(&run.seconds) {
            self.write_journal(|journal| journal.add(&run));
        }
        observer.add(index, SweptProgramRun { record: run.record, scenario: run.scenario });
        Some(run.seconds)
    }

    fn must_stop(&self, observer: &dyn SweepObserver) -> bool {
        is_interrupted() || self.folders.cannot_write() || observer.must_stop()
    }
}

fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::SeqCst)
}
