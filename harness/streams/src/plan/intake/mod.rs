//! The intake: what happens to inputs between a broker and the job.
//!
//! Every protocol takes a position for a high-water mark, so channels must keep their order. Disorder
//! therefore arises before positions are assigned. The faults turn the workload into the sequence
//! that the sources really deliver, and that sequence is the log which they emit and replay. Each
//! tuple keeps the id and the event time of its original.
//!
//! ```text
//! workload      a b c d e
//! `broker`      a c d b e c     the first delivery of b fails, and c comes twice
//! `dedup`       a c d b e       by id; by position, b would be dropped too
//! `watermarks`  b is late if the watermark has passed its window
//! ```
//!
//! All of this is worked out before the run, so it needs faults that have an instant. The judge asks
//! [`Intake::would_be_late`] about the others.

mod arrivals;
mod broker;
mod dedup;
mod order;
mod watermarks;

pub use broker::SourceOutage;

use super::{PlannedFault, PlannedPlace};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::graph_completion::FLINK_WATERMARK_EVERY;
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{Nanos, OperatorId};
use arrivals::Arrival;
use std::collections::{BTreeMap, BTreeSet};
use watermarks::WatermarkRules;

/// What a fault has done to an input.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mishap {
    /// Its first delivery has failed, so later inputs of its partition can enter the job first.
    Overtaken,
    /// It enters the job only when its partition is back.
    Delayed,
    /// Deduplication by position takes its first delivery for a copy.
    Skipped,
    /// It enters the job a second time.
    Repeated,
    /// The watermark has passed one of its windows.
    Late,
}

/// The inputs to which one fault has done the same thing, at one operator.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct MishapGroup {
    pub mishap: Mishap,
    /// The fault's number in the schedule.
    pub fault: usize,
    /// Their source, or the operator for which they are late.
    pub operator: OperatorId,
}

/// A fault that the intake carries out.
pub struct IntakeFault {
    pub written: PlannedFault,
    /// The inputs that were due while it lasted.
    pub exposed: u64,
    /// The inputs that it has delayed or repeated.
    pub changed: u64,
}

/// The effects of the faults of one run on its inputs. The default has none.
#[derive(Default)]
pub struct Intake {
    /// By number in the schedule.
    pub faults: BTreeMap<usize, IntakeFault>,
    /// The event times of the affected inputs, in order, ns.
    pub mishaps: BTreeMap<MishapGroup, Vec<Nanos>>,
    /// The operators whose right results differ from those of the reference run, because their
    /// inputs come in another order.
    pub order_dependent: BTreeSet<OperatorId>,
    /// The most bytes that deduplication holds, if the scenario sets `source.dedup`.
    pub dedup_bytes: Option<u64>,
    /// If the scenario sets `source.dedup`: the delay from which a copy gets past it, ns.
    pub forgets_after: Option<Nanos>,
    /// By how much the last delivery moves the end of the stream, ns.
    pub extension_ns: Nanos,
    rules: WatermarkRules,
}

impl Intake {
    /// Applies the faults to the workload of `systems`, and gives its operators their watermarks.
    pub(super) fn plan(
        config: &RunConfig,
        systems: &mut Plan,
        faults: &mut [PlannedFault],
        seed: u64,
    ) -> Intake {
        let source = &config.cluster.source;
        let end_at = systems.workload.end_at;
        let mut intake = Intake { rules: WatermarkRules::new(config, end_at), ..Intake::default() };
        let redeliveries = broker::redeliveries(systems, faults, source.dedup.is_some());
        let mut outages = broker::outages(systems, faults);
        let may_go_idle = intake.can_go_idle() && !outages.is_empty();
        let has_bound = source.max_disorder.ns() > 0;
        if redeliveries.is_empty() && !may_go_idle && source.dedup.is_none() && !has_bound {
            return intake;
        }

        let mut arrivals = arrivals::of(systems);
        for redelivery in &redeliveries {
            let (exposed, changed) = redelivery.apply(&mut arrivals, seed);
            let written = faults[redelivery.fault].clone();
            intake.faults.insert(redelivery.fault, IntakeFault { written, exposed, changed });
        }
        arrivals.sort_by_key(|arrival| arrival.at);
        intake.deduplicate(config, systems, &mut arrivals, &outages);
        intake.note_overtaken(systems, &arrivals);

        intake.keep_decisive(systems, &arrivals, &mut outages);
        intake.take_over(systems, faults, &outages, &arrivals);
        broker::delay(&mut arrivals, &outages);

        if !intake.mishaps.is_empty() {
            arrivals::write_log(config, systems, &mut arrivals);
            intake.extension_ns = systems.workload.end_at - end_at;
        }
        if has_bound || intake.reorders() {
            intake.set_clocks(systems, &arrivals, &outages);
            if !source.restore_watermarks {
                intake.blind_windows(systems, source.watermark_every.ns());
            }
        }
        if intake.reorders() {
            // In a table it also matters that the total of a copy is the newest one.
            let is_table = config
                .graph
                .sinks()
                .any(|sink| config.cluster.sink_named(sink).reads == Reads::Upsert);
            let copies = intake.with(Mishap::Repeated).filter(|_| is_table);
            let overtaken =
                intake.with(Mishap::Overtaken).chain(copies).map(|(group, _)| group.operator);
            intake.order_dependent = order::dependent_operators(systems, overtaken.collect());
        }
        intake.mishaps.values_mut().for_each(|times| times.sort_unstable());
        intake
    }

