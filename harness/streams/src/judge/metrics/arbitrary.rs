//! Measures the disruption of operators whose outputs depend on time or on the order of arrival.
//!
//! A failover shifts the windows of such an operator for the rest of the run, so their ids say
//! nothing about what is late. Nor does their lag show a backlog, because the lag of an output that
//! a timer emits counts from the timer. So the run is compared with its reference run by time:
//!
//! - An *input* is late if the operator processed it later than the inputs of the same time in the
//!   reference run. The recovery thus lasts until the operator's backlog is gone.
//! - An *output* is late if it took longer to reach its reader than those of the same time, or if a
//!   fault made the gap before it longer than usual. Only outputs count for the downtime.

use super::routes::{RouteNumbers, instances_on};
use super::source_lag::deposed_at;
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_judge::disruption::{Account, Replacement};
use aftermath_judge::lag::lag_with_longest_commit;
use aftermath_judge::lateness::{ExpectedOutput, Fate, FaultSpan, LagSample, lags_of_neighbours};
use aftermath_judge::ledger::Ledger;
use aftermath_judge::outputs::Route;
use aftermath_judge::settling::{Settled, Settling};
use aftermath_record::record::{Disruption, LAG_MARGIN, Time};
use aftermath_systems::operator::{Operator, OperatorClass};
use aftermath_systems::plan::{Feed, Plan};
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// An input on its way to an operator, or an output on its way to a reader.
#[derive(Clone, Copy)]
pub(super) struct Passage {
    pub scheduled: Nanos,
    /// When it was processed or became visible, ns.
    pub at: Nanos,
    /// Its lag with the worst luck with commits, ns.
    pub lag: Nanos,
}

/// The operator of an instance, if its class is arbitrary.
fn arbitrary_operator(plan: &Plan, instance: usize) -> Option<&dyn Operator> {
    let operator = plan.operator(plan.instances[instance].operator).operator()?;
    (operator.class() == OperatorClass::Arbitrary).then_some(operator)
}

/// Whether the same inputs give the same outputs, whenever they arrive.
pub(super) fn is_repeatable(plan: &Plan) -> bool {
    let mut operators = plan.operators.iter().filter_map(|operator| operator.operator());
    operators.all(|operator| operator.class() != OperatorClass::Arbitrary)
}

/// For each instance, the inputs that it processed, in the order of their schedule. The list is
/// empty unless its operator is arbitrary.
pub(super) fn processed_inputs(run: &RunLog) -> Vec<Vec<Passage>> {
    let systems = &run.plan.systems;
    let mut inputs = vec![Vec::new(); systems.instances.len()];
    for (number, (node, machine)) in systems.nodes.iter().zip(&run.nodes).enumerate() {
        for stint in machine.log.input_waits.stints() {
            if !stint.every_input.is_empty() && deposed_at(run, number, stint.began).is_none() {
                let passages = stint.every_input.iter().map(|wait| Passage {
                    scheduled: wait.from,
                    at: wait.until,
                    lag: wait.until.saturating_sub(wait.from),
                });
                inputs[node.instance.index()].extend(passages);
            }
        }
    }
    for of_instance in &mut inputs {
        of_instance.sort_by_key(|input: &Passage| (input.scheduled, input.at));
    }
    inputs
}

/// The routes whose outputs may have other ids than in the reference run.
#[derive(Default)]
pub(super) struct ShiftedRoutes {
    /// For each such route, its place in `paths`.
    numbers: BTreeMap<Route, usize>,
    /// The instances from a sink back to the operator that shifts. Routes that differ only before
    /// that operator are one, because any input may close a window.
    paths: Vec<Vec<usize>>,
}

impl ShiftedRoutes {
    pub fn of(run: &RunLog, reference: &RunLog, ledger: &Ledger) -> ShiftedRoutes {
        let systems = &run.plan.systems;
        let mut shifted = ShiftedRoutes::default();
        if is_repeatable(systems) {
            return shifted;
        }
        // An operator that only merges its inputs keeps their ids, which give exact times.
        let shifts = |instance: &usize| {
            arbitrary_operator(systems, *instance).is_some_and(|operator| {
                operator.closes_every().is_some() || !ledger.unexpected().is_empty()
            })
        };
        let mut routes = RouteNumbers::default();
        for output in reference.deliveries.iter().chain(&run.deliveries) {
            routes.number(output.route);
        }
        let paths = instances_on(systems, &routes);
        for (route, number) in routes.iter() {
            let Some(last) = paths[number].iter().position(shifts) else { continue };
            let path = &paths[number][..=last];
            let known = shifted.paths.iter().position(|known| known == path);
            shifted.numbers.insert(route, known.unwrap_or(shifted.paths.len()));
            if known.is_none() {
                shifted.paths.push(path.to_vec());
            }
        }
        shifted
    }

