//! Lets clients give up on their requests: for a `connection-reset` with `abort`, while the handler
//! runs, and for a `client-vanish`, before the request has left.
//!
//! A request is whatever the end that has opened a connection sends. That end gives up a fixed time
//! after its last bytes. Its FIN or RST takes the same way as those bytes, so the server gets it
//! that long after the request.

use super::{World, ms};
use crate::kernel::{EndId, Packet};
use aftermath_core::faults::LinkEffect;
use std::collections::BTreeMap;

/// The aborts that are not due yet, by the client's end of each connection.
pub(super) type Aborts = BTreeMap<EndId, PendingAbort>;

pub(super) struct PendingAbort {
    due_ms: u64,
    /// The number of the client's host.
    host: usize,
    /// The number of the fault.
    fault: usize,
    closes: bool,
    /// Whether the server has sent bytes since the request. The connection may then be idle.
    is_answered: bool,
}

impl World<'_> {
    /// Plans the abort of the request that a packet belongs to, if a fault on its link asks for one.
    pub(super) fn plan_abort(&mut self, from: usize, to: usize, packet: &Packet) {
        let Some(sender) = packet.tcp.map(|header| header.receiver.peer()) else { return };
        if packet.payload.is_empty() {
            return;
        }
        if !sender.is_client() {
            if let Some(abort) = self.aborts.get_mut(&sender.peer()) {
                abort.is_answered = true;
            }
            return;
        }
        for (number, fault) in self.faults.iter().enumerate() {
            if let Some(LinkEffect::Reset { abort: Some(abort), .. }) = fault.on_link(from, to) {
                let due_ms = self.now + ms(abort.after_ns);
                let closes = abort.closes;
                let abort =
                    PendingAbort { due_ms, host: from, fault: number, closes, is_answered: false };
                self.aborts.insert(sender, abort);
            }
        }
    }

    /// What is left of a packet if its client vanishes now, or has vanished. The client itself gets
    /// a reset, and its code goes on as a new client would.
    pub(super) fn unless_vanished(
        &mut self,
        from: usize,
        to: usize,
        packet: Packet,
    ) -> Option<Packet> {
        let Some(sender) = packet.tcp.map(|header| header.receiver.peer()) else {
            return Some(packet);
        };
        if self.vanished.contains(&sender) {
            return None;
        }
        if packet.payload.is_empty() || !sender.is_client() {
            return Some(packet);
        }
        let mut faults = self.faults.iter_mut();
        let Some(fault) = faults.find(|it| it.on_link(from, to) == Some(LinkEffect::Vanish)) else {
            return Some(packet);
        };
        fault.had("requests whose client vanished", 1);
        let reset = Packet::reset(packet.to, packet.from, sender);
        self.wire.break_ends(self.now, [sender].into(), vec![(from, reset)]);
        self.vanished.insert(sender);
        // The request also carries the last step of TCP's handshake, which a real kernel has sent
        // before. Without that, the server would never accept the connection.
        Some(packet.into_acknowledgement())
    }

    /// Lets the clients give up whose aborts are due. Returns whether they have packets to send.
    pub(super) fn abort_requests(&mut self) -> bool {
        let mut has_aborted = false;
        self.aborts.retain(|end, abort| {
            let fault = &mut self.faults[abort.fault];
            if !fault.is_on() {
                return false;
            }
            if abort.due_ms > self.now {
                return true;
            }
            let machine = &mut self.machines[abort.host];
            let tcp = &mut machine.kernel.stack().tcp;
            if tcp.is_open(*end) && tcp.connection(*end).give_up(abort.closes) {
                let by = if abort.closes { "closing the connection" } else { "a reset" };
                let what = if abort.is_answered {
                    "answered requests that their client ended"
                } else {
                    "requests that their client aborted"
                };
                fault.had(&format!("{what} by {by}"), 1);
                machine.has_packets = true;
                has_aborted = true;
            }
            false
        });
        has_aborted
    }
}
