//! Measures what a service costs without faults.
//!
//! Packets between the service's own hosts are overhead. Those that it exchanges with the client
//! and the sink are the useful traffic, to which the overhead is compared.

use crate::lag::{mean_lag, p99_lag, worst_lag};
use crate::outputs::Delivery;
use aftermath_core::hosts::{OUTSIDE, RunResult};
use aftermath_record::record::{BETWEEN_HOSTS, Overhead, Traffic};
use aftermath_record::summary::TUPLE;

/// The costs of the reference run. Lags are measured on `outputs`.
pub fn overhead(reference: &RunResult, outputs: &[Delivery]) -> Overhead {
    // The client and the sink are the last hosts.
    let own_hosts = reference.hosts.len().saturating_sub(OUTSIDE);
    let mut internal = Traffic::default();
    let mut external = Traffic::default();
    for packet in &reference.packets {
        let ends = [packet.from, packet.to];
        let is_internal = ends.iter().all(|(host, _)| usize::from(*host) < own_hosts);
        let traffic = if is_internal { &mut internal } else { &mut external };
        traffic.messages += 1;
        traffic.bytes += u64::from(packet.bytes);
    }
    let ppm = (u128::from(internal.bytes) * 1_000_000).checked_div(u128::from(external.bytes));
    let ppm = ppm.unwrap_or(0) as u64;
    let traffic = [(TUPLE, external), (BETWEEN_HOSTS, internal)]
        .into_iter()
        .filter(|(_, traffic)| traffic.messages > 0)
        .map(|(cause, traffic)| (cause.to_string(), traffic))
        .collect();
    Overhead {
        traffic,
        bytes_per_hop_ppm: ppm,
        bytes_ppm: ppm,
        cpu_ns: reference.cpu_ns,
        lag_mean_ns: mean_lag(outputs),
        lag_p99_ns: p99_lag(outputs),
        lag_max_ns: worst_lag(outputs),
        ..Overhead::default()
    }
}
