//! Real clusters: nodes and clients as commands, each in namespaces of its own.
//!
//! ```text
//!  aftermath ─┬─ guard                        removes the processes and the folder
//!             └─ sandbox ── controller        process 1 of the run; has the switch
//!                             ├─ agent ── sh  process 1 of a node; runs its probes
//!                             └─ agent ── sh  process 1 of a client
//! ```
//!
//! To follow a run from its start to its end, read [`phases`] first. Each module uses only
//! those below it in this table.
//!
//! | module | contents |
//! |---|---|
//! | `machine/` | names all that this machine lacks for a run, with the remedies |
//! | `preflight` | checks a scenario and its faults before any run |
//! | `reference` | repeats a run that never recovered, without its faults |
//! | `reference_cache` | keeps the reference runs of an application |
//! | `source_lines/` | finds the user's lines that have made some calls |
//! | `controller/` | builds the cluster, watches its nodes, and writes the result |
//! | `phases/` | the course of a run, from the start of the nodes to the final reads |
//! | `faults/` | injects and heals faults |
//! | `validity` | finds signs that a run has tested less than it seems to |
//! | `run` | the state that the threads of the controller share |
//! | `tokens` | masks the tokens that the logins of an application got |
//! | `agent/` | the inside of a host |
//! | `builtin/` | aftermath's own programs inside hosts, such as the client of an application |
//! | `node/`, `client/` | the controller's side of a node and of a client |
//! | `network/` | the links between the hosts, and the switch |
//! | `virtual_time/` | the simulator around the controller of a deterministic run |
//! | `stacks/` | how each runtime is asked for its stacks, and what it answers |
//! | `protocols/` | names the requests and replies on a connection |
//! | `host/` | what nodes and clients have in common |
//! | `sandbox/` | the namespaces, files and variables of a run |
//! | `threads` | locks, waiting and parallel work |

pub mod agent;
pub mod builtin;
pub mod client;
pub mod controller;
mod faults;
pub mod host;
pub mod machine;
mod network;
mod node;
mod phases;
mod preflight;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
mod protocols;
mod reference;
mod reference_cache;
mod run;
pub mod sandbox;
mod source_lines;
mod stacks;
mod threads;
mod tokens;
mod validity;
mod virtual_time;

use crate::error::Result;
use crate::images;
use aftermath_core::cluster::{ClusterSpec, Control};
use aftermath_core::hosts::{Capabilities, Hosts, Request, Response, RunError};
use aftermath_core::image::UsedImage;
use aftermath_core::source_lines::{SourceLine, WantedCall};
use aftermath_core::start::{StartCost, StartRecording, StartScope};
use aftermath_core::stopped::StopOutcome;
use aftermath_core::workload::{LoadPlan, Recorded};
use machine::MissingFiles;
use reference_cache::ReferenceCache;
use sandbox::start::{self, StartRequest};
use std::fs::File;
use std::sync::{Arc, Mutex, OnceLock, Weak};

/// The backend for one cluster.
pub fn backend(mut spec: ClusterSpec) -> Arc<dyn Hosts> {
    // The folder of a scenario in the working directory may be empty, and runs change directory.
    spec.folder = spec.folder.join(".").canonicalize().unwrap_or(spec.folder);
    // Cases that differ only in their faults share one backend, and so its reference runs.
    static IN_USE: Mutex<Vec<Weak<Cluster>>> = Mutex::new(Vec::new());
    let mut in_use = IN_USE.lock().expect("no run panicked");
    in_use.retain(|cluster| cluster.strong_count() > 0);
    if let Some(same) = in_use.iter().filter_map(Weak::upgrade).find(|other| other.spec == spec) {
        return same;
    }
    let cluster = Arc::new(Cluster {
        spec,
        unpacked: OnceLock::new(),
        missing_files: OnceLock::new(),
        references: ReferenceCache::default(),
    });
    in_use.push(Arc::downgrade(&cluster));
    cluster
}

struct Cluster {
    spec: ClusterSpec,
    /// The same with its images, which are looked for once, so that all runs have the same.
    unpacked: OnceLock<Result<ClusterSpec>>,
    references: ReferenceCache,
    /// Every run is checked, and the files are looked for only once.
    missing_files: OnceLock<MissingFiles>,
}

impl Cluster {
    fn unpacked(&self) -> Result<&ClusterSpec> {
        self.unpacked
            .get_or_init(|| images::unpack_all(&self.spec, sandbox::trust::is_bundle))
            .as_ref()
            .map_err(Clone::clone)
    }

