//! Tells a slow recovery from none, if a service has acknowledged no write within `drain_within`.
//!
//! Waiting costs little in virtual time, so a short `drain_within` does not limit this wait. The old
//! clients may be at fault, for example with a dead connection, so only new ones count:
//!
//! ```text
//!  load ends   drain_within                                130 s
//!  ──┼─────────────┼─┼──┼────────┼───────────────────────────┼─┼─┼──▶
//!                  new clients write, with growing pauses    new clients again
//! ```

use super::{Run, SECOND, Stop};
use aftermath_core::check::Model;
use aftermath_core::hosts::{Packet, PacketKind};
use aftermath_core::operator::Damage;
use aftermath_core::workload::LongOutage;
use aftermath_units::{MILLISECOND, Nanos};

/// The time that a service gets to recover: the two minutes of a TCP timeout, and a margin.
const AMPLE_NS: Nanos = 130 * SECOND;
const FIRST_PAUSE_NS: Nanos = 250 * MILLISECOND;
const LONGEST_PAUSE_NS: Nanos = 60 * SECOND;
/// Each pause is so many times as long as the one before it.
const PAUSE_GROWTH: u64 = 4;
/// Each of the last clients tries at least this often.
const ROUNDS_MIN: usize = 3;

impl Run<'_> {
    /// Waits until the service serves a new client, or has had ample time to. Returns `None`
    /// without a fault, where waiting would show nothing.
    pub(super) fn wait_out(&mut self) -> Result<Option<LongOutage>, Stop> {
        let injected = self.world.injected_faults();
        if injected.iter().all(|fault| fault.at.is_none()) {
            return Ok(None);
        }
        let nodes = &self.world.names[..self.nodes];
        let damage = Damage { planned: &self.plan.faults, injected: &injected, nodes };
        if let Some(why) = damage.why_operator_is_needed() {
            return Ok(Some(LongOutage::Excused(why)));
        }
        let deadline_ns = self.load_end_ns + AMPLE_NS + damage.clock_steps_ns();
        let earlier_packets = self.world.packets.len();
        if self.write_until(deadline_ns)? || self.write_a_last_time()? {
            return Ok(Some(LongOutage::Ended { at_ns: self.now_ns() }));
        }
        let (before, during) = self.world.packets.split_at(earlier_packets);
        let excuse = self.kept_connection(before, during).or_else(|| self.unasked_leader(during));
        Ok(Some(excuse.map_or(LongOutage::Permanent, LongOutage::Excused)))
    }

    /// Returns whether a new client is served before the deadline.
    fn write_until(&mut self, deadline_ns: Nanos) -> Result<bool, Stop> {
        self.clients.replace_all();
        let mut pause_ns = FIRST_PAUSE_NS;
        while self.now_ns() < deadline_ns {
            if self.write_in_turn()? {
                return Ok(true);
            }
            self.wait_until(deadline_ns.min(self.now_ns() + pause_ns))?;
            pause_ns = (PAUSE_GROWTH * pause_ns).min(LONGEST_PAUSE_NS);
        }
        Ok(false)
    }

    /// Returns whether a new client is served now.
    fn write_a_last_time(&mut self) -> Result<bool, Stop> {
        self.clients.replace_all();
        // A client may try the next node after each error.
        for _ in 0..ROUNDS_MIN.max(self.nodes) {
            self.clear_the_way()?;
            if self.write_in_turn()? {
                return Ok(true);
            }
            self.wait_until(self.now_ns() + FIRST_PAUSE_NS)?;
        }
        Ok(false)
    }

    /// Lets one client after the other write, until one succeeds. Returns whether one has.
    fn write_in_turn(&mut self) -> Result<bool, Stop> {
        for client in 0..self.clients.count() {
            let call = self.generator.recovery_write(client as u64);
            if self.perform(client, call)?.is_ok() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Removes the reasons for which a healthy service rejects a write: a lock that a client still
    /// holds, a queue that is full, or an account that the generator does not know to be empty.
    fn clear_the_way(&mut self) -> Result<(), Stop> {
        for client in 0..self.clients.count() {
            let mut calls = Vec::new();
            match self.plan.workload().model {
                Model::Bank | Model::Queue => calls = self.generator.final_calls(),
                Model::Mutex => {
                    let next = self.generator.next_write(client as u64);
                    calls.extend(Some(next).filter(|call| call.f == "release"));
                }
                _ => {}
            }
            for call in calls {
                self.perform(client, call)?;
            }
        }
        Ok(())
    }

    fn is_from_client(&self, packet: &Packet) -> bool {
        usize::from(packet.from.0) >= self.nodes
    }

    /// Replacing a client does not replace a connection that the test has created outside of it.
    fn kept_connection(&self, before: &[Packet], during: &[Packet]) -> Option<String> {
        let connects =
            |packet: &Packet| packet.kind == PacketKind::Syn && self.is_from_client(packet);
        let sends_datagram =
            |packet: &Packet| packet.kind == PacketKind::Datagram && self.is_from_client(packet);
        let has_tried = during.iter().any(connects) || during.iter().any(sends_datagram);
        (before.iter().any(connects) && !has_tried).then(|| {
            "no client opened a new connection, so the clients may be at fault; let them reconnect"
                .to_string()
        })
    }

    /// A client may talk only to its own node. It then never reaches a leader that has no client.
    fn unasked_leader(&self, during: &[Packet]) -> Option<String> {
        let leader = self.world.leaders.newest().filter(|_| self.clients.count() < self.nodes)?;
        let asks =
            |packet: &Packet| self.is_from_client(packet) && usize::from(packet.to.0) == leader;
        (!during.iter().any(asks)).then(|| {
            format!(
                "{} leads and no client asked it, so the clients may only have asked the wrong \
                 nodes; add a client for each node",
                self.world.names[leader]
            )
        })
    }
}
