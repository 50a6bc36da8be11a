//! A deterministic run that stops at an instant, and whose sandbox stays for inspection.
//!
//! The instant goes to the simulator in a file of its own. The controller never reads that file,
//! so the run is the usual one until it stops. The simulator answers with another file, which
//! lists the processes by their ids in the sandbox.

use super::exchange::{self, Purpose, Request};
use super::{layout, prepare_folder, start};
use crate::error::{Error, Result};
use crate::os::guard::Guard;
use crate::os::identity::Identity;
use crate::os::process::Process;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::stopped::{StopOutcome, StoppedCluster, StoppedHost, StoppedProcess};
use aftermath_core::workload::LoadPlan;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io, thread};

const INSTANT: &str = "stop-at.json";
const PROCESSES: &str = "stopped.json";
const PROCESSES_DRAFT: &str = "stopped.json.draft";

const POLL: Duration = Duration::from_millis(10);

/// The id of the simulator in the sandbox.
const SIMULATOR: u32 = 1;

/// A process of a host, as the simulator lists it.
#[derive(Serialize, Deserialize)]
pub struct ListedProcess {
    /// The number of its host.
    pub host: usize,
    /// Its id in the sandbox.
    pub id: u32,
    pub is_script: bool,
}

/// For the simulator: the instant at which this run is to stop, on the clock of the plan.
pub fn requested_instant() -> io::Result<Option<u64>> {
    read_if_present(Path::new(INSTANT))
}

/// For the simulator: reports that the run has stopped, and waits until the sandbox is killed.
pub fn report_and_wait(processes: io::Result<Vec<ListedProcess>>) -> ! {
    let reported = processes.and_then(|processes| {
        fs::write(PROCESSES_DRAFT, serde_json::to_vec(&processes)?)?;
        fs::rename(PROCESSES_DRAFT, PROCESSES)
    });
    if let Err(error) = reported {
        eprintln!("cannot stop the processes of the run: {error}");
        std::process::exit(1);
    }
    loop {
        thread::park();
    }
}

/// The processes and the folder of a run. Dropping it kills the first, and removes the second.
struct Sandbox {
    process: Process,
    guard: Guard,
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        self.process.kill();
    }
}

/// Makes a run until `at_ns` on the clock of its plan.
pub fn run_until(spec: &ClusterSpec, plan: &LoadPlan, at_ns: u64) -> Result<StopOutcome> {
    let failed = |error| Error::Harness(format!("cannot stop the run: {error}"));
    let request = Request::Run(Box::new(spec.clone()), Box::new(plan.clone()), Purpose::Workload);
    let mut guard = prepare_folder(&request)?;
    fs::write(guard.folder().join(INSTANT), at_ns.to_string()).map_err(failed)?;
    let mut sandbox = Sandbox { process: start(&mut guard)?, guard };

    let list = sandbox.guard.folder().join(PROCESSES);
    while !sandbox.process.has_ended() {
        if let Some(processes) = read_if_present::<Vec<ListedProcess>>(&list).map_err(failed)? {
            let hosts = sandbox.hosts(spec, &processes).map_err(failed)?;
            return Ok(StopOutcome::Stopped(StoppedCluster { hosts, sandbox: Box::new(sandbox) }));
        }
        thread::sleep(POLL);
    }

    if !sandbox.process.has_succeeded() {
        let end = sandbox.process.end();
        return Err(Error::Harness(format!("the sandbox of the run failed ({end})")));
    }
    let recorded = exchange::read_response(sandbox.guard.folder()).map_err(failed)?.recorded;
    match recorded.impossible {
        Some(why) => Err(Error::Setup(format!("the run failed before that time: {why}"))),
        None => Ok(StopOutcome::Ended(recorded.length_ns)),
    }
}

impl Sandbox {
    fn hosts(&self, spec: &ClusterSpec, listed: &[ListedProcess]) -> io::Result<Vec<StoppedHost>> {
        let ids = self.outside_ids();
        let outside_id = |id: u32| {
            let missing = || io::Error::other(format!("/proc does not list its process {id}"));
            ids.get(&id).copied().ok_or_else(missing)
        };
        let simulator = outside_id(SIMULATOR)?;

        let nodes = spec.nodes().map(|(name, role)| (name, !role.private.is_empty()));
        let clients = spec.clients().map(|name| (name, false));
        let mut hosts = Vec::new();
        for (name, has_private) in nodes.chain(clients) {
            hosts.push(StoppedHost {
                folder: self.outside_path(simulator, &name),
                private_folder: has_private
                    .then(|| self.outside_path(simulator, &layout::private(&name))),
                name,
                processes: Vec::new(),
            });
        }
        for process in listed {
            let id = outside_id(process.id)?;
            let is_script = process.is_script;
            let stopped = StoppedProcess { id, command: command_line(id)?, is_script };
            hosts[process.host].processes.push(stopped);
        }
        Ok(hosts)
    }

    /// The ids that the processes have for the user, by their ids in the sandbox.
    fn outside_ids(&self) -> BTreeMap<u32, u32> {
        // The first process of the family is outside the PID namespace that it has created.
        let creator = self.process.identity();
        let depth = ids_by_namespace(creator).len();
        let mut ids = BTreeMap::new();
        for member in creator.family() {
            if let Some(inside) = ids_by_namespace(member).get(depth) {
                ids.insert(*inside, member.number);
            }
        }
        ids
    }

    /// The path by which the user reaches a folder of the hosts. A disk that can fill up is a mount
    /// of the sandbox, which shows only through the working directory of one of its processes.
    fn outside_path(&self, simulator: u32, folder: &str) -> PathBuf {
        let plain = self.guard.folder().join(layout::outside(folder));
        let mounted = PathBuf::from(format!("/proc/{simulator}/cwd/{}", layout::outside(folder)));
        let device = |path: &Path| fs::metadata(path).ok().map(|folder| folder.dev());
        if device(&plain) == device(&mounted) { plain } else { mounted }
    }
}

/// The ids of a process, from the outermost PID namespace to its own.
fn ids_by_namespace(process: Identity) -> Vec<u32> {
    let status = fs::read(format!("/proc/{}/status", process.number)).unwrap_or_default();
    let status = String::from_utf8_lossy(&status);
    let ids = status.lines().find_map(|line| line.strip_prefix("NSpid:")).unwrap_or_default();
    ids.split_whitespace().filter_map(|id| id.parse().ok()).collect()
}

fn command_line(id: u32) -> io::Result<String> {
    let arguments = fs::read(format!("/proc/{id}/cmdline"))?;
    Ok(String::from_utf8_lossy(&arguments).replace('\0', " ").trim_end().to_string())
}

fn read_if_present<T: serde::de::DeserializeOwned>(file: &Path) -> io::Result<Option<T>> {
    match fs::read(file) {
        Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes)?)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error),
    }
}
