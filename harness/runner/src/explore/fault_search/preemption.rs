//! The runs of an aimed search in which threads are preempted.
//!
//! A race needs no other fault, and no moment of a run points to it. So these runs preempt one
//! node's threads for most of the load. They come last, and only if a trial shows that the fault has
//! an effect, so that other services keep their whole budget.

use super::coverage::Tried;
use super::{Budget, Run, Search, aimed};
use aftermath_core::faults::{FaultEntry, FaultSettings};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::swarm::hosts::host;
use aftermath_judge::threads::in_order;
use aftermath_scenario::config::{FaultAt, FaultConfig, Swarm};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// The name of the fault.
pub const PREEMPTION: &str = "preemption";

/// One run in this many preempts threads, rounded up.
const ONE_IN: usize = 8;

/// The fault model of the other aimed runs.
pub(super) fn other_kinds(swarm: &Swarm) -> Swarm {
    let mut others = swarm.clone();
    if let Some(kinds) = &mut others.kinds {
        kinds.retain(|kind| kind.0 != PREEMPTION);
    }
    others
}

/// Makes the runs of the aimed order, up to the first that is broken. The search must have the fault
/// model of [`other_kinds`], and `kinds` are all kinds of fault.
pub(super) fn with_aimed_runs(
    search: &Search,
    kinds: &[&FaultEntry],
    budget: &Budget,
) -> (Vec<Run>, Tried) {
    let Some(kind) = kinds.iter().find(|kind| kind.name == PREEMPTION) else {
        return aimed::runs(search, budget);
    };
    let topology = search.topologies[0].get().expect("the reference run has been surveyed");
    let has_others = search.swarm.kinds().iter().any(|other| topology.has_target(other));
    let nodes = &topology.nodes;
    let trial = |index: usize| {
        search.run(search.seed, vec![fault(search, (kind.default)(), &nodes[index], 0)])
    };
    let mut trials = in_order(nodes.len(), budget.jobs, trial, Run::is_broken);
    if !has_others && !trials.iter().any(is_telling) {
        trials.truncate(budget.runs);
        return (trials, Tried::Nothing);
    }
    let (nodes, mut trials): (Vec<&String>, Vec<Run>) =
        nodes.iter().zip(trials).filter(|(_, trial)| is_telling(trial)).unzip();
    if let Some(broken) = trials.pop_if(|trial| trial.is_broken()) {
        return (vec![broken], Tried::Nothing);
    }
    let share = if trials.is_empty() {
        0
    } else if has_others {
        // The other kinds get at least one run.
        budget.runs.div_ceil(ONE_IN).min(budget.runs - 1)
    } else {
        budget.runs
    };
    let (mut runs, mut tried) = if has_others {
        aimed::runs(search, &Budget { runs: budget.runs - share, ..budget.clone() })
    } else {
        (Vec::new(), Tried::Nothing)
    };
    if share == 0 || runs.last().is_some_and(Run::is_broken) {
        return (runs, tried);
    }
    trials.truncate(share);
    let run = |index: usize| drawn_run(search, kind, nodes[index % nodes.len()], index);
    let drawn = in_order(share - trials.len(), budget.jobs, run, Run::is_broken);
    if let Tried::Aims { runs, .. } = &mut tried {
        runs.push(("with preempted threads", trials.len() + drawn.len()));
    }
    runs.extend(trials.into_iter().chain(drawn));
    (runs, tried)
}

/// Whether a thread was preempted. A run that fails may have no account of its faults.
fn is_telling(run: &Run) -> bool {
    let has_effect = run.record.faults.iter().any(|fault| !fault.met.is_empty());
    has_effect || run.is_broken() || run.record.casts_doubt()
}

/// The run with this number, in which the seed, the settings and the start all vary.
fn drawn_run(search: &Search, kind: &FaultEntry, node: &str, number: usize) -> Run {
    let mut draw = Seed(search.seed).stream(&format!("swarm/preemption/{number}"));
    let seeds = search.seeds();
    let seed = seeds.start + draw.below(seeds.end - seeds.start);
    let span = search.swarm.span();
    let delay_ms = draw.below((span.end - span.start) / 4 / MILLISECOND + 1);
    search.run(seed, vec![fault(search, (kind.draw)(&mut draw), node, delay_ms * MILLISECOND)])
}

/// A fault that starts `delay` after the earliest time for faults, and lasts until the latest.
fn fault(search: &Search, settings: FaultSettings, node: &str, delay: Nanos) -> FaultConfig {
    let span = search.swarm.span();
    let at = span.start + delay;
    let for_ns = Some((span.end - at).max(1).next_multiple_of(MILLISECOND));
    FaultConfig {
        settings,
        place: host(node),
        at: FaultAt::Instant(Time(at)),
        for_ns,
        draws: None,
        is_optional: false,
        per_month: None,
    }
}
