//! Tells a run around its fault, for diagrams: which machines took part, and the messages between
//! them. A run that has not kept its messages gets no diagram.

mod follow;
mod lanes;
mod messages;
mod moments;

use crate::judge::checkers::{Comparison, judge, without_timed_outputs};
use crate::judge::impact::FaultFacts;
use crate::world::machine::{Content, Passage};
use crate::world::run::RunLog;
use aftermath_judge::ledger::show;
use aftermath_judge::outputs::Delivery;
use aftermath_judge::surplus::{micros, surplus};
use aftermath_record::record::{Time, ValueClass};
use aftermath_record::timeline::{Dataflow, Micros, Operator, Phase, Said, Timeline, Values};
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{Nanos, NodeId, Payload, SemanticId};
use std::collections::BTreeMap;
use std::ops::Range;

/// Before the fault, a diagram shows this share of the time that it shows after it, or up to the
/// second share if the last state was sent then.
const BEFORE: (f64, f64) = (0.35, 0.8);

/// The run, its fault, and the stretch of time around it.
pub(super) struct Scene<'a> {
    case: &'a Comparison<'a>,
    fault: &'a FaultFacts<'a>,
    /// The instants between which a diagram shows messages, ns.
    from: Nanos,
    to: Nanos,
}

impl Scene<'_> {
    fn run(&self) -> &RunLog {
        self.case.run
    }

    fn micros(&self, at: Nanos) -> Micros {
        micros(at, self.fault.hit.at)
    }

    fn has(&self, at: Nanos) -> bool {
        (self.from..=self.to).contains(&at)
    }

    /// Whether a message for an input of this time is late. Before any failure none is, although an
    /// input of a join may wait longer than any output does.
    fn is_late(&self, scheduled: Nanos, at: Nanos) -> bool {
        let faults = &self.case.faults;
        let is_failure =
            |it: &&FaultFacts| !self.run().plan.faults[it.hit.fault].is_lasting_nuisance();
        let first = faults.iter().find(is_failure).unwrap_or(self.fault).hit.at;
        let normal = self.case.reference_facts.normal_lag.at(scheduled);
        at > first.min(self.fault.hit.at) && at.saturating_sub(scheduled) > normal
    }

    /// The messages that reached a machine.
    fn arrived(&self, node: NodeId) -> &[Passage] {
        let passages = &self.run().nodes[node.index()].log.passages;
        passages.as_ref().map_or(&[], |passages| &passages.arrived)
    }

    /// The id by which the judge knows an item that reaches `sink`.
    fn output(&self, sink: NodeId, passage: &Passage) -> Option<SemanticId> {
        let Content::Item { id, semantic, .. } = passage.content else { return None };
        Some(self.run().plan.systems.output_id(sink, id.stream, semantic))
    }

    /// The committed copies of each output, if `node` is a sink whose readers see no others.
    fn committed(&self, node: NodeId) -> Option<BTreeMap<SemanticId, Vec<&Delivery>>> {
        let systems = &self.run().plan.systems;
        (systems.commits(node) && !systems.operator_of(node).transactions.reads_uncommitted).then(
            || {
                let mut copies: BTreeMap<_, Vec<_>> = BTreeMap::new();
                for output in &self.run().deliveries {
                    copies.entry(output.semantic).or_default().push(output);
                }
                copies
            },
        )
    }

    /// Whether any machine asked for inputs again between the fault and `until`.
    fn replays(&self, until: Nanos) -> bool {
        let logs = self.run().nodes.iter().flat_map(|node| &node.log.passages);
        logs.flat_map(|passages| &passages.arrived).any(|passage| {
            passage.content == Content::ResendRequest
                && (self.fault.hit.at..=until).contains(&passage.sent)
        })
    }
}

