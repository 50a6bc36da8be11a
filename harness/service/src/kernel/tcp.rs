//! The listeners and TCP connections of one host. A connection on which nothing happens costs no
//! time: each millisecond looks only at those that a packet, a call or a timer has touched.

use super::connection::{Connection, State};
use super::packet::{EndId, Flag, Header, Packet};
use super::ports::{Bound, Ports};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::io::Result;
use std::net::SocketAddrV4;

#[derive(Default)]
pub(crate) struct Tcp {
    pub listeners: Ports<EndId>,
    connections: BTreeMap<EndId, Box<Connection>>,
    /// Connections that may have something to send.
    touched: Vec<EndId>,
    /// When connections may have to probe their peers, earliest first.
    timers: BinaryHeap<Reverse<(u64, EndId)>>,
    /// Whether its connections wait for acknowledgements for as long as those of Linux do.
    pub is_patient: bool,
}

impl Tcp {
    /// Forgets all connections and listeners.
    pub(super) fn clear(&mut self) {
        *self = Tcp { is_patient: self.is_patient, ..Tcp::default() };
    }

    /// The ms of its next timer, if it has one.
    pub fn next_timer(&self) -> Option<u64> {
        self.timers.peek().map(|Reverse((at, _))| *at)
    }

    /// Port 0 in `from` stands for a free one.
    pub(super) fn connect(
        &mut self,
        id: EndId,
        mut from: SocketAddrV4,
        to: SocketAddrV4,
    ) -> Result<()> {
        if from.port() == 0 {
            from.set_port(self.listeners.reserve()?);
        }
        self.add(Connection::new(id, from, to));
        Ok(())
    }

    fn add(&mut self, mut connection: Connection) {
        connection.is_patient = self.is_patient;
        self.touched.push(connection.id);
        self.connections.insert(connection.id, Box::new(connection));
    }

    /// A connection of the process, or of one of its listeners.
    pub fn connection(&mut self, id: EndId) -> &mut Connection {
        if self.touched.last() != Some(&id) {
            self.touched.push(id);
        }
        self.connections.get_mut(&id).expect("it stays until its process closes it")
    }

    pub fn is_open(&self, id: EndId) -> bool {
        self.connections.get(&id).is_some_and(|connection| connection.is_open())
    }

    pub fn open_connections(&self) -> impl Iterator<Item = &Connection> {
        self.connections.values().map(Box::as_ref).filter(|connection| connection.is_open())
    }

    pub fn close_listener(&mut self, address: SocketAddrV4) {
        for id in self.listeners.unbind(address) {
            self.connection(id).abort();
        }
    }

    pub(super) fn close_all(&mut self) {
        for id in self.listeners.unbind_all() {
            self.connection(id).abort();
        }
        self.connections.values_mut().for_each(|connection| connection.close());
        self.touched.extend(self.connections.keys());
    }

    /// Returns a reset if no socket takes the segment.
    pub(super) fn receive(&mut self, header: Header, packet: &Packet) -> Option<Packet> {
        let id = header.receiver;
        let reset = || Packet::reset(packet.to, packet.from, id.peer());
        match self.connections.get_mut(&id) {
            Some(connection) if connection.state != State::Broken => {
                let is_new = connection.state == State::SynReceived;
                connection.receive(header, &packet.payload);
                if is_new && connection.state == State::Established {
                    match self.listeners.receiver(packet.to) {
                        Some(listener) if listener.backlog.is_some() => listener.push(id),
                        _ => connection.abort(),
                    }
                }
                self.touched.push(id);
            }
            None if header.flag == Flag::Syn => {
                let Some(Bound { queue, backlog: Some(backlog), .. }) =
                    self.listeners.receiver(packet.to)
                else {
                    return Some(reset());
                };
                if queue.len() <= *backlog {
                    self.add(Connection::new(id, packet.to, packet.from));
                }
            }
            _ if header.flag == Flag::Reset => {}
            _ => return Some(reset()),
        }
        None
    }

    pub(super) fn send(&mut self, now: u64, out: &mut Vec<Packet>) {
        while let Some(&Reverse((_, id))) = self.timers.peek().filter(|timer| timer.0.0 <= now) {
            self.timers.pop();
            self.touched.push(id);
        }
        // Most connections are touched twice: by a packet, and by the task that it wakes.
        self.touched.sort_unstable();
        self.touched.dedup();
        for id in self.touched.drain(..) {
            let Some(connection) = self.connections.get_mut(&id) else { continue };
            connection.send(now, out);
            if connection.is_over() {
                if id.is_client() {
                    self.listeners.release(connection.local.port());
                }
                self.connections.remove(&id);
            } else if let Some(at) = connection.new_timer(now) {
                self.timers.push(Reverse((at, id)));
            }
        }
    }
}
