//! The packets between hosts, from the instant at which they leave one until they reach the other.
//!
//! The wire stands in for the retransmissions of TCP. It sends a segment that a fault has dropped
//! again, if the sender still has the connection by then. Datagrams of UDP are simply lost.
//!
//! It also stands in for the congestion window: a sender whose ACKs a one-way partition cuts gets
//! no new bytes through after its first retransmission timeout.

use super::fault::Fault;
use super::ms;
use super::order::{Order, Place};
use crate::kernel::{EndId, Packet};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::hosts::PacketKind;
use aftermath_core::seed::Draw;
use std::collections::{BTreeMap, BTreeSet};

/// After so many ms without an answer, TCP sends a packet again.
const REPEATED_AFTER: u64 = 200;

/// The longest timeout of Linux, ms, and the age from which a segment gets it.
const REPEATED_AFTER_MAX: u64 = 120_000;
const DOUBLES_UNTIL: u64 = 1_023 * REPEATED_AFTER;

/// The age of a segment at its next retransmission, if each timeout is twice the last up to that limit.
fn retransmission(age: u64) -> u64 {
    if age > DOUBLES_UNTIL {
        return DOUBLES_UNTIL + (age - DOUBLES_UNTIL).next_multiple_of(REPEATED_AFTER_MAX);
    }
    ((age.div_ceil(REPEATED_AFTER) + 1).next_power_of_two() - 1) * REPEATED_AFTER
}

/// What the wire needs to know of a fault.
pub(crate) trait LinkFault {
    /// Its effect on packets from one host to another, if it is on and about them.
    fn on_link(&self, from: usize, to: usize) -> Option<LinkEffect>;
    /// It had this effect so many more times.
    fn had(&mut self, effect: &str, times: u64);
    /// Whether the network keeps the packets that it holds back.
    fn keeps_packets(&self) -> bool;
}

impl LinkFault for Fault {
    fn on_link(&self, from: usize, to: usize) -> Option<LinkEffect> {
        Fault::on_link(self, from, to)
    }

    fn had(&mut self, effect: &str, times: u64) {
        Fault::had(self, effect, times);
    }

    fn keeps_packets(&self) -> bool {
        self.effect == Effect::Link(LinkEffect::Hold)
    }
}

#[derive(Clone)]
struct Parcel {
    /// The numbers of the hosts.
    from: usize,
    to: usize,
    packet: Packet,
    /// `None` for a datagram.
    place: Option<Place>,
    /// The ms at which it was first sent.
    sent_at: u64,
    /// The ms that it takes longer than the other packets of its link.
    late_by: u64,
}

/// The effect of all faults of a link on one packet.
enum Fate {
    Arrives {
        late_by: u64,
        copy_after: Option<u64>,
    },
    Dropped,
    HeldBy(usize),
    /// The sender waits for an ACK that this fault cuts.
    StalledBy(usize),
}

/// The senders whose ACKs a fault cuts.
#[derive(Default)]
struct Stall {
    /// By receiver, the ms of the first segment that got no ACK.
    since: BTreeMap<EndId, u64>,
    unsent: Vec<Parcel>,
}

pub(crate) struct Wire {
    latency: u64,
    sent: u64,
    /// By the ms at which they arrive.
    under_way: BTreeMap<u64, Vec<Parcel>>,
    /// Empty; kept for its memory.
    spare: Vec<Parcel>,
    /// Segments by the ms at which they are sent again.
    dropped: BTreeMap<u64, Vec<Parcel>>,
    /// By the fault that holds them back.
    held: BTreeMap<usize, Vec<Parcel>>,
    /// By fault.
    stalls: BTreeMap<usize, Stall>,
    order: Order<Parcel>,
    /// Packets that the kernels get in this ms.
    ready: Vec<Parcel>,
    /// The ends of connections that a fault has broken.
    dead: BTreeSet<EndId>,
    /// The resets that tell them so, with their hosts, by the ms at which they arrive.
    resets: BTreeMap<u64, Vec<(usize, Packet)>>,
    /// When the last packet arrives that a fault has slowed or doubled.
    pub late_until: u64,
    /// Whether a sender doubles its timeout during a partition. If not, it sends again at healing.
    pub backs_off: bool,
    draw: Draw,
}

