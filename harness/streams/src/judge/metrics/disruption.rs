//! Prepares the outputs of a dataflow for the measurement of downtime and recovery time: gives each
//! its route and its [deadlines](aftermath_judge::lateness).
//!
//! The largest runs have millions of outputs, so the lists here hold few bytes for each, and an
//! [`ExpectedOutput`] is built only when it is asked for.

use super::arbitrary::{ByTime, ShiftedRoutes, is_repeatable, merge};
use super::planned_stop::stop_span;
use super::recovery::FaultRecovery;
use super::routes::{RouteNumbers, instances_on};
use super::settling::{Noise, Slack, settling};
use crate::judge::failovers::Failover;
use crate::plan::RunPlan;
use crate::plan::intake::Mishap;
use crate::world::run::RunLog;
use aftermath_judge::disruption::{Account, Replacement};
use aftermath_judge::lag::{COMMIT_TOLERANCE, NormalLag, lag, lag_with_longest_commit};
use aftermath_judge::lateness::{ExpectedOutput, Fate, FaultSpan, LagSample, lags_of_neighbours};
use aftermath_judge::ledger::Ledger;
use aftermath_judge::outputs::Delivery;
use aftermath_judge::settling::{Settled, Settling};
use aftermath_record::record::{Disruption, LAG_MARGIN, Time};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;

/// Measures the disruption by each fault in `recoveries`. The list is empty if the ledger expects
/// no outputs, as when the reference run did not finish.
pub fn disruptions(
    run: &RunLog,
    reference: &RunLog,
    ledger: &Ledger,
    (normal, noise): (&NormalLag, &Noise),
    recoveries: &[FaultRecovery],
    failovers: &[Failover],
) -> Settled {
    if recoveries.is_empty() || ledger.fates().next().is_none() {
        return Settled::default();
    }
    let mut spans = Vec::new();
    let mut holdups = Vec::new();
    for &FaultRecovery { fault, span, back_at, .. } in recoveries {
        let kind = run.kind(fault);
        // A redelivery adds copies, and holds no original up unless first deliveries fail.
        let mut overtaken = run.plan.intake.with(Mishap::Overtaken);
        if kind == FaultKind::Redelivery && !overtaken.any(|(group, _)| group.fault == fault) {
            spans.push(FaultSpan { answered: span.from, ..span });
            continue;
        }
        spans.push(span);
        // A machine that has stopped holds nothing up once its successor delivers.
        let succeeded = if kind.kills() || kind == FaultKind::Pause { back_at } else { None };
        holdups.push(FaultSpan { answered: succeeded.unwrap_or(span.answered), ..span });
    }
    // A fault can move a later rescaling to another time than in the reference run. The outputs
    // that then wait for the rescaling must not count for the fault.
    let mut place_of_stop = None;
    if let Some(stop) = stop_span(run).filter(|stop| stop.from > spans[0].from) {
        let place = spans.partition_point(|span| span.from < stop.from);
        spans.insert(place, stop);
        holdups.push(stop);
        place_of_stop = Some(place);
    }

    let slack = Slack::of(&run.plan);
    let expected = ledger.fates_by_arrival().map(|(reference, ..)| reference);
    let mut deadlines = Deadlines::new(&reference.plan, normal, slack, expected);
    deadlines.margin += noise.steady;
    let settling = &settling(run, holdups, slack, deadlines.margin, noise);
    let replacements = &replacements(run, failovers);
    let shifted = ShiftedRoutes::of(run, reference, ledger);
    let mut settled = by_id(run, ledger, &shifted, &deadlines, &spans, replacements, settling);
    if !deadlines.is_repeatable {
        let by_time = ByTime { run, reference, faults: &spans, replacements, settling };
        merge(&mut settled, by_time.of_inputs());
        merge(&mut settled, by_time.of_outputs(&shifted));
    }
    if let Some(place) = place_of_stop {
        settled.disruptions.remove(place);
    }
    join_overlapping_outages(&run.plan, recoveries, &mut settled.disruptions);
    settled
}

