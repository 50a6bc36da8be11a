//! Makes the runs of an aimed search of a cluster within a campaign.
//!
//! The faults of a run depend on what earlier runs have shown. Which runs those are is fixed by its
//! place in the search, so neither the number of threads nor an interruption changes a schedule. A
//! run that was made in an earlier session is planned again, and its sightings are read from its
//! folder. Each shard of a campaign is a search of its own.

use super::fault_search::{ClusterAimer, PlannedRun, Progress, Schedule, Sightings};
use super::real_runs::RealRuns;
use crate::subject::generated::{NO_NODES, with_faults};
use crate::subject::recorded::RecordedSubject;
use crate::subject::{Cleared, JudgedRun, Subject};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::RunError;
use aftermath_core::workload::OVERLAP_PPM;
use aftermath_judge::record::{RunId, line_about};
use aftermath_judge::signature::Signature;
use aftermath_record::words::plural;
use aftermath_scenario::config::{AnyCase, Scenario, ServiceCase, Swarm};
use aftermath_scenario::write_faults;
use std::collections::VecDeque;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};

/// The file in the folder of a run from which a search resumes.
const SIGHTINGS: &str = "sightings.json";

/// A run is planned without the results of the latest quarter of the runs before it, which may still
/// be under way. These are the fewest and the most runs that can be made at once for that reason.
const AT_ONCE: (usize, usize) = (2, 64);

/// The aimed search of one case.
pub struct ClusterSearch<'a> {
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    spec: &'a ClusterSpec,
    state: Mutex<State>,
    has_planned: Condvar,
}

struct State {
    aimer: ClusterAimer,
    /// The runs that are announced and not yet studied, in their order.
    runs: VecDeque<Run>,
    first_seed: Option<u64>,
    studied: usize,
    planned: usize,
}

struct Run {
    seed: u64,
    planned: Option<Result<PlannedRun, String>>,
    is_over: bool,
    /// It stays `None` if the run was not made, or has no result.
    sightings: Option<Sightings>,
}

/// Ends a run when it is dropped, so that no later run waits for one that has panicked.
struct Turn<'a, 'b> {
    search: &'a ClusterSearch<'b>,
    seed: u64,
    sightings: Option<Sightings>,
}

impl Drop for Turn<'_, '_> {
    fn drop(&mut self) {
        let mut state = self.search.state();
        let run = state.run(self.seed);
        run.is_over = true;
        run.sightings = self.sightings.take();
        state.plan_ahead();
        self.search.has_planned.notify_all();
    }
}