/// `stretch`: the instants between which messages are told; around the last fault, if left out.
pub fn timeline(case: &Comparison, stretch: Option<&Range<Nanos>>) -> Timeline {
    let verdict = judge(case);
    let shown = verdict.counts.shown_guarantee(verdict.findings.observed);
    let predictable = without_timed_outputs(case);
    let case = predictable.as_ref().unwrap_or(case);
    // The last fault that had an effect, as in tables.
    let last = case.faults.iter().rev();
    let mut counting = last.clone().filter(|fault| fault.counts());
    let is_failure = |it: &&FaultFacts| !case.run.plan.faults[it.hit.fault].is_lasting_nuisance();
    let fault = counting.clone().find(is_failure).or(counting.next()).or(last.clone().next());
    let zero = fault.map_or(0, |fault| fault.hit.at);
    let wrong: Vec<Nanos> = case.ledger.wrong().map(|output| output.at).collect();
    let wrong = wrong.iter().min().zip(wrong.iter().max());
    let mut expected = &case.reference.deliveries[..];
    if case.run.exceeded().is_some() {
        expected = &expected[..expected.partition_point(|output| output.at <= case.run.length_ns)];
    }
    let mut timeline = Timeline {
        dataflow: dataflow(&case.run.plan.systems, &case.faults),
        surplus: surplus(&case.run.deliveries, expected, zero),
        wrong: wrong.map(|(first, last)| (micros(*first, zero), micros(*last, zero))),
        stays_wrong: shown.value == ValueClass::Diverges,
        ..Timeline::default()
    };
    let has_messages = case.run.nodes.iter().all(|node| node.log.passages.is_some());
    if !has_messages {
        return timeline;
    }
    let Some(fault) = fault else { return timeline };
    let (from, to) = match stretch {
        Some(Range { start, end }) => (*start, *end.min(&case.run.length_ns)),
        None => around(case, fault),
    };
    let scene = Scene { case, fault, from, to };
    let lanes = lanes::choose(&scene);
    timeline.stretch = (scene.micros(from), scene.micros(to));
    timeline.lanes = lanes.iter().map(|node| lanes::lane(&scene, &lanes, *node)).collect();
    timeline.messages = messages::messages(&scene, &lanes);
    timeline.moments = moments::moments(&scene, &lanes);
    timeline.phases = phases(&scene);
    timeline.followed = follow::follow(&scene, &lanes);
    timeline.values = around_first_wrong(&scene);
    timeline
}

/// From somewhat before the fault until outputs are normal again.
fn around(case: &Comparison, fault: &FaultFacts) -> (Nanos, Nanos) {
    let settings = &case.run.plan.systems.settings;
    let recovery = case.times().recoveries.remove(&fault.hit.fault);
    let measured = recovery.and_then(|recovery| recovery.recovery_time().ns());
    let silent = recovery.and_then(|recovery| recovery.downtime().at_least_ns()).unwrap_or(0);
    let least = 4 * case.run.plan.tick_ns.max(silent / 4);
    let noticed = settings.suspect_after() + settings.redirect;
    let after = measured.unwrap_or(noticed).max(least);
    let after = after + after / 4;
    let share = |share: f64| (after as f64 * share) as Nanos;
    let state = moments::last_state(case.run, fault).map(|(_, state)| fault.hit.at - state.at);
    let state = state.map(|age| age + after / 20).filter(|age| *age < share(BEFORE.1));
    let before = state.unwrap_or(0).max(share(BEFORE.0));
    (fault.hit.at.saturating_sub(before), (fault.hit.at + after).min(case.run.length_ns))
}

