//! The faults and the load of a cluster on one time line, and the edits that remove parts of them.
//! A fault at a step has no time in its scenario, so it gets the time that it had in a run.

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::load_times::LoadTimes;
use aftermath_core::workload::Burst;
use aftermath_scenario::config::{FaultAt, FaultConfig, ServiceConfig};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// The shortest time to which a fault, a gap or the load is cut, and the unit of rounded times.
pub const SHORTEST: Nanos = 100 * MILLISECOND;

/// A window stays open this long after its step, which may come later once the bug is fixed.
const WINDOW_SLACK: Nanos = SECOND;

/// The configuration of a cluster, with the times of its faults.
#[derive(Clone)]
pub struct Schedule {
    pub config: ServiceConfig,
    /// One for each fault of `config`.
    pub periods: Vec<Period>,
}

/// When a fault was on. One that never started, or that lasts until the load ends, has no length.
#[derive(Clone, Copy)]
pub struct Period {
    pub start: Nanos,
    pub end: Nanos,
    /// Whether its time or its step came. It has still not started if it found no target then.
    pub was_due: bool,
    pub has_started: bool,
}

/// Something that can be removed, by its position in its list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Part {
    Fault(usize),
    Burst(usize),
}

impl Schedule {
    pub fn load(&self) -> LoadTimes {
        self.config.load_times().unwrap_or_default()
    }

    /// The bursts of the workload. An application has none.
    pub fn bursts(&self) -> &[Burst] {
        self.config.workload().map_or(&[], |workload| &workload.bursts)
    }

    pub fn cluster(&self) -> &ClusterSpec {
        self.config.cluster().expect("it is a cluster")
    }

    pub fn faults(&self) -> impl Iterator<Item = (&FaultConfig, &Period)> {
        self.config.faults.iter().zip(&self.periods)
    }

    /// All faults and bursts, in the order of their start.
    pub fn parts(&self) -> Vec<Part> {
        let faults = (0..self.periods.len()).map(Part::Fault);
        let bursts = (0..self.bursts().len()).map(Part::Burst);
        let mut parts: Vec<Part> = faults.chain(bursts).collect();
        parts.sort_by_key(|part| self.start_of(*part));
        parts
    }

    pub fn start_of(&self, part: Part) -> Nanos {
        match part {
            Part::Fault(number) => self.periods[number].start,
            Part::Burst(number) => self.bursts()[number].at_ns,
        }
    }

    /// When the last fault that started has ended.
    fn healed_ns(&self) -> Option<Nanos> {
        self.periods.iter().filter(|period| period.has_started).map(|period| period.end).max()
    }

    /// When the last fault or burst has ended.
    pub fn last_event_ns(&self) -> Nanos {
        let bursts = self.bursts().iter().map(Burst::end_ns);
        bursts.chain(self.healed_ns()).max().unwrap_or(0)
    }

    /// When `length` and `after` let the load end.
    pub fn load_end_ns(&self) -> Nanos {
        let load = self.load();
        load.length_ns.max(self.healed_ns().map_or(0, |healed| healed + load.after_ns))
    }

    /// How long the load goes on after the last fault or burst.
    pub fn tail_ns(&self) -> Nanos {
        let beyond_last = self.load().length_ns.saturating_sub(self.last_event_ns());
        if self.healed_ns().is_some() { beyond_last.max(self.load().after_ns) } else { beyond_last }
    }

    /// The schedule whose load goes on for at most `tail_ns` after the last fault or burst.
    pub fn with_tail(&self, tail_ns: Nanos) -> Schedule {
        let end_ns = (self.last_event_ns() + tail_ns).next_multiple_of(SHORTEST).max(SHORTEST);
        let mut shorter = self.clone();
        shorter.config.change_load_times(|load| {
            load.length_ns = load.length_ns.min(end_ns);
            load.after_ns = load.after_ns.min(tail_ns);
        });
        shorter
    }

    /// The schedule with only these parts, and with a load that is as long as before. A fault that
    /// follows a step goes when the fault at that step does, unless it starts at the same instant:
    /// then it takes over the step.
    pub fn with_only(&self, parts: &[Part]) -> Schedule {
        let mut fewer = self.clone();
        fewer.config.faults.clear();
        fewer.periods.clear();
        // The start of the last fault that was kept of the current chain.
        let mut previous_start = None;
        let mut head = 0;
        for (number, (fault, period)) in self.faults().enumerate() {
            let follows = matches!(fault.at, FaultAt::After { .. });
            if !follows {
                previous_start = None;
                head = number;
            }
            if !parts.contains(&Part::Fault(number)) {
                continue;
            }
            let at = match previous_start {
                Some(previous_start) => {
                    FaultAt::After { after: Time(period.start - previous_start) }
                }
                None if period.start == self.periods[head].start => {
                    self.config.faults[head].at.clone()
                }
                None => continue,
            };
            let fault = FaultConfig { at, ..fault.clone() };
            previous_start = Some(period.start);
            fewer.config.faults.push(fault);
            fewer.periods.push(*period);
        }

        let bursts = self.bursts().iter().enumerate();
        let kept = bursts.filter(|(number, _)| parts.contains(&Part::Burst(*number)));
        if let Some(workload) = fewer.config.workload_mut() {
            workload.bursts = kept.map(|(_, burst)| *burst).collect();
        }
        if fewer.load_end_ns() < self.load_end_ns() {
            let length_ns = self.load_end_ns().next_multiple_of(SHORTEST);
            fewer.config.change_load_times(|load| load.length_ns = length_ns);
        }
        fewer
    }

    /// The schedule without the faults that `is_unused` selects, and without the bursts that the
    /// load does not reach. Windows close soon after their steps, because the load lasts until the
    /// last one has closed.
    pub fn without_unused(&self, is_unused: fn(&Period) -> bool) -> Schedule {
        let mut parts = self.parts();
        parts.retain(|part| match *part {
            Part::Fault(number) => !is_unused(&self.periods[number]),
            Part::Burst(_) => self.start_of(*part) < self.load_end_ns(),
        });
        let mut fewer = self.with_only(&parts);
        for (fault, period) in fewer.config.faults.iter_mut().zip(&fewer.periods) {
            if let FaultAt::Step { during: Some([_, until]), .. } = &mut fault.at
                && period.has_started
            {
                until.0 = until.0.min((period.start + WINDOW_SLACK).next_multiple_of(SHORTEST));
            }
        }
        fewer
    }
}
