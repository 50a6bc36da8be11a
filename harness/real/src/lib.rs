//! Runs message queues as real processes on this machine, and injects faults into them.
//!
//! ```text
//!  source ──▶ proxy ──▶ engine ──▶ proxy ──▶ consumer ──▶ sink
//! ```
//!
//! The engine and the consumer are subprocesses, which faults kill or pause. The sink is an SQLite
//! file. The source runs in the harness process, as do the proxies that reset and partition
//! connections. A run is judged like that of a service: see [`aftermath_core::hosts`].
//!
//! | file | contents |
//! |---|---|
//! | `engine.rs` | the contract of an engine; `engines/` has a folder for each |
//! | `installed.rs` | finds installed programs |
//! | `left_out.rs` | stands in for the clients that need the feature `engines` |
//! | `consumer.rs` | the built-in consumer, with one mode for each guarantee |
//! | `source.rs`, `sink.rs`, `proxy.rs` | the other parts |
//! | `run/` | one run: its processes, its faults and its end |
//! | `values.rs` | output values that differ from run to run |
//! | `power.rs`, `mount.rs` | a disk that can lose power |
//! | `spawn.rs`, `dispatch.rs` | this program as a subprocess: starting it, and its entry point |
//! | `process.rs`, `identity.rs`, `guard.rs` | cleanup that touches only the run's own processes |

#![cfg(target_os = "linux")]
#![warn(missing_docs)]

mod consumer;
mod dispatch;
mod engine;
mod engines;
mod guard;
mod hosts;
mod identity;
mod installed;
#[cfg(not(feature = "engines"))]
mod left_out;
mod mount;
mod power;
mod process;
mod proxy;
mod run;
mod sink;
mod source;
mod spawn;
mod values;

use aftermath_core::Registry;

/// Adds all engines to a registry.
///
/// Call it first in `main`. A run starts this program again for its subprocesses, and in those the
/// function does not return.
#[must_use]
pub fn with_engines(registry: Registry) -> Registry {
    dispatch::run_part();
    engines::ALL.iter().fold(registry, |registry, entry| registry.with_engine(*entry))
}
