//! Decides which runs of a case skip the start of its programs, and checks them against whole runs.
//!
//! The first run with a fault records the start, and later ones replay it. The backend compares the
//! trace and the state of the kernel, but it cannot see a wrong page of memory. So each run that
//! has not held is made again as a whole run, and so is a sample of the others. If the two differ,
//! the runs of the case that have held so far do not count.

use super::fault::SweptFaultKind;
use aftermath_core::dependencies;
use aftermath_core::hosts::{Hosts, RunError};
use aftermath_core::oversight;
use aftermath_core::start::{StartCost, StartRecording, StartScope};
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_systems::protocol::{Nanos, SECOND};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

/// Skipping a shorter start saves less than its checks cost, in CPU ns.
const CPU_NS_MIN: Nanos = SECOND;

/// So does skipping in a sweep with fewer runs.
const RUNS_MIN: usize = 6;

/// Of the runs that skip and hold, the one with this number is audited even in a short sweep.
const SECOND_AUDIT: u64 = 10;

/// A recording is given up when it has failed in so many more runs than it has served.
const FAILURES_MAX: i64 = 2;

const MILLION: u64 = 1_000_000;

/// When the runs of a sweep skip the start.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum SkipStart {
    /// If that saves time.
    #[default]
    Auto,
    Always,
    Never,
}

/// What the runs of a case have made of its start.
#[derive(Clone, Default)]
pub struct StartSummary {
    /// Set once the start has been recorded.
    pub cost: Option<StartCost>,
    /// The runs that have skipped the start.
    pub skipped: u64,
    /// Those of them that a whole run has confirmed.
    pub confirmed: u64,
    /// Why a run has last computed the start although it was to skip it.
    pub obstacle: Option<String>,
    /// Whether a whole run has differed from the one that skipped.
    pub has_differed: bool,
    /// By node, how many runs have restarted it.
    pub restarts: BTreeMap<String, u64>,
}

/// The start of one case.
pub struct SharedStart {
    mode: SkipStart,
    /// The share of the held runs that is audited, in parts per million.
    audit_ppm: u64,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    stage: Stage,
    summary: StartSummary,
    /// The replays of the present recording that have failed, less those that have not.
    failures: i64,
    /// The runs that have replayed it and held.
    held: u64,
    /// Whether a whole run has confirmed one of its replays. Until then, each is audited.
    is_confirmed: bool,
    /// For each kind of fault, its runs that have held less those that have not.
    balances: BTreeMap<SweptFaultKind, i64>,
    /// Whether runs so far rest on a recording that a whole run has contradicted.
    must_withdraw: bool,
}

#[derive(Clone, Default)]
enum Stage {
    #[default]
    Off,
    /// The next run records these nodes.
    Wanted(StartScope),
    Recording,
    Ready(Arc<StartRecording>),
}

/// The runs of the backend for one trial. Only the first of them may skip the start.
pub struct TrialStart<'a> {
    shared: &'a SharedStart,
    hosts: &'a dyn Hosts,
    kind: SweptFaultKind,
    made: Mutex<MadeRuns>,
}

#[derive(Default)]
struct MadeRuns {
    count: usize,
    /// The first run with its plan, if it has skipped the start.
    skipped: Option<(LoadPlan, Recorded)>,
}

impl SharedStart {
    pub fn new(mode: SkipStart, audit_ppm: u32) -> SharedStart {
        SharedStart { mode, audit_ppm: audit_ppm.into(), state: Mutex::default() }
    }

    /// Lets the next run record the start, if skipping it may pay in so many runs.
    pub fn expect_runs(&self, runs: usize) {
        if self.mode == SkipStart::Always || self.mode == SkipStart::Auto && runs >= RUNS_MIN {
            self.state().stage = Stage::Wanted(StartScope::AllNodes);
        }
    }

    /// `kind` is that of its last fault.
    pub fn of_trial<'a>(&'a self, hosts: &'a dyn Hosts, kind: SweptFaultKind) -> TrialStart<'a> {
        TrialStart { shared: self, hosts, kind, made: Mutex::default() }
    }

    pub fn count_restart(&self, node: &str) {
        *self.state().summary.restarts.entry(node.to_string()).or_default() += 1;
    }

    pub fn summary(&self) -> StartSummary {
        self.state().summary.clone()
    }

    /// Whether the runs so far must be made again.
    pub fn must_withdraw(&self) -> bool {
        self.state().must_withdraw
    }

    /// Learns that they have been withdrawn.
    pub fn note_withdrawal(&self) {
        self.state().must_withdraw = false;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no run panicked")
    }

    /// Counts a run that has skipped the start and held.
    fn is_audit_due(&self) -> bool {
        let mut state = self.state();
        state.held += 1;
        let audits = |held: u64| held * self.audit_ppm / MILLION;
        !state.is_confirmed
            || state.held == SECOND_AUDIT
            || audits(state.held) > audits(state.held - 1)
    }