    pub fn contains(&self, route: Route) -> bool {
        self.numbers.contains_key(&route)
    }

    /// For each path, the outputs of a run in the order of arrival, without duplicates. Each counts
    /// from when the operator emitted it, whether a timer or one of its `inputs` made it do so.
    fn outputs(&self, run: &RunLog, inputs: &[Vec<Passage>]) -> Vec<Vec<Passage>> {
        let mut outputs = vec![Vec::new(); self.paths.len()];
        let mut seen = BTreeSet::new();
        for output in &run.deliveries {
            if let Some(&path) = self.numbers.get(&output.route)
                && seen.insert(output.semantic)
            {
                let inputs = &inputs[*self.paths[path].last().expect("a path has its operator")];
                let key = (output.scheduled, output.at);
                let earlier = &inputs[..inputs.partition_point(|it| (it.scheduled, it.at) <= key)];
                let cause = earlier.last().filter(|input| input.scheduled == output.scheduled);
                let waited = cause.map_or(0, |input| input.lag);
                let lag = lag_with_longest_commit(output, run.plan.systems.settings.interval);
                outputs[path].push(Passage {
                    scheduled: output.scheduled + waited,
                    at: output.at,
                    lag: lag - waited,
                });
            }
        }
        outputs
    }
}

/// A run that is compared with its reference run by time.
pub(super) struct ByTime<'a> {
    pub run: &'a RunLog,
    pub reference: &'a RunLog,
    pub faults: &'a [FaultSpan],
    pub replacements: &'a [Replacement],
    pub settling: &'a Settling,
}

/// An expected input or output, and by how much it was slower than usual, ns.
type Compared = (ExpectedOutput, Nanos);