    /// Whether a partition that delivers nothing stops holding the watermark back.
    pub fn can_go_idle(&self) -> bool {
        self.rules.has_idle_timeout()
    }

    /// Whether a partition can go idle in a silence of this length.
    pub fn can_go_idle_in(&self, silence_ns: Nanos) -> bool {
        self.can_go_idle() && silence_ns >= self.rules.idle_timeout()
    }

    /// Whether some input enters the job later than it was due.
    pub fn reorders(&self) -> bool {
        self.mishaps.keys().any(|group| group.mishap != Mishap::Skipped)
    }

    /// The groups of inputs that had this mishap.
    pub fn with(&self, mishap: Mishap) -> impl Iterator<Item = (&MishapGroup, &Vec<Nanos>)> {
        self.mishaps.iter().filter(move |(group, _)| group.mishap == mishap)
    }

    /// Whether a source skips an input, or an operator drops one as late.
    pub fn drops_inputs(&self) -> bool {
        self.mishaps.keys().any(|group| matches!(group.mishap, Mishap::Skipped | Mishap::Late))
    }

    /// Whether these further outages would have made more events late than the run has dropped.
    pub fn would_be_late(&self, systems: &Plan, outages: &[SourceOutage]) -> bool {
        let arrivals = &arrivals::of(systems);
        !self.late_after(systems, arrivals, outages).is_subset(&self.late_after(
            systems,
            arrivals,
            &[],
        ))
    }

    /// The inputs that are late after these outages, each with its operator.
    fn late_after(
        &self,
        systems: &Plan,
        arrivals: &[Arrival],
        outages: &[SourceOutage],
    ) -> BTreeSet<(OperatorId, u64)> {
        let mut delayed = arrivals.to_vec();
        broker::delay(&mut delayed, outages);
        self.rules.late(systems, &delayed, outages).into_keys().collect()
    }

    /// Removes the outages without which the same events are late. They stay faults of the source's
    /// machine or links.
    fn keep_decisive(&self, systems: &Plan, arrivals: &[Arrival], outages: &mut Vec<SourceOutage>) {
        if outages.is_empty() {
            return;
        }
        let late = self.late_after(systems, arrivals, outages);
        if late == self.late_after(systems, arrivals, &[]) {
            return outages.clear();
        }
        for fault in BTreeSet::from_iter(outages.iter().map(|outage| outage.fault)) {
            let others: Vec<_> = outages.iter().filter(|it| it.fault != fault).cloned().collect();
            if late == self.late_after(systems, arrivals, &others) {
                *outages = others;
            }
        }
    }

    fn note(&mut self, mishap: Mishap, operator: OperatorId, arrival: &Arrival) {
        if let Some(fault) = arrival.fault {
            let times = self.mishaps.entry(MishapGroup { mishap, fault, operator }).or_default();
            times.push(arrival.original.event_time);
        }
    }