impl Wire {
    pub fn new(latency: u64, draw: Draw) -> Wire {
        Wire {
            latency,
            sent: 0,
            under_way: BTreeMap::new(),
            spare: Vec::new(),
            dropped: BTreeMap::new(),
            held: BTreeMap::new(),
            stalls: BTreeMap::new(),
            order: Order::new(),
            ready: Vec::new(),
            dead: BTreeSet::new(),
            resets: BTreeMap::new(),
            late_until: 0,
            backs_off: false,
            draw,
        }
    }

    pub fn send(
        &mut self,
        now: u64,
        link: (usize, usize),
        packet: Packet,
        faults: &mut [impl LinkFault],
    ) {
        self.send_late(now, link, packet, 0, faults);
    }

    /// Sends a packet that takes `late_by` ms longer than the others of its link.
    pub fn send_late(
        &mut self,
        now: u64,
        (from, to): (usize, usize),
        packet: Packet,
        late_by: u64,
        faults: &mut [impl LinkFault],
    ) {
        self.sent += 1;
        let place = packet.tcp.map(|header| (header.receiver, self.sent));
        if let Some((receiver, _)) = place.filter(|_| packet.kind() == PacketKind::Reset) {
            self.lose_unsent(receiver);
        }
        self.pass(now, Parcel { from, to, packet, place, sent_at: now, late_by }, faults);
    }

    /// The first ms from `now` on in which a packet that no fault holds arrives or is sent again.
    pub fn next_event(&self, now: u64) -> Option<u64> {
        let parcels = [&self.under_way, &self.dropped].map(|by_ms| by_ms.range(now..).next());
        let resets = self.resets.range(now..).next().map(|(at, _)| *at);
        let ready = (!self.ready.is_empty()).then_some(now);
        parcels.into_iter().flatten().map(|(at, _)| *at).chain(resets).chain(ready).min()
    }

    fn pass(&mut self, now: u64, parcel: Parcel, faults: &mut [impl LinkFault]) {
        let fate = self.fate(now, &parcel, faults);
        // Nothing waits for a bare acknowledgement, since any later segment replaces it.
        if let Some(place) = parcel.place
            && !matches!(fate, Fate::Arrives { late_by: 0, .. })
            && parcel.packet.kind() != PacketKind::Ack
        {
            self.order.mark_late(place);
        }
        match fate {
            Fate::Arrives { late_by, copy_after } => {
                let due = now + self.latency + late_by;
                if late_by > 0 || copy_after.is_some() {
                    self.late_until = self.late_until.max(due + copy_after.unwrap_or(0));
                }
                if let Some(after) = copy_after {
                    self.add(due + after, parcel.clone());
                }
                self.add(due, parcel);
            }
            Fate::Dropped if parcel.place.is_none() => {}
            Fate::Dropped => self.dropped.entry(now + REPEATED_AFTER).or_default().push(parcel),
            Fate::HeldBy(fault) => self.held.entry(fault).or_default().push(parcel),
            Fate::StalledBy(fault) => self.stalls.entry(fault).or_default().unsent.push(parcel),
        }
    }

