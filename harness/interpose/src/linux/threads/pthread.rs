//! The pthread functions that start a thread or block. glibc's own would wait in the kernel, while
//! the thread that they wait for is suspended.

use super::handover::{self, Thread};
use super::{duration, scheduler, until, wake};
use crate::system::{adopt, find, globals, random};
use crate::threads::{Scheduler, Wait, Waited};
use libc::{c_int, c_void, clockid_t, pthread_attr_t, pthread_key_t, pthread_t, timespec};
use std::collections::BTreeSet;
use std::ffi::CStr;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// `pthread_exit` unwinds through it.
type Start = unsafe extern "C-unwind" fn(*mut c_void) -> *mut c_void;
type Lock = *mut libc::pthread_mutex_t;
type Cond = *mut libc::pthread_cond_t;

/// glibc calls the destructors of thread-specific keys in at most 4 rounds.
const DESTRUCTOR_ROUNDS: usize = 4;

/// A deadline beyond this is on the wall clock: no run lasts 30 years.
const LONGEST_UPTIME: Duration = Duration::from_secs(1_000_000_000);

struct Libc {
    create:
        unsafe extern "C" fn(*mut pthread_t, *const pthread_attr_t, Start, *mut c_void) -> c_int,
    join: unsafe extern "C" fn(pthread_t, *mut *mut c_void) -> c_int,
    lock: unsafe extern "C" fn(Lock) -> c_int,
    unlock: unsafe extern "C" fn(Lock) -> c_int,
    wait: unsafe extern "C" fn(Cond, Lock) -> c_int,
    timed_wait: unsafe extern "C" fn(Cond, Lock, *const timespec) -> c_int,
    signal: unsafe extern "C" fn(Cond) -> c_int,
    broadcast: unsafe extern "C" fn(Cond) -> c_int,
    /// Its destructor is the last code of a helper.
    exit_key: pthread_key_t,
}

// SAFETY: the fields have the signatures that POSIX documents, and the key is written before use.
static LIBC: LazyLock<Libc> = LazyLock::new(|| unsafe {
    let mut exit_key = 0;
    assert_eq!(libc::pthread_key_create(&mut exit_key, Some(exit)), 0, "no pthread key is free");
    Libc {
        create: find(c"pthread_create"),
        join: find(c"pthread_join"),
        lock: find(c"pthread_mutex_lock"),
        unlock: find(c"pthread_mutex_unlock"),
        wait: find(c"pthread_cond_wait"),
        timed_wait: find(c"pthread_cond_timedwait"),
        signal: find(c"pthread_cond_signal"),
        broadcast: find(c"pthread_cond_broadcast"),
        exit_key,
    }
});

/// The helpers that have not exited.
fn unfinished() -> MutexGuard<'static, BTreeSet<pthread_t>> {
    static UNFINISHED: Mutex<BTreeSet<pthread_t>> = Mutex::new(BTreeSet::new());
    UNFINISHED.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    LazyLock::force(&LIBC);
    vec![
        (c"pthread_create", create as *const c_void),
        (c"pthread_join", join as *const c_void),
        (c"pthread_mutex_lock", lock as *const c_void),
        (c"pthread_mutex_unlock", unlock as *const c_void),
        (c"pthread_cond_wait", wait as *const c_void),
        (c"pthread_cond_timedwait", timed_wait as *const c_void),
        (c"pthread_cond_signal", signal as *const c_void),
        (c"pthread_cond_broadcast", broadcast as *const c_void),
    ]
}

/// What a new helper needs.
struct Launch {
    thread: Thread,
    seed: u64,
    /// Set once the thread exists, before it is first resumed.
    enter: Option<fn()>,
    start: Start,
    argument: *mut c_void,
}

unsafe extern "C" fn create(
    id: *mut pthread_t,
    attributes: *const pthread_attr_t,
    start: Start,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller keeps the promises of `pthread_create`. Until it is resumed, the new thread
    // reads only the field `thread`; if there is no new thread, the box is freed here.
    unsafe {
        let Some(scheduler) = scheduler() else {
            return (LIBC.create)(id, attributes, start, argument);
        };
        let thread = Thread::new();
        let seed = random::draw();
        let launch = Launch { thread: thread.clone(), seed, enter: None, start, argument };
        let launch = Box::into_raw(Box::new(launch));
        let error = (LIBC.create)(id, attributes, helper, launch.cast());
        if error == 0 {
            unfinished().insert(*id);
            (*launch).enter = Some(scheduler.spawned(thread));
        } else {
            drop(Box::from_raw(launch));
        }
        error
    }
}