/// The inputs that an outage of a source holds back come only after a further outage that overlaps it.
/// Their outputs then count for that one, although the recovery from the first is not over.
fn join_overlapping_outages(
    plan: &RunPlan,
    recoveries: &[FaultRecovery],
    disruptions: &mut [Disruption],
) {
    let holds_inputs_at = |outage: &FaultRecovery, at: Nanos| {
        at <= plan.faults[outage.fault].over_at()
            && plan.intake.with(Mishap::Delayed).any(|(group, _)| group.fault == outage.fault)
    };
    for nth in (1..disruptions.len()).rev() {
        let (first, next) = (&recoveries[nth - 1], &recoveries[nth]);
        let overlaps = recoveries[..nth].iter().any(|earlier| holds_inputs_at(earlier, next.at));
        if overlaps && first.at < next.at && disruptions[nth] != Disruption::NONE {
            let disruption = &mut disruptions[nth - 1];
            if *disruption == Disruption::NONE {
                disruption.downtime = Time::Ns(0);
            }
            disruption.recovery_time = Time::MoreThanNs(next.at - first.at);
        }
    }
}

/// Compares each output with the one that has its id in the reference run, except on shifted routes.
fn by_id(
    run: &RunLog,
    ledger: &Ledger,
    shifted: &ShiftedRoutes,
    deadlines: &Deadlines,
    faults: &[FaultSpan],
    replacements: &[Replacement],
    settling: &Settling,
) -> Settled {
    let plan = &run.plan;
    let interval = plan.systems.settings.interval;
    let mut fates: Vec<_> = ledger.fates_by_arrival().collect();
    if !deadlines.is_repeatable {
        fates.retain(|(reference, ..)| !shifted.contains(reference.route));
    }
    fates.shrink_to_fit();
    fates.sort_by_key(|(reference, ..)| (reference.at, reference.scheduled, reference.semantic));

    let mut routes = RouteNumbers::default();
    let samples: Vec<_> = fates
        .iter()
        .map(|(reference, ..)| LagSample {
            route: routes.number(reference.route),
            scheduled: reference.scheduled,
            lag: lag_with_longest_commit(reference, interval),
        })
        .collect();
    let others =
        ledger.unexpected().iter().map(|output| (routes.number(output.route), output.at)).collect();
    let neighbour_lags = lags_of_neighbours(&samples, routes.count(), interval);
    let route_of: Vec<u32> = samples.iter().map(|sample| sample.route as u32).collect();
    // The samples must not take up memory beside the lists that the measurement makes.
    drop(samples);

    let expected = |index: usize| {
        let (reference, first_copy, fate) = fates[index];
        let route = route_of[index] as usize;
        deadlines.expect(reference, first_copy, fate, route, neighbour_lags[index])
    };
    // The fates are already in the order in which they are due, unless outputs have other inputs
    // than in the reference run.
    let mut order: Vec<usize> = (0..fates.len()).collect();
    if !deadlines.is_repeatable {
        order.sort_by_key(|index| expected(*index).due);
    }
    let account = Account {
        count: order.len(),
        nth: Box::new(|nth| expected(order[nth])),
        others,
        parts: instances_on(&plan.systems, &routes),
        period: deadlines.period,
        replacements: replacements.to_vec(),
        is_probed: false,
        is_drained: false,
        length: run.length_ns,
    };
    settling.measure(&account, faults, &|nth| {
        let (reference, first_copy, _) = fates[order[nth]];
        let lag = first_copy.map_or(0, |copy| {
            // A redelivered input gives an output the schedule of an earlier one.
            let scheduled =
                if deadlines.is_repeatable { reference.scheduled } else { copy.scheduled };
            (copy.scheduled + lag_with_longest_commit(copy, interval)).saturating_sub(scheduled)
        });
        lag.saturating_sub(lag_with_longest_commit(reference, interval))
    })
}

