//! The simulated network by itself, for the real processes of a deterministic cluster. Hosts are
//! numbered from 0, and times are in ms. A link without a fault has no latency.

pub use crate::linux::sockets::{Epoll, IpSocket, Watched};

use crate::kernel::{Kernel, Names, Packet};
use crate::linux::sockets::Owner;
use crate::run::wire::{LinkFault, Wire};
use aftermath_core::faults::LinkEffect;
use aftermath_core::seed::Draw;
use aftermath_units::{MILLISECOND, Nanos, mix};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;

/// Pairs of a sender and a receiver.
pub type Links = BTreeSet<(usize, usize)>;

struct Rule {
    fault: usize,
    /// Empty once the fault has healed.
    links: Links,
    effect: LinkEffect,
    packets: u64,
}

impl LinkFault for Rule {
    fn on_link(&self, from: usize, to: usize) -> Option<LinkEffect> {
        self.links.contains(&(from, to)).then_some(self.effect)
    }

    fn had(&mut self, _effect: &str, times: u64) {
        self.packets += times;
    }

    fn keeps_packets(&self) -> bool {
        self.effect == LinkEffect::Hold
    }
}

/// A message that a socket has been given, and that has not left its host yet.
#[derive(Clone)]
pub struct Unsent {
    pub host: usize,
    /// The port of the socket.
    pub port: u16,
    pub to: SocketAddr,
    /// The bytes of a datagram, since one call can send several; `None` for TCP.
    pub datagram: Option<Vec<u8>>,
}

impl Unsent {
    /// Whether a packet of a host is the next one with data from this message's socket.
    fn leaves_with(&self, host: usize, packet: &Packet) -> bool {
        let has_data = match &self.datagram {
            Some(bytes) => packet.tcp.is_none() && packet.payload == *bytes,
            None => packet.tcp.is_some() && !packet.payload.is_empty(),
        };
        has_data
            && host == self.host
            && packet.from.port() == self.port
            && self.to == packet.to.into()
    }
}

struct Delay {
    message: Unsent,
    /// When the message is due. If a full window keeps it at home until then, it is late enough.
    until: u64,
}

pub struct Network {
    names: Arc<Names>,
    kernels: Vec<Kernel>,
    plugged: BTreeSet<usize>,
    wire: Wire,
    rules: Vec<Rule>,
    delays: Vec<Delay>,
    now: u64,
    /// The bytes that were sent on each link.
    pub traffic: BTreeMap<(usize, usize), u64>,
    /// A hash of all packets between hosts.
    pub hash: u64,
}

impl Network {
    pub fn new(addresses: &[Ipv4Addr], draw: Draw) -> Result<Network, String> {
        let names = Vec::from_iter(addresses.iter().map(Ipv4Addr::to_string));
        let names = Arc::new(Names::new(&names)?);
        let mut wire = Wire::new(0, draw);
        wire.backs_off = true;
        let kernel = |host| {
            let kernel = Kernel::new(host, names.clone());
            kernel.stack().tcp.is_patient = true;
            kernel
        };
        Ok(Network {
            kernels: (0..addresses.len()).map(kernel).collect(),
            names,
            plugged: BTreeSet::new(),
            wire,
            rules: Vec::new(),
            delays: Vec::new(),
            now: 0,
            traffic: BTreeMap::new(),
            hash: 0,
        })
    }

    pub fn socket(&self, host: usize, domain: i32, kind: i32) -> IpSocket {
        IpSocket::new(Owner::Host(self.kernels[host].clone()), domain, kind)
    }

    /// Connects a host that has just got power, and so knows no connection.
    pub fn plug(&mut self, host: usize) {
        self.kernels[host].lose_power();
        self.plugged.insert(host);
    }

    pub fn unplug(&mut self, host: usize) {
        self.plugged.remove(&host);
    }

    pub fn add_rule(&mut self, fault: usize, links: Links, effect: LinkEffect) {
        self.rules.push(Rule { fault, links, effect, packets: 0 });
        if effect == LinkEffect::Cut {
            self.wire.cut(self.now, self.rules.len() - 1, &mut self.rules);
        }
    }

    /// Returns the number of packets that the rules of the fault have dropped or delayed.
    pub fn remove_rule(&mut self, fault: usize) -> u64 {
        let mut packets = 0;
        for number in 0..self.rules.len() {
            if self.rules[number].fault == fault {
                self.rules[number].links.clear();
                self.wire.release(self.now, number, &mut self.rules);
                packets += self.rules[number].packets;
            }
        }
        packets
    }

    /// Lets a message arrive `by_ns` later. Later bytes of its connection wait behind it, and later
    /// datagrams overtake it.
    pub fn delay(&mut self, message: Unsent, by_ns: Nanos) {
        let now = self.now;
        self.delays.retain(|delay| delay.until > now);
        self.delays.push(Delay { message, until: now + by_ns.div_ceil(MILLISECOND) });
    }

    /// When the next packet arrives or the next timer of TCP expires.
    pub fn next_event(&self) -> Option<u64> {
        let timers = self.kernels.iter().filter_map(|kernel| kernel.stack().tcp.next_timer());
        timers.chain(self.wire.next_event(self.now)).min()
    }

    /// Sends what sockets have been given, and delivers all that is due by `now`.
    pub fn advance(&mut self, now: u64) {
        loop {
            self.now = self.wire.next_event(self.now).map_or(now, |due| due.min(now));
            let Network { kernels, plugged, wire, rules, .. } = self;
            wire.repeat(self.now, rules, |host, end| {
                plugged.contains(&host) && kernels[host].stack().tcp.is_open(end)
            });
            wire.arrive(self.now, |host, packet| {
                if plugged.contains(&host) {
                    kernels[host].stack().receive(packet);
                }
            });
            self.send();
            if self.now == now && self.wire.next_event(now) != Some(now) {
                return;
            }
        }
    }

    fn send(&mut self) {
        for (from, kernel) in self.kernels.iter().enumerate() {
            kernel.stack().send(self.now, |packet| {
                let to = self.names.host(*packet.to.ip());
                if let Some(to) = to.filter(|_| self.plugged.contains(&from)) {
                    *self.traffic.entry((from, to)).or_default() += u64::from(packet.size());
                    self.hash = mix(self.hash, packet.hash());
                    let delays = self
                        .delays
                        .extract_if(.., |delay| delay.message.leaves_with(from, &packet));
                    let due = delays.map(|delay| delay.until).fold(self.now, u64::max);
                    let late_by = due - self.now;
                    self.wire.send_late(self.now, (from, to), packet, late_by, &mut self.rules);
                }
            });
        }
    }
}
