//! Replaces the functions that install signal handlers or send signals, and `getpid`.

use super::gate::{call, fail, is_simulated, real, refuse, thin, to_libc};
use super::globals;
use crate::globals::Statics;
use crate::signals::Disposition;
use crate::threads::SCHEDULER;
use libc::{c_int, c_long, c_void, sighandler_t, siginfo_t};
use std::collections::BTreeMap;
use std::ffi::CStr;
use std::mem::{transmute, zeroed};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

type Actions = BTreeMap<(u64, c_int), libc::sigaction>;

/// What each process has installed for each signal.
fn actions() -> MutexGuard<'static, Actions> {
    static ACTIONS: Mutex<Actions> = Mutex::new(BTreeMap::new());
    ACTIONS.lock().unwrap_or_else(PoisonError::into_inner)
}

type Sigaction = unsafe extern "C" fn(c_int, *const libc::sigaction, *mut libc::sigaction) -> c_int;

/// libc's own function. Unlike the system call, it knows how a handler returns.
static SIGACTION: OnceLock<Sigaction> = OnceLock::new();

pub(super) fn wrappers() -> Vec<(&'static CStr, *const c_void)> {
    // SAFETY: the name ends with a zero, and libc's function has this signature.
    SIGACTION.get_or_init(|| unsafe {
        let found = libc::dlsym(libc::RTLD_DEFAULT, c"sigaction".as_ptr());
        assert!(!found.is_null(), "libc has `sigaction`");
        transmute::<*mut c_void, Sigaction>(found)
    });
    vec![
        (c"sigaction", sigaction as *const c_void),
        (c"signal", signal as *const c_void),
        (c"kill", thin::<{ libc::SYS_kill }, 2> as *const c_void),
        (c"getpid", thin::<{ libc::SYS_getpid }, 0> as *const c_void),
        (c"raise", raise as *const c_void),
    ]
}

/// The pid of a run's first process. Linux gives out none this high, so no real process has it.
const FIRST_PID: c_int = 5_000_000;

/// The pid of the simulated process whose code this thread runs.
fn pid() -> Option<c_int> {
    SCHEDULER.get()?.is_in_process().then(|| FIRST_PID + globals::current().process as c_int)
}

/// The arguments of `tgkill` for the kernel, which does not know simulated pids.
pub(super) fn with_real_pid(mut args: [usize; 6]) -> [usize; 6] {
    if args[0] as c_int >= FIRST_PID {
        // SAFETY: the call takes no arguments.
        args[0] = unsafe { real(libc::SYS_getpid, [0; 6]) } as usize;
    }
    args
}

/// Simulates pids, and refuses the calls that would send a signal to a real process.
///
/// # Safety
/// None needed; the signature is that of every module of the gate.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    let signal = match number {
        libc::SYS_getpid => return pid().map(|pid| pid as isize),
        // Signal 0 tests for a process. A host has only init and its current one.
        libc::SYS_kill if args[1] as c_int == 0 => {
            let exists = [-1, 0, 1, pid()?].contains(&(args[0] as c_int));
            return Some(if exists { 0 } else { fail(libc::ESRCH) });
        }
        libc::SYS_kill | libc::SYS_tkill => args[1],
        libc::SYS_tgkill => args[2],
        _ => return None,
    };
    (signal as c_int != 0).then(|| {
        refuse("`kill` or `raise`", "A host cannot send signals. Inject `process-stop` instead");
        fail(libc::EPERM)
    })
}

unsafe extern "C" fn raise(signal: c_int) -> c_int {
    // SAFETY: these system calls take no pointers.
    let result = unsafe {
        let [process, thread] = [libc::SYS_getpid, libc::SYS_gettid].map(|call| real(call, [0; 6]));
        let args = [process as usize, thread as usize, signal as usize, 0, 0, 0];
        call(libc::SYS_tgkill, args)
    };
    to_libc(result) as c_int
}

/// Whether the kernel sends this signal for a faulty instruction or system call. Its handler, such
/// as the one that reports a stack overflow, belongs to the real process.
fn is_synchronous(signal: c_int) -> bool {
    [libc::SIGSEGV, libc::SIGBUS, libc::SIGILL, libc::SIGFPE, libc::SIGSYS].contains(&signal)
}

unsafe extern "C" fn sigaction(
    signal: c_int,
    new: *const libc::sigaction,
    old: *mut libc::sigaction,
) -> c_int {
    if !is_simulated() || is_synchronous(signal) {
        let real = SIGACTION.get().expect("set before the function is replaced");
        // SAFETY: the caller keeps the promises of `sigaction`.
        return unsafe { real(signal, new, old) };
    }
    let is_fixed = [libc::SIGKILL, libc::SIGSTOP].contains(&signal) && !new.is_null();
    if is_fixed || !(1..=libc::SIGRTMAX()).contains(&signal) {
        return to_libc(fail(libc::EINVAL)) as c_int;
    }
    let mut actions = actions();
    let key = (globals::current().process, signal);
    // SAFETY: each pointer is null or valid, and an action of zeros is the default one.
    unsafe {
        let previous = actions.get(&key).copied().unwrap_or(zeroed());
        if !new.is_null() {
            actions.insert(key, new.read());
        }
        if !old.is_null() {
            old.write(previous);
        }
    }
    0
}

unsafe extern "C" fn signal(signal: c_int, handler: sighandler_t) -> sighandler_t {
    // SAFETY: zeros are a valid action, and the caller vouches for the handler.
    unsafe {
        let mut new: libc::sigaction = zeroed();
        let mut old: libc::sigaction = zeroed();
        new.sa_sigaction = handler;
        new.sa_flags = libc::SA_RESTART;
        if sigaction(signal, &new, &mut old) == 0 { old.sa_sigaction } else { libc::SIG_ERR }
    }
}

/// Delivers SIGTERM to the current process: calls its handler on this thread.
pub fn terminate() -> Disposition {
    let mut actions = actions();
    if !globals::is_isolated(Statics::Signals) {
        let is_handled = actions.keys().any(|(_, signal)| *signal == libc::SIGTERM);
        return if is_handled { Disposition::Unknown } else { Disposition::Default };
    }
    let key = (globals::current().process, libc::SIGTERM);
    let Some(&action) = actions.get(&key) else { return Disposition::Default };
    if action.sa_flags & libc::SA_RESETHAND != 0 {
        actions.remove(&key);
    }
    // The handler may install another.
    drop(actions);
    match action.sa_sigaction {
        libc::SIG_DFL => return Disposition::Default,
        libc::SIG_IGN => {}
        // SAFETY: the process has installed this function as a handler, and its flags say which
        // arguments it takes. Zeros are valid for both structures, and mean `SI_USER`.
        handler => unsafe {
            if action.sa_flags & libc::SA_SIGINFO == 0 {
                transmute::<sighandler_t, extern "C" fn(c_int)>(handler)(libc::SIGTERM);
            } else {
                type Handler = extern "C" fn(c_int, *mut siginfo_t, *mut libc::ucontext_t);
                let mut info: siginfo_t = zeroed();
                let mut context = zeroed();
                info.si_signo = libc::SIGTERM;
                transmute::<sighandler_t, Handler>(handler)(libc::SIGTERM, &mut info, &mut context);
            }
        },
    }
    Disposition::Handled
}
