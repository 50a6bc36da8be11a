//! User namespaces.

use nix::sched::{CloneFlags, unshare};
use nix::unistd::{getegid, geteuid};
use std::fs::write;
use std::io;

/// Enters a new user namespace, in which the current user and group have this id, and further new
/// namespaces. The process must have one thread.
pub fn enter_namespace(id: u32, others: CloneFlags) -> io::Result<()> {
    enter_as(id, id, others)
}

/// The same with one id for the user and another for the group.
pub fn enter_as(user: u32, group: u32, others: CloneFlags) -> io::Result<()> {
    let uid = geteuid();
    let gid = getegid();
    let entered = unshare(CloneFlags::CLONE_NEWUSER | others)
        .map_err(io::Error::from)
        .and_then(|()| write("/proc/self/setgroups", "deny"))
        .and_then(|()| write("/proc/self/uid_map", format!("{user} {uid} 1")))
        .and_then(|()| write("/proc/self/gid_map", format!("{group} {gid} 1")));
    entered.map_err(|error| io::Error::other(format!("cannot create a user namespace: {error}")))
}
