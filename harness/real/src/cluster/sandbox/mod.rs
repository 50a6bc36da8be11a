//! The sandbox of a run: new user, network, PID and mount namespaces, with no link to the outside.
//! The guard removes it, with its folder, however aftermath ends.
//!
//! | module | contents |
//! |---|---|
//! | `exchange` | the request that goes into the sandbox, and the response that comes out |
//! | `layout` | the paths of the files of a run |
//! | `mounts` | the file system that a host sees |
//! | `machine_cover` | what the cover of the machine's files must know of a cluster |
//! | `origin` | the paths of the sender of an archive |
//! | `disk_copies` | the disks of the nodes, for an archive |
//! | `listing`, `dependencies` | what a run has used of the machine, so that a sweep can be resumed |
//! | `environment` | the variables that its commands get |
//! | `prepared` | the cache of the data folders with which servers start |
//! | `images` | the images of a run, and the volumes that they share |
//! | `snapshot/` | the cache of the disks of nodes after their first start |
//! | `start` | the recording of the start of the programs, which later runs replay |
//! | `trust` | makes its programs trust the stand-ins |
//! | `bundles` | finds the files in which those programs have their authorities |
//! | `stop` | a run that stops at an instant, and stays for inspection |

pub mod bundles;
pub mod dependencies;
pub mod disk_copies;
pub mod environment;
pub mod exchange;
pub mod images;
pub mod layout;
pub mod listing;
pub mod machine_cover;
pub mod mounts;
pub mod origin;
pub mod prepared;
pub mod snapshot;
pub mod start;
pub mod stop;
pub mod trust;

use crate::error::{Error, Result};
use crate::os::guard::{Guard, remove_folder};
use crate::os::process::Process;
use crate::os::spawn::{close_inherited, subprocess};
use crate::os::user;
use aftermath_core::cluster::{Blindness, ClusterSpec, Control};
use aftermath_core::dependencies::of_command;
use aftermath_core::hosts::RunError;
use aftermath_core::oversight;
use aftermath_core::start::StartCost;
use aftermath_core::workload::{LoadPlan, Recorded, Traffic};
use exchange::{Purpose, Request, Response};
use nix::sched::CloneFlags;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::Signal;
use prepared::Entry;
use start::StartRequest;
use std::fs::File;
use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Instant;

pub const PART: &str = "cluster-sandbox";

const LOG: &str = "sandbox.txt";

/// The soft limit on open files, if the hard limit allows it.
const OPEN_FILES: u64 = 65_536;

/// A run with the seed of the first start would draw the random ids that its tasks have stored.
const SNAPSHOT_SEED: u64 = u64::from_be_bytes(*b"snapshot");

/// Starts the errors of a sandbox that the machine does not allow.
const CANNOT: &str = "cannot ";

const DISK_FULL: &str = "the disk of the temporary folder is full; free some space, or set `TMPDIR` \
    to a folder on another disk";

/// A disk with fewer free blocks counts as full.
const FREE_BLOCKS_MIN: nix::libc::fsblkcnt_t = 16;

/// The error of a sandbox whose hosts cannot be connected.
pub const NO_VETH: &str = "the kernel has no veth links; run `sudo modprobe veth`";

/// Tries whether this machine allows sandboxes.
///
/// # Errors
/// Returns the refusal as [`Error::Setup`].
pub fn probe() -> Result<()> {
    launch(&Request::Probe).map(drop)
}

/// Makes one run.
pub fn run(spec: &ClusterSpec, plan: &LoadPlan) -> Result<Recorded> {
    let begun = Instant::now();
    let response = respond(spec, plan, Purpose::Workload);
    if !oversight::are_runs_abandoned() {
        dependencies::add_settings(spec, response.is_ok());
    }
    let Response { recorded, busy, .. } = response?;
    if spec.deterministic {
        return Ok(recorded);
    }
    Ok(Recorded { harness_ns: begun.elapsed().saturating_sub(busy).as_nanos() as u64, ..recorded })
}

/// Makes one deterministic run that records or replays the start of its programs. Also returns the
/// cost of that start, or why it could not be recorded or replayed.
pub fn run_with_start(
    spec: &ClusterSpec,
    plan: &LoadPlan,
    (request, file): (StartRequest, &File),
) -> Result<(Recorded, Result<StartCost, String>)> {
    let run = Request::Run(Box::new(spec.clone()), Box::new(plan.clone()), Purpose::Workload);
    let guard = Guard::start(&std::env::temp_dir()).map_err(cannot_start)?;
    start::request(guard.folder(), request, file).map_err(cannot_start)?;
    let guard = launch_in(guard, &run)?;
    let Response { recorded, start, .. } = read_response(&guard)?;
    let start = start.unwrap_or_else(|| Err("the run cannot open the recording".to_string()));
    // A replay that has failed has listed nothing, and a whole run takes its place.
    if start.is_ok() || !request.is_replay {
        oversight::count_ended_run();
        dependencies::add_files(guard.folder());
        dependencies::add_settings(spec, true);
    }
    Ok((recorded, start))
}