/// The measured parts of the recovery. They end with the last late output, or with the failover if
/// no output was late: the wait for the next output is no part of it.
fn phases(scene: &Scene) -> Vec<Phase> {
    let recoveries = scene.case.times().recoveries;
    let Some(recovery) = recoveries.get(&scene.fault.hit.fault) else { return Vec::new() };
    let failover = [recovery.down, recovery.detect, recovery.redirect, recovery.restore];
    let failover: Nanos = failover.iter().filter_map(|time| time.ns()).sum();
    let (replay, catch_up) = match recovery.recovery_time() {
        Time::Ns(total) => {
            let rest = total.saturating_sub(failover);
            let replay = recovery.replay.ns().map(|replay| replay.min(rest));
            (replay.map_or(Time::None, Time::Ns), Time::Ns(rest - replay.unwrap_or(0)))
        }
        Time::MoreThanNs(_) => (recovery.replay, Time::None),
        Time::None => (Time::None, Time::None),
    };
    let first_new = scene.fault.hit.at + recovery.r2.ns().unwrap_or(0);
    // A job that has forgotten its state loses outputs while no backlog delays the others.
    let has_forgotten = scene.case.ledger.lost().any(|output| output.at > first_new);
    let (catch_up, refill) = match (catch_up, recovery.catch_up) {
        (Time::Ns(all), Time::Ns(backlog)) if has_forgotten && backlog < all => {
            (Time::Ns(backlog), Time::Ns(all - backlog))
        }
        _ => (catch_up, Time::None),
    };
    let mut until = 0;
    let parts = [
        ("down", recovery.down),
        ("detecting", recovery.detect),
        ("redirecting", recovery.redirect),
        ("restoring", recovery.restore),
        (if scene.replays(first_new) { "recomputing" } else { "resuming" }, replay),
        ("catching up", catch_up),
        ("refilling", refill),
    ];
    let parts = parts.into_iter().filter_map(|(name, time)| Some((name, time.ns()? / 1_000)));
    let phase = |(name, micros): (&str, Nanos)| {
        until += micros as Micros;
        Phase { name: name.into(), until }
    };
    parts.filter(|(_, micros)| *micros > 0).map(phase).collect()
}

/// The operators and edges of a plan, and which operators the faults hit.
pub fn dataflow(systems: &Plan, faults: &[FaultFacts]) -> Dataflow {
    let is_shown = |role: &OperatorRole| !matches!(role, OperatorRole::Coordinator);
    let shown =
        systems.operators.iter().enumerate().filter(|(_, operator)| is_shown(&operator.role));
    let places: BTreeMap<usize, usize> =
        shown.clone().enumerate().map(|(place, (index, _))| (index, place)).collect();
    let is_hit = |index: usize| {
        faults.iter().filter(|fault| fault.counts()).any(|fault| {
            systems.instance(systems.node(fault.node).instance).operator.index() == index
        })
    };
    let operator = |(index, planned): (usize, &aftermath_systems::plan::OperatorPlan)| Operator {
        name: planned.name.clone(),
        spares: systems.instance(planned.instances[0]).replicas.len() as u16 - 1,
        struck: is_hit(index),
    };
    let edge = |edge: &aftermath_systems::plan::EdgePlan| {
        Some((*places.get(&edge.from.index())?, *places.get(&edge.to.index())?))
    };
    Dataflow {
        operators: shown.map(operator).collect(),
        edges: systems.edges.iter().filter_map(edge).collect(),
    }
}

/// What came of the key whose value was wrong first, beside what was due: a few outputs before the
/// wrong one, and some from it on.
fn around_first_wrong(scene: &Scene) -> Option<Values> {
    let run = scene.run();
    let ledger = &scene.case.ledger;
    let first = ledger.wrong().min_by_key(|output| output.at)?;
    let symbols = &run.plan.systems.workload.symbols;
    let reference = scene.case.reference.deliveries.iter();
    let due: BTreeMap<_, _> = reference.map(|output| (output.semantic, &output.payload)).collect();
    // The first field of a record need not be its key: for a window it is the count.
    let key = |output: &Delivery| match output.payload {
        Payload::Pair { key, .. } => key,
        _ => output.semantic.key,
    };
    let is_same = |output: &&Delivery| {
        output.semantic.kind == first.semantic.kind && key(output) == key(first)
    };
    let came = run.deliveries.iter().filter(is_same).filter(|output| scene.has(output.at));
    let came: Vec<&Delivery> = came.collect();
    let place = came.iter().position(|output| std::ptr::eq(*output, first))?;
    let said = came[place.saturating_sub(3)..].iter().take(8).map(|output| Said {
        at: scene.micros(output.at),
        value: value(&show(&output.payload, symbols)),
        due: due.get(&output.semantic).map_or("nothing".into(), |due| value(&show(due, symbols))),
    });
    let shown = show(&first.payload, symbols);
    let key = shown.split_once(": ").map(|(key, _)| key.to_string());
    let key = key.unwrap_or_else(|| run.plan.systems.output_name(&first.semantic));
    Some(Values { key, said: said.collect() })
}

/// The value without its key.
fn value(shown: &str) -> String {
    shown.split_once(": ").map_or(shown, |(_, value)| value).to_string()
}
