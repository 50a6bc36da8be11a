//! Which cases have the same reference run, and the last one that was made.
//!
//! The key of a case is its whole configuration without its faults, so a new setting is part of it
//! without being listed. One setting is left out where that is known to be sound: whether a sink
//! drops repeated ids. That cannot matter to a run in which no id came twice.

use super::judge::checkers::ReferenceFacts;
use super::world::run::RunLog;
use aftermath_scenario::config::{InputConfig, RunConfig, Worlds};
use aftermath_scenario::sections::{Reads, SinkKind};
use aftermath_systems::plan::Dedup;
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
    let mut bare = RunConfig { faults: Vec::new(), swarm: None, ..config.clone() };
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
