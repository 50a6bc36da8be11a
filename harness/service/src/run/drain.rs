//! Decides when a run ends.
//!
//! A run is quiet when no output has come for `drain_within` and nothing else is awaited. A retry
//! may still be asleep then, so the world keeps running for a while, the late phase:
//!
//! - By default a late output is an ordinary one, and the run goes on.
//! - If the scenario sets `drain_within`, the run ends when it is quiet. The late phase only looks
//!   ahead, to report missing outputs that would still have come as pending instead of lost.
//!
//! A workload decides itself when its run ends, and has late phases while it waits between calls.
//!
//! The last late phase is cut from the result, so idle heartbeats do not count as overhead.

use super::fault::Fault;
use super::machine::Machine;
use super::{World, inject, ms};
use aftermath_core::hosts::{Packet, Pending, PendingInputs, RunResult, Sent};
use aftermath_units::MILLISECOND;
use std::collections::BTreeSet;
use std::ops::Range;

/// How long the world waits for a duplicate: a back-off of one minute, and a margin.
pub(super) const DUPLICATE_WAIT_MS: u64 = 65_000;
/// How long it waits for a missing output: the two minutes of a TCP timeout, and a margin.
const MISSING_WAIT_MS: u64 = 130_000;
/// In the late phase timers fire up to this late, so that an idle host needs fewer turns.
const TIMER_SLACK_MS: u64 = 10;

#[derive(Default)]
pub(super) struct Drain {
    /// The last ms in which an output came or something else was awaited.
    active_at: u64,
    /// The last ms in which an input had its first output.
    progress_at: u64,
    /// The number of outputs that have been looked at.
    outputs: usize,
    /// By input.
    has_output: Vec<bool>,
    late: Option<LatePhase>,
    /// By host: how late its timers may fire in the late phase.
    slack_ms: Vec<u64>,
}

#[derive(Clone, Copy)]
struct LatePhase {
    from_ms: u64,
    wait_ms: u64,
}

impl Drain {
    pub fn new(inputs: usize) -> Drain {
        Drain { has_output: vec![false; inputs], ..Drain::default() }
    }

    pub fn is_late(&self) -> bool {
        self.late.is_some()
    }

    /// Counts the quiet time from this ms.
    pub fn wait_from(&mut self, now: u64) {
        self.active_at = now;
    }

    /// Ends the late phase, so that timers fire on time.
    pub fn be_exact(&mut self) {
        self.late = None;
    }

    fn begin_late(&mut self, now: u64, wait_ms: u64, packets: &[Packet], hosts: usize) {
        self.late = Some(LatePhase { from_ms: now, wait_ms });
        let quiet = self.active_at..now;
        self.slack_ms = (0..hosts).map(|host| timer_slack(packets, host, &quiet)).collect();
    }

    /// How many more ms a host can go without a turn.
    pub fn may_skip(&self, host: usize, machine: &Machine) -> u64 {
        if self.is_late() && !machine.has_packets {
            self.slack_ms[host].saturating_sub(machine.missed)
        } else {
            0
        }
    }

    /// Cuts the late phase from a result. Its outputs were pending.
    pub fn cut(&self, seen: &mut RunResult) {
        let Some(late) = self.late else { return };
        let end = late.from_ms * MILLISECOND;
        seen.length_ns = end;
        seen.packets.retain(|packet| packet.at < end);
        seen.marks.retain(|mark| mark.at < end);
        let late = seen.outputs.split_off(seen.outputs.partition_point(|output| output.at < end));
        seen.pending = late.last().map(|last| {
            let ids: BTreeSet<u64> = late.iter().map(|output| output.input).collect();
            let why = format!("outputs kept arriving for {} ms more", ms(last.at - end));
            Pending { why, inputs: PendingInputs::Ids(ids) }
        });
    }
}