/// Starts the cluster, and runs the controls on it.
pub fn self_test(spec: &ClusterSpec, plan: &LoadPlan) -> Result<Vec<Control>, RunError> {
    let Response { recorded, controls, .. } = respond(spec, plan, Purpose::SelfTest)?;
    match recorded.impossible {
        Some(why) if controls.is_empty() => Err(why.into()),
        Some(why) => {
            let text = format!("the remaining controls could not be made: {why}");
            Ok([controls, vec![Control { blindness: Some(Blindness::Misleading), text }]].concat())
        }
        None => Ok(controls),
    }
}

/// Makes one run, and returns all that its controller has written.
pub(super) fn respond(spec: &ClusterSpec, plan: &LoadPlan, purpose: Purpose) -> Result<Response> {
    let guard = launch(&Request::Run(Box::new(spec.clone()), Box::new(plan.clone()), purpose))?;
    oversight::count_ended_run();
    dependencies::add_files(guard.folder());
    read_response(&guard)
}

fn read_response(guard: &Guard) -> Result<Response> {
    let response = exchange::read_response(guard.folder());
    response.map_err(|error| Error::Harness(format!("cannot read the result of the run: {error}")))
}

/// Makes a run that has one more file in its folder, and returns the guard of that folder.
pub(super) fn run_with_file(
    spec: &ClusterSpec,
    plan: &LoadPlan,
    (name, contents): (&str, &[u8]),
) -> Option<Guard> {
    let request = Request::Run(Box::new(spec.clone()), Box::new(plan.clone()), Purpose::Workload);
    let mut guard = prepare_folder(&request).ok()?;
    std::fs::write(guard.folder().join(name), contents).ok()?;
    start(&mut guard).ok()?.wait_unless(oversight::are_runs_abandoned).ok()?;
    Some(guard)
}

fn is_disk_full() -> bool {
    let Ok(disk) = nix::sys::statvfs::statvfs(&std::env::temp_dir()) else { return false };
    let is_root = nix::unistd::geteuid().is_root();
    let free = if is_root { disk.blocks_free() } else { disk.blocks_available() };
    // A file system without a limit reports no blocks at all.
    disk.blocks() > 0 && free < FREE_BLOCKS_MIN
}

fn cannot_start(error: io::Error) -> Error {
    if error.kind() == io::ErrorKind::StorageFull || is_disk_full() {
        return Error::Harness(DISK_FULL.to_string());
    }
    Error::Harness(format!("cannot start the sandbox of the run: {error}"))
}

/// Creates the folder of a run, with its request and its prepared data.
fn prepare_folder(request: &Request) -> Result<Guard> {
    fill_folder(Guard::start(&std::env::temp_dir()).map_err(cannot_start)?, request)
}

fn fill_folder(guard: Guard, request: &Request) -> Result<Guard> {
    exchange::write_request(guard.folder(), request).map_err(cannot_start)?;
    if let Request::Run(spec, plan, purpose) = request {
        machine_cover::request(spec, guard.folder())?;
        let makes_snapshot = matches!(purpose, Purpose::Snapshot { .. });
        if makes_snapshot || of_command().is_some() {
            listing::request(guard.folder()).map_err(cannot_start)?;
        }
        images::link(spec, guard.folder()).map_err(cannot_start)?;
        let tests_start = plan.application().is_some_and(|it| it.has_fault_from_start);
        if makes_snapshot {
            snapshot::provide_databases(spec, guard.folder(), |alone| {
                let made = launch_maker(alone, plan, Purpose::Snapshot { has_programs: false })?;
                result_of_maker(&made).map(|_| made)
            });
        } else if !tests_start {
            snapshot::provide(spec, guard.folder(), |maker| make_snapshot(maker, plan));
        }
        provide_data(spec, plan, guard.folder())?;
    }
    Ok(guard)
}

/// Makes the first start with the programs or, if a snapshot cannot keep their results, without.
fn make_snapshot(maker: &ClusterSpec, plan: &LoadPlan) -> io::Result<Guard> {
    let first = launch_maker(maker, plan, Purpose::Snapshot { has_programs: true });
    let files = first.as_ref().ok().and_then(|made| listing::read(made.folder()));
    // A task that resets a file in `pass_through` must do so before every run.
    let must_repeat = snapshot::has_installed_role(maker)
        && files.as_ref().is_none_or(|it| it.changes_machine() || it.has_uncopied_result);
    if let Ok(made) = first
        && !must_repeat
        && result_of_maker(&made).is_ok()
    {
        return Ok(made);
    }
    let made = launch_maker(maker, plan, Purpose::Snapshot { has_programs: false })?;
    result_of_maker(&made)?;
    // After an edit of a task that has failed, the next command must try it again.
    listing::extend(made.folder(), files)?;
    Ok(made)
}

