//! The watermark that each input meets at a window or a join, by the rules of Apache Flink.
//!
//! | rule | class in Flink |
//! |---|---|
//! | A partition's watermark is its newest event time minus the bound. | `BoundedOutOfOrdernessWatermarks` |
//! | The idle timer starts at the first periodic check that finds no new event. | `WatermarksWithIdleness` |
//! | An operator takes the minimum of its active partitions, or the maximum if all are idle. | `StatusWatermarkValve` |
//! | A partition that returns counts only once it has caught up. | `StatusWatermarkValve` |
//! | A window drops an event only if that window has closed. | `WindowOperator` |
//!
//! Here a partition's watermark moves after every event. Flink's periodic one may do so at any
//! instant, so this is its worst case.
//!
//! The watermark also follows the clock as far as that makes no event late. Windows thus close as in
//! the reference run while no input is outstanding.

use super::arrivals::{Arrival, unsampled_periods};
use super::broker::SourceOutage;
use crate::plan::windows::is_session_window;
use aftermath_scenario::config::RunConfig;
use aftermath_systems::dataflow::{OperatorSpec, VertexRole};
use aftermath_systems::event_clock::EventClock;
use aftermath_systems::kinds::Inputs;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::{EdgeId, InstanceId, Nanos, OperatorId};
use std::collections::{BTreeMap, BTreeSet};

/// The settings of `[source]` about watermarks. All times are lengths, ns.
#[derive(Default)]
pub(super) struct WatermarkRules {
    every: Nanos,
    idle_timeout: Nanos,
    max_disorder: Nanos,
    /// In a sample of the keys, the sources that the other keys keep busy.
    busy_sources: BTreeSet<OperatorId>,
    stream_length: Nanos,
}

/// The instances of one operator that read the same partitions, and so have the same watermarks.
struct Readers<'a> {
    operator: OperatorId,
    spec: &'a OperatorSpec,
    partitions: BTreeSet<InstanceId>,
    instances: Vec<InstanceId>,
}

/// What one partition has delivered.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// The highest event time, ns.
    newest: Nanos,
    last_delivery: Option<Nanos>,
}

/// Combines the watermarks of the partitions of some [`Readers`].
struct Valve<'a> {
    rules: &'a WatermarkRules,
    systems: &'a Plan,
    outages: &'a [SourceOutage],
    partitions: BTreeMap<InstanceId, Progress>,
    /// The combined watermark before the bound is subtracted, ns.
    combined: Nanos,
}

impl WatermarkRules {
    pub fn new(config: &RunConfig, stream_length: Nanos) -> WatermarkRules {
        let source = &config.cluster.source;
        let idle_timeout = source.idle_timeout.ns();
        let mut periods = unsampled_periods(config);
        periods.retain(|_, period| idle_timeout == 0 || *period < idle_timeout);
        let busy_sources = periods.into_keys().collect();
        let every = source.watermark_every.ns();
        WatermarkRules {
            every,
            idle_timeout,
            max_disorder: source.max_disorder.ns(),
            busy_sources,
            stream_length,
        }
    }

    pub fn has_idle_timeout(&self) -> bool {
        self.idle_timeout > 0 && self.every > 0
    }

    pub fn idle_timeout(&self) -> Nanos {
        self.idle_timeout
    }

    /// The first deliveries that a window or a join may drop, by operator and number of the input.
    pub fn late(
        &self,
        systems: &Plan,
        arrivals: &[Arrival],
        outages: &[SourceOutage],
    ) -> BTreeMap<(OperatorId, u64), Arrival> {
        let mut late = BTreeMap::new();
        for readers in readers(systems) {
            let VertexRole::Task(operator) = readers.spec.build() else { continue };
            // A union or a merge drops nothing.
            if readers.spec.kind.inputs == Inputs::Merged || readers.spec.merges {
                continue;
            }
            // A session or a join can miss any event behind the watermark.
            let period = operator.closes_every().unwrap_or(1);
            let windows_closed = |time: Nanos| (time + period - operator.closing_phase()) / period;
            let mut valve = Valve::new(self, systems, &readers, outages);
            for arrival in arrivals.iter().filter(|it| readers.partitions.contains(&it.partition)) {
                let watermark = valve.watermark_at(arrival.at);
                let original = arrival.original;
                if !arrival.is_copy
                    && windows_closed(original.event_time) < windows_closed(watermark)
                {
                    late.insert((readers.operator, original.number), *arrival);
                }
                valve.deliver(arrival);
            }
        }
        late
    }

