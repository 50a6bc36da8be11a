//! The packets of a service while nothing fails. Those between its own hosts are overhead; those
//! that they exchange with the client and the sink are not.

use crate::judge::lag::{mean_lag, p99_lag, worst_lag};
use crate::judge::outputs::Delivery;
use aftermath_core::hosts::{OUTSIDE, Packet, RunResult};
use aftermath_record::record::{BETWEEN_HOSTS, Overhead, Traffic};
use aftermath_record::summary::TUPLE;

pub fn overhead(reference: &RunResult, outputs: &[Delivery]) -> Overhead {
    let own = reference.hosts.len().saturating_sub(OUTSIDE);
    let is_own = |packet: &&Packet| {
        [packet.from, packet.to].iter().all(|(host, _)| usize::from(*host) < own)
    };
    let (inner, outer): (Vec<&Packet>, Vec<&Packet>) = reference.packets.iter().partition(is_own);
    let sum = |packets: &[&Packet]| Traffic {
        messages: packets.len() as u64,
        bytes: packets.iter().map(|packet| u64::from(packet.bytes)).sum(),
    };
    let inner = sum(&inner);
    let outer = sum(&outer);
    let share = (u128::from(inner.bytes) * 1_000_000).checked_div(u128::from(outer.bytes));
    let share = share.unwrap_or(0) as u64;
    let traffic = [(TUPLE, outer), (BETWEEN_HOSTS, inner)];
    let traffic = traffic.into_iter().filter(|(_, traffic)| traffic.messages > 0);
    Overhead {
        traffic: traffic.map(|(cause, traffic)| (cause.to_string(), traffic)).collect(),
        bytes_per_hop_ppm: share,
        bytes_ppm: share,
        cpu_ns: reference.cpu_ns,
        lag_mean_ns: mean_lag(outputs),
        lag_p99_ns: p99_lag(outputs),
        lag_max_ns: worst_lag(outputs),
        ..Overhead::default()
    }
}
