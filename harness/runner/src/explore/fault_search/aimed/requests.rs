//! The requests of a run, and the times at which an abort meets each step of their handlers.
//!
//! Packets show no protocol. A request is therefore the last data that the opener of a connection
//! sends before it gets data back, and its handler runs until the last data of that response.

use crate::subject::activity::Activity;
use aftermath_core::hosts::PacketKind;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::{BTreeMap, BTreeSet};

/// The most times at which one request is aborted.
const DELAYS_MAX: usize = 6;

/// Hosts are given by their index.
#[derive(Clone, Copy)]
pub struct Request {
    pub client: usize,
    pub server: usize,
    pub sent_at: Nanos,
    pub arrived_at: Nanos,
    /// The time from its arrival until the server sends the end of the response.
    pub handled_in: Nanos,
    /// Whether no earlier request has used its connection.
    pub is_first: bool,
}

/// The requests that got a response, in the order of their responses.
pub fn requests(activity: &Activity, latency_ns: Nanos) -> Vec<Request> {
    let latency_ns = latency_ns.next_multiple_of(MILLISECOND).max(MILLISECOND);
    let mut requests: Vec<Request> = Vec::new();
    let mut connections = BTreeMap::new();
    let mut used = BTreeSet::new();
    for packet in activity.packets.iter().filter(|packet| packet.at < activity.active_until) {
        if packet.kind == PacketKind::Syn && packet.from.0 != packet.to.0 {
            connections.insert((packet.from, packet.to), Exchange::Idle);
            used.remove(&(packet.from, packet.to));
        }
        if !matches!(packet.kind, PacketKind::Data | PacketKind::DataAndFin) {
            continue;
        }
        if let Some(exchange) = connections.get_mut(&(packet.from, packet.to)) {
            *exchange = Exchange::Sent(packet.at);
            continue;
        }
        let Some(exchange) = connections.get_mut(&(packet.to, packet.from)) else { continue };
        if let Exchange::Sent(sent_at) = *exchange {
            *exchange = Exchange::Answered(requests.len());
            requests.push(Request {
                client: packet.to.0.into(),
                server: packet.from.0.into(),
                sent_at,
                arrived_at: sent_at + latency_ns,
                handled_in: 0,
                is_first: used.insert((packet.to, packet.from)),
            });
        }
        if let Exchange::Answered(index) = *exchange {
            requests[index].handled_in = packet.at.saturating_sub(requests[index].arrived_at);
        }
    }
    requests
}

/// The state of a connection.
#[derive(Clone, Copy)]
enum Exchange {
    Idle,
    /// The client has last sent data at this time.
    Sent(Nanos),
    /// The server is answering the request with this index.
    Answered(usize),
}

impl Request {
    /// The times after its arrival at which an abort is worth trying, the likeliest first. The
    /// middle and the end of the handler stand for the waits that leave no trace, such as timers.
    pub fn abort_delays(&self, activity: &Activity) -> Vec<Nanos> {
        let middle = self.handled_in / 2 / MILLISECOND * MILLISECOND;
        let mut delays = vec![middle, 0, self.handled_in.saturating_sub(MILLISECOND)];
        let handling = self.arrived_at..self.arrived_at + self.handled_in;
        for point in &activity.points {
            if point.host == activity.hosts[self.server] && handling.contains(&point.at) {
                delays.push(point.at - self.arrived_at + MILLISECOND);
            }
        }
        let mut distinct = Vec::new();
        for delay in delays {
            if !distinct.contains(&delay) && distinct.len() < DELAYS_MAX {
                distinct.push(delay);
            }
        }
        distinct
    }
}