impl ByTime<'_> {
    /// The recovery of the operators from their backlog, without any downtime.
    pub fn of_inputs(&self) -> Settled {
        let usual = processed_inputs(self.reference);
        let margin = LAG_MARGIN + self.run.plan.longest_jitter_ns();
        let mut compared = Vec::new();
        for (instance, inputs) in processed_inputs(self.run).iter().enumerate() {
            let mut of_instance = self.compare_lags(instance, &usual[instance], inputs, margin);
            // An input that a rollback makes the operator read again is overdue only since then.
            for (nth, pair) in inputs.windows(2).enumerate() {
                if pair[0].scheduled == pair[1].scheduled
                    && let Some(fault) =
                        self.settling.holdups.iter().rfind(|it| it.from < pair[1].at)
                    && let Some((again, _)) = of_instance.get_mut(nth + 1)
                {
                    again.due = again.due.max(fault.from);
                }
            }
            compared.append(&mut of_instance);
            compared.extend(self.skipped_inputs(instance, &usual[instance], inputs));
        }
        let parts = (0..usual.len()).map(|instance| vec![instance]).collect();
        let mut settled = self.measure(compared, parts, margin);
        for disruption in &mut settled.disruptions {
            *disruption = without_downtime(*disruption);
        }
        settled
    }

    /// The inputs that came while a failed instance was being replaced, and that nothing replayed.
    /// Both lists are in the order of the schedule.
    fn skipped_inputs(
        &self,
        instance: usize,
        usual: &[Passage],
        processed: &[Passage],
    ) -> Vec<Compared> {
        // A standby that is fed has processed them, although only primaries log their inputs.
        let systems = &self.run.plan.systems;
        let mut channels = systems.instances[instance].inputs.iter();
        if channels.all(|channel| systems.contract(*channel).feed == Feed::AllReplicas) {
            return Vec::new();
        }
        let is_in_failover = |input: &&Passage| {
            let mut faults = self.settling.holdups.iter();
            faults.any(|fault| {
                fault.replaced.is_some_and(|end| (fault.from..end).contains(&input.at))
            })
        };
        let is_skipped = |input: &&Passage| {
            processed.binary_search_by_key(&input.scheduled, |it| it.scheduled).is_err()
        };
        let skipped = usual.iter().filter(is_in_failover).filter(is_skipped);
        skipped.map(|input| (overdue(instance, input.at, Fate::Lost), 0)).collect()
    }

    /// The disruption that the readers of shifted routes see.
    pub fn of_outputs(&self, shifted: &ShiftedRoutes) -> Settled {
        // A timer can fire at the instant for which an input is scheduled, and is then taken for it.
        let inputs = processed_inputs(self.reference);
        let ways = inputs.iter().filter_map(|inputs| inputs.iter().map(|input| input.lag).min());
        let margin = self.settling.margin + self.settling.ripple + ways.max().unwrap_or(0);
        let usual = shifted.outputs(self.reference, &inputs);
        let mut compared = Vec::new();
        let by_path = shifted.outputs(self.run, &processed_inputs(self.run));
        for (path, outputs) in by_path.iter().enumerate() {
            let gaps = self.compare_gaps(path, &usual[path], outputs, margin);
            compared.extend(gaps.into_iter().map(|gap| (gap, 0)));
            let mut by_schedule = usual[path].clone();
            by_schedule.sort_by_key(|output| output.scheduled);
            let mut of_path = self.compare_lags(path, &by_schedule, outputs, margin);
            self.date_outputs_of_standbys(&usual[path], outputs, margin, &mut of_path);
            compared.append(&mut of_path);
        }
        self.measure(compared, shifted.paths.clone(), margin)
    }

    /// A standby that takes over sends outputs that it computed before the fault. If the path was on
    /// time until that fault, they are overdue only since then, and no earlier fault is to blame.
    fn date_outputs_of_standbys(
        &self,
        usual: &[Passage],
        outputs: &[Passage],
        margin: Nanos,
        compared: &mut [Compared],
    ) {
        let holdups = &self.settling.holdups;
        for fault in holdups {
            let arrived = outputs.partition_point(|output| output.at <= fault.from);
            let Some((before, after)) = compared.split_at_mut_checked(arrived) else { return };
            let last_arrival = outputs[..arrived].last().map_or(0, |output| output.at);
            let was_late =
                before.last().is_some_and(|(last, _)| last_arrival > last.route_deadline);
            let usual_gap = longest_gap(usual, last_arrival, fault.from);
            let was_held_up = fault.from > last_arrival + usual_gap + margin
                && holdups.iter().any(|it| it.from < fault.from && it.answered >= last_arrival);
            if !was_late && !was_held_up {
                for (output, _) in after {
                    output.due = output.due.max(fault.from);
                }
            }
        }
    }

    /// Gives each passage the deadlines of the one that is nearest in time in the reference run.
    /// `usual` is in the order of the schedule.
    fn compare_lags(
        &self,
        route: usize,
        usual: &[Passage],
        passages: &[Passage],
        margin: Nanos,
    ) -> Vec<Compared> {
        let Some(worst) = usual.iter().map(|passage| passage.lag).max() else { return Vec::new() };
        let samples: Vec<_> = usual
            .iter()
            .map(|passage| LagSample { route: 0, scheduled: passage.scheduled, lag: passage.lag })
            .collect();
        let neighbours = lags_of_neighbours(&samples, 1, self.run.plan.systems.settings.interval);
        let compare = |passage: &Passage| {
            let scheduled = passage.scheduled;
            let nearest = usual.partition_point(|it| it.scheduled <= scheduled).saturating_sub(1);
            let like = usual[nearest];
            let own_lag = neighbours[nearest].min(like.lag + self.settling.ripple);
            let expected = ExpectedOutput {
                route,
                scheduled,
                due: scheduled + like.at.saturating_sub(like.scheduled),
                own_deadline: scheduled + own_lag + margin,
                route_deadline: scheduled + neighbours[nearest] + margin,
                global_deadline: scheduled + worst + margin,
                fate: Fate::Arrived(passage.at),
            };
            (expected, passage.lag.saturating_sub(like.lag))
        };
        passages.iter().map(compare).collect()
    }

    /// An overdue output for each gap that a fault made longer than usual. Both lists are in the
    /// order of arrival.
    fn compare_gaps(
        &self,
        route: usize,
        usual: &[Passage],
        outputs: &[Passage],
        margin: Nanos,
    ) -> Vec<ExpectedOutput> {
        let holdups = &self.settling.holdups;
        let mut gaps = Vec::new();
        let mut previous = 0;
        for &Passage { at, .. } in outputs {
            let from = std::mem::replace(&mut previous, at);
            let mut faults = holdups.iter().filter(|it| it.from < at && from < it.answered);
            if at - from <= margin || faults.clone().next().is_none() {
                continue;
            }
            let usual_gap = longest_gap(usual, from, from.midpoint(at));
            // While a fault merely goes on, shifted windows make some gaps longer by chance.
            let is_struck = faults.any(|fault| from <= fault.replaced.unwrap_or(fault.from));
            let allowed = if is_struck { usual_gap } else { 2 * usual_gap };
            if at - from > allowed + margin {
                gaps.push(overdue(route, from + usual_gap, Fate::Arrived(at)));
            }
        }

        // The route may have fallen silent for good.
        let missing = usual.iter().filter(|output| output.at > previous);
        if self.run.ended != Ended::Drained {
            gaps.extend(missing.map(|output| overdue(route, output.at, Fate::Pending)));
        } else if previous < self.run.plan.systems.workload.end_at
            && holdups.iter().any(|fault| previous < fault.answered)
        {
            gaps.extend(missing.map(|output| overdue(route, output.at, Fate::Lost)));
        }
        gaps
    }

    fn measure(
        &self,
        mut compared: Vec<Compared>,
        parts: Vec<Vec<usize>>,
        margin: Nanos,
    ) -> Settled {
        compared.sort_by_key(|(expected, _)| expected.due);
        let account = Account {
            count: compared.len(),
            nth: Box::new(|nth| compared[nth].0),
            others: Vec::new(),
            parts,
            replacements: self.replacements.to_vec(),
            period: 0,
            is_probed: false,
            is_drained: false,
            length: self.run.length_ns,
        };
        let settling = Settling { margin, ..self.settling.clone() };
        settling.measure(&account, self.faults, &|nth| compared[nth].1)
    }
}