unsafe extern "C-unwind" fn helper(launch: *mut c_void) -> *mut c_void {
    // SAFETY: `create` made the pointer from a box, and has left it to this thread by the time that
    // it is resumed. The start function and its argument are those of the caller of `create`.
    unsafe {
        let launch = launch.cast::<Launch>();
        (*launch).thread.clone().begin();
        let Launch { seed, enter, start, argument, .. } = *Box::from_raw(launch);
        adopt(seed);
        libc::pthread_setspecific(LIBC.exit_key, DESTRUCTOR_ROUNDS as *const c_void);
        enter.expect("it is set before the thread is resumed")();
        start(argument)
    }
}

/// Puts itself off to the last round, so that all other destructors run under the scheduler.
unsafe extern "C" fn exit(rounds: *mut c_void) {
    if rounds as usize > 1 {
        // SAFETY: the key exists, and its value is only a number.
        unsafe { libc::pthread_setspecific(LIBC.exit_key, (rounds as usize - 1) as _) };
        return;
    }
    // SAFETY: it has no preconditions.
    let id = unsafe { libc::pthread_self() };
    unfinished().remove(&id);
    wake(id as usize, usize::MAX, true);
    // What remains of the thread runs beside the run's thread.
    super::gate::leave_run();
    handover::exit();
}

fn block(
    scheduler: &dyn Scheduler,
    key: usize,
    timeout: Option<Duration>,
    is_lock: bool,
) -> Waited {
    let key = globals::lock_key(key);
    let waited = scheduler.wait(Wait { key, timeout, is_lock, has_changed: &|| false });
    if waited == Waited::Stuck {
        scheduler.deadlocked();
    }
    waited
}

unsafe extern "C" fn join(id: pthread_t, result: *mut *mut c_void) -> c_int {
    if let Some(scheduler) = scheduler() {
        while unfinished().contains(&id) {
            block(scheduler, id as usize, None, false);
        }
    }
    // SAFETY: the caller keeps the promises of `pthread_join`.
    unsafe { (LIBC.join)(id, result) }
}

unsafe extern "C" fn lock(mutex: Lock) -> c_int {
    // SAFETY: the caller keeps the promises of `pthread_mutex_lock`.
    unsafe {
        loop {
            // First, since an allocator that is written in C locks while the scheduler allocates.
            let error = libc::pthread_mutex_trylock(mutex);
            if error != libc::EBUSY {
                return error;
            }
            let waited = scheduler().map(|scheduler| block(scheduler, mutex as usize, None, true));
            if waited.is_none_or(|waited| waited == Waited::Stuck) {
                return (LIBC.lock)(mutex);
            }
        }
    }
}

unsafe extern "C" fn unlock(mutex: Lock) -> c_int {
    // SAFETY: the caller keeps the promises of `pthread_mutex_unlock`.
    let error = unsafe { (LIBC.unlock)(mutex) };
    wake(mutex as usize, 1, true);
    error
}

/// # Safety
/// As for `pthread_cond_wait`.
unsafe fn wait_for(
    scheduler: &dyn Scheduler,
    cond: Cond,
    mutex: Lock,
    timeout: Option<Duration>,
) -> c_int {
    // SAFETY: the caller holds the mutex.
    unsafe {
        (LIBC.unlock)(mutex);
        // Not as a release, which may switch threads before this one waits.
        wake(mutex as usize, 1, false);
        let waited = block(scheduler, cond as usize, timeout, false);
        lock(mutex);
        if waited == Waited::TimedOut { libc::ETIMEDOUT } else { 0 }
    }
}

unsafe extern "C" fn wait(cond: Cond, mutex: Lock) -> c_int {
    // SAFETY: the caller keeps the promises of `pthread_cond_wait`.
    unsafe {
        match scheduler() {
            Some(scheduler) => wait_for(scheduler, cond, mutex, None),
            None => (LIBC.wait)(cond, mutex),
        }
    }
}

unsafe extern "C" fn timed_wait(cond: Cond, mutex: Lock, deadline: *const timespec) -> c_int {
    // SAFETY: the caller keeps the promises of `pthread_cond_timedwait`.
    unsafe {
        let Some(scheduler) = scheduler() else { return (LIBC.timed_wait)(cond, mutex, deadline) };
        let timeout = duration(deadline).map(|deadline| until(clock_of(deadline), deadline));
        wait_for(scheduler, cond, mutex, timeout)
    }
}

/// POSIX has no way to ask a condition variable for its clock.
fn clock_of(deadline: Duration) -> clockid_t {
    if deadline > LONGEST_UPTIME { libc::CLOCK_REALTIME } else { libc::CLOCK_MONOTONIC }
}

unsafe extern "C" fn signal(cond: Cond) -> c_int {
    wake(cond as usize, 1, false);
    // SAFETY: the caller keeps the promises of `pthread_cond_signal`.
    unsafe { (LIBC.signal)(cond) }
}

unsafe extern "C" fn broadcast(cond: Cond) -> c_int {
    wake(cond as usize, usize::MAX, false);
    // SAFETY: the caller keeps the promises of `pthread_cond_broadcast`.
    unsafe { (LIBC.broadcast)(cond) }
}
