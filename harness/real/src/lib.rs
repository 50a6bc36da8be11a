//! Runs message queues as real processes of this computer, under faults.
//!
//! ```text
//!  source ──▶ proxy ──▶ engine ──▶ proxy ──▶ consumer ──▶ sink
//! ```
//!
//! The engine and the consumer are processes of their own, which faults kill and stop. The sink is
//! a file of SQLite. The source and the proxies, which break and hold connections, are part of the
//! command. The run is judged as that of a service: see [`aftermath_core::hosts`].
//!
//! | file | |
//! |---|---|
//! | `engine.rs` | the contract of an engine; `engines/` has a folder for each |
//! | `installed.rs` | programs of this computer |
//! | `left_out.rs` | in the place of clients that are built in only with the feature `engines` |
//! | `consumer.rs` | the consumer, with one way to work for each promise |
//! | `source.rs`, `sink.rs`, `proxy.rs` | the other parts |
//! | `run/` | a run: its processes, its faults and its end |
//! | `values.rs` | output values that differ from run to run |
//! | `power.rs` | a disk that can lose its power |
//! | `process.rs`, `identity.rs`, `guard.rs` | nothing is left behind, and nothing else is touched |

#![cfg(target_os = "linux")]
#![warn(missing_docs)]

mod consumer;
mod engine;
mod engines;
mod guard;
mod hosts;
mod identity;
mod installed;
#[cfg(not(feature = "engines"))]
mod left_out;
mod part;
mod power;
mod process;
mod proxy;
mod run;
mod sink;
mod source;
mod values;

use aftermath_core::Registry;

/// Adds all engines to a registry.
///
/// The processes of a run are this program, started again. If this is such a process, the function
/// does its work and does not return. So call it first in `main`.
#[must_use]
pub fn with_engines(registry: Registry) -> Registry {
    part::work();
    engines::ALL.iter().fold(registry, |registry, entry| registry.with_engine(*entry))
}
