//! The network of a run. Each host has a network namespace with one end of a veth pair. The other
//! ends have no addresses, and threads copy frames between them through packet sockets.
//!
//! In a deterministic run the simulator carries the packets. The links then only show the hosts
//! their addresses.
//!
//! | module | contents |
//! |---|---|
//! | `switch` | decides who gets a frame, and when; faults of links are its rules |
//! | `frame` | reads Ethernet frames |

mod frame;
pub mod switch;

use super::threads::Lock;
use super::virtual_time::orders::Order;
use crate::os::netlink::{Netlink, Peer};
use nix::errno::Errno;
use nix::ifaddrs::getifaddrs;
use nix::libc::PACKET_OUTGOING;
use nix::net::if_::if_nametoindex;
use nix::sched::{CloneFlags, unshare};
use nix::sys::socket::{
    AddressFamily, LinkAddr, MsgFlags, SockFlag, SockProtocol, SockType, bind, recvfrom, send,
    setsockopt, socket, sockopt,
};
use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Condvar};
use std::thread;
use std::time::{Duration, Instant};
use switch::{Rule, Switch};

const INTERFACE: &str = "eth0";
/// Above those of `lo` and of the tunnels that kernel modules add to each namespace.
const INTERFACE_INDEX: u32 = 50;
const PREFIX_LEN: u8 = 24;
const OWN_NAMESPACE: &str = "/proc/thread-self/ns/net";

/// The kernel limits this to `net.core.rmem_max`.
const BUFFER_BYTES: usize = 8 << 20;

/// If both ends of a pair have the same index, the kernel takes up to a second to bring it up.
const FIRST_PORT_INDEX: u32 = 1000;

pub struct Network {
    state: Lock<State>,
    /// Signals that the next delayed frame has changed.
    delayed: Condvar,
    next_index: AtomicU32,
    is_simulated: bool,
}

struct State {
    switch: Switch,
    ports: BTreeMap<usize, Arc<OwnedFd>>,
}

impl State {
    fn deliver(&self, to: usize, frame: &[u8]) {
        if let Some(port) = self.ports.get(&to) {
            // As on any network, a frame that cannot be delivered is dropped.
            let _ = send(port.as_raw_fd(), frame, MsgFlags::MSG_DONTWAIT);
        }
    }
}

impl Network {
    /// Starts a switch in the network namespace of this process, which must be a new one.
    pub fn start(switch: Switch, is_simulated: bool) -> Arc<Network> {
        disable_ipv6();
        let network = Arc::new(Network {
            state: Lock::new(State { switch, ports: BTreeMap::new() }),
            delayed: Condvar::new(),
            next_index: AtomicU32::new(FIRST_PORT_INDEX),
            is_simulated,
        });
        let shared = Arc::clone(&network);
        thread::spawn(move || shared.deliver_delayed());
        network
    }

    /// The answer of the simulator, if there is one.
    fn order(&self, order: Order) -> Option<u64> {
        self.is_simulated.then(|| order.give())
    }

    /// Starts the rules of a fault, all at one instant.
    pub fn add_rules(&self, fault: usize, rules: Vec<Rule>) {
        let switch = &mut self.state.lock().switch;
        if !self.is_simulated {
            rules.into_iter().for_each(|rule| switch.add_rule(fault, rule));
        } else if !rules.is_empty() {
            Order::AddRule(fault, rules.iter().flat_map(|rule| switch.links(rule)).collect())
                .give();
        }
    }

    /// Returns the number of packets that they have dropped or delayed.
    pub fn remove_rules(&self, fault: usize) -> u64 {
        let packets = self.order(Order::RemoveRule(fault));
        packets.unwrap_or_else(|| self.state.lock().switch.remove_rule(fault))
    }

    pub fn has_talked(&self, host: usize) -> bool {
        let bytes = self.order(Order::HostBytes(host));
        bytes.map_or_else(|| self.state.lock().switch.has_talked(host), |bytes| bytes > 0)
    }

    /// The bytes that a host has sent and received; `None` in real time, where they are not counted.
    pub fn host_bytes(&self, host: usize) -> Option<u64> {
        self.order(Order::HostBytes(host))
    }

    /// The bytes that nodes have sent to nodes.
    pub fn peer_bytes(&self) -> u64 {
        self.order(Order::PeerBytes).unwrap_or_else(|| self.state.lock().switch.peer_bytes())
    }