    fn fate(&mut self, now: u64, parcel: &Parcel, faults: &mut [impl LinkFault]) -> Fate {
        let tcp = parcel.place.is_some();
        let mut late_by = parcel.late_by;
        let mut copy_after = None;
        for (number, fault) in faults.iter_mut().enumerate() {
            let Some(effect) = fault.on_link(parcel.from, parcel.to) else { continue };
            if let LinkEffect::LoseHeartbeats { port: Some(port), .. } = effect
                && ![parcel.packet.from.port(), parcel.packet.to.port()].contains(&port)
            {
                continue;
            }
            let chance = effect.millionths();
            if chance.is_some_and(|chance| self.draw.below(1_000_000) >= chance.into()) {
                continue;
            }
            match effect {
                // The link stays up while clients abort their requests, or vanish.
                LinkEffect::Reset { abort: Some(_), .. } | LinkEffect::Vanish => {}
                LinkEffect::Cut | LinkEffect::Reset { .. } if !tcp => {
                    fault.had("packets lost", 1);
                    return Fate::Dropped;
                }
                LinkEffect::Hold | LinkEffect::Cut | LinkEffect::Reset { .. } => {
                    fault.had("packets held back", 1);
                    return Fate::HeldBy(number);
                }
                LinkEffect::Lose { .. } | LinkEffect::LoseHeartbeats { .. } => {
                    fault.had(
                        if tcp { "packets lost and retransmitted" } else { "packets lost" },
                        1,
                    );
                    return Fate::Dropped;
                }
                LinkEffect::Slow { by_ns, jitter_ns } => {
                    late_by += ms(by_ns + self.draw.below(jitter_ns + 1));
                    fault.had("packets delayed", 1);
                }
                LinkEffect::Delay { by_ns, .. } => {
                    late_by += ms(by_ns);
                    fault.had("packets delayed", 1);
                }
                // TCP drops a copy, so no service can notice it.
                LinkEffect::Copy { .. } | LinkEffect::Again { .. } if tcp => {}
                LinkEffect::Copy { after_ns, .. } => {
                    copy_after = Some(ms(after_ns));
                    fault.had("packets duplicated", 1);
                }
                LinkEffect::Again { within_ns, .. } => {
                    copy_after = Some(ms(self.draw.below(within_ns)));
                    fault.had("packets duplicated", 1);
                }
            }
        }
        if let Some(number) = self.stalling_fault(now, parcel, faults) {
            faults[number].had("packets held back", 1);
            return Fate::StalledBy(number);
        }
        Fate::Arrives { late_by, copy_after }
    }

    /// The fault that has cut the ACKs for this segment's sender for a retransmission timeout.
    fn stalling_fault(
        &mut self,
        now: u64,
        parcel: &Parcel,
        faults: &[impl LinkFault],
    ) -> Option<usize> {
        let (receiver, _) = parcel.place?;
        let number = faults.iter().position(|fault| {
            matches!(
                fault.on_link(parcel.to, parcel.from),
                Some(LinkEffect::Cut | LinkEffect::Hold)
            )
        })?;
        if parcel.packet.payload.is_empty() && parcel.packet.kind() != PacketKind::Fin {
            return None;
        }
        let since = *self.stalls.entry(number).or_default().since.entry(receiver).or_insert(now);
        (now >= since + REPEATED_AFTER).then_some(number)
    }

    /// A sender that resets its connection discards the segments that it had yet to send.
    fn lose_unsent(&mut self, receiver: EndId) {
        let is_own = |parcel: &mut Parcel| parcel.place.is_some_and(|(end, _)| end == receiver);
        let stalls = self.stalls.values_mut();
        let lost: Vec<Parcel> =
            stalls.flat_map(|stall| stall.unsent.extract_if(.., is_own)).collect();
        lost.iter().for_each(|parcel| self.lose(parcel));
    }

    fn add(&mut self, due: u64, parcel: Parcel) {
        let same = self.under_way.entry(due).or_insert_with(|| std::mem::take(&mut self.spare));
        same.push(parcel);
    }

    fn lose(&mut self, parcel: &Parcel) {
        if let Some(place) = parcel.place {
            self.order.give_up(place, &mut self.ready);
        }
    }

