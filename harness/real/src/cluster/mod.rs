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
//! | `preflight`, `sandbox`, `exchange` | aftermath's side of a run |
//! | `controller`, `run`, `topology` | the controller and its state |
//! | `startup`, `load`, `schedule`, `finish` | the phases of a run |
//! | `reads`, `replicas`, `validity`, `self_test` | the evidence that a run needs, and the self-test |
//! | `faults`, `targets`, `shapes` | injecting and healing |
//! | `disk`, `traced`, `syncs` | the disk and the clock of a node, from outside and from inside |
//! | `simulator`, `orders` | virtual time, with a tracer around the controller |
//! | `leaders`, `supervisor`, `fence` | threads that watch the nodes |
//! | `node`, `instance`, `client`, `answer`, `host`, `log` | the controller's side of the hosts |
//! | `agent`, `protocol` | the inside of a host |
//! | `mounts`, `layout`, `environment`, `user` | what commands see |
//! | `network`, `switch`, `frame`, `netlink` | the network |

pub mod agent;
pub mod answer;
mod client;
pub mod controller;
mod disk;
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
mod orders;
mod preflight;
pub mod protocol;
mod reads;
mod replicas;
mod run;
pub mod sandbox;
mod schedule;
mod self_test;
mod setup;
mod shapes;
#[cfg_attr(not(all(target_arch = "x86_64", target_env = "gnu")), path = "no_simulator.rs")]
mod simulator;
mod startup;
mod supervisor;
mod switch;
mod syncs;
mod targets;
mod threads;
mod topology;
mod traced;
mod user;
mod validity;

use aftermath_core::cluster::{ClusterSpec, Control};
use aftermath_core::hosts::{Capabilities, Hosts, Request, Response, RunError};
use aftermath_core::workload::WorkloadPlan;
use std::sync::{Arc, OnceLock};

/// The backend for one cluster.
pub fn backend(mut spec: ClusterSpec) -> Arc<dyn Hosts> {
    // The folder of a scenario in the working directory may be empty, and runs change directory.
    spec.folder = spec.folder.join(".").canonicalize().unwrap_or(spec.folder);
    Arc::new(Cluster(spec))
}

struct Cluster(ClusterSpec);

fn workload(request: &Request) -> Result<&WorkloadPlan, RunError> {
    match request {
        Request::Workload(plan) => Ok(plan),
        Request::Inputs(_) => {
            Err("a cluster runs a workload; write [workload] instead of [input]".into())
        }
    }
}

impl Hosts for Cluster {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        self.check(request)?;
        Ok(Response::Workload(sandbox::run(&self.0, workload(request)?)?))
    }

    fn check(&self, request: &Request) -> Result<(), RunError> {
        static PROBE: OnceLock<Result<(), String>> = OnceLock::new();
        preflight::check_scenario(&self.0, workload(request)?)?;
        if self.0.deterministic {
            simulator::check()?;
        }
        PROBE.get_or_init(sandbox::probe).clone()?;
        Ok(preflight::check_machine(workload(request)?)?)
    }

    fn self_test(&self, plan: &WorkloadPlan) -> Result<Vec<Control>, RunError> {
        let plan = WorkloadPlan { faults: Vec::new(), ..plan.clone() };
        self.check(&Request::Workload(plan.clone()))?;
        Ok(sandbox::self_test(&self.0, &plan)?)
    }

    fn capabilities(&self) -> Capabilities {
        if self.0.deterministic {
            Capabilities::DETERMINISTIC_CLUSTERS
        } else {
            Capabilities::CLUSTERS
        }
    }
}
