//! The case of one seed. With `all = true`, settings are drawn again if their runs could show
//! nothing: a sink gets no output, or a backlog outlasts the drawn transaction timeout. Only a run
//! can tell: it depends on the input and the faults.

use super::aim::aim;
use crate::judge::checkers::{Comparison, Excuse, ReferenceFacts, judge};
use crate::judge::metrics::idle::silent_sink;
use crate::judge::timeouts::{keeps_timing_out, lost_to_timeouts};
use crate::plan::RunPlan;
use crate::world::Ended;
use crate::world::run::{RunLog, run};
use aftermath_core::seed::Seed;
use aftermath_record::record::Status;
use aftermath_scenario::config::{Case, RunConfig};
use std::borrow::Cow;
use std::rc::Rc;

/// The case with the settings that this seed draws.
pub fn drawn_case(case: &Case, seed: u64) -> Cow<'_, Case> {
    let Some(draws) = &case.draws else { return Cow::Borrowed(case) };
    let draws_timeout = draws.is_open("sink.transaction_timeout");
    let useful = |config: &RunConfig| {
        (!draws.draws_all() || feeds_its_sinks(config, Seed(seed)))
            && !(draws_timeout && backlog_outlasts_timeout(config, Seed(seed)))
    };
    let (config, drawn) = draws.of_seed(seed, &useful);
    Cow::Owned(Case { config, drawn: Some(drawn), ..case.clone() })
}

/// The dataflow runs without its strategies here. Otherwise a bug that loses all outputs would have
/// its settings drawn again. For the same reason a run that does not drain rejects nothing.
fn feeds_its_sinks(config: &RunConfig, seed: Seed) -> bool {
    let mut bare = RunConfig { protect: Vec::new(), rescale: None, plant: None, ..config.clone() };
    bare.cluster.sink = Default::default();
    bare.cluster.sinks.clear();
    let log = run(&Rc::new(RunPlan::reference(&bare, seed)), false);
    log.ended != Ended::Drained || (!log.deliveries.is_empty() && silent_sink(&log).is_none())
}

/// Whether timeouts keep the judge from a verdict, and a backlog is to blame. The timeout is drawn
/// against the time of a commit, but a barrier also waits behind the backlog of a join, a rescaling
/// or a recovery. Timeouts that persist on machines of unlimited speed may be a bug, so their
/// settings stay. So do all whose timeouts can be judged.
fn backlog_outlasts_timeout(config: &RunConfig, seed: Seed) -> bool {
    if config.cluster.sink.transaction_timeout.ns() == 0 {
        return false;
    }
    let mut config = RunConfig { plant: None, ..config.clone() };
    let reference_of = |config: &RunConfig| run(&Rc::new(RunPlan::reference(config, seed)), false);
    let run_of = |config: &RunConfig| run(&Rc::new(RunPlan::build(config, seed, 0)), false);
    let reference = reference_of(&config);
    let log = match config.aimed_swarm() {
        Some(swarm) => aim(&config, swarm, seed, &reference).log,
        None => run_of(&config),
    };
    if !timeouts_prevent_a_verdict(&log, &reference) {
        return false;
    }
    if let Some(drawn) = &log.plan.drawn {
        config.swarm = None;
        config.faults = drawn.faults.clone();
    }
    config.service_ns.clear();
    config.cluster.network.bandwidth_bytes_per_s = 0;
    config.cluster.storage.bandwidth_bytes_per_s = 0;
    config.cluster.storage.restore_bytes_per_s = 0;
    config.cluster.storage.serialize_bytes_per_s = 0;
    let log = run_of(&config);
    let reference = reference_of(&config);
    let verdict = judge(&Comparison::new(&log, &reference, &ReferenceFacts::of(&reference)));
    // The timeouts may have hidden a bug that shows without them.
    verdict.findings.decide(None).status != Status::Broken
        && !timeouts_prevent_a_verdict(&log, &reference)
}

fn timeouts_prevent_a_verdict(log: &RunLog, reference: &RunLog) -> bool {
    if log.nodes.iter().chain(&reference.nodes).all(|node| node.log.timeouts.is_empty()) {
        return false;
    }
    let verdict = judge(&Comparison::new(log, reference, &ReferenceFacts::of(reference)));
    let casts_doubt = lost_to_timeouts(reference) > 0
        || keeps_timing_out(reference)
        || keeps_timing_out(log)
        || verdict.excuses.contains(&Excuse::LateTimeout);
    casts_doubt && verdict.findings.decide(None).status == Status::Inconclusive
}
