//! The decisions of the Ethernet switch: who gets a frame, and when. The parent module does the I/O.

use super::frame;
use aftermath_core::faults::LinkEffect;
use aftermath_core::seed::{Draw, Seed};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

/// The most frames that are delayed at a time. Like a full buffer, the switch drops further ones.
const DELAYED_MAX: usize = 100_000;

/// A fault of the links between two groups of hosts. A client that is in neither goes with its node.
pub struct Rule {
    pub from: BTreeSet<usize>,
    pub to: BTreeSet<usize>,
    pub both_ways: bool,
    pub effect: LinkEffect,
}

impl Rule {
    fn applies(&self, link: [usize; 2], sides: &[usize]) -> bool {
        let is_named = |host: &usize| self.from.contains(host) || self.to.contains(host);
        let [from, to] = link.map(|host| if is_named(&host) { host } else { sides[host] });
        let leads = |from, to| self.from.contains(from) && self.to.contains(to);
        from != to && (leads(&from, &to) || self.both_ways && leads(&to, &from))
    }
}

/// A frame that a slow link has delayed.
pub struct Delayed {
    from: usize,
    pub to: usize,
    pub frame: Vec<u8>,
}

/// Hosts are numbered from 0: first the nodes, then the clients.
pub struct Switch {
    /// For each host, the node on whose side it is. A node is on its own side.
    sides: Vec<usize>,
    addresses: Vec<Ipv4Addr>,
    /// Each with the number of its fault, and the frames that it has dropped or delayed.
    rules: Vec<(usize, Rule, u64)>,
    /// For each host, whether it has sent or got anything but address lookups.
    has_talked: Vec<bool>,
    /// By due time and order of arrival.
    delayed: BTreeMap<(Instant, u64), Delayed>,
    arrivals: u64,
    /// For each pair of hosts with delayed frames, the key of the last one.
    last_delayed: BTreeMap<(usize, usize), (Instant, u64)>,
    draw: Draw,
    peer_bytes: u64,
}

impl Switch {
    /// Takes the side and the address of each host.
    pub fn new(hosts: Vec<(usize, Ipv4Addr)>, seed: u64) -> Switch {
        let has_talked = vec![false; hosts.len()];
        let (sides, addresses) = hosts.into_iter().unzip();
        Switch {
            sides,
            addresses,
            rules: Vec::new(),
            has_talked,
            delayed: BTreeMap::new(),
            arrivals: 0,
            last_delayed: BTreeMap::new(),
            draw: Seed(seed).stream("switch"),
            peer_bytes: 0,
        }
    }

    pub fn add_rule(&mut self, fault: usize, rule: Rule) {
        self.rules.push((fault, rule, 0));
    }

    /// Returns the number of frames that the rules of the fault have dropped or delayed.
    pub fn remove_rule(&mut self, fault: usize) -> u64 {
        self.rules.extract_if(.., |(own, ..)| *own == fault).map(|(.., frames)| frames).sum()
    }

    /// The senders and receivers between which a rule applies.
    pub fn links(&self, rule: &Rule) -> Vec<(usize, usize)> {
        let hosts = || 0..self.sides.len();
        let all = hosts().flat_map(|from| hosts().map(move |to| (from, to)));
        all.filter(|(from, to)| rule.applies([*from, *to], &self.sides)).collect()
    }

    pub fn has_talked(&self, host: usize) -> bool {
        self.has_talked[host]
    }

    /// The bytes that nodes have sent to nodes.
    pub fn peer_bytes(&self) -> u64 {
        self.peer_bytes
    }

