//! Decodes the calls with which threads block and wake each other, for the [`Scheduler`].
//!
//! std, `parking_lot` and tokio wait with `syscall(SYS_futex, …)`; C code uses pthread functions.

mod baton;
mod blocked;
#[cfg(target_arch = "x86_64")]
mod context;
mod exit;
mod handover;
mod main_thread;
#[cfg(target_arch = "x86_64")]
pub(crate) mod preemption;
mod pthread;
mod unwind;

/// No thread is preempted on this processor.
#[cfg(not(target_arch = "x86_64"))]
pub(crate) mod preemption {
    /// Does nothing here.
    pub fn watch_locks(_is_on: bool) {}

    /// Always false here.
    pub fn are_locks_watched() -> bool {
        false
    }
}

pub(super) use blocked::note_thread;
pub use blocked::{blocking_call, stuck_stack};
pub use exit::{end_program, run_exit_handlers};
pub use handover::{Thread, is_helper, suspend};
pub use main_thread::{MainThread, halt, spawn_local};

use super::{clock, gate, globals};
use crate::threads::{SCHEDULER, Scheduler, Wait, Waited};
use libc::{c_int, c_long, c_void, clockid_t, timespec};
use std::ffi::CStr;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

/// The futex word of a contended mutex, in std and in most other implementations.
const CONTENDED: u32 = 2;

/// How long a stuck thread waits for a thread outside the run, in real time.
const OUTSIDE_WAIT: timespec = timespec { tv_sec: 2, tv_nsec: 0 };

/// The libc functions that this module replaces.
pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    let mut wrappers = pthread::wrappers();
    wrappers.extend(exit::wrappers());
    wrappers.push(unwind::wrapper());
    wrappers.extend([
        (c"gettid", gate::thin::<{ libc::SYS_gettid }, 0> as *const c_void),
        (c"sched_getaffinity", sched_getaffinity as *const c_void),
        (c"nanosleep", gate::thin::<{ libc::SYS_nanosleep }, 2> as *const c_void),
        (c"sched_yield", gate::thin::<{ libc::SYS_sched_yield }, 0> as *const c_void),
        (c"clock_nanosleep", clock_nanosleep as *const c_void),
        (c"usleep", usleep as *const c_void),
        (c"sleep", sleep as *const c_void),
    ]);
    wrappers
}

/// The scheduler, if the current thread runs code of a simulated process.
fn scheduler() -> Option<&'static dyn Scheduler> {
    let scheduler = SCHEDULER.get().copied().filter(|_| gate::is_simulated());
    scheduler.filter(|scheduler| scheduler.is_in_process())
}

/// Wakes simulated threads. The run's thread also does so between turns, outside any process.
fn wake(key: usize, count: usize, is_release: bool) -> usize {
    let scheduler = SCHEDULER.get().filter(|_| gate::is_simulated());
    scheduler.map_or(0, |scheduler| scheduler.wake(globals::lock_key(key), count, is_release))
}

/// Simulates futexes, sleeps and `sched_yield`.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    // SAFETY: the caller's promise.
    unsafe {
        match number {
            libc::SYS_futex => futex(args),
            libc::SYS_gettid => handover::id(),
            libc::SYS_nanosleep => sleep_for(duration(args[0] as *const timespec)),
            libc::SYS_clock_nanosleep => {
                let time = duration(args[2] as *const timespec);
                if args[1] as c_int & libc::TIMER_ABSTIME == 0 {
                    sleep_for(time)
                } else {
                    sleep_for(time.map(|time| until(args[0] as clockid_t, time)))
                }
            }
            libc::SYS_sched_yield => {
                scheduler()?.yield_now();
                Some(0)
            }
            _ => None,
        }
    }
}

/// `None` for a null pointer. A negative time counts as 0.
///
/// # Safety
/// The pointer must be null or valid.
unsafe fn duration(time: *const timespec) -> Option<Duration> {
    // SAFETY: the caller's promise.
    let time = unsafe { time.as_ref() }?;
    let nanos = time.tv_nsec.clamp(0, 999_999_999) as u32;
    Some(Duration::new(time.tv_sec.max(0) as u64, nanos))
}

/// The time that is left until a clock shows `deadline`.
fn until(id: clockid_t, deadline: Duration) -> Duration {
    deadline.saturating_sub(clock::now(id))
}

