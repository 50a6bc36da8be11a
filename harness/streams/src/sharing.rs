//! Which cases have the same reference run, and the last one that was made.
//!
//! The key of a case is its whole configuration without its faults, so a new setting is part of it
//! without being listed. One setting is left out where that is known to be sound: whether a sink
//! drops repeated ids. That cannot matter to a run in which no id came twice.
//!
//! The steps of a stepped fault differ in the phase of heartbeats, and share a [`PhasedReference`].

use super::judge::checkers::ReferenceFacts;
use super::plan::RunPlan;
use super::world::rephasing::{CoordinatorTraffic, run_with_traffic};
use super::world::run::RunLog;
use aftermath_core::seed::Seed;
use aftermath_scenario::config::{InputConfig, RunConfig, Worlds};
use aftermath_scenario::sections::{Reads, SinkKind};
use aftermath_scenario::values::Time;
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::Nanos;
use aftermath_systems::strategies::{self, StrategyEntry};
use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

/// The run without faults.
pub struct ReferenceRun {
    pub log: RunLog,
    /// How the two worlds differ, if both ran it and do.
    pub difference: Option<String>,
    facts: OnceCell<ReferenceFacts>,
}

impl ReferenceRun {
    pub(crate) fn new(log: RunLog, difference: Option<String>) -> ReferenceRun {
        ReferenceRun { log, difference, facts: OnceCell::new() }
    }

    pub fn facts(&self) -> &ReferenceFacts {
        self.facts.get_or_init(|| ReferenceFacts::of(&self.log))
    }
}

/// The reference run of one case and seed, whose heartbeats can be moved to any phase.
pub struct PhasedReference {
    config: RunConfig,
    seed: Seed,
    /// Its facts stay the same, because none of them is about heartbeats.
    run: Rc<ReferenceRun>,
    traffic: CoordinatorTraffic,
}

impl PhasedReference {
    /// Makes the reference run in the event world. Returns its log, and a copy with movable
    /// heartbeats if the job allows that. A user's strategy may read the phase from the plan.
    pub fn record(config: &RunConfig, seed: Seed) -> (RunLog, Option<PhasedReference>) {
        let (log, traffic) = run_with_traffic(&Rc::new(RunPlan::reference(config, seed)));
        if !is_built_in(config) {
            return (log, None);
        }
        let phased = traffic.map(|traffic| {
            let run = Rc::new(ReferenceRun::new(log.clone(), None));
            PhasedReference { config: config.clone(), seed, run, traffic }
        });
        (log, phased)
    }

    /// The reference run with all heartbeats at this phase. Returns `None` if it must be simulated
    /// anew, or if the previous result is still in use.
    pub fn at_phase(&mut self, phase: Nanos) -> Option<Rc<ReferenceRun>> {
        let log = &mut Rc::get_mut(&mut self.run)?.log;
        self.config.cluster.timing.phases.heartbeat = Some(Time(phase));
        let workload = log.plan.systems.workload.clone();
        let plan = Rc::new(RunPlan::reference_with(&self.config, self.seed, workload));
        self.traffic.rephase(log, &plan).then(|| Rc::clone(&self.run))
    }
}

/// The most recent reference run, with its seed.
pub(super) type LastReference = Rc<RefCell<Option<(u64, Rc<ReferenceRun>)>>>;

/// Keeps the last reference run for the next case with the same key.
#[derive(Default)]
pub struct SharedReference(RefCell<Option<Known>>);

struct Known {
    key: String,
    /// The key has the address of its rows, which must not be reused.
    _input: InputConfig,
    last: LastReference,
}

impl SharedReference {
    pub(super) fn of(&self, config: &RunConfig, worlds: Worlds) -> LastReference {
        let key = key(config, worlds);
        let known = self.0.take().filter(|known| known.key == key);
        let last = known.map(|known| known.last).unwrap_or_default();
        self.0.replace(Some(Known { key, _input: config.input.clone(), last: Rc::clone(&last) }));
        last
    }
}

/// Equal for cases of one scenario whose reference runs are the same, or differ only in the reader.
pub fn key(config: &RunConfig, worlds: Worlds) -> String {
    let mut bare = config.without_faults();
    if is_reader_invisible(config) {
        bare.cluster.sink.reads = Reads::Idempotent;
    }
    // The address of a file's rows stands for them.
    let file = match &config.input {
        InputConfig::Recorded(rows) => Some(Arc::as_ptr(rows).addr()),
        InputConfig::Events(events) => Some(Arc::as_ptr(events).addr()),
        InputConfig::Generated { .. } | InputConfig::Nexmark { .. } => None,
    };
    if file.is_some() {
        bare.input = InputConfig::Nexmark { events: 0 };
    }
    format!("{worlds:?} {file:?} {bare:?}")
}

/// Whether nothing but the sink itself acts on the choice between `every-write` and `idempotent`. A
/// user's strategy may read it from the contract of the edge.
fn is_reader_invisible(config: &RunConfig) -> bool {
    let cluster = &config.cluster;
    matches!(cluster.sink.reads, Reads::EveryWrite | Reads::Idempotent)
        && cluster.sink.kind != SinkKind::Transactional
        && cluster.sink.lookup_time.ns() == 0
        && cluster.sinks.is_empty()
        && cluster.protection.dedup != Dedup::Handshake
        && is_built_in(config)
}

/// Whether all strategies are ours, and have no planted bug.
pub(super) fn is_built_in(config: &RunConfig) -> bool {
    let is_ours = |entry: &StrategyEntry| {
        strategies::ALL.iter().any(|ours| std::ptr::fn_addr_eq(ours.build, entry.build))
    };
    config.plant.is_none()
        && is_ours(&config.strategy)
        && config.mixture.values().all(|mixed| is_ours(&mixed.strategy))
}