/// The times in which a leader was still alive while it was being replaced.
fn replacements(run: &RunLog, failovers: &[Failover]) -> Vec<Replacement> {
    let mut replacements = Vec::new();
    // A suspicion before the previous take-over of an instance has been answered already.
    let mut last_take_overs = vec![0; run.plan.systems.instances.len()];
    let hits = run.hits();
    for failover in failovers.iter().filter(|failover| !failover.killed) {
        let part = failover.instance.index();
        let previous = std::mem::replace(&mut last_take_overs[part], failover.at);
        let hit = hits.iter().find(|(_, hit)| hit.fault == failover.fault);
        let Some((_, hit)) = hit else { continue };
        let suspected = run.mark_after(failover.instance, "suspected", previous.max(hit.at));
        if let Some(from) = suspected.filter(|at| *at < failover.at) {
            replacements.push(Replacement { part, from, until: failover.at });
        }
    }
    replacements
}

/// What the deadlines of all outputs have in common. All times are lengths, ns.
struct Deadlines<'a> {
    normal: &'a NormalLag,
    /// The longest lag that any output can have because of a commit; `None` if no output waits for
    /// one.
    slowest_commit: Option<Nanos>,
    /// The longest time for which an output can wait in the buffers of all operators.
    buffers: Nanos,
    /// The extra lag that every deadline allows.
    margin: Nanos,
    is_repeatable: bool,
    /// See [`period`].
    period: Nanos,
}

impl<'a> Deadlines<'a> {
    fn new(
        plan: &RunPlan,
        normal: &'a NormalLag,
        slack: Slack,
        reference: impl Iterator<Item = &'a Delivery>,
    ) -> Deadlines<'a> {
        let interval = plan.systems.settings.interval;
        let slowest_commit = reference
            .filter(|output| output.transaction_age_ms > 0)
            .map(|output| lag_with_longest_commit(output, interval))
            .max();
        let mut margin = LAG_MARGIN + plan.longest_jitter_ns();
        if slowest_commit.is_some() {
            margin += interval / COMMIT_TOLERANCE + plan.tick_ns;
        }
        Deadlines {
            normal,
            slowest_commit,
            buffers: slack.buffers,
            margin,
            is_repeatable: is_repeatable(&plan.systems),
            period: period(plan),
        }
    }

    /// Works out the deadlines of one output of the reference run.
    #[inline]
    fn expect(
        &self,
        reference: &Delivery,
        first_copy: Option<&Delivery>,
        fate: Fate,
        route: usize,
        neighbour_lag: Nanos,
    ) -> ExpectedOutput {
        let scheduled = match first_copy {
            // Where the clock decides what an output contains, its id may stand for other inputs.
            Some(copy) if !self.is_repeatable => copy.scheduled,
            _ => reference.scheduled,
        };
        // Under transactions, any output may wait as long for a commit as its neighbours did.
        let own_lag = if self.slowest_commit.is_some() {
            neighbour_lag
        } else {
            neighbour_lag.min(lag(reference) + self.buffers)
        };
        let slowest_lag = neighbour_lag.max(self.slowest_commit.unwrap_or(0)) + self.margin;
        ExpectedOutput {
            route,
            scheduled,
            due: scheduled + lag(reference),
            own_deadline: scheduled + own_lag + self.margin,
            route_deadline: scheduled + neighbour_lag + self.margin,
            global_deadline: scheduled + slowest_lag.max(self.normal.at(scheduled)),
            fate,
        }
    }
}

/// The mean time between two inputs, ns; 0 if the inputs are uneven.
fn period(plan: &RunPlan) -> Nanos {
    let mut tuples = plan.systems.workload.tuples();
    match (tuples.next(), tuples.next_back()) {
        (Some(first), Some(last)) if !plan.is_uneven => {
            let gaps = tuples.count() as Nanos + 1;
            (last.scheduled - first.scheduled) / gaps
        }
        _ => 0,
    }
}
