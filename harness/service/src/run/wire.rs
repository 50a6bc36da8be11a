//! The packets between hosts, from the instant at which they leave one until they reach the other.
//!
//! The wire stands in for the retransmissions of TCP. A segment that a fault takes away comes as
//! late as its repetition would, and later segments of the connection wait for it, as they do in a
//! real receiver. It never comes if its machine is lost before. Datagrams of UDP are simply lost.

use super::fault::Fault;
use super::ms;
use crate::kernel::{EndId, Packet};
use aftermath_harness::faults::LinkEffect;
use aftermath_harness::seed::Draw;
use std::collections::{BTreeMap, BTreeSet};

/// After so many ms without an answer, TCP sends a packet again.
const REPEATED_AFTER: u64 = 200;

/// The numbers of the sending and the receiving host.
type Link = (usize, usize);

#[derive(Clone)]
struct Parcel {
    link: Link,
    packet: Packet,
    /// Counts the packets in the order in which they were sent.
    serial: u64,
    /// When its sender repeats it, if it was lost.
    repeated_at: Option<u64>,
}

impl Parcel {
    /// The end of a TCP connection that it is meant for.
    fn receiver(&self) -> Option<EndId> {
        self.packet.tcp.map(|header| header.receiver)
    }
}

pub(crate) struct Wire {
    latency: u64,
    sent: u64,
    /// By the ms at which they arrive.
    under_way: BTreeMap<u64, Vec<Parcel>>,
    /// Empty; kept for its memory.
    spare: Vec<Parcel>,
    /// By the fault that holds them back.
    held: BTreeMap<usize, Vec<Parcel>>,
    /// When the last late packet for an end arrives: none may overtake it.
    late: BTreeMap<EndId, u64>,
    /// The ends of connections that a fault has broken.
    dead: BTreeSet<EndId>,
    draw: Draw,
}

impl Wire {
    pub fn new(latency: u64, draw: Draw) -> Wire {
        Wire {
            latency,
            sent: 0,
            under_way: BTreeMap::new(),
            spare: Vec::new(),
            held: BTreeMap::new(),
            late: BTreeMap::new(),
            dead: BTreeSet::new(),
            draw,
        }
    }

    pub fn send(&mut self, now: u64, link: Link, packet: Packet, faults: &mut [Fault]) {
        let parcel = self.parcel(link, packet);
        if !parcel.receiver().is_some_and(|end| self.dead.contains(&end)) {
            self.pass(now, parcel, faults);
        }
    }

    /// Sends a packet of a fault itself, past the faults that are on.
    pub fn inject(&mut self, now: u64, link: Link, packet: Packet) {
        let parcel = self.parcel(link, packet);
        self.add(now + self.latency, parcel);
    }

    fn parcel(&mut self, link: Link, packet: Packet) -> Parcel {
        self.sent += 1;
        Parcel { link, packet, serial: self.sent, repeated_at: None }
    }