    /// Accepts a frame, and returns the hosts that get it at once. A frame for an unknown address
    /// is flooded, so that an address can move or be held twice.
    pub fn accept(&mut self, from: usize, frame: &[u8], now: Instant) -> Vec<usize> {
        let destination = frame::destination(frame);
        let mut receivers: Vec<usize> = (0..self.sides.len())
            .filter(|to| *to != from && destination.is_none_or(|host| host == *to))
            .collect();
        if self.sides[from] == from && receivers.iter().any(|to| self.sides[*to] == *to) {
            self.peer_bytes += frame.len() as u64;
        }
        if frame::is_ip(frame) {
            receivers.iter().chain([&from]).for_each(|host| self.has_talked[*host] = true);
        }
        receivers.retain(|to| self.passes_at_once(from, *to, frame, now));
        receivers
    }

    fn passes_at_once(&mut self, from: usize, to: usize, frame: &[u8], now: Instant) -> bool {
        let Some(delay) = self.apply_rules(from, to, frame, false) else { return false };
        // A frame never overtakes another on its link.
        let previous = self.last_delayed.get(&(from, to)).map(|(due, _)| *due);
        if delay.is_zero() && previous.is_none() {
            return true;
        }
        if self.delayed.len() < DELAYED_MAX {
            self.arrivals += 1;
            let key = (previous.unwrap_or(now).max(now + delay), self.arrivals);
            self.last_delayed.insert((from, to), key);
            self.delayed.insert(key, Delayed { from, to, frame: frame.to_vec() });
        }
        false
    }

    /// The delay of a frame; `None` if it is dropped.
    fn apply_rules(
        &mut self,
        from: usize,
        to: usize,
        frame: &[u8],
        only_cuts: bool,
    ) -> Option<Duration> {
        // A host ignores lookups of other hosts, so dropping one is no effect of a fault.
        let is_ignored = frame::lookup_target(frame)
            .is_some_and(|target| target != self.addresses[to] && self.addresses.contains(&target));
        let mut delay_ns = 0u64;
        let mut is_dropped = false;
        for (_, rule, frames) in &mut self.rules {
            // Without ARP, the other direction would fail too.
            let is_spared = !rule.both_ways && frame::lookup_target(frame).is_some();
            if is_spared || !rule.applies([from, to], &self.sides) {
                continue;
            }
            match rule.effect {
                LinkEffect::Cut => is_dropped = true,
                LinkEffect::Lose { millionths } => {
                    if only_cuts || self.draw.below(1_000_000) >= millionths.into() {
                        continue;
                    }
                    is_dropped = true;
                }
                LinkEffect::Slow { by_ns, jitter_ns } => {
                    if only_cuts || by_ns == 0 && jitter_ns == 0 {
                        continue;
                    }
                    delay_ns += by_ns + self.draw.below(jitter_ns + 1);
                }
                // Clusters reject these faults before a run.
                LinkEffect::Hold
                | LinkEffect::LoseHeartbeats { .. }
                | LinkEffect::Copy { .. }
                | LinkEffect::Delay { .. }
                | LinkEffect::Again { .. }
                | LinkEffect::Reset { .. }
                | LinkEffect::Vanish => continue,
            }
            *frames += u64::from(!is_ignored);
        }
        (!is_dropped).then_some(Duration::from_nanos(delay_ns))
    }

    /// When the next delayed frame is due.
    pub fn next_due(&self) -> Option<Instant> {
        self.delayed.first_key_value().map(|((due, _), _)| *due)
    }