    fn run_with_start(
        &self,
        plan: &LoadPlan,
        request: StartRequest,
        file: &File,
    ) -> Result<(Recorded, Result<StartCost, String>), String> {
        self.check(&Request::Load(plan.clone())).map_err(|why| why.to_string())?;
        let spec = self.unpacked().map_err(|why| why.to_string())?;
        let of_run = spec.for_plan(plan.application());
        let made = sandbox::run_with_start(&of_run, plan, (request, file));
        let (mut recorded, cost) = made.map_err(|why| why.to_string())?;
        reference::check_blame(spec, plan, &mut recorded);
        Ok((recorded, cost))
    }
}

fn workload(request: &Request) -> Result<&LoadPlan, RunError> {
    match request {
        Request::Load(plan) => Ok(plan),
        Request::Inputs(_) => {
            Err("a cluster runs a workload; write [workload] instead of [input]".into())
        }
    }
}

impl Hosts for Cluster {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        self.check(request)?;
        let plan = workload(request)?;
        let spec = self.unpacked()?;
        let mut of_run = spec.for_plan(plan.application());
        // An archive has the disks of the broken run, and not those of the runs that judge it.
        if spec.archiving.disks.is_some() && plan.application().is_some_and(|it| it.is_reference) {
            of_run.to_mut().archiving.disks = None;
        }
        let mut recorded = sandbox::run(&of_run, plan)?;
        reference::check_blame(spec, plan, &mut recorded);
        Ok(Response::Load(recorded))
    }

    fn record_with_start(
        &self,
        plan: &LoadPlan,
        scope: StartScope,
    ) -> (Result<Recorded, RunError>, Result<StartRecording, String>) {
        let made = start::new_file().map_err(|error| error.to_string()).and_then(|file| {
            let request = StartRequest { is_replay: false, scope };
            let (recorded, cost) = self.run_with_start(plan, request, &file)?;
            Ok((recorded, cost.map(|cost| StartRecording { file, scope, cost })))
        });
        match made {
            Ok((recorded, recording)) => (Ok(recorded), recording),
            Err(why) => (self.record(plan), Err(why)),
        }
    }

    fn record_after_start(
        &self,
        plan: &LoadPlan,
        start: &StartRecording,
    ) -> Result<Recorded, String> {
        let request = StartRequest { is_replay: true, scope: start.scope };
        let (recorded, cost) = self.run_with_start(plan, request, &start.file)?;
        cost.map(|_| recorded)
    }

    fn record_reference(&self, plan: &LoadPlan) -> Result<Arc<Recorded>, RunError> {
        self.references.get(plan, || self.record(plan).map(Arc::new))
    }

    fn check(&self, request: &Request) -> Result<(), RunError> {
        let plan = workload(request)?;
        preflight::check_scenario(&self.spec, plan)?;
        sandbox::trust::check(&self.spec)?;
        let missing_files = self.missing_files.get_or_init(|| MissingFiles::of(&self.spec));
        machine::check(&self.spec, plan, missing_files)?;
        self.unpacked()?;
        Ok(preflight::check_machine(&self.spec, plan)?)
    }

    fn self_test(&self, plan: &LoadPlan) -> Result<Vec<Control>, RunError> {
        if self.spec.application.is_some() {
            let why = "a self-test checks a recipe's client, and an application has none; use \
                       `aftermath sweep`";
            return Err(RunError::unsupported(why));
        }
        let plan = LoadPlan { faults: Vec::new(), follows_steps: false, ..plan.clone() };
        self.check(&Request::Load(plan.clone()))?;
        sandbox::self_test(self.unpacked()?, &preflight::ready_for_power_loss(&self.spec, plan))
    }

    fn stop_at(&self, plan: &LoadPlan, at_ns: u64) -> Result<StopOutcome, RunError> {
        if !self.spec.deterministic {
            return Err(RunError::unsupported("a cluster in real time cannot be stopped"));
        }
        self.check(&Request::Load(plan.clone()))?;
        Ok(sandbox::stop::run_until(&self.unpacked()?.for_plan(plan.application()), plan, at_ns)?)
    }

    fn source_lines(&self, plan: &LoadPlan, calls: &[WantedCall]) -> Vec<Vec<SourceLine>> {
        match self.unpacked() {
            Ok(spec) if spec.deterministic => {
                source_lines::find(&spec.for_plan(plan.application()), plan, calls)
            }
            _ => vec![Vec::new(); calls.len()],
        }
    }

    fn images(&self) -> Vec<UsedImage> {
        let roles = self.unpacked().into_iter().flat_map(|spec| &spec.roles);
        let used = roles.filter_map(|role| {
            let digest = format!("sha256:{}", role.unpacked()?.digest);
            Some(UsedImage { name: role.image.as_ref()?.reference.clone(), digest })
        });
        std::collections::BTreeSet::from_iter(used).into_iter().collect()
    }

    fn capabilities(&self) -> Capabilities {
        self.spec.capabilities()
    }
}
