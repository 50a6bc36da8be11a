//! Runs message queues and clusters as real processes on this machine, and injects faults.
//!
//! The backends share the checks in `cluster/machine/`. Their runs are judged like those of a service: see
//! [`aftermath_core::hosts`].
//!
//! | module | contents |
//! |---|---|
//! | `queues/` | the backend for message queues: one engine and one consumer, behind proxies |
//! | `cluster/` | the backend for clusters: any servers and clients, each in its own namespaces |
//! | `pair/` | a primary and its backup, for the cluster that needs no installation |
//! | `dispatch` | the entry point of this program as a subprocess |
//! | `fuzz` | properties of the protocols of clients and consumers |
//!
//! Both backends build on these modules:
//!
//! | module | contents |
//! |---|---|
//! | `os/` | process supervision, and cleanup that touches only the run's own processes |
//! | `isolation/` | covers the machine's files with a copy-on-write layer, and closes its sockets |
//! | `images/` | finds container images, and unpacks them into the cache |
//! | `disk/` | the durable copies of a server's files, and what a power loss leaves of them |
//! | `tracer` | runs an engine under the tracer, and tries whether this machine allows tracing |
//! | `error` | why a run could not be made: a failed set-up, or a failed harness |
//! | `throughput` | peak throughput |

#![cfg(target_os = "linux")]
#![warn(missing_docs)]

mod cluster;
mod disk;
mod dispatch;
mod error;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod images;
mod isolation;
mod os;
mod pair;
mod queues;
mod throughput;
mod tracer;

use aftermath_core::Registry;
use queues::engines;

/// Adds all engines and the backend for clusters to a registry.
///
/// Call it first in `main`. A run starts this program again for its subprocesses, and in those the
/// function does not return.
#[must_use]
pub fn with_engines(registry: Registry) -> Registry {
    dispatch::run_part();
    let registry = registry.with_clusters(cluster::backend);
    let registry = registry.with_machine_check(cluster::machine::check_for_sweep);
    engines::ALL.iter().fold(registry, |registry, entry| registry.with_engine(*entry))
}