    /// The clock of each instance that reads watermarks. The workload must consist of `arrivals`.
    pub fn clocks(
        &self,
        systems: &Plan,
        arrivals: &[Arrival],
        outages: &[SourceOutage],
        is_reordered: bool,
    ) -> BTreeMap<InstanceId, EventClock> {
        let inputs = &systems.workload.inputs;
        let mut clocks = BTreeMap::new();
        for readers in readers(systems) {
            let own = || arrivals.iter().filter(|it| readers.partitions.contains(&it.partition));

            // The watermarks that make nothing late: they trail the earliest event still to come.
            let mut watermarks: Vec<Nanos> = inputs.iter().map(|input| input.scheduled).collect();
            for arrival in own() {
                watermarks[arrival.index] = arrival.original.event_time;
            }
            let mut earliest = Nanos::MAX;
            for watermark in watermarks.iter_mut().rev() {
                earliest = earliest.min(*watermark);
                *watermark = earliest.saturating_sub(self.max_disorder);
            }

            // Flink closes a session when the watermark reaches its end, and ours needs it to pass.
            let beyond = Nanos::from(is_session_window(readers.spec));
            let mut valve = Valve::new(self, systems, &readers, outages);
            let mut own = own().peekable();
            let mut lag_max = 0;
            for (index, (input, watermark)) in inputs.iter().zip(&mut watermarks).enumerate() {
                let of_flink = valve.watermark_at(input.scheduled);
                if of_flink > *watermark {
                    *watermark = of_flink + beyond;
                }
                lag_max = lag_max.max(input.scheduled.saturating_sub(*watermark));
                if let Some(arrival) = own.next_if(|arrival| arrival.index == index) {
                    valve.deliver(arrival);
                }
            }
            if hold_back_for_windows(systems, &readers, &clocks, &mut watermarks) {
                let lags = inputs.iter().zip(&watermarks);
                let lags =
                    lags.map(|(input, watermark)| input.scheduled.saturating_sub(*watermark));
                lag_max = lags.max().unwrap_or(0);
            }
            let watermarks = watermarks.into();
            let clock = EventClock { watermarks, lag_max, is_reordered, blind_ns: 0 };
            clocks.extend(readers.instances.iter().map(|instance| (*instance, clock.clone())));
        }
        clocks
    }

    fn is_idle(&self, progress: Progress, now: Nanos) -> bool {
        if !self.has_idle_timeout() {
            return false;
        }
        let last_active_check = progress.last_delivery.map_or(0, |at| at / self.every + 1);
        now / self.every >= last_active_check + 1 + self.idle_timeout.div_ceil(self.every)
    }
}

impl<'a> Valve<'a> {
    fn new(
        rules: &'a WatermarkRules,
        systems: &'a Plan,
        readers: &Readers,
        outages: &'a [SourceOutage],
    ) -> Valve<'a> {
        let partitions = readers.partitions.iter().map(|it| (*it, Progress::default())).collect();
        Valve { rules, systems, outages, partitions, combined: 0 }
    }

    fn deliver(&mut self, arrival: &Arrival) {
        if let Some(progress) = self.partitions.get_mut(&arrival.partition) {
            progress.newest = progress.newest.max(arrival.original.event_time);
            progress.last_delivery = Some(arrival.at);
        }
    }

    /// The watermark after the deliveries so far, ns.
    fn watermark_at(&mut self, now: Nanos) -> Nanos {
        self.deliver_unsampled(now);
        let all = || self.partitions.values();
        let mut active = all().filter(|it| !self.rules.is_idle(**it, now)).peekable();
        let next = if active.peek().is_none() {
            all().map(|it| it.newest).max()
        } else {
            active.map(|it| it.newest).filter(|newest| *newest >= self.combined).min()
        };
        self.combined = next.unwrap_or(self.combined);
        self.combined.saturating_sub(self.rules.max_disorder)
    }

    /// In a sample, the other keys of a busy partition have come until now, or until its outage.
    fn deliver_unsampled(&mut self, now: Nanos) {
        for (partition, progress) in &mut self.partitions {
            if !self.rules.busy_sources.contains(&self.systems.instance(*partition).operator) {
                continue;
            }
            let mut until = now.min(self.rules.stream_length);
            for outage in self.outages.iter().rev().filter(|it| it.partition == *partition) {
                if (outage.lasts.start..=outage.lasts.end).contains(&until) {
                    until = outage.lasts.start;
                }
            }
            progress.newest = progress.newest.max(until);
            progress.last_delivery = progress.last_delivery.max(Some(until));
        }
    }
}

