//! Message queues as real processes. Such a queue is called an engine.
//!
//! ```text
//!  source ──▶ proxy ──▶ engine ──▶ proxy ──▶ consumer ──▶ sink
//! ```
//!
//! The engine and the consumer are subprocesses, which faults kill or pause. The sink is an SQLite
//! file. The source runs in their parent, as do the proxies that reset and partition
//! connections. A run is judged like that of a service: see [`aftermath_core::hosts`].
//!
//! | module | contents |
//! |---|---|
//! | `hosts` | the backend: it checks a plan, and makes a run and its reference run |
//! | `sandbox/` | the namespaces in which a run is made |
//! | `run/` | one run: its processes, its faults and its end |
//! | `engine` | the contract of an engine |
//! | `engines/` | a folder for each engine |
//! | `nobody` | keeps an engine from running as root |
//! | `left_out` | stands in for the clients that need the feature `engines` |
//! | `consumer` | the built-in consumer, with one mode for each guarantee |
//! | `source`, `sink`, `proxy` | the other parts of the diagram |
//! | `values` | finds output values that differ from run to run |

pub mod consumer;
mod engine;
pub mod engines;
mod hosts;
#[cfg(not(feature = "engines"))]
mod left_out;
pub mod nobody;
mod proxy;
mod run;
pub mod sandbox;
mod sink;
mod source;
mod values;
