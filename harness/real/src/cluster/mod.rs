//! Real clusters: nodes and clients as commands, each in namespaces of its own.
//!
//! ```text
//!  aftermath ─┬─ guard                        removes the processes and the folder
//!             └─ sandbox ── controller        process 1 of the run; has the switch
//!                             ├─ agent ── sh  process 1 of a node; runs its probes
//!                             └─ agent ── sh  process 1 of a client
//! ```
//!
//! | files | contents |
//! |---|---|
//! | `validate`, `sandbox`, `exchange` | aftermath's side of a run |
//! | `controller`, `run`, `topology` | the controller and its state |
//! | `startup`, `load`, `schedule`, `finish` | the phases of a run |
//! | `faults`, `targets` | injecting and healing |
//! | `leaders`, `supervisor`, `fence` | threads that watch the nodes |
//! | `node`, `instance`, `client`, `answer`, `host`, `log` | the controller's side of the hosts |
//! | `agent`, `protocol` | the inside of a host |
//! | `mounts`, `layout`, `environment`, `user` | what commands see |
//! | `network`, `switch`, `frame`, `netlink` | the network |

pub mod agent;
pub mod answer;
mod client;
pub mod controller;
mod environment;
mod exchange;
mod faults;
pub mod fence;
mod finish;
mod frame;
mod host;
mod instance;
mod layout;
mod leaders;
mod load;
mod log;
mod mounts;
mod netlink;
mod network;
mod node;
pub mod protocol;
mod run;
pub mod sandbox;
mod schedule;
mod startup;
mod supervisor;
mod switch;
mod sync;
mod targets;
mod topology;
mod user;
mod validate;

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::{Capabilities, Hosts, HostsPlan, NoRun, Seen};
use aftermath_core::workload::{Recorded, WorkloadPlan};
use std::sync::{Arc, OnceLock};

/// The backend for one cluster.
pub fn backend(mut spec: ClusterSpec) -> Arc<dyn Hosts> {
    // The folder of a scenario in the working directory may be empty, and runs change directory.
    spec.folder = spec.folder.join(".").canonicalize().unwrap_or(spec.folder);
    Arc::new(Cluster(spec))
}

struct Cluster(ClusterSpec);

impl Hosts for Cluster {
    fn run(&self, _plan: &HostsPlan) -> Result<Seen, NoRun> {
        Err("a cluster runs a workload; write [workload] instead of [input]".into())
    }

    fn record(&self, plan: &WorkloadPlan) -> Result<Recorded, NoRun> {
        self.check_workload(plan)?;
        Ok(sandbox::run(&self.0, plan)?)
    }

    fn check_workload(&self, plan: &WorkloadPlan) -> Result<(), NoRun> {
        static PROBE: OnceLock<Result<(), String>> = OnceLock::new();
        validate::validate(&self.0, plan)?;
        Ok(PROBE.get_or_init(sandbox::probe).clone()?)
    }

    fn is_real(&self) -> bool {
        true
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::CLUSTERS
    }
}