impl<'a> ClusterSearch<'a> {
    /// The search of a case; `None` unless it is a cluster with an aimed swarm.
    pub fn of(scenario: &'a Scenario, case: AnyCase<'a>) -> Option<ClusterSearch<'a>> {
        let AnyCase::Service(case) = case else { return None };
        let (swarm, spec) = aimed_cluster(case)?;
        let aimer = ClusterAimer::new(swarm, spec);
        let state = Mutex::new(State {
            aimer,
            runs: VecDeque::new(),
            first_seed: None,
            studied: 0,
            planned: 0,
        });
        Some(ClusterSearch { scenario, case, spec, state, has_planned: Condvar::new() })
    }

    /// Checks that the search can be made, with the schedule of its first run.
    pub(super) fn preflight(self, seed: u64) -> Result<Cleared, RunError> {
        let place = format!("{}: case \"{}\"", self.scenario.path, self.case.name);
        if !self.spec.deterministic {
            return Err(format!(
                "{place}: an aimed search needs virtual time; set `deterministic = true`, or add \
                 --deterministic"
            )
            .into());
        }
        if self.case.draws.is_some() {
            return Err(format!(
                "{place}: an aimed search learns about one cluster, so [draw] cannot change it from \
                 run to run; write one case for each setting"
            )
            .into());
        }
        let planned = self.state().aimer.plan(seed).map_err(|why| format!("{place}: {why}"))?;
        let case = self.case_with(Ok(&planned.schedule));
        self.subject(&case).preflight(RunId { seed, stratum: None })
    }

    /// Adds a run to the search. It must be made with [`ClusterSearch::run`] before any later one.
    pub(super) fn announce(&self, seed: u64) {
        self.add(Run { seed, planned: None, is_over: false, sightings: None });
    }

    /// Adds a run that an earlier session has made. If its folder is gone, the search learns nothing
    /// from it.
    pub(super) fn recall(&self, seed: u64, real: &RealRuns) {
        let id = RunId { seed, stratum: None };
        let text = real.read(&self.subject(self.case), id, SIGHTINGS);
        let sightings = text.and_then(|text| serde_json::from_str(&text).ok());
        self.add(Run { seed, planned: None, is_over: true, sightings });
    }

    /// Makes an announced run, once the runs that it depends on are over. Returns `None` if the
    /// case cannot be set up, or if the campaign no longer `goes_on` by then.
    pub(super) fn run(
        &self,
        seed: u64,
        real: &RealRuns,
        goes_on: &dyn Fn() -> bool,
    ) -> Option<JudgedRun> {
        let mut turn = Turn { search: self, seed, sightings: None };
        let planned = self.await_plan(seed);
        if !goes_on() {
            return None;
        }
        let id = RunId { seed, stratum: None };
        let case = self.case_with(planned.as_ref().map(|planned| &planned.schedule));
        let mut subject = self.subject(&case).observing_points();
        if let Ok(PlannedRun { schedule, known_signatures, .. }) = &planned {
            subject = subject.in_search(schedule.replayed_seed, known_signatures);
        }
        let mut run = real.run_of_search(&subject, id)?;
        if real.folder(&subject, id).is_none() {
            run.record.replay = self.command_up_to(id);
        }
        if let (Ok(PlannedRun { schedule, .. }), Ok(recorded)) = (&planned, &run.result) {
            let secrets = subject.secrets();
            let is_secret = |name: &str| secrets.mask(name) != name;
            let signature = Signature::of(&run.record).map(|signature| signature.to_string());
            let sightings =
                Sightings::of(schedule, self.spec, recorded, (seed, signature), &is_secret);
            let text = serde_json::to_string(&sightings).expect("sightings are plain data");
            real.add_file(&subject, id, SIGHTINGS, &text);
            turn.sightings = Some(sightings);
        }
        Some(subject.judged(run))
    }

    /// A sentence on how far the search has got; `None` if it has made no run.
    pub(super) fn conclude(&self) -> Option<String> {
        let mut state = self.state();
        while !state.runs.is_empty() {
            state.study_oldest();
        }
        let Progress { runs, faults, steps, steps_hit, runs_without_news } = state.aimer.progress();
        let news = match runs_without_news {
            0 => "The last run still showed a new one.".to_string(),
            1 => "The last run showed no new one.".to_string(),
            _ => format!("The last {runs_without_news} runs showed no new one."),
        };
        (runs > 0).then(|| {
            format!(
                "{}, {}: the aimed search injected {} in {}. It saw {steps} steps and kinds of log \
                 line, and started a fault at {steps_hit} of them. {news}",
                self.scenario.name,
                self.case.name,
                plural(faults, "fault"),
                plural(runs, "run")
            )
        })
    }

    /// The command that repeats the search up to a run, for a run that has no scenario of its own.
    fn command_up_to(&self, id: RunId) -> String {
        let first = self.state().first_seed.unwrap_or(id.seed);
        let line = line_about("run", (self.scenario, self.case.into()), id);
        let (start, _) = line.rsplit_once(" --seed ").expect("the line names its seed");
        format!("{start} --seeds {first}..{} --deterministic", id.seed + 1)
    }

    fn add(&self, run: Run) {
        let mut state = self.state();
        state.first_seed.get_or_insert(run.seed);
        state.runs.push_back(run);
        state.plan_ahead();
    }

    fn await_plan(&self, seed: u64) -> Result<PlannedRun, String> {
        let mut state = self.state();
        loop {
            if let Some(planned) = &state.run(seed).planned {
                return planned.clone();
            }
            state = self.has_planned.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }

    /// The case with the faults and bursts of one run written out.
    fn case_with(&self, schedule: Result<&Schedule, &String>) -> ServiceCase {
        let faults = schedule.map(Schedule::faults).unwrap_or_default();
        let mut case = with_faults(self.scenario, self.case, faults);
        if let Some(generated) = &mut case.generated {
            let why = schedule.err().map_or(NO_NODES, String::as_str);
            generated.no_faults = case.config.faults.is_empty().then(|| why.to_string());
            generated.schedule = Some(write_faults(&case.config.faults));
        }
        // Otherwise a replay with the run's first fault at a step would differ from the start.
        if let Some(spec) = case.config.cluster_mut() {
            spec.observes_steps = true;
        }
        if let Some(workload) = case.config.workload_mut() {
            workload.bursts.extend(schedule.map(Schedule::bursts).unwrap_or_default());
            workload.overlap_ppm.get_or_insert(OVERLAP_PPM);
        }
        case
    }

    fn subject<'b>(&'b self, case: &'b ServiceCase) -> RecordedSubject<'b> {
        RecordedSubject::of(self.scenario, case).expect("real runs are recorded")
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn run(&mut self, seed: u64) -> &mut Run {
        self.runs.iter_mut().find(|run| run.seed == seed).expect("the run was announced")
    }

    /// Plans the announced runs for which the earlier results are there.
    fn plan_ahead(&mut self) {
        while self.planned < self.studied + self.runs.len() {
            if self.studied < runs_known_to(self.planned) {
                if !self.runs[0].is_over {
                    return;
                }
                self.study_oldest();
            } else {
                let run = &mut self.runs[self.planned - self.studied];
                run.planned = Some(self.aimer.plan(run.seed));
                self.planned += 1;
            }
        }
    }

    fn study_oldest(&mut self) {
        self.studied += 1;
        if let Some(Run { seed, planned: Some(Ok(planned)), sightings: Some(sightings), .. }) =
            self.runs.pop_front()
        {
            self.aimer.study(seed, &planned, sightings);
        }
    }
}

/// The swarm and the cluster of a case, if it is a cluster with an aimed swarm.
pub fn aimed_cluster(case: &ServiceCase) -> Option<(&Swarm, &ClusterSpec)> {
    let swarm = case.config.swarm.as_ref().filter(|swarm| swarm.aimed)?;
    Some((swarm, case.config.cluster()?))
}

/// The number of runs, from the first, whose results decide the run with this number.
fn runs_known_to(number: usize) -> usize {
    let at_once = (number / 4).clamp(AT_ONCE.0, AT_ONCE.1);
    (number + 1).saturating_sub(at_once)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_later_run_knows_at_least_as_much_and_never_itself() {
        let known: Vec<usize> = (0..1_000).map(runs_known_to).collect();
        assert!(known.is_sorted());
        assert!(known.iter().enumerate().all(|(number, known)| *known <= number));
        assert_eq!((known[1], known[2], known[40], known[999]), (0, 1, 31, 936));
    }
}
