//! Finds out where a run is stuck: in which real system call, and with which stack.

use crate::system::gate::{real, real_call_site, unsimulated};
use crate::system::images;
use libc::{c_int, c_long, c_void, siginfo_t, ucontext_t};
use std::backtrace::Backtrace;
use std::ops::Range;
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

/// Makes a thread capture its stack. Programs ignore this signal by default.
const CAPTURE_SIGNAL: c_int = libc::SIGURG;

/// How often the signal is sent, and the real time after each.
const CAPTURE_ATTEMPTS: usize = 300;
const CAPTURE_WAIT: Duration = Duration::from_millis(10);

/// The code in which a thread must not capture its stack, because it may be inside `malloc`.
static UNSAFE_CODE: OnceLock<Range<usize>> = OnceLock::new();

static STACK: OnceLock<Backtrace> = OnceLock::new();

/// The kernel threads that have executed code of the run.
static THREADS: Mutex<Vec<isize>> = Mutex::new(Vec::new());

pub(in crate::system) fn note_thread() {
    // SAFETY: the call takes no arguments.
    let id = unsafe { real(libc::SYS_gettid, [0; 6]) };
    let mut threads = THREADS.lock().expect("no panic while it was locked");
    if threads.last() != Some(&id) {
        threads.push(id);
    }
}

/// What a kernel thread is doing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Activity {
    Computing,
    /// It waits in this real system call.
    Blocked(c_long),
    /// It waits for another thread, in a call of the simulation.
    Suspended,
}

/// The kernel thread that has the right to execute, or the run's thread if all of them wait.
fn active_thread() -> Option<(isize, Activity)> {
    let threads = THREADS.lock().ok()?;
    let mut alive = threads.iter().filter_map(|id| Some((*id, activity(*id)?)));
    alive.clone().find(|(_, activity)| *activity != Activity::Suspended).or(alive.next())
}

/// `None` if the thread has ended.
fn activity(id: isize) -> Option<Activity> {
    // The number, six arguments, the stack pointer and the address of the next instruction.
    let state = std::fs::read_to_string(format!("/proc/self/task/{id}/syscall")).ok()?;
    let is_ours = state.trim_end().ends_with(&format!(" {:#x}", real_call_site()));
    Some(match state.split(' ').next()?.parse() {
        Ok(libc::SYS_futex) if is_ours => Activity::Suspended,
        Ok(number @ 0..) => Activity::Blocked(number),
        _ => Activity::Computing,
    })
}

/// The call in which a thread of the run waits in the real kernel, if there is one.
pub fn blocking_call() -> Option<String> {
    let (_, Activity::Blocked(number)) = active_thread()? else { return None };
    let name = match number {
        libc::SYS_futex => "`sem_wait`, `pthread_once`, or another wait within libc",
        libc::SYS_read => "`read` on a descriptor of the real machine, such as stdin",
        libc::SYS_rt_sigtimedwait => "`sigwait`",
        libc::SYS_rt_sigsuspend => "`sigsuspend`",
        libc::SYS_wait4 | libc::SYS_waitid => "`waitpid`",
        #[cfg(target_arch = "x86_64")]
        libc::SYS_pause => "`pause`",
        libc::SYS_semop | libc::SYS_semtimedop => "`semop`",
        libc::SYS_nanosleep | libc::SYS_clock_nanosleep => "`nanosleep` within libc",
        _ => return Some(format!("system call {number}")),
    };
    Some(name.to_string())
}

/// The stack of the thread that keeps the run from going on. Call it from outside the run, once the
/// run is given up: it interrupts that thread.
pub fn stuck_stack() -> Option<&'static Backtrace> {
    let (thread, activity) = active_thread()?;
    if activity == Activity::Computing
        && let Some(libc) = images::loaded().iter().find(|image| image.name() == "libc")
    {
        UNSAFE_CODE.get_or_init(|| libc.extent());
    }
    // SAFETY: all zeros is a valid `sigaction`, and `capture` has the signature of SA_SIGINFO.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = capture as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_RESTART;
        libc::sigaction(CAPTURE_SIGNAL, &action, std::ptr::null_mut());
    }
    for _ in 0..CAPTURE_ATTEMPTS {
        // SAFETY: the calls take no pointers, and the signal goes to a thread of this process.
        unsafe {
            let process = real(libc::SYS_getpid, [0; 6]) as usize;
            real(libc::SYS_tgkill, [process, thread as usize, CAPTURE_SIGNAL as usize, 0, 0, 0]);
        }
        std::thread::park_timeout(CAPTURE_WAIT);
        if STACK.get().is_some() {
            break;
        }
    }
    STACK.get()
}

unsafe extern "C" fn capture(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes the interrupted thread's registers.
    let registers = unsafe { &(*context.cast::<ucontext_t>()).uc_mcontext };
    #[cfg(target_arch = "x86_64")]
    let address = registers.gregs[libc::REG_RIP as usize] as usize;
    #[cfg(target_arch = "aarch64")]
    let address = registers.pc as usize;
    if !UNSAFE_CODE.get().is_some_and(|code| code.contains(&address)) {
        STACK.get_or_init(|| unsimulated(Backtrace::force_capture));
    }
}
