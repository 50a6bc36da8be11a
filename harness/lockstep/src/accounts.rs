//! What the tracer knows of the CPU time and the writes of the hosts. [`crate::metering`] measures
//! them, and [`crate::charging`] lets them take time.

use crate::file::Inode;
use crate::processor::Processor;
use crate::speed::Speed;
use aftermath_core::computing::{Charge, Computing, Sample, Usage};
use aftermath_interpose::trace::step::Tracee;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// What the caller of a run wants to be measured.
#[derive(Default)]
pub struct Metering {
    /// Only the programs of these hosts are measured.
    pub hosts: BTreeSet<usize>,
    /// Whether their CPU time is measured although computing is free.
    pub measures_cpu: bool,
    /// The cores that their programs see, from 1 to 64.
    pub cores: u32,
    /// Set if computing takes time.
    pub computing: Option<Computing>,
    /// The charges of an earlier run, which this one takes for as long as it equals that.
    pub earlier: Vec<Charge>,
}

#[derive(Default)]
pub struct Accounts {
    pub hosts: BTreeSet<usize>,
    pub measures_cpu: bool,
    pub cores: u32,
    pub computing: Option<Computing>,
    /// The charges of the earlier run that have not come yet. It is emptied once this run differs.
    pub earlier: VecDeque<Charge>,
    pub charges: Vec<Charge>,
    /// The calls that the measured programs have entered.
    pub calls: u64,
    /// By the start of the period and the host.
    samples: BTreeMap<(i64, usize), Sample>,
    /// By host.
    pub processors: BTreeMap<usize, Processor<Tracee>>,
    pub disks: BTreeMap<usize, Disk>,
    pub stop_cost: StopCost,
    pub speed: Speed,
}

#[derive(Default)]
pub struct Disk {
    /// The bytes of each file that were written since its last sync.
    pub unsynced: BTreeMap<Inode, u64>,
    /// When it will have written all that syncs have asked for.
    pub busy_until_ns: i64,
}

/// The CPU time of a process.
#[derive(Default)]
pub struct ProcessMeter {
    /// What its clock showed at the last reading, and how often it has stopped since.
    pub read_ns: i64,
    pub stops: i64,
    /// The thread that has run since that reading, and the period in which it did.
    pub runner: Option<(Tracee, i64)>,
    /// Whether its threads compute one at a time, as under Python's interpreter lock.
    pub is_serial: bool,
}

/// The CPU time of a thread, if that is charged.
#[derive(Default)]
pub struct ThreadMeter {
    /// The work that has been measured and not charged.
    pub owed_ns: i64,
    /// Whether it has entered a call that waits for the end of its work.
    pub is_held: bool,
    /// How often in a row it has read the clock without a charge.
    pub clock_reads: u32,
}

/// Estimates the CPU time that a stop adds to the thread that is stopped, which differs between
/// machines. Every program makes many calls with next to no work between them, so the cheapest
/// stretches cost no more than their stops.
#[derive(Default)]
pub struct StopCost {
    /// The time for each stop of the stretches since the last estimate.
    recent_ns: Vec<i64>,
    estimate_ns: Option<i64>,
}

impl StopCost {
    /// The cost on a usual machine, which holds until there is an estimate.
    const USUAL_NS: i64 = 2_500;

    /// If no stretch is as cheap as this, all have some work of their own.
    const LARGEST_NS: i64 = 4 * Self::USUAL_NS;

    /// An estimate is the lower quartile of this many stretches.
    const STRETCHES: usize = 200;

    /// Takes the CPU time between two calls.
    pub fn learn(&mut self, cpu_ns: i64, stops: i64) {
        self.recent_ns.push(cpu_ns / stops.max(1));
        if self.recent_ns.len() == Self::STRETCHES {
            let quartile_ns = *self.recent_ns.select_nth_unstable(Self::STRETCHES / 4).1;
            let least_ns = self.estimate_ns.unwrap_or(Self::LARGEST_NS);
            self.estimate_ns = Some(least_ns.min(quartile_ns));
            self.recent_ns.clear();
        }
    }

    pub fn ns(&self) -> i64 {
        self.estimate_ns.unwrap_or(Self::USUAL_NS)
    }
}

/// The start of the period of a time.
pub fn period_of(ns: i64) -> i64 {
    ns - ns % Sample::PERIOD_NS as i64
}

impl Accounts {
    pub fn new(metering: Metering) -> Accounts {
        let Metering { hosts, measures_cpu, cores, computing, earlier } = metering;
        Accounts {
            hosts,
            measures_cpu,
            cores,
            computing,
            earlier: earlier.into(),
            ..Accounts::default()
        }
    }

    pub fn sample(&mut self, host: usize, at_ns: i64) -> &mut Sample {
        let period = period_of(at_ns);
        let empty = Sample { at_ns: period as u64, node: host, ..Sample::default() };
        self.samples.entry((period, host)).or_insert(empty)
    }

    /// Ends the run. The samples have the times of the simulator.
    pub fn into_usage(mut self, now_ns: i64) -> Usage {
        let end = Charge { call: self.calls + 1, at_ns: now_ns as u64, work_ns: 0 };
        if self.computing.is_some() {
            self.charges.push(end);
        }
        Usage {
            is_repeated: self.earlier == [end],
            charges: self.charges,
            probe_ns: self.speed.probe_ns(),
            samples: self.samples.into_values().collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cost_of_a_stop_is_that_of_the_cheap_stretches() {
        let mut cost = StopCost::default();
        for stretch in 0..400 {
            cost.learn(if stretch % 2 == 0 { 8_000 } else { 1_000_000 }, 2);
        }
        assert_eq!(cost.ns(), 4_000);
        // A phase of steady work must not pass for the cost of its stops.
        (0..400).for_each(|_| cost.learn(9_000, 1));
        assert_eq!(cost.ns(), 4_000);
    }
}