    /// The faults of its link decide when a packet arrives.
    fn pass(&mut self, now: u64, mut parcel: Parcel, faults: &mut [Fault]) {
        let (tcp, mut due, mut copy) = (parcel.packet.tcp.is_some(), now + self.latency, None);
        for (number, fault) in faults.iter_mut().enumerate() {
            let Some(effect) = fault.on_link(parcel.link.0, parcel.link.1) else { continue };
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
                LinkEffect::Hold | LinkEffect::Cut | LinkEffect::Reset { .. } => {
                    if tcp || effect == LinkEffect::Hold {
                        fault.had("packets held back", 1);
                        if effect != LinkEffect::Hold {
                            // At the end of the fault, which may not be known yet.
                            parcel.repeated_at = Some(u64::MAX);
                        }
                        self.held.entry(number).or_default().push(parcel);
                    } else {
                        fault.had("packets lost", 1);
                    }
                    return;
                }
                LinkEffect::Lose { .. } | LinkEffect::LoseHeartbeats { .. } => {
                    if !tcp {
                        return fault.had("packets lost", 1);
                    }
                    parcel.repeated_at = Some(now + REPEATED_AFTER);
                    due += REPEATED_AFTER;
                    fault.had("packets lost and sent again", 1);
                }
                LinkEffect::Slow { by_ns, jitter_ns } => {
                    due += ms(by_ns + self.draw.below(jitter_ns + 1));
                    fault.had("packets slowed", 1);
                }
                LinkEffect::Delay { by_ns, .. } => {
                    due += ms(by_ns);
                    fault.had("packets slowed", 1);
                }
                // TCP drops a copy, so no service can notice it.
                LinkEffect::Copy { .. } | LinkEffect::Again { .. } if tcp => {}
                LinkEffect::Copy { after_ns, .. } => {
                    copy = Some(ms(after_ns));
                    fault.had("packets doubled", 1);
                }
                LinkEffect::Again { within_ns, .. } => {
                    copy = Some(ms(self.draw.below(within_ns)));
                    fault.had("packets doubled", 1);
                }
            }
        }
        if let Some(end) = parcel.receiver() {
            due = self.late.get(&end).map_or(due, |last| due.max(*last));
            if due > now + self.latency {
                self.late.insert(end, due);
            }
        }
        if let Some(after) = copy {
            self.add(due + after, parcel.clone());
        }
        self.add(due, parcel);
    }

    fn add(&mut self, due: u64, parcel: Parcel) {
        let same = self.under_way.entry(due).or_insert_with(|| std::mem::take(&mut self.spare));
        same.push(parcel);
    }

    /// Hands on each packet that arrives now, with the number of its host.
    pub fn arrive(&mut self, now: u64, mut each: impl FnMut(usize, Packet)) {
        let next = self.under_way.first_entry().filter(|next| *next.key() <= now);
        if let Some(next) = next {
            let mut parcels = next.remove();
            parcels.drain(..).for_each(|parcel| each(parcel.link.1, parcel.packet));
            self.spare = parcels;
        }
    }

    /// A fault that cuts a link has begun: packets that are under way meet it as well.
    pub fn cut(&mut self, now: u64, number: usize, faults: &mut [Fault]) {
        let fault = &faults[number];
        let met = |parcel: &mut Parcel| fault.on_link(parcel.link.0, parcel.link.1).is_some();
        let met: Vec<Parcel> =
            self.under_way.values_mut().flat_map(|parcels| parcels.extract_if(.., met)).collect();
        for parcel in met {
            self.pass(now, parcel, faults);
        }
    }

    /// A fault that held packets back is over.
    pub fn release(&mut self, now: u64, number: usize, faults: &mut [Fault]) {
        let mut held = self.held.remove(&number).unwrap_or_default();
        // Older packets may have come late, from another fault that held them.
        held.sort_by_key(|parcel| parcel.serial);
        for parcel in held {
            let repeated_at = parcel.repeated_at.map(|at| at.min(now));
            self.pass(now, Parcel { repeated_at, ..parcel }, faults);
        }
    }

    /// A machine is lost, and repeats no packet. `all`: those on their way are lost too.
    pub fn lose_from(&mut self, now: u64, host: usize, all: bool) {
        self.lose(|parcel| {
            parcel.link.0 == host && (all || parcel.repeated_at.is_some_and(|at| at >= now))
        });
    }

    /// No packet reaches these ends of connections any more.
    pub fn lose_to(&mut self, ends: BTreeSet<EndId>) {
        self.lose(|parcel| parcel.receiver().is_some_and(|end| ends.contains(&end)));
        self.dead.extend(ends);
    }

    fn lose(&mut self, is_lost: impl Fn(&Parcel) -> bool) {
        let all = self.under_way.values_mut().chain(self.held.values_mut());
        all.for_each(|parcels| parcels.retain(|parcel| !is_lost(parcel)));
    }
}