    /// Sends dropped segments again. `is_open`: whether a host still has this end of a connection.
    pub fn repeat(
        &mut self,
        now: u64,
        faults: &mut [impl LinkFault],
        is_open: impl Fn(usize, EndId) -> bool,
    ) {
        for parcel in self.dropped.remove(&now).unwrap_or_default() {
            if parcel.place.is_some_and(|(end, _)| is_open(parcel.from, end.peer())) {
                self.pass(now, parcel, faults);
            } else {
                self.lose(&parcel);
            }
        }
    }

    /// Hands on each packet that arrives now, with the number of its host.
    pub fn arrive(&mut self, now: u64, mut each: impl FnMut(usize, Packet)) {
        if let Some(mut parcels) = self.under_way.remove(&now) {
            for parcel in parcels.drain(..) {
                match parcel.place {
                    Some(place) => self.order.arrive(place, parcel, &mut self.ready),
                    None => self.ready.push(parcel),
                }
            }
            self.spare = parcels;
        }
        for parcel in self.ready.drain(..) {
            let Parcel { from, to, packet, place, .. } = parcel;
            match place.filter(|(end, _)| self.dead.contains(end)) {
                None => each(to, packet),
                // As a firewall answers that has forgotten the connection.
                Some((end, _)) => {
                    let reset = Packet::reset(packet.to, packet.from, end.peer());
                    self.resets.entry(now + self.latency).or_default().push((from, reset));
                }
            }
        }
        for (host, reset) in self.resets.remove(&now).unwrap_or_default() {
            each(host, reset);
        }
    }

    /// A fault that cuts a link has begun: packets that are under way meet it as well.
    pub fn cut(&mut self, now: u64, number: usize, faults: &mut [impl LinkFault]) {
        let met = |parcel: &mut Parcel| faults[number].on_link(parcel.from, parcel.to).is_some();
        let met: Vec<Parcel> =
            self.under_way.values_mut().flat_map(|parcels| parcels.extract_if(.., met)).collect();
        for parcel in met {
            self.pass(now, parcel, faults);
        }
    }

    /// A fault that held packets back is over. Unless the network has kept them, their senders
    /// have to repeat them.
    pub fn release(&mut self, now: u64, number: usize, faults: &mut [impl LinkFault]) {
        if let Some(stall) = self.stalls.remove(&number) {
            self.dropped.entry(now).or_default().extend(stall.unsent);
        }
        let held = self.held.remove(&number).unwrap_or_default();
        if faults[number].keeps_packets() {
            held.into_iter().for_each(|parcel| self.pass(now, parcel, faults));
        } else if self.backs_off {
            let mut oldest = BTreeMap::new();
            for parcel in held {
                let end = parcel.place.filter(|_| !parcel.packet.payload.is_empty());
                let since = end.map(|(end, _)| *oldest.entry(end).or_insert(parcel.sent_at));
                let due = since.map_or(now, |since| since + retransmission(now - since));
                self.dropped.entry(due).or_default().push(parcel);
            }
        } else {
            self.dropped.entry(now).or_default().extend(held);
        }
    }

    /// All packets that this host has sent are lost.
    pub fn lose_from(&mut self, host: usize) {
        let all = self.under_way.values_mut().chain(self.held.values_mut());
        let lost: Vec<Parcel> =
            all.flat_map(|parcels| parcels.extract_if(.., |parcel| parcel.from == host)).collect();
        lost.iter().for_each(|parcel| self.lose(parcel));
    }

    /// No packet reaches these ends of connections any more, except these resets for their hosts.
    pub fn break_ends(&mut self, now: u64, ends: BTreeSet<EndId>, resets: Vec<(usize, Packet)>) {
        self.dead.extend(ends);
        self.resets.entry(now + self.latency).or_default().extend(resets);
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn retransmissions_back_off() {
        let ages = [1, 200, 201, 5_000, 30_000, 180_000, 400_000].map(super::retransmission);
        assert_eq!(ages, [200, 200, 600, 6_200, 51_000, 204_600, 444_600]);
    }
}
