//! The three processes that make up a sandbox. Each starts the next in the folder of the guard.

use super::exchange::{self, FILES, Job, Response};
use crate::isolation;
use crate::os::mounts;
use crate::os::netlink::Netlink;
use crate::os::spawn::{close_inherited, subprocess};
use crate::os::user;
use nix::net::if_::if_nametoindex;
use nix::sched::CloneFlags;
use nix::sys::wait::{WaitStatus, wait};
use std::ffi::{OsStr, OsString};
use std::path::Path;
use std::process::{Stdio, exit};
use std::{env, fs, io, thread};

pub const SANDBOX: &str = "queue-sandbox";
pub const FIRST_PROCESS: &str = "queue-first-process";
pub const RUNNER: &str = "queue-runner";

/// The folder with the changes to the machine's files, in that of the guard.
const COVER: &str = "cover";

const LAST_PID: &str = "/proc/sys/kernel/ns_last_pid";

/// Creates the namespaces, and starts their first process.
pub fn sandbox() -> io::Result<()> {
    close_inherited()?;
    let others = CloneFlags::CLONE_NEWNET
        | CloneFlags::CLONE_NEWPID
        | CloneFlags::CLONE_NEWIPC
        | CloneFlags::CLONE_NEWNS;
    user::enter_namespace(0, others)?;
    let mut command = subprocess(FIRST_PROCESS);
    let mut first = command.arg(std::process::id().to_string()).stdin(Stdio::piped()).spawn()?;
    // `wait` would close it, which tells the first process that this one has died.
    let _lifeline = first.stdin.take();
    match first.wait()?.code() {
        Some(code) => exit(code),
        None => Err(io::Error::other("the first process of the sandbox was killed")),
    }
}

/// Sets up the network and the files, and starts the runner. When this process exits, the kernel
/// kills all others. The argument is the pid that the sandbox has on the machine.
pub fn first_process(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    // Anywhere else, it would change the machine's mounts.
    if std::process::id() != 1 {
        return Err(io::Error::other("only aftermath itself can start a sandbox"));
    }
    let folder = env::current_dir()?;
    let request = exchange::read_request(&folder)?;
    Netlink::open()?.set_up(if_nametoindex("lo")?)?;
    mounts::prepare_sandbox()?;
    continue_pids_after(&arguments.next().unwrap_or_default())?;
    fs::create_dir(COVER)?;
    isolation::cover_machine(COVER.as_ref(), &request.cover, None)?;
    mounts::mount_proc()?;
    // The working directory is still on a mount below the cover.
    env::set_current_dir(&folder)?;

    thread::spawn(|| {
        let _ = io::copy(&mut io::stdin(), &mut io::sink());
        exit(1);
    });
    let runner = subprocess(RUNNER).stdin(Stdio::null()).spawn()?.id();
    // An orphan that is not reaped keeps its pid, and a restarted server takes it for a predecessor.
    loop {
        match wait()? {
            WaitStatus::Exited(pid, code) if pid.as_raw().cast_unsigned() == runner => exit(code),
            WaitStatus::Signaled(pid, signal, _) if pid.as_raw().cast_unsigned() == runner => {
                return Err(io::Error::other(format!("the runner was killed by {signal}")));
            }
            _ => {}
        }
    }
}

/// Makes the run of the request. `run` gets the folder for its files.
pub fn runner(run: fn(Job, &Path) -> Response) -> io::Result<()> {
    if std::os::unix::process::parent_id() != 1 {
        return Err(io::Error::other("only aftermath itself can start a runner"));
    }
    let folder = env::current_dir()?;
    let request = exchange::read_request(&folder)?;
    // The consumer gets the ids that it has on the machine, and no right to remove the cover.
    user::enter_as(request.user, request.group, CloneFlags::empty())?;
    if let Some(working_folder) = request.working_folder {
        // Under sudo it may be closed to the sandbox. Only relative paths in variables need it.
        let _ = env::set_current_dir(working_folder);
    }
    let Some(job) = request.job else { return Ok(()) };
    exchange::write_response(&folder, &run(job, &folder.join(FILES)))
}

/// Gives each run other pids, as a machine does. If both reference runs had the same, an output with
/// the consumer's pid would look stable, and count as wrong after a restart.
fn continue_pids_after(pid: &OsStr) -> io::Result<()> {
    fs::write(LAST_PID, pid.as_encoded_bytes()).map_err(|error| {
        io::Error::other(format!(
            "cannot write {LAST_PID}: {error}; use a kernel with CONFIG_CHECKPOINT_RESTORE"
        ))
    })
}
