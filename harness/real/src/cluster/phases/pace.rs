//! Decides when a client starts its operations.
//!
//! The load is divided into rounds of one period, `1 s / rate_per_s`, in which each client starts one
//! operation. Clients usually take turns, so that together they measure downtime more finely than one
//! of them could. But a server that answers within a turn then never has two requests at once. So in
//! some rounds all clients start together, in the middle of their turns:
//!
//! ```text
//!  round  │ turns     │ overlap   │ turns     │ burst     │
//!  c1     x           │   x       x           x  xxxxx    x
//!  c2     │   x       │   x       │   x       │  xxxxx    │
//!  c3     │       x   │   x       │       x   │  xxxxx x  │
//! ```
//!
//! An overlap only moves operations, and keeps the mean rate. A burst adds operations.

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::Effect;
use aftermath_core::hosts::HostAt;
use aftermath_core::seed::Seed;
use aftermath_core::workload::{Burst, LoadPlan, OVERLAP_PPM};
use std::ops::Range;

const SECOND_NS: u64 = 1_000_000_000;
const MILLION: u64 = 1_000_000;

/// Each overlap draws one of these as the longest delay of a client, ns. Some races need requests
/// that arrive together, and others one that arrives while the server syncs for the previous one.
const SPREADS_NS: [u64; 4] = [0, 0, 200_000, 2_000_000];

/// The pace of one client. All times are on the clock of the plan.
pub struct Pace {
    client: u64,
    period_ns: u64,
    overlaps: Overlaps,
    /// The bursts, each with the operations that this client has left in it.
    bursts: Vec<Burst>,
    /// The client's next turn.
    turn_ns: u64,
    /// When the next operation starts.
    due_ns: u64,
    /// The position of the burst that the next operation belongs to.
    burst: Option<usize>,
}

impl Pace {
    pub fn new(spec: &ClusterSpec, plan: &LoadPlan, client: usize) -> Pace {
        let client = client as u64;
        let period_ns = SECOND_NS / u64::from(plan.workload().rate_per_s.max(1));
        let turn_ns = period_ns * client / u64::from(spec.client.count);
        let mut pace = Pace {
            client,
            period_ns,
            overlaps: Overlaps::new(spec, plan, period_ns),
            bursts: plan.workload().bursts.clone(),
            turn_ns,
            due_ns: turn_ns,
            burst: None,
        };
        pace.join_overlap(0);
        pace.join_burst(0);
        pace
    }

    /// When the next operation starts.
    pub fn due_ns(&self) -> u64 {
        self.due_ns
    }

    /// Plans the next operation after one that took this time. A client that was not served waits for
    /// its own turn. The end of an outage is then measured finely, and a burst is not used up on a
    /// node that refuses connections.
    pub fn advance(&mut self, last: Range<u64>, was_served: bool) {
        match self.burst.take() {
            Some(burst) => {
                self.bursts[burst].operations -= 1;
                let missed_turns = last.end.saturating_sub(self.turn_ns).div_ceil(self.period_ns);
                self.turn_ns += missed_turns * self.period_ns;
            }
            None => {
                // A client that has fallen behind does not catch up.
                let late_ns = last.start.saturating_sub(self.due_ns);
                let pause_ns = self.period_ns.max(late_ns + self.period_ns / 2);
                self.turn_ns = (self.turn_ns + pause_ns).max(last.end);
            }
        }
        self.due_ns = self.turn_ns;
        if !was_served {
            return;
        }
        // Slow operations overlap anyway, and delaying one would lower the rate.
        if last.end - last.start < self.period_ns / 2 {
            self.join_overlap(last.end);
        }
        self.join_burst(last.end);
    }

    /// Moves the next operation to the overlap of its round, if that is still to come.
    fn join_overlap(&mut self, now_ns: u64) {
        let start_ns = self.overlaps.start_ns(self.turn_ns / self.period_ns, self.client);
        if let Some(start_ns) = start_ns.filter(|start_ns| *start_ns >= now_ns) {
            self.due_ns = start_ns;
        }
    }

    /// Gives the next operation to a burst, if one comes first.
    fn join_burst(&mut self, now_ns: u64) {
        for (position, burst) in self.bursts.iter().enumerate() {
            let start_ns = burst.at_ns.max(now_ns);
            if burst.operations > 0 && start_ns < burst.end_ns() && start_ns <= self.due_ns {
                self.due_ns = start_ns;
                self.burst = Some(position);
            }
        }
    }
}

/// The rounds in which all clients start together. Each client computes the same ones.
struct Overlaps {
    seed: Seed,
    share_ppm: u64,
    period_ns: u64,
    /// The time from the start of a round to the middle of its turns.
    middle_ns: u64,
    /// The times in which clients take turns in every round.
    exceptions: Vec<Range<u64>>,
}

impl Overlaps {
    /// Unless the scenario sets `workload.overlap`, overlaps leave alone what depends on an even pace:
    /// real time, the numbering of steps, and the downtime during a fault.
    fn new(spec: &ClusterSpec, plan: &LoadPlan, period_ns: u64) -> Overlaps {
        let clients = u64::from(spec.client.count);
        let written_ppm = plan.workload().overlap_ppm;
        let default_ppm = if spec.deterministic && !plan.follows_steps { OVERLAP_PPM } else { 0 };
        Overlaps {
            seed: Seed(plan.seed),
            share_ppm: if clients > 1 { written_ppm.unwrap_or(default_ppm).into() } else { 0 },
            period_ns,
            middle_ns: period_ns * (clients - 1) / (2 * clients),
            exceptions: if written_ppm.is_none() { times_of_faults(plan) } else { Vec::new() },
        }
    }

    /// When a client starts in this round; `None` if the clients take turns in it.
    fn start_ns(&self, round: u64, client: u64) -> Option<u64> {
        // Overlaps are evenly spaced, so that even a short load has its share of them.
        let phase = self.seed.stream("overlaps").below(MILLION);
        if (phase + round * self.share_ppm) % MILLION >= self.share_ppm {
            return None;
        }
        let round_ns = round * self.period_ns;
        // A gap between acknowledgements may reach from a neighbouring round into a fault.
        let near = round_ns.saturating_sub(self.period_ns)..round_ns + 2 * self.period_ns;
        if self.exceptions.iter().any(|times| times.start < near.end && near.start < times.end) {
            return None;
        }
        let kind = self.seed.stream(&format!("overlap {round}")).below(SPREADS_NS.len() as u64);
        let spread_ns = SPREADS_NS[kind as usize].min(self.period_ns / 8);
        let delay_ns = self.seed.stream(&format!("overlap {round}/{client}")).below(spread_ns + 1);
        Some(round_ns + self.middle_ns + delay_ns)
    }
}

/// The times for which faults are planned. A preemption is left out, because it is there to widen the
/// races between operations.
fn times_of_faults(plan: &LoadPlan) -> Vec<Range<u64>> {
    let mut times = Vec::new();
    let mut start_ns: u64 = 0;
    for fault in &plan.faults {
        start_ns = match fault.at {
            HostAt::Instant(at_ns) => at_ns,
            HostAt::After(delay_ns) => start_ns.saturating_add(delay_ns),
            HostAt::Step { .. } | HostAt::Mark { .. } | HostAt::Point { .. } => continue,
        };
        if !matches!(fault.settings.effect(), Effect::Preempt { .. }) {
            times.push(start_ns..start_ns.saturating_add(fault.for_ns.unwrap_or(u64::MAX)));
        }
    }
    times
}