/// Starts the sandbox in a prepared folder.
fn start(guard: &mut Guard) -> Result<Process> {
    let mut command = subprocess(PART);
    command.current_dir(guard.folder());
    let log = guard.folder().join(LOG);
    Process::start(&command, &log, guard).map_err(cannot_start)
}

/// Runs a sandbox to its end, and returns the guard of its folder.
fn launch(request: &Request) -> Result<Guard> {
    launch_in(Guard::start(&std::env::temp_dir()).map_err(cannot_start)?, request)
}

fn launch_in(guard: Guard, request: &Request) -> Result<Guard> {
    if oversight::are_runs_abandoned() {
        return Err(Error::Harness("the run was interrupted".to_string()));
    }
    let mut guard = fill_folder(guard, request)?;
    let ending = start(&mut guard)?.wait_unless(oversight::are_runs_abandoned);
    // Even a run that has ended well may have lost rows to it.
    if is_disk_full() {
        return Err(Error::Harness(DISK_FULL.to_string()));
    }
    let Err(end) = ending else {
        return Ok(guard);
    };
    let output = std::fs::read_to_string(guard.folder().join(LOG)).unwrap_or_default();
    let is_probe = matches!(request, Request::Probe);
    match output.lines().next() {
        Some(why) if is_probe && (why.starts_with(CANNOT) || why == NO_VETH) => {
            Err(Error::Setup(why.to_string()))
        }
        // A seccomp filter may kill the caller of `unshare`, which then writes nothing.
        None if is_probe && end.to_string().contains(Signal::SIGSYS.as_str()) => {
            Err(Error::Setup(format!("the sandbox was killed ({end})")))
        }
        _ => Err(Error::Harness(format!("the sandbox of the run failed ({end})"))),
    }
}

/// Copies the prepared data of each node into the folder of a run. A node that gets none makes its
/// own, and then shows in its log why that fails.
fn provide_data(spec: &ClusterSpec, plan: &LoadPlan, folder: &Path) -> Result<()> {
    for (node, role) in spec.nodes() {
        let copy = folder.join(layout::prepared(&node));
        // The snapshot has brought it.
        if copy.exists() {
            continue;
        }
        let provided = if let Some(maker) = prepared::uncached_maker(spec, role) {
            std::fs::create_dir_all(folder.join(layout::PREPARED))
                .and_then(|()| make_data(&maker, plan, &copy))
        } else {
            let Some(entry) = Entry::of(spec, role)? else { continue };
            let made = entry.ensure(|target| make_data(&entry.maker, plan, target));
            made.and_then(|()| entry.provide(folder, &node))
        };
        if provided.is_err() {
            let _ = remove_folder(&copy);
        }
    }
    Ok(())
}

/// Runs the cluster that makes prepared data, and copies the folder of its node to `target`.
fn make_data(maker: &ClusterSpec, plan: &LoadPlan, target: &Path) -> io::Result<()> {
    let guard = launch_maker(maker, plan, Purpose::PrepareData)?;
    let recorded = result_of_maker(&guard)?;
    prepared::copy_folder(&guard.folder().join(layout::outside(&recorded.nodes[0])), target)
}

/// Makes a run whose files later runs start with. The seed is fixed, so that the files are the same
/// whichever run has needed them first.
fn launch_maker(maker: &ClusterSpec, plan: &LoadPlan, purpose: Purpose) -> io::Result<Guard> {
    let plan = LoadPlan {
        seed: if matches!(purpose, Purpose::Snapshot { .. }) { SNAPSHOT_SEED } else { 0 },
        faults: Vec::new(),
        follows_steps: false,
        observes_points: false,
        charging: Default::default(),
        traffic: match &plan.traffic {
            Traffic::Application(_) => Traffic::Application(Default::default()),
            workload @ Traffic::Workload(_) => workload.clone(),
        },
        ..plan.clone()
    };
    let request = Request::Run(Box::new(maker.clone()), Box::new(plan), purpose);
    let guard = launch(&request).map_err(io::Error::other)?;
    dependencies::add_files(guard.folder());
    Ok(guard)
}

fn result_of_maker(guard: &Guard) -> io::Result<Recorded> {
    let recorded = exchange::read_response(guard.folder())?.recorded;
    match recorded.impossible {
        Some(why) => Err(io::Error::other(why)),
        None => Ok(recorded),
    }
}

/// Creates the namespaces, and starts the controller as their first process.
pub fn main() -> io::Result<()> {
    close_inherited()?;
    let _recording = start::open_for_child();
    // Each host costs the controller some files, and servers want many.
    let (_, most_files) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, most_files.min(OPEN_FILES), most_files)?;
    let others = CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWPID | CloneFlags::CLONE_NEWNS;
    user::enter_namespace(0, others)?;
    let mut controller = subprocess(exchange::CONTROLLER).stdin(Stdio::piped()).spawn()?;
    // `wait` would close it, which tells the controller that this process has died.
    let _lifeline = controller.stdin.take();
    match controller.wait()?.code() {
        Some(code) => std::process::exit(code),
        None => Err(io::Error::other("the controller was killed")),
    }
}
