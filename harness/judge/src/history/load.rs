//! The operations of a run in time: throughput, latency and traffic.

use aftermath_core::check::{DataType, Operation};
use aftermath_core::workload::{LoadPlan, Recorded, Traffic};
use aftermath_record::history::Interval;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::BTreeMap;
use std::ops::Range;

/// The most intervals that a record keeps.
const INTERVALS_MAX: u64 = 150;
/// The shortest interval where the inputs have no fixed rate.
const APPLICATION_INTERVAL_MIN: Nanos = 200 * MILLISECOND;
/// Fewer successful operations before the first fault give no level of throughput.
const STEADY_OPERATIONS_MIN: usize = 5;
/// A drop of throughput is measured over so many periods of a client, or this long.
const DROP_PERIODS: u64 = 20;
const DROP_WINDOW_MIN: Nanos = 100 * MILLISECOND;

/// A run with its plan.
pub struct Load<'a> {
    pub plan: &'a LoadPlan,
    pub recorded: &'a Recorded,
    /// From the first acknowledged write to the first fault, or to the end of the load.
    pub steady: Range<Nanos>,
    /// When the last fault healed; `None` if none was injected.
    pub healed_ns: Option<Nanos>,
}

impl<'a> Load<'a> {
    pub fn new(plan: &'a LoadPlan, recorded: &'a Recorded) -> Load<'a> {
        let injected = recorded.faults.iter().filter(|fault| fault.at.is_some());
        let starts = injected.clone().filter_map(|fault| fault.at);
        let end = starts.fold(recorded.load_end_ns, Nanos::min);
        let healed_ns = injected.map(|fault| fault.until).max();
        let load = Load { plan, recorded, steady: end..end, healed_ns };
        let first = load.acknowledged_writes().map(|write| write.completed_ns).min();
        Load { steady: first.map_or(end, |first| first.min(end))..end, ..load }
    }

    /// The operations of the load, without those of the warm-up and of the final phase.
    pub fn operations(&self) -> impl Iterator<Item = &'a Operation> + use<'a> {
        let end = self.recorded.load_end_ns;
        // A cluster packs its warm-up into the first nanoseconds, one for each event.
        let all = (0..).step_by(2).zip(&self.recorded.history);
        let load = all.skip_while(|(at, operation)| {
            (operation.invoked_ns, operation.completed_ns) == (*at, at + 1)
        });
        load.map(|(_, operation)| operation).filter(move |operation| operation.invoked_ns < end)
    }

    /// The operations of the load at its usual rate: during a burst, only the first of each client in
    /// each period. Throughput is measured by these, or the end of a burst would look like a dip.
    pub fn paced_operations(&self) -> impl Iterator<Item = &'a Operation> {
        let mut last_rounds = BTreeMap::new();
        self.operations().filter(move |operation| {
            if self.plan.application().is_some() {
                return true;
            }
            let round = operation.invoked_ns / self.period_ns();
            let is_first = last_rounds.insert(operation.client, round) != Some(round);
            is_first || !self.is_in_burst(operation.invoked_ns)
        })
    }

    /// Whether a time is in a burst, or in the period after it, in which clients return to their turns.
    pub fn is_in_burst(&self, at_ns: Nanos) -> bool {
        let Traffic::Workload(workload) = &self.plan.traffic else { return false };
        workload.bursts.iter().any(|burst| {
            (burst.at_ns..burst.end_ns().saturating_add(self.period_ns())).contains(&at_ns)
        })
    }

    /// The declaration of the workload's data type.
    pub fn data_type(&self) -> &'static DataType {
        DataType::of(self.plan.workload().model)
    }

    /// The acknowledged writes of the whole run.
    pub fn acknowledged_writes(&self) -> impl Iterator<Item = &'a Operation> + use<'a> {
        let traffic = &self.plan.traffic;
        self.recorded.history.iter().filter(move |operation| match traffic {
            Traffic::Workload(workload) => workload.model.is_acknowledged_write(operation),
            Traffic::Application(_) => operation.is_ok(),
        })
    }

    /// A client as a part of the service, such as "client c2".
    pub fn client_name(&self, client: u64) -> String {
        match self.recorded.clients.get(client as usize) {
            Some(known) => format!("client {}", known.name),
            None => format!("client {client}"),
        }
    }

    /// The least time between two operations of a client.
    pub fn period_ns(&self) -> Nanos {
        SECOND / u64::from(self.plan.workload().rate_per_s.max(1))
    }

    fn steady_successes(&self) -> impl Iterator<Item = &'a Operation> {
        self.paced_operations()
            .filter(|operation| operation.is_ok() && self.steady.contains(&operation.completed_ns))
    }

    /// The latencies of successful operations before the first fault, in ascending order.
    pub fn steady_latencies(&self) -> Vec<Nanos> {
        let mut latencies: Vec<Nanos> = self.steady_successes().map(latency).collect();
        latencies.sort_unstable();
        latencies
    }

    /// Whether the time before the first fault has enough operations to give a level of throughput.
    pub fn has_level(&self) -> bool {
        self.steady_successes().count() >= STEADY_OPERATIONS_MIN
    }

    /// Successful operations per second before the first fault.
    pub fn steady_per_s(&self) -> Option<u64> {
        let seconds = (self.steady.end - self.steady.start) as f64 / SECOND as f64;
        self.has_level().then(|| (self.steady_successes().count() as f64 / seconds).round() as u64)
    }

    /// The largest share by which throughput fell below its level, over consecutive windows from the
    /// first fault on and one that ends with the load, ppm.
    pub fn throughput_drop_ppm(&self) -> Option<u64> {
        let window = (DROP_PERIODS * self.period_ns()).max(DROP_WINDOW_MIN);
        let last =
            self.recorded.load_end_ns.checked_sub(window).filter(|at| *at >= self.steady.end)?;
        let served = self
            .paced_operations()
            .filter(|operation| operation.is_ok())
            .map(|operation| operation.completed_ns);
        let mut served = Vec::from_iter(served);
        served.sort_unstable();
        let before = |at: Nanos| served.partition_point(|served| *served < at);
        let starts = (self.steady.end..last).step_by(window as usize).chain([last]);
        let lowest = starts.map(|from| before(from + window) - before(from)).min()?;
        if !self.has_level() {
            return None;
        }
        let steady_ns = (self.steady.end - self.steady.start) as f64;
        let level = self.steady_successes().count() as f64 * window as f64 / steady_ns;
        Some(((1.0 - lowest as f64 / level).max(0.0) * 1e6).round() as u64)
    }

    /// Bytes between nodes per acknowledged write before the first fault.
    pub fn bytes_per_write(&self) -> Option<u64> {
        let ((from, before), later) = self.recorded.peer_bytes.split_first()?;
        let (until, after) = later.iter().min_by_key(|(at, _)| at.abs_diff(self.steady.end))?;
        let model = self.plan.workload().model;
        let writes = self.operations().filter(|operation| model.is_acknowledged_write(operation));
        let writes = writes.filter(|write| (from..until).contains(&&write.completed_ns)).count();
        after.saturating_sub(*before).checked_div(writes as u64)
    }

    /// The length of an interval, and the operations of the load by the time of their completion.
    /// An incomplete last interval is left out, because it would look like a dip.
    pub fn intervals(&self) -> (Nanos, Vec<Interval>) {
        let end = self.recorded.load_end_ns;
        let shortest = match self.plan.traffic {
            Traffic::Workload(_) => 4 * self.period_ns(),
            Traffic::Application(_) => APPLICATION_INTERVAL_MIN,
        };
        let length = round_up(end.div_ceil(INTERVALS_MAX).max(shortest));
        let mut latencies = vec![Vec::new(); (end / length) as usize];
        let mut intervals = vec![Interval::default(); latencies.len()];
        for operation in self.operations() {
            let at = (operation.completed_ns / length) as usize;
            let Some(interval) = intervals.get_mut(at) else { continue };
            if operation.is_ok() {
                interval.ok += 1;
                latencies[at].push(latency(operation));
            } else {
                interval.errors += 1;
            }
        }
        for (interval, mut latencies) in intervals.iter_mut().zip(latencies) {
            latencies.sort_unstable();
            interval.p50_ns = percentile(&latencies, 50).unwrap_or(0);
            interval.max_ns = latencies.last().copied().unwrap_or(0);
        }
        (length, intervals)
    }
}

fn latency(operation: &Operation) -> Nanos {
    operation.completed_ns.saturating_sub(operation.invoked_ns)
}

/// The nearest-rank percentile of values in ascending order.
pub fn percentile(sorted: &[Nanos], percent: usize) -> Option<Nanos> {
    sorted.get((sorted.len() * percent).div_ceil(100).checked_sub(1)?).copied()
}

/// The next of 1 ms, 2 ms, 5 ms, 10 ms and so on.
fn round_up(ns: Nanos) -> Nanos {
    let decades = std::iter::successors(Some(MILLISECOND), |decade| decade.checked_mul(10));
    let mut steps = decades.flat_map(|decade| [1, 2, 5].map(|step| decade.saturating_mul(step)));
    steps.find(|step| *step >= ns).unwrap_or(ns)
}
