//! The child processes of sources, sinks and clients.
//!
//! A program that the run executed would inherit the seccomp filters without their handler. So the
//! run only forks. At `execve`, the fork asks the test's process to start the program, and stands in
//! for it until it ends. Waiting for a child takes real time and no virtual time.

#![allow(non_upper_case_globals, reason = "libc names its system call numbers so")]

mod launch;
pub(super) mod pipes;
pub(super) mod proxy;
mod waiting;

pub use launch::next_child;

use super::gate::{self, FIRST_SOCKET, real, to_libc};
use super::unsupported::{NEW_PROCESS, refuse};
use super::{files, find};
use crate::files::Caller;
use libc::*;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::ffi::CStr;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The children that nobody has waited for.
static CHILDREN: Mutex<BTreeSet<pid_t>> = Mutex::new(BTreeSet::new());

thread_local! {
    static IS_FORKING: Cell<bool> = const { Cell::new(false) };
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn is_client() -> bool {
    gate::is_simulated() && files::caller() == Caller::Client
}

/// Whether this thread is in the one `fork` that is allowed, or is its result.
pub(super) fn is_forking() -> bool {
    IS_FORKING.get()
}

pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    vec![
        (c"fork", fork as *const c_void),
        (c"gnu_get_libc_version", version as *const c_void),
        (c"posix_spawn_file_actions_adddup2", add_dup2 as *const c_void),
    ]
}

/// std forks unless it knows that glibc is recent. The child of `posix_spawn` could not stand in for
/// a program, since its parent is stopped until it executes one.
unsafe extern "C" fn version() -> *const c_char {
    if is_client() {
        return c"unknown".as_ptr();
    }
    // SAFETY: libc's function has this signature.
    unsafe { find::<extern "C" fn() -> *const c_char>(c"gnu_get_libc_version")() }
}

/// glibc rejects a simulated descriptor, and the caller would not get as far as being refused.
unsafe extern "C" fn add_dup2(actions: *mut c_void, from: c_int, to: c_int) -> c_int {
    type Add = unsafe extern "C" fn(*mut c_void, c_int, c_int) -> c_int;
    if from >= FIRST_SOCKET {
        return -refuse(NEW_PROCESS.0, NEW_PROCESS.1) as c_int;
    }
    // SAFETY: libc's function has this signature, and the caller keeps its promises.
    unsafe { find::<Add>(c"posix_spawn_file_actions_adddup2")(actions, from, to) }
}

unsafe extern "C" fn fork() -> pid_t {
    // SAFETY: libc's function has this signature.
    let fork = unsafe { find::<extern "C" fn() -> pid_t>(c"fork") };
    if !is_client() {
        return fork();
    }
    if let Err(error) = proxy::prepare().and_then(|()| pipes::make_real()) {
        return to_libc(gate::to_kernel(Err(error))) as pid_t;
    }
    IS_FORKING.set(true);
    let pid = gate::unsimulated(|| fork());
    if pid == 0 {
        proxy::begin();
        return 0;
    }
    IS_FORKING.set(false);
    lock(&CHILDREN).extend((pid > 0).then_some(pid));
    pid
}

/// Called once a fork has started its program, or has failed to.
fn started() {
    proxy::collect();
    waiting::IS_NEW.store(true, std::sync::atomic::Ordering::Relaxed);
}

/// Waits for a child, or kills it.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    let pid = args[0] as pid_t;
    if !matches!(number, SYS_kill | SYS_wait4) || !lock(&CHILDREN).contains(&pid) {
        return None;
    }
    if number == SYS_kill && ![0, SIGKILL].contains(&(args[1] as c_int)) {
        return None;
    }
    if number == SYS_wait4 && args[2] as c_int & WNOHANG == 0 {
        waiting::until_ready(&mut Vec::from_iter(
            launch::watch(pid).as_ref().map(launch::readable),
        ));
    }
    // SAFETY: the caller's promise.
    let result = unsafe { real(number, args) };
    if result > 0 {
        lock(&CHILDREN).remove(&pid);
    }
    Some(result)
}
