//! Plans a run: a configuration and a seed become everything that the run depends on, as plain
//! values. The plan of a dataflow builds on this, in `aftermath_streams::plan`, and so does that of an
//! application, in `aftermath_application::plan`.
//!
//! | file | part |
//! |---|---|
//! | `workload`, `nexmark` | the inputs and their instants |
//! | `instants`, `swarm` | the faults: written in the scenario, or drawn as a whole from the seed |
//! | `service` | a run of a service or a cluster, and the faults of an application |

pub mod instants;
#[cfg(feature = "nexmark")]
mod nexmark;
mod service;
pub mod swarm;
pub mod workload;

pub use instants::{WHOLE, runs_of_seed, settled, strata};
pub use service::{awaited, load_run, service_reference, service_run, settled_service};
