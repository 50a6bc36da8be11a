//! Downtime and recovery time of a dataflow: which instances each output passes, and how long it
//! may take.

use super::recovery::FaultRecovery;
use crate::dataflow::plan::RunPlan;
use crate::dataflow::plan::reach::longest_buffer_ns;
use crate::dataflow::world::run::RunLog;
use crate::judge::disruption::Account;
use crate::judge::lag::{NormalLag, lag};
use crate::judge::lateness::{ExpectedOutput, FaultSpan, LagSample, lags_of_neighbours};
use crate::judge::ledger::Ledger;
use crate::judge::outputs::{Delivery, Route};
use aftermath_record::record::{Disruption, LAG_MARGIN};
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{MILLISECOND, Nanos, StreamId};
use std::collections::BTreeMap;

/// A commit may take longer than in the reference run by one part in so many of the interval,
/// because a checkpoint at another instant has another size.
const COMMIT_TOLERANCE: u64 = 100;

/// The disruption by each fault in `recoveries`; empty if the reference run is no reference.
pub fn disruptions(
    run: &RunLog,
    ledger: &Ledger,
    normal: &NormalLag,
    recoveries: &[FaultRecovery],
) -> Vec<Disruption> {
    if recoveries.is_empty() || ledger.fates().next().is_none() {
        return Vec::new();
    }
    let plan = &run.plan;
    let interval = plan.systems.settings.interval;
    let mut routes: BTreeMap<Route, usize> = BTreeMap::new();
    let mut number = |output: &Delivery| {
        let next = routes.len();
        *routes.entry(output.route).or_insert(next)
    };
    let mut fates: Vec<_> = ledger.fates_by_arrival().collect();
    fates.shrink_to_fit();
    fates.sort_by_key(|(expected, ..)| (expected.at, expected.scheduled, expected.semantic));
    // With another phase of the commits, an output would have been the first of its transaction.
    let longest_lag = |output: &Delivery| {
        lag(output) + interval.min(Nanos::from(output.transaction_age_ms) * MILLISECOND)
    };
    let sample = |output: &Delivery| LagSample {
        route: number(output),
        scheduled: output.scheduled,
        lag: longest_lag(output),
    };
    let samples: Vec<_> = fates.iter().map(|(expected, ..)| *expected).map(sample).collect();
    let others = ledger.unexpected().iter().map(|output| (number(output), output.at)).collect();
    let neighbours = lags_of_neighbours(&samples, routes.len(), interval);
    let route_of: Vec<u32> = samples.iter().map(|sample| sample.route as u32).collect();
    drop(samples);
    let committed = fates.iter().filter(|(expected, ..)| expected.transaction_age_ms > 0);
    let slowest_commit = committed.map(|(expected, ..)| longest_lag(expected)).max();
    let commit_margin = slowest_commit.map_or(0, |_| interval / COMMIT_TOLERANCE + plan.tick_ns);
    let margin = LAG_MARGIN + plan.longest_jitter_ns() + commit_margin;
    let is_repeatable = is_repeatable(&plan.systems);
    let buffers = longest_buffer_ns(plan) * plan.systems.operators.len() as Nanos;
    let owed = |index: usize| {
        let (expected, first, fate) = fates[index];
        let neighbours = neighbours[index];
        // Where the clock decides what an output contains, its id may stand for other inputs.
        let scheduled = first.filter(|_| !is_repeatable).unwrap_or(expected).scheduled;
        let slowest = neighbours.max(slowest_commit.unwrap_or(0)) + margin;
        let own = if slowest_commit.is_some() {
            neighbours
        } else {
            neighbours.min(longest_lag(expected) + buffers)
        };
        ExpectedOutput {
            route: route_of[index] as usize,
            scheduled,
            due: scheduled + lag(expected),
            own_deadline: scheduled + own + margin,
            route_deadline: scheduled + neighbours + margin,
            global_deadline: scheduled + slowest.max(normal.at(scheduled)),
            fate,
        }
    };
    let mut order = Vec::from_iter(0..fates.len());
    if !is_repeatable {
        order.sort_by_key(|index| owed(*index).due);
    }
    let account = Account {
        count: order.len(),
        nth: Box::new(|nth| owed(order[nth])),
        others,
        parts: instances_on(&plan.systems, &routes),
        period: period(plan),
        is_probed: false,
        length: run.length_ns,
    };
    let spans: Vec<FaultSpan> = recoveries.iter().map(|recovery| recovery.span).collect();
    account.disruptions(&spans)
}

/// Whether the same inputs give the same outputs, whenever they arrive.
fn is_repeatable(plan: &Plan) -> bool {
    let mut operators = plan.operators.iter().filter_map(|operator| operator.operator());
    operators.all(|operator| operator.class() != OperatorClass::Arbitrary)
}

/// The mean time between two inputs at an even rate, or else 0, ns.
fn period(plan: &RunPlan) -> Nanos {
    let mut tuples = plan.systems.workload.tuples();
    match (tuples.next(), tuples.next_back()) {
        (Some(first), Some(last)) if !plan.is_uneven => {
            (last.scheduled - first.scheduled) / (tuples.count() as Nanos + 1)
        }
        _ => 0,
    }
}

/// The instances on each route, by the number of the route.
fn instances_on(plan: &Plan, routes: &BTreeMap<Route, usize>) -> Vec<Vec<usize>> {
    let mut origins: BTreeMap<StreamId, (usize, StreamId)> = BTreeMap::new();
    for (index, instance) in plan.instances.iter().enumerate() {
        let streams = instance.streams.iter().chain(&instance.later_streams);
        origins.extend(streams.map(|(input, output)| (*output, (index, *input))));
    }
    let mut instances = vec![Vec::new(); routes.len()];
    for (route, number) in routes {
        let path = &mut instances[*number];
        path.push(usize::from(route.sink));
        let mut stream = Some(StreamId(route.stream));
        while let Some((instance, input)) = stream.and_then(|stream| origins.get(&stream)) {
            path.push(*instance);
            // The stream of a source is its own input.
            stream = Some(*input).filter(|input| Some(*input) != stream);
        }
    }
    instances
}