    /// Takes a delayed frame that is due. A partition that began meanwhile drops it.
    pub fn take_due(&mut self, now: Instant) -> Option<Delayed> {
        while self.next_due()? <= now {
            let (key, delayed) = self.delayed.pop_first()?;
            let link = (delayed.from, delayed.to);
            if self.last_delayed.get(&link) == Some(&key) {
                self.last_delayed.remove(&link);
            }
            if self.apply_rules(delayed.from, delayed.to, &delayed.frame, true).is_some() {
                return Some(delayed);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BROADCAST: [u8; 14] = [0xff; 14];

    /// Three nodes, and a client of each.
    fn switch() -> Switch {
        Switch::new((0..6).map(|host| (host % 3, Ipv4Addr::from(host as u32 + 1))).collect(), 1)
    }

    fn rule(from: &[usize], to: &[usize], both_ways: bool, effect: LinkEffect) -> Rule {
        let from = from.iter().copied().collect();
        let to = to.iter().copied().collect();
        Rule { from, to, both_ways, effect }
    }

    fn unicast(to: usize, mark: u8) -> Vec<u8> {
        [&frame::mac(to)[..], &[mark; 8]].concat()
    }

    fn arp(sender: u8, target: u8) -> Vec<u8> {
        let mut frame = vec![0xff; 42];
        frame[12] = 8;
        frame[13] = 6;
        frame[31] = sender;
        frame[41] = target;
        frame
    }

    #[test]
    fn partitions_take_clients_along_and_heal_independently() {
        let mut switch = switch();
        let now = Instant::now();
        switch.add_rule(0, rule(&[0], &[1, 2], true, LinkEffect::Cut));
        switch.add_rule(1, rule(&[1], &[0], true, LinkEffect::Cut));
        assert_eq!(switch.accept(0, &BROADCAST, now), [3]);
        assert_eq!(switch.accept(4, &BROADCAST, now), [1, 2, 5]);
        assert_eq!(switch.remove_rule(0), 6);
        assert_eq!(switch.accept(0, &BROADCAST, now), [2, 3, 5]);
    }

    #[test]
    fn a_client_that_is_named_is_cut_off_without_its_node() {
        let mut switch = switch();
        let now = Instant::now();
        switch.add_rule(0, rule(&[3], &[0, 1, 2], true, LinkEffect::Cut));
        assert!(switch.accept(3, &BROADCAST, now).is_empty());
        assert_eq!(switch.accept(0, &BROADCAST, now), [1, 2, 4, 5]);
    }

    #[test]
    fn a_one_way_partition_passes_replies_and_address_lookups() {
        let mut switch = switch();
        let now = Instant::now();
        switch.add_rule(0, rule(&[0], &[1], false, LinkEffect::Cut));
        assert!(switch.accept(0, &unicast(1, 0), now).is_empty());
        assert_eq!(switch.accept(1, &unicast(0, 0), now), [0]);
        assert!(switch.accept(0, &arp(1, 2), now).contains(&1));
        assert!(!switch.accept(0, &arp(200, 200), now).contains(&1), "gratuitous ARP");
    }

    #[test]
    fn delays_add_up_and_keep_the_order() {
        let mut switch = switch();
        let now = Instant::now();
        for fault in 0..2 {
            let slow = LinkEffect::Slow { by_ns: 1_000, jitter_ns: 500 };
            switch.add_rule(fault, rule(&[0], &[1], true, slow));
        }
        for mark in 0..50 {
            if mark == 40 {
                assert_eq!((switch.remove_rule(0), switch.remove_rule(1)), (40, 40));
            }
            assert!(switch.accept(0, &unicast(1, mark), now).is_empty());
        }
        assert!(switch.take_due(now + Duration::from_nanos(1_999)).is_none());
        let later = now + Duration::from_nanos(3_000);
        let marks = std::iter::from_fn(|| switch.take_due(later)).map(|late| late.frame[6]);
        assert!(marks.eq(0..50));
        assert_eq!(switch.accept(0, &unicast(1, 0), later), [1]);
    }

    #[test]
    fn loss_has_its_rate_and_only_traffic_between_nodes_is_counted() {
        let mut switch = switch();
        let now = Instant::now();
        switch.add_rule(0, rule(&[0], &[1], true, LinkEffect::Lose { millionths: 100_000 }));
        let passed: usize = (0..10_000).map(|_| switch.accept(1, &unicast(0, 0), now).len()).sum();
        assert!((8_850..9_150).contains(&passed), "{passed}");
        assert_eq!(switch.remove_rule(0), 10_000 - passed as u64);
        switch.accept(3, &unicast(0, 0), now);
        switch.accept(0, &unicast(3, 0), now);
        assert_eq!(switch.peer_bytes(), 140_000);
    }
}