    fn deduplicate(
        &mut self,
        config: &RunConfig,
        systems: &Plan,
        arrivals: &mut Vec<Arrival>,
        outages: &[SourceOutage],
    ) {
        let mut deduplicator = dedup::Deduplicator::new(config);
        let mut verdicts = deduplicator.accepted(systems, arrivals, outages).into_iter();
        let mut has_arrived = vec![false; systems.workload.inputs.len()];
        arrivals.retain_mut(|arrival| {
            arrival.is_copy = std::mem::replace(&mut has_arrived[arrival.index], true);
            let is_accepted = verdicts.next() == Some(true);
            let source = systems.instance(arrival.partition).operator;
            match (is_accepted, arrival.is_copy) {
                (true, true) => self.note(Mishap::Repeated, source, arrival),
                (false, false) => self.note(Mishap::Skipped, source, arrival),
                (true, false) | (false, true) => {}
            }
            is_accepted
        });
        if config.cluster.source.dedup.is_some() {
            self.dedup_bytes = Some(deduplicator.peak_bytes(systems));
            self.forgets_after = Some(deduplicator.forgets_after());
        }
    }

    fn note_overtaken(&mut self, systems: &Plan, arrivals: &[Arrival]) {
        for arrival in arrivals.iter().filter(|arrival| !arrival.is_copy) {
            self.note(Mishap::Overtaken, systems.instance(arrival.partition).operator, arrival);
        }
    }

    /// Turns the faults behind these outages into partitions between the broker and its source. The
    /// source's machine stays up, as the task in Flink does that reports an idle partition. Each outage
    /// counts all deliveries that it holds up, also those that a later one holds up again.
    fn take_over(
        &mut self,
        systems: &Plan,
        faults: &mut [PlannedFault],
        outages: &[SourceOutage],
        arrivals: &[Arrival],
    ) {
        for (nth, outage) in outages.iter().enumerate() {
            let written = faults[outage.fault].clone();
            let source = systems.instance(outage.partition);
            let place = match &written.place {
                PlannedPlace::Node { .. } => PlannedPlace::Links {
                    name: systems.node(source.replicas[0]).name.clone(),
                    pairs: broker::links_to_readers(systems, outage.partition),
                },
                links @ PlannedPlace::Links { .. } => links.clone(),
            };
            faults[outage.fault] = PlannedFault {
                kind: FaultKind::Partition,
                effect: if written.kind == FaultKind::Partition {
                    written.effect
                } else {
                    Effect::Link(LinkEffect::Hold)
                },
                place,
                for_ns: Some(outage.lasts.end - outage.lasts.start),
                ..written.clone()
            };
            let mut delayed = 0;
            for arrival in arrivals {
                if outage.holds(&broker::delayed(*arrival, &outages[..nth])) {
                    let held = Arrival { fault: Some(outage.fault), ..*arrival };
                    self.note(Mishap::Delayed, source.operator, &held);
                    delayed += 1;
                }
            }
            let untouched = IntakeFault { written, exposed: 0, changed: 0 };
            self.faults.entry(outage.fault).or_insert(untouched).changed += delayed;
        }
    }

    /// Lets the windows that drop late events lose their watermark in a restore. The others would only
    /// close a little later.
    fn blind_windows(&self, systems: &mut Plan, watermark_every: Nanos) {
        let blind_ns = if watermark_every > 0 { watermark_every } else { FLINK_WATERMARK_EVERY };
        for (group, _) in self.with(Mishap::Late) {
            if systems.graph.operators[group.operator.index()].kind.emits_records {
                for instance in &systems.operators[group.operator.index()].instances {
                    systems.clocks.entry(*instance).and_modify(|clock| clock.blind_ns = blind_ns);
                }
            }
        }
    }

    fn set_clocks(&mut self, systems: &mut Plan, arrivals: &[Arrival], outages: &[SourceOutage]) {
        for ((operator, _), arrival) in self.rules.late(systems, arrivals, outages) {
            self.note(Mishap::Late, operator, &arrival);
        }
        systems.clocks = self.rules.clocks(systems, arrivals, outages, self.reorders());
        // Claims read the span and the class of an operator from its empty state in the plan.
        for operator in &mut systems.operators {
            let clocks = operator.instances.iter().filter_map(|it| systems.clocks.get(it));
            if let Some(clock) = clocks.max_by_key(|clock| clock.lag_max)
                && let OperatorRole::Task(task) = &mut operator.role
            {
                task.follow_clock(clock);
            }
        }
    }
}
