//! Takes the runs of a sweep of real programs as they end: it writes the scenario that repeats each,
//! prints each new kind of harm at once, and stops the sweep at its limits.

use super::watch::SweepWatch;
use super::{Request, write_scenario};
use crate::cli::cpu_time;
use crate::cli::folder::Folder;
use crate::cli::output::UsageError;
use crate::known_findings::KnownFindings;
use aftermath_judge::record::{demand_of, path_word, quote};
use aftermath_record::record::{Record, Status};
use aftermath_record::words::{clean, step_run};
use aftermath_runner::sweep::programs::{ProgramSweep, SweepObserver, SweepPhase, SweptProgramRun};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard};

pub struct RunCollector<'a> {
    pub request: &'a Request<'a>,
    pub sweep: &'a ProgramSweep<'a>,
    pub watch: &'a SweepWatch,
    pub known: Option<KnownFindings>,
    pub collected: Mutex<CollectedRuns>,
}

#[derive(Default)]
pub struct CollectedRuns {
    /// By the index of the case and the stratum, so the order in which runs end does not show.
    pub records: BTreeMap<(usize, u32), Record>,
    /// The first scenario that could not be written.
    pub error: Option<UsageError>,
    /// The option that has stopped the sweep.
    pub stopped_by: Option<&'static str>,
    /// The harms that have been printed, each with the index of its case.
    announced: BTreeSet<(usize, String)>,
}

impl RunCollector<'_> {
    fn collected(&self) -> MutexGuard<'_, CollectedRuns> {
        self.collected.lock().expect("no run panicked")
    }

    /// Gives a record the command that repeats it. A run without a scenario of its own is repeated
    /// by the sweep.
    fn add_replay(
        &self,
        case: usize,
        record: &mut Record,
        own: Option<&str>,
    ) -> Result<(), UsageError> {
        let Request { scenario, seed, .. } = *self.request;
        let program = scenario.registry.program();
        let demand = demand_of(scenario);
        if let Some(text) = own {
            let directory = &self.sweep.points_folder;
            let _folder = Folder::make(directory)?;
            let stratum = record.run.stratum.unwrap_or(0);
            let path = directory.join(format!("{}-{stratum}.toml", case + 1));
            write_scenario(&path, text)?;
            record.replay =
                format!("{program} replay {}{demand}", path_word(&path.to_string_lossy()));
            self.sweep.folders().name_charges(record);
        } else {
            let file = path_word(&scenario.path);
            let case = quote(self.sweep.case_name(case));
            record.replay = format!(
                "{program} sweep {file} --case {case} --seed {seed} --deterministic{demand}"
            );
        }
        Ok(())
    }

    fn announce(&self, case: usize, record: &Record, collected: &mut CollectedRuns) {
        let Some(mut sentence) = step_run::finding(record) else { return };
        if let Some(place) = sentence.strip_suffix(": inconclusive")
            && let Some(reason) = step_run::open_reason(record)
        {
            sentence = format!("{place}: {}", reason.lines().next().unwrap_or_default());
        }
        let known = collected.announced.len();
        collected
            .announced
            .extend(step_run::kinds_of_harm(record).into_iter().map(|it| (case, it)));
        if collected.announced.len() == known {
            return;
        }
        let mut opening = aftermath_record::words::status(record.status).to_string();
        if self.sweep.case_count() > 1 {
            opening += &format!(" in case {}", quote(self.sweep.case_name(case)));
        }
        self.watch.say(&format!("{opening}: {}\n  {}\n", clean(&sentence), clean(&record.replay)));
    }
}

impl SweepObserver for RunCollector<'_> {
    fn begin(&self, phase: SweepPhase, runs: usize) {
        match phase {
            SweepPhase::FirstPass => self.watch.begin("first pass", Some(runs)),
            SweepPhase::FirstPair => self.watch.begin("first pass, in a restart", Some(runs)),
            SweepPhase::Timers => self.watch.begin("listing the steps of timers", None),
            SweepPhase::OtherRuns => self.watch.begin("second pass", Some(runs)),
            SweepPhase::Pairs => self.watch.begin("pairs of faults", Some(runs)),
        }
    }

    fn add(&self, case: usize, SweptProgramRun { mut record, scenario }: SweptProgramRun) {
        let mut collected = self.collected();
        if let Err(error) = self.add_replay(case, &mut record, scenario.as_deref()) {
            collected.error.get_or_insert(error);
            return;
        }
        let stratum = record.run.stratum.unwrap_or(0);
        if stratum > 0 {
            self.watch.count_run();
        }
        if let Some(known) = &self.known {
            known.mark(&mut record);
        }
        if !record.history.as_ref().is_some_and(|history| history.steps.is_accepted()) {
            self.announce(case, &record, &mut collected);
            if self.request.args.fail_fast && record.status == Status::Broken {
                collected.stopped_by.get_or_insert("--fail-fast");
            }
        }
        self.sweep.folders().rewrite_record(&record);
        collected.records.insert((case, stratum), record);
    }

    fn withdraw(&self, case: usize) {
        self.collected().records.retain(|(own, stratum), record| {
            *own != case || *stratum == 0 || record.status != Status::Held
        });
    }

    fn must_stop(&self) -> bool {
        let args = self.request.args;
        let mut collected = self.collected();
        if args.time_limit.is_some_and(|limit| self.watch.bar.elapsed() >= limit) {
            collected.stopped_by.get_or_insert("--time-limit");
        }
        if args.cpu_limit.is_some_and(|limit| cpu_time::used() >= Some(limit)) {
            collected.stopped_by.get_or_insert("--cpu-limit");
        }
        collected.error.is_some() || collected.stopped_by.is_some()
    }
}
