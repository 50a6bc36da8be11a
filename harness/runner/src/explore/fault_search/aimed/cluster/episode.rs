//! An episode: a few faults and bursts that belong together, with times that count from its start.

use aftermath_core::faults::Effect;
use aftermath_core::workload::Burst;
use aftermath_scenario::config::{FaultAt, FaultConfig};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;

/// An episode with this many faults gets no further one.
pub const DEPTH_MAX: usize = 7;

/// The start of the further faults that make up one crash of all nodes.
pub const AT_ONCE: FaultAt = FaultAt::After { after: Time(0) };

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Episode {
    /// Each starts at an instant, at a step within a window, or after the one before it.
    pub faults: Vec<FaultConfig>,
    pub bursts: Vec<Burst>,
    /// What its last fault is aimed at.
    pub aim: Option<Target>,
}

/// A step, and what is tried there.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Target {
    /// The class of the step.
    pub class: String,
    /// That class with the kind of fault and its outcome.
    pub group: String,
}

/// The earliest and the latest time at which a fault can start.
#[derive(Clone, Copy, Default)]
pub struct Start {
    pub earliest_ns: Nanos,
    pub latest_ns: Nanos,
}

impl Episode {
    /// The number of its faults, in which a crash of all nodes counts once.
    pub fn depth(&self) -> usize {
        self.faults.iter().filter(|fault| fault.at != AT_ONCE).count()
    }

    /// Whether the fault with this number hits several nodes at once, or is a part of such a one.
    pub fn hits_several(&self, number: usize) -> bool {
        let mut own_and_next = self.faults[number..].iter().take(2);
        self.faults[number].place.targets().len() > 1
            || own_and_next.any(|fault| fault.at == AT_ONCE)
    }

    /// When each of its faults can start.
    pub fn starts(&self) -> Vec<Start> {
        let mut starts: Vec<Start> = Vec::new();
        for fault in &self.faults {
            let previous = starts.last().copied().unwrap_or_default();
            let (earliest_ns, latest_ns) = match &fault.at {
                FaultAt::Instant(at) => (at.ns(), at.ns()),
                FaultAt::Step { during: Some([from, until]), .. } => (from.ns(), until.ns()),
                FaultAt::After { after } => {
                    (previous.earliest_ns + after.ns(), previous.latest_ns + after.ns())
                }
                _ => unreachable!("the search makes no other faults"),
            };
            starts.push(Start { earliest_ns, latest_ns });
        }
        starts
    }

    /// The time by which all of its faults and bursts are over.
    pub fn length_ns(&self) -> Nanos {
        let faults = self.faults.iter().zip(self.starts());
        let of_faults = faults.map(|(fault, start)| start.latest_ns + fault.for_ns.unwrap_or(0));
        let of_bursts = self.bursts.iter().map(|burst| burst.at_ns + burst.for_ns);
        of_faults.chain(of_bursts).max().unwrap_or(0)
    }

    /// Its [edges](super#words), in order, from 0.
    pub fn edges(&self) -> Vec<Nanos> {
        let mut edges = vec![0];
        for (fault, Start { earliest_ns, latest_ns }) in self.faults.iter().zip(self.starts()) {
            if earliest_ns == latest_ns {
                edges.extend([earliest_ns, earliest_ns + fault.for_ns.unwrap_or(0)]);
            }
        }
        edges.extend(self.bursts.iter().map(|burst| burst.at_ns));
        edges.sort_unstable();
        edges.dedup();
        edges
    }

    /// Those of its edges at which a node starts again.
    pub fn restarts(&self) -> Vec<Nanos> {
        let mut restarts = Vec::new();
        for (fault, Start { earliest_ns, latest_ns }) in self.faults.iter().zip(self.starts()) {
            let ends_node =
                matches!(fault.settings.effect(), Effect::Crash { .. } | Effect::Terminate { .. });
            if ends_node && earliest_ns == latest_ns {
                restarts.extend(fault.for_ns.map(|for_ns| earliest_ns + for_ns));
            }
        }
        restarts
    }

    /// The same episode, so much later.
    pub fn delayed(&self, by_ns: Nanos) -> Episode {
        let mut later = self.clone();
        for fault in &mut later.faults {
            match &mut fault.at {
                FaultAt::Instant(at) => *at = Time(at.ns() + by_ns),
                FaultAt::Step { during: Some(window), .. } => {
                    *window = window.map(|end| Time(end.ns() + by_ns));
                }
                _ => {}
            }
        }
        for burst in &mut later.bursts {
            burst.at_ns += by_ns;
        }
        later
    }

    /// The episode with only the faults for which `is_kept` is set. A fault that follows another
    /// goes with that one. A crash of all nodes stays whole, since a part of it would exceed the
    /// swarm's limit on nodes that are down.
    pub fn with_only(&self, is_kept: &[bool]) -> Episode {
        let mut faults = Vec::new();
        let mut keeps_previous = false;
        for (fault, is_kept) in self.faults.iter().zip(is_kept) {
            let follows = matches!(fault.at, FaultAt::After { .. });
            if fault.at != AT_ONCE {
                keeps_previous = *is_kept && (keeps_previous || !follows);
            }
            if keeps_previous {
                faults.push(fault.clone());
            }
        }
        let last_shot =
            self.faults.iter().rposition(|fault| matches!(fault.at, FaultAt::Step { .. }));
        let keeps_aim = last_shot.is_some_and(|shot| is_kept.get(shot) == Some(&true));
        let aim = if keeps_aim { self.aim.clone() } else { None };
        Episode { faults, bursts: self.bursts.clone(), aim }
    }

    /// Removes the last faults as long as they cannot have started by a time. All others keep their
    /// positions, by which they draw their random numbers.
    pub fn cut_after(&mut self, at_ns: Nanos) {
        let kept = self.starts().iter().rposition(|start| start.earliest_ns <= at_ns);
        let removed = self.faults.split_off(kept.map_or(0, |last| last + 1));
        if removed.iter().any(|fault| matches!(fault.at, FaultAt::Step { .. })) {
            self.aim = None;
        }
        self.bursts.retain(|burst| burst.at_ns <= at_ns);
    }

    /// The faults and bursts that can have started by a time.
    pub fn until(&self, at_ns: Nanos) -> Episode {
        let is_early: Vec<bool> =
            self.starts().iter().map(|start| start.earliest_ns <= at_ns).collect();
        let mut early = self.with_only(&is_early);
        early.bursts.retain(|burst| burst.at_ns <= at_ns);
        early
    }
}