/// An input or output that is late from the instant at which it is due.
fn overdue(route: usize, due: Nanos, fate: Fate) -> ExpectedOutput {
    ExpectedOutput {
        route,
        scheduled: due,
        due,
        own_deadline: due,
        route_deadline: due,
        global_deadline: due,
        fate,
    }
}

/// The longest gap between two of these arrivals that overlaps the time from `from` to `until`, ns.
fn longest_gap(outputs: &[Passage], from: Nanos, until: Nanos) -> Nanos {
    let (earlier, later) = outputs.split_at(outputs.partition_point(|output| output.at <= from));
    let mut previous = earlier.last().map_or(0, |output| output.at);
    let mut longest = 0;
    for output in later {
        if previous > until {
            break;
        }
        longest = longest.max(output.at - previous);
        previous = output.at;
    }
    longest
}

/// Keeps only the recovery time of a disruption of inputs, because no reader sees them.
pub(super) fn without_downtime(of_inputs: Disruption) -> Disruption {
    if of_inputs == Disruption::NONE {
        return of_inputs;
    }
    Disruption { downtime: Time::Ns(0), affected: 0, due: 0, ..of_inputs }
}

/// Adds the measurement of other routes of the same run.
pub(super) fn merge(all: &mut Settled, other: Settled) {
    let longer = |one: Time, other: Time| match (one, other) {
        (Time::None, time) | (time, Time::None) => time,
        (Time::Ns(one), Time::Ns(other)) => Time::Ns(one.max(other)),
        _ => Time::MoreThanNs(one.at_least_ns().max(other.at_least_ns()).unwrap_or(0)),
    };
    all.latency_rise = all.latency_rise.max(other.latency_rise);
    for (sum, part) in all.disruptions.iter_mut().zip(other.disruptions) {
        sum.downtime = longer(sum.downtime, part.downtime);
        sum.recovery_time = longer(sum.recovery_time, part.recovery_time);
        sum.affected += part.affected;
        sum.due += part.due;
    }
}