impl World<'_> {
    /// Whether the run has ended, and the world only looks for pending outputs.
    pub(super) fn looks_ahead(&self) -> bool {
        self.drain.is_late() && !self.plan.default_drain
    }

    /// Whether a fault, a restart or a retransmission is not over yet.
    fn is_recovering(&self) -> bool {
        self.faults.iter().any(Fault::is_on)
            || self.machines.iter().any(|machine| machine.restart_at.is_some())
            || self.now < self.repaired_at.max(self.wire.late_until)
            || inject::awaited(&self.faults)
    }

    /// Begins a late phase of a workload, once the world has been quiet for long enough.
    pub(super) fn relax(&mut self) {
        if self.is_recovering() {
            self.drain.wait_from(self.now);
            self.drain.be_exact();
        } else if !self.drain.is_late() && self.now - self.drain.active_at >= ms(self.plan.quiet_ns)
        {
            self.drain.begin_late(self.now, 0, &self.packets, self.machines.len());
        }
    }

    pub(super) fn is_over(&mut self) -> bool {
        let looks_ahead = self.looks_ahead();
        let is_recovering = self.is_recovering();
        let mut log = self.log.lock();
        let drain = &mut self.drain;
        let awaited = !log.all_answered() || is_recovering;
        for output in &log.outputs[drain.outputs..] {
            if let Some(has_output @ false) = drain.has_output.get_mut(output.input as usize) {
                *has_output = true;
                drain.progress_at = self.now;
            }
        }
        if log.outputs.len() > drain.outputs || awaited {
            drain.outputs = log.outputs.len();
            drain.active_at = self.now;
            drain.late.take_if(|_| !looks_ahead);
        }
        let silence = self.now - drain.active_at;
        let quiet = ms(self.plan.quiet_ns);
        if drain.late.is_none() && silence >= quiet {
            let mut inputs = log.sent.iter().zip(&drain.has_output);
            let is_missing =
                inputs.any(|input| matches!(input, (Some(Sent::Accepted { .. }), false)));
            let wait_ms = match (is_missing, self.plan.default_drain) {
                (true, _) => MISSING_WAIT_MS,
                (false, true) => DUPLICATE_WAIT_MS,
                // One of several outputs of an input may be missing.
                (false, false) if log.outputs.iter().any(|output| !output.what.is_empty()) => {
                    MISSING_WAIT_MS
                }
                (false, false) => 0,
            };
            drain.begin_late(self.now, wait_ms, &self.packets, self.machines.len());
        }
        drain.late.is_some_and(|late| silence >= late.wait_ms) || self.now >= self.last_ms()
    }

    /// Only a system that repeats outputs for ever gets this far.
    pub(super) fn last_ms(&self) -> u64 {
        let quiet_at = self.drain.progress_at + ms(self.plan.quiet_ns);
        ms(self.plan.longest_ns).max(quiet_at) + MISSING_WAIT_MS
    }

    /// Skips time in which nothing can happen, but not beyond the ms `limit`.
    pub(super) fn skip_idle_time(&mut self, limit: u64) {
        self.skip_to_next_event(limit);
        self.skip_slack();
    }

    /// Jumps to shortly before the next timer, packet or decision, once all faults are over. The
    /// steps that are left out would have changed nothing.
    fn skip_to_next_event(&mut self, limit: u64) {
        const MARGIN_MS: u64 = TIMER_SLACK_MS + 2;
        let now = self.now;
        let drain = &self.drain;
        if self.faults.iter().any(|fault| fault.is_on() || fault.started().is_none()) {
            return;
        }
        let mut next = limit;
        for machine in &self.machines {
            next = next.min(machine.next_event(now)).min(machine.restart_at.unwrap_or(next));
            if next <= now + MARGIN_MS {
                return;
            }
        }
        let wait_ms = drain.late.map_or(ms(self.plan.quiet_ns), |late| late.wait_ms);
        let decisions = [drain.active_at + wait_ms, self.repaired_at.max(self.wire.late_until)];
        let decisions = decisions.into_iter().filter(|at| *at >= now);
        let next = decisions.chain(self.wire.next_event(now)).fold(next, u64::min);
        let jump = next.saturating_sub(now + MARGIN_MS);
        self.now += jump;
        if drain.is_late() {
            // Each host keeps the rhythm of its turns.
            for (machine, slack) in self.machines.iter_mut().zip(&drain.slack_ms) {
                machine.missed = (machine.missed.min(*slack) + jump) % (slack + 1);
            }
        }
    }

    /// Skips the ms of the late phase in which no host has a turn and no packet is in flight.
    fn skip_slack(&mut self) {
        let sent = self.packets.last().map_or(0, |packet| ms(packet.at));
        if !self.drain.is_late() || self.now <= sent + ms(self.plan.latency_ns).max(1) {
            return;
        }
        let running = self.machines.iter().enumerate().filter(|(_, machine)| machine.runs());
        let idle = running.map(|(host, machine)| self.drain.may_skip(host, machine)).min();
        let idle = idle.unwrap_or(TIMER_SLACK_MS);
        self.now += idle;
        self.machines.iter_mut().for_each(|machine| machine.skip(idle));
    }
}

/// A quarter of the longest gap between the packets that a host sent while the run was quiet, so
/// that its heartbeats stay on time.
fn timer_slack(packets: &[Packet], host: usize, quiet: &Range<u64>) -> u64 {
    let recent = &packets[packets.partition_point(|packet| ms(packet.at) < quiet.start)..];
    let own = recent.iter().filter(|packet| usize::from(packet.from.0) == host);
    let mut previous = quiet.start;
    let mut longest = 0;
    for at in own.map(|packet| ms(packet.at)).chain([quiet.end]) {
        longest = longest.max(at - previous);
        previous = at;
    }
    (longest / 4).min(TIMER_SLACK_MS)
}