/// Keeps the watermarks of an operator behind the results that windows upstream may still send it. A
/// window has sent those before its own watermark, once each partition has brought it another one.
/// Returns whether there is such a window.
fn hold_back_for_windows(
    systems: &Plan,
    readers: &Readers,
    clocks: &BTreeMap<InstanceId, EventClock>,
    watermarks: &mut [Nanos],
) -> bool {
    let is_upstream = |instance: &InstanceId| {
        let spec = &systems.graph.operators[systems.instance(*instance).operator.index()];
        spec.is_window_of_pairs()
            && spec.name != readers.spec.name
            && systems.graph.leads_to(spec.name, readers.spec.name)
    };
    let upstream: Vec<_> = clocks.iter().filter(|(instance, _)| is_upstream(instance)).collect();
    if upstream.is_empty() {
        return false;
    }
    // Each session window on the way holds the watermark back by a nanosecond.
    let sessions = systems.graph.operators.iter().filter(|spec| {
        spec.kind.name == "session-window" && systems.graph.leads_to(spec.name, readers.spec.name)
    });
    let trail = sessions.filter(|spec| spec.name != readers.spec.name).count() as Nanos;
    let workload = &systems.workload;
    let mut latest: BTreeMap<_, Option<usize>> =
        readers.partitions.iter().map(|partition| (*partition, None)).collect();
    let mut passed = 0;
    for (index, watermark) in watermarks.iter_mut().enumerate() {
        *watermark = passed.min(*watermark);
        if workload.inputs[index].payload.is_watermark() {
            for (partition, latest) in &mut latest {
                if workload.is_emitted_at(index, systems.instance(*partition)) {
                    *latest = Some(index);
                }
            }
            if let Some(&Some(oldest)) = latest.values().min() {
                let of_windows = upstream.iter().map(|(_, clock)| clock.watermarks[oldest]);
                passed = of_windows.min().unwrap_or(0).saturating_sub(trail);
            }
        }
    }
    true
}

/// By operator, whether its inputs are in event-time order whatever the sources deliver, because they
/// are all results of windows of event time.
fn reads_only_windows(systems: &Plan) -> Vec<bool> {
    let mut all: Vec<bool> = Vec::new();
    for operator in &systems.operators {
        let is_ordered = |edge: &EdgeId| {
            let from = systems.edge(*edge).from.index();
            let sender = &systems.graph.operators[from];
            all[from] || (sender.is_window_of_pairs() && sender.kind.reads_watermarks)
        };
        all.push(!operator.inputs.is_empty() && operator.inputs.iter().all(is_ordered));
    }
    all
}

/// The instances of all operators that read watermarks and inputs out of order, grouped by their
/// partitions.
fn readers(systems: &Plan) -> Vec<Readers<'_>> {
    let is_in_order = reads_only_windows(systems);
    let mut upstream: Vec<BTreeSet<InstanceId>> = Vec::new();
    let mut groups: BTreeMap<_, Vec<InstanceId>> = BTreeMap::new();
    for (id, instance) in (0..).map(InstanceId).zip(&systems.instances) {
        let senders = instance.inputs.iter().map(|channel| systems.channel(*channel).from);
        let mut partitions: BTreeSet<_> =
            senders.flat_map(|sender| &upstream[sender.index()]).copied().collect();
        if systems.is_source(id) {
            partitions.insert(id);
        }
        let spec = systems.graph.operators.get(instance.operator.index());
        if spec.is_some_and(OperatorSpec::reads_watermarks)
            && !is_in_order[instance.operator.index()]
        {
            groups.entry((instance.operator, partitions.clone())).or_default().push(id);
        }
        upstream.push(partitions);
    }
    let readers = groups.into_iter().map(|((operator, partitions), instances)| Readers {
        operator,
        spec: &systems.graph.operators[operator.index()],
        partitions,
        instances,
    });
    readers.collect()
}
