//! The limits of one run. They are counts, so a run ends at the same event on every computer.
//! With the defaults a run, its reference run and the judge fit into 4 GB of address space.
//! `memory_limit_mb` scales all of them.

use aftermath_scenario::config::RunConfig;

const DEFAULT_MB: u64 = 2_048;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// Everything that the run holds at one time, bytes.
    pub memory_bytes: u64,
    /// The part of that which stays for the judge, bytes: inputs, outputs and logs.
    pub results_bytes: u64,
    /// Tuples that are sent again. Each failover may replay the whole stream so far, so a fault that
    /// causes failovers for as long as it lasts takes quadratic time.
    pub resent: u64,
    /// Tuples that one operator sends down one edge. The direct answer holds all of them.
    pub tuples_of_edge: u64,
    /// Outputs of one operator instance for one event.
    pub outputs_at_once: usize,
    /// Messages that are kept for a diagram.
    pub passages: u64,
    /// Events and effects in a trace.
    pub trace_lines: u64,
    /// Events of a run that is swept.
    pub swept_events: u64,
}

impl Limits {
    pub fn of(config: &RunConfig) -> Limits {
        let megabytes = config.memory_limit_mb.unwrap_or(DEFAULT_MB);
        let scaled = |default: u64| default.saturating_mul(megabytes) / DEFAULT_MB;
        // A replay computes outputs again.
        let has_faults = !config.faults.is_empty() || config.swarm.is_some();
        Limits {
            memory_bytes: megabytes << 20,
            results_bytes: megabytes << 19,
            resent: scaled(4_000_000 + 10 * config.input.tuples()),
            tuples_of_edge: scaled(if has_faults { 64_000_000 } else { 16_000_000 }),
            outputs_at_once: usize::try_from(scaled(2_000_000)).unwrap_or(usize::MAX),
            passages: scaled(4_000_000),
            trace_lines: scaled(1_000_000),
            swept_events: scaled(2_000_000),
        }
    }
}