fn sleep_for(time: Option<Duration>) -> Option<isize> {
    let Some(time) = time else { return Some(gate::fail(libc::EFAULT)) };
    match scheduler() {
        Some(scheduler) => scheduler.sleep(time),
        None => gate::refuse("std::thread::sleep", "Sleep on a thread that a host has started"),
    }
    Some(0)
}

/// # Safety
/// The arguments must be valid for `futex`.
unsafe fn futex(args: [usize; 6]) -> Option<isize> {
    let [key, operation, value, timeout, ..] = args;
    let operation = operation as c_int;
    let value = value as u32;
    let command = operation & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME);
    match command {
        libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => {
            let scheduler = scheduler()?;
            // SAFETY: the caller gives an aligned word that outlives the wait, and a valid timeout.
            let (word, timeout) =
                unsafe { (AtomicU32::from_ptr(key as *mut u32), duration(timeout as _)) };
            let has_changed = &|| word.load(Relaxed) != value;
            if has_changed() {
                return Some(gate::fail(libc::EAGAIN));
            }
            let timeout = match (command, operation & libc::FUTEX_CLOCK_REALTIME) {
                (libc::FUTEX_WAIT, _) => timeout,
                (_, 0) => timeout.map(|at| until(libc::CLOCK_MONOTONIC, at)),
                _ => timeout.map(|at| until(libc::CLOCK_REALTIME, at)),
            };
            let is_lock = value == CONTENDED;
            match scheduler.wait(Wait {
                key: globals::lock_key(key),
                timeout,
                is_lock,
                has_changed,
            }) {
                Waited::Woken => {}
                Waited::TimedOut => return Some(gate::fail(libc::ETIMEDOUT)),
                Waited::Stuck => {
                    let wait = libc::FUTEX_WAIT | operation & libc::FUTEX_PRIVATE_FLAG;
                    let limit = &OUTSIDE_WAIT as *const timespec as usize;
                    let args = [key, wait as usize, value as usize, limit, 0, 0];
                    // SAFETY: the same word, and a timeout that is a constant.
                    if unsafe { gate::real(libc::SYS_futex, args) } == gate::fail(libc::ETIMEDOUT) {
                        scheduler.deadlocked();
                    }
                }
            }
            Some(0)
        }
        libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
            // SAFETY: the word is aligned. No other thread of the run has executed since the caller
            // changed it, so none has freed it.
            let is_release = unsafe { AtomicU32::from_ptr(key as *mut u32) }.load(Relaxed) == 0;
            let woken = wake(key, value as usize, is_release);
            // Threads outside the run wait in the kernel.
            (woken > 0).then_some(woken as isize)
        }
        _ => {
            scheduler()?;
            let hint = "Only futex waits and wakes are simulated; use the locks of std";
            gate::refuse("a futex operation that requeues or inherits priority", hint);
            Some(gate::fail(libc::ENOSYS))
        }
    }
}

/// An isolated process has two CPUs, so that the size of its pools does not depend on the machine.
unsafe extern "C" fn sched_getaffinity(thread: usize, size: usize, set: *mut u8) -> c_int {
    // SAFETY: the caller gives a set of this size, of which the kernel may fill only a part.
    unsafe {
        set.write_bytes(0, size);
        if size > 0 && scheduler().is_some() && globals::current().is_isolated {
            set.write(0b11);
            return 0;
        }
        let result = gate::real(libc::SYS_sched_getaffinity, [thread, size, set as usize, 0, 0, 0]);
        gate::to_libc(result.min(0)) as c_int
    }
}

/// Unlike most functions, it returns the error number.
unsafe extern "C" fn clock_nanosleep(id: usize, flags: usize, time: usize, left: usize) -> c_int {
    // SAFETY: the caller keeps the promises of the function, which are those of the system call.
    -unsafe { gate::call(libc::SYS_clock_nanosleep, [id, flags, time, left, 0, 0]) } as c_int
}

extern "C" fn usleep(micros: u32) -> c_int {
    gate::to_libc(sleep_micros(micros.into())) as c_int
}

extern "C" fn sleep(seconds: u32) -> u32 {
    if sleep_micros(i64::from(seconds) * 1_000_000) == 0 { 0 } else { seconds }
}

fn sleep_micros(micros: i64) -> isize {
    let time = timespec { tv_sec: micros / 1_000_000, tv_nsec: micros % 1_000_000 * 1000 };
    // SAFETY: the time outlives the call, and the remainder may be null.
    unsafe { gate::call(libc::SYS_nanosleep, [&raw const time as usize, 0, 0, 0, 0, 0]) }
}
