//! Makes the program of an image process 1 of a PID namespace, as in Docker. It then gets only the
//! signals that it handles, and adopts all orphans.
//!
//! ```text
//! agent ─┬─ relay ── the program, process 1 ── its children
//!        └─ relay ── a probe, which has joined the namespace
//! ```
//!
//! A process that has made a PID namespace can start no thread, so a relay does that for the agent.

use super::shortcuts::leave_pipes;
use crate::os::mounts::mount_proc;
use crate::os::user;
use aftermath_core::image::Unpacked;
use aftermath_interpose::trace::{container, fork};
use nix::sched::{CloneFlags, unshare};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::Pid;
use rustix::process::{PidfdFlags, pidfd_open};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, PipeWriter, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::process::CommandExt;
use std::process::Command;

pub struct FirstProcess {
    pub id: Pid,
    /// `None` if it had ended before the agent could open it.
    handle: Option<OwnedFd>,
}

/// Starts the program. Also returns its relay, which exits with the status that Docker would report.
/// The agent must have no other thread.
pub fn start(command: Command, image: &Unpacked) -> io::Result<(Pid, FirstProcess)> {
    let (mut reader, writer) = io::pipe()?;
    let relay = fork(&BTreeMap::new(), || {
        relay(command, image, writer).unwrap_or_else(|error| cannot_run(image, &error))
    })?;
    // The pipe ends when the program has been loaded, so its namespaces are complete by then.
    let mut id = String::new();
    reader.read_to_string(&mut id)?;
    let id = id.parse().map_err(|_| io::Error::other("cannot create a PID namespace"))?;
    let handle = rustix::process::Pid::from_raw(id).map(|id| pidfd_open(id, PidfdFlags::empty()));
    let first = FirstProcess { id: Pid::from_raw(id), handle: handle.and_then(Result::ok) };
    Ok((Pid::from_raw(relay as i32), first))
}

fn relay(mut command: Command, image: &Unpacked, mut pipe: PipeWriter) -> io::Result<i32> {
    leave_pipes()?;
    unshare(CloneFlags::CLONE_NEWPID | CloneFlags::CLONE_NEWNS)?;
    let first = fork(&BTreeMap::new(), || {
        let prepared = mount_proc().and_then(|()| become_user(image));
        cannot_run(image, &prepared.err().unwrap_or_else(|| command.exec()))
    })?;
    write!(pipe, "{first}")?;
    drop(pipe);
    loop {
        match waitpid(Pid::from_raw(first as i32), None)? {
            WaitStatus::Exited(_, status) => return Ok(status),
            WaitStatus::Signaled(_, signal, _) => return Ok(128 + signal as i32),
            _ => {}
        }
    }
}

pub fn become_user(image: &Unpacked) -> io::Result<()> {
    if image.uid == 0 { Ok(()) } else { user::enter_as(image.uid, image.gid, CloneFlags::empty()) }
}

/// Logs why a program cannot be started, and returns the status that a shell would give it.
pub fn cannot_run(image: &Unpacked, error: &io::Error) -> i32 {
    eprintln!("cannot run {} in the image: {error}", image.arguments[0]);
    if error.kind() == ErrorKind::NotFound { 127 } else { 126 }
}

impl FirstProcess {
    /// Lets a script see the same processes and be the same user, as `docker exec` does.
    pub fn admit(&self, script: &mut Command, image: &Unpacked) -> io::Result<()> {
        let mut namespaces = CloneFlags::CLONE_NEWPID | CloneFlags::CLONE_NEWNS;
        namespaces.set(CloneFlags::CLONE_NEWUSER, image.uid != 0);
        let handle = self.handle.as_ref().ok_or_else(|| io::Error::other("the node has ended"))?;
        container::join(script, handle.as_fd(), namespaces.bits(), &image.workdir)
    }
}