    fn record(
        &self,
        hosts: &dyn Hosts,
        plan: &LoadPlan,
        scope: StartScope,
    ) -> Result<Recorded, RunError> {
        let (run, recording) = hosts.record_with_start(plan, scope);
        let mut state = self.state();
        match recording {
            Ok(recording) => {
                let pays = self.mode == SkipStart::Always || recording.cost.cpu_ns >= CPU_NS_MIN;
                state.summary.cost = Some(recording.cost.clone());
                (state.failures, state.held, state.is_confirmed) = (0, 0, false);
                state.stage = if pays && !state.summary.has_differed {
                    Stage::Ready(Arc::new(recording))
                } else {
                    Stage::Off
                };
            }
            Err(why) => state.give_up(scope, why),
        }
        run
    }

    fn replay(
        &self,
        hosts: &dyn Hosts,
        plan: &LoadPlan,
        recording: &Arc<StartRecording>,
    ) -> Option<Recorded> {
        let run = hosts.record_after_start(plan, recording);
        let mut state = self.state();
        state.failures += if run.is_ok() { -1 } else { 1 };
        match run {
            Ok(run) => {
                state.summary.skipped += 1;
                return Some(run);
            }
            Err(_) if oversight::are_runs_abandoned() => {}
            Err(why) if state.failures >= FAILURES_MAX && state.uses(recording) => {
                state.give_up(recording.scope, why);
            }
            Err(why) => state.summary.obstacle = Some(why),
        }
        None
    }
}

impl State {
    fn uses(&self, recording: &Arc<StartRecording>) -> bool {
        matches!(&self.stage, Stage::Ready(own) if Arc::ptr_eq(own, recording))
    }

    /// A server may be what cannot be skipped, so the programs get a second chance without them.
    fn give_up(&mut self, scope: StartScope, why: String) {
        self.summary.obstacle = Some(why);
        self.stage = match scope {
            StartScope::AllNodes if !self.summary.has_differed => {
                Stage::Wanted(StartScope::WithoutServers)
            }
            _ => Stage::Off,
        };
    }
}

impl TrialStart<'_> {
    /// Works like [`Hosts::record`]. A trial makes a second run if the first is likely to be broken.
    pub fn make_run(&self, plan: &LoadPlan) -> Result<Recorded, RunError> {
        self.made().count += 1;
        let may_skip =
            self.made().count == 1 && plan.application().is_some_and(|it| !it.has_fault_from_start);
        match if may_skip { self.claim_stage() } else { Stage::Off } {
            Stage::Wanted(scope) => self.shared.record(self.hosts, plan, scope),
            Stage::Ready(recording) => match self.shared.replay(self.hosts, plan, &recording) {
                Some(run) => {
                    self.made().skipped = Some((plan.clone(), run.clone()));
                    Ok(run)
                }
                None => self.hosts.record(plan),
            },
            Stage::Off | Stage::Recording => self.hosts.record(plan),
        }
    }

    fn made(&self) -> MutexGuard<'_, MadeRuns> {
        self.made.lock().expect("no run panicked")
    }

    /// What this trial is to do with the start.
    fn claim_stage(&self) -> Stage {
        let mut state = self.shared.state();
        if matches!(state.stage, Stage::Off) {
            return Stage::Off;
        }
        if let Some(why) = obstacle_on_machine() {
            state.summary.obstacle = Some(why);
            state.stage = Stage::Off;
        }
        // A run that does not hold is made twice, so skipping costs more than it saves.
        let mostly_breaks = state.balances.get(&self.kind).is_some_and(|balance| *balance < 0);
        match state.stage {
            Stage::Wanted(_) => std::mem::replace(&mut state.stage, Stage::Recording),
            Stage::Ready(_) if mostly_breaks && self.shared.mode == SkipStart::Auto => Stage::Off,
            _ => state.stage.clone(),
        }
    }

    /// Takes the verdict, and returns whether it stands. If not, the trial must be made again.
    pub fn confirm(&self, has_held: bool) -> bool {
        *self.shared.state().balances.entry(self.kind).or_default() +=
            if has_held { 1 } else { -1 };
        let MadeRuns { count, skipped } = std::mem::take(&mut *self.made());
        let Some((plan, skipped)) = skipped else { return true };
        let needs_whole_run = match count {
            1 => !has_held || self.shared.is_audit_due(),
            // The verdict is that of a whole run. If that has held, the first has not looked alike.
            _ => has_held,
        };
        if !needs_whole_run {
            return true;
        }
        let is_same = self.hosts.record(&plan).is_ok_and(|whole| is_same_run(&whole, &skipped));
        let mut state = self.shared.state();
        if is_same {
            state.summary.confirmed += 1;
            state.is_confirmed = true;
        } else {
            // An audit that was abandoned has confirmed nothing, but contradicts nothing either.
            state.must_withdraw |= !oversight::are_runs_abandoned();
            state.summary.has_differed |= state.must_withdraw;
            state.stage = Stage::Off;
        }
        is_same
    }
}

fn is_same_run(one: &Recorded, other: &Recorded) -> bool {
    one.hash == other.hash
        && one.history == other.history
        && one.application == other.application
        && one.points == other.points
}

/// A replay would write the recorded bytes into a file that later runs have changed.
fn obstacle_on_machine() -> Option<String> {
    let Some(dependencies) = &*dependencies::of_command() else {
        return Some("the sweep charges CPU time".to_string());
    };
    let file = dependencies.file_with_state()?;
    Some(format!("the programs keep state in {}, which outlives a run", file.display()))
}