    /// Creates a network namespace for a host, connects it to the switch, and returns it.
    pub fn plug(self: &Arc<Self>, host: usize, address: Ipv4Addr) -> io::Result<File> {
        let index = self.next_index.fetch_add(1, Ordering::Relaxed);
        let name = format!("port{index}");
        let peer = Peer { name: &name, index, namespace: &File::open(OWN_NAMESPACE)? };
        // A namespace belongs to a thread, so this one stays where it is.
        let namespace = thread::scope(|scope| {
            scope.spawn(|| enter_new_namespace(host, address, &peer)).join().expect("no panic")
        })?;
        Netlink::open()?.set_up(index)?;
        if self.order(Order::Plug(host)).is_some() {
            return Ok(namespace);
        }
        let port = Arc::new(open_port(&name)?);
        self.state.lock().ports.insert(host, Arc::clone(&port));
        let network = Arc::clone(self);
        thread::spawn(move || network.forward(host, index, &port));
        Ok(namespace)
    }

    /// Disconnects a host's namespace for good.
    pub fn unplug(&self, host: usize) {
        self.order(Order::Unplug(host));
        self.state.lock().ports.remove(&host);
    }

    /// Forwards the frames of a host until it is unplugged.
    fn forward(&self, host: usize, index: u32, port: &Arc<OwnedFd>) {
        let mut buffer = vec![0; 1 << 16];
        loop {
            let received = recvfrom::<LinkAddr>(port.as_raw_fd(), &mut buffer);
            let frame = match received {
                // Until it is bound, the socket gets the frames of all ports.
                Ok((length, Some(source)))
                    if source.ifindex() == index as usize
                        && source.pkttype() != PACKET_OUTGOING =>
                {
                    &mut buffer[..length]
                }
                Ok(_) | Err(Errno::EINTR) => continue,
                // The link is gone with its namespace.
                Err(_) => return,
            };
            frame::complete_checksum(frame);
            let mut state = self.state.lock();
            if !state.ports.get(&host).is_some_and(|current| Arc::ptr_eq(current, port)) {
                return;
            }
            let due = state.switch.next_due();
            for to in state.switch.accept(host, frame, Instant::now()) {
                state.deliver(to, frame);
            }
            if state.switch.next_due() != due {
                self.delayed.notify_one();
            }
        }
    }

    fn deliver_delayed(&self) {
        let mut state = self.state.lock();
        loop {
            while let Some(delayed) = state.switch.take_due(Instant::now()) {
                state.deliver(delayed.to, &delayed.frame);
            }
            let due = state.switch.next_due();
            let wait = due.map_or(Duration::MAX, |due| due.duration_since(Instant::now()));
            state = self.delayed.wait_timeout(state, wait).expect("a panic ends the process").0;
        }
    }
}

fn enter_new_namespace(host: usize, address: Ipv4Addr, peer: &Peer) -> io::Result<File> {
    unshare(CloneFlags::CLONE_NEWNET)?;
    disable_ipv6();
    let netlink = Netlink::open()?;
    netlink.add_veth(INTERFACE, INTERFACE_INDEX, frame::mac(host), peer)?;
    netlink.add_address(INTERFACE_INDEX, address, PREFIX_LEN)?;
    netlink.set_up(INTERFACE_INDEX)?;
    netlink.set_up(if_nametoindex("lo")?)?;
    File::open(OWN_NAMESPACE)
}

/// Keeps new links in this thread's namespace from sending neighbour discovery, which would count
/// as traffic of the system. The kernel may have no IPv6.
fn disable_ipv6() {
    let _ = std::fs::write("/proc/sys/net/ipv6/conf/default/disable_ipv6", "1");
}

fn open_port(name: &str) -> io::Result<OwnedFd> {
    let address = getifaddrs()?
        .filter(|interface| interface.interface_name == name)
        .find_map(|interface| interface.address?.as_link_addr().copied())
        .ok_or_else(|| io::Error::other(format!("the link {name} has no address")))?;
    let flags = SockFlag::SOCK_CLOEXEC;
    let port = socket(AddressFamily::Packet, SockType::Raw, flags, SockProtocol::EthAll)?;
    setsockopt(&port, sockopt::RcvBuf, &BUFFER_BYTES)?;
    bind(port.as_raw_fd(), &address)?;
    Ok(port)
}
