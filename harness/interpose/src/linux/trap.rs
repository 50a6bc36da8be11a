//! The SIGSYS handler: makes the system call that the seccomp filter has trapped.
//!
//! The signal is synchronous, so the handler is in effect a function call on the thread's own
//! stack. It may allocate, block and be entered again.

use super::gate::{self, real};
use super::{children, filter, signals, unsupported};
use libc::{c_int, c_long, c_void, siginfo_t, ucontext_t};

/// The signals with which the simulation traps calls and instructions, as a mask of the kernel. A
/// trap would kill the process while its signal is blocked.
const TRAP_SIGNALS: u64 =
    1 << (libc::SIGSYS - 1) | 1 << (libc::SIGSEGV - 1) | 1 << (libc::SIGTRAP - 1);

/// Installs the handler, for the whole process, and unblocks its signal in this thread.
pub(super) fn install() -> bool {
    // SAFETY: all zeros is a valid `sigaction`, and `handle` has the signature of SA_SIGINFO.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = handle as *const () as usize;
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        if gate::unsimulated(|| libc::sigaction(libc::SIGSYS, &action, std::ptr::null_mut())) != 0 {
            return false;
        }
    }
    unblock_traps();
    true
}

unsafe extern "C" fn handle(_: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: the kernel passes the signal's details and the interrupted thread's registers, which
    // hold the arguments of a system call that the thread wanted to make.
    unsafe {
        if (*info).si_errno != filter::MARK {
            // Raised by another filter, such as a sandbox's, for which the default is to end.
            libc::abort();
        }
        let context = context.cast::<ucontext_t>();
        let errno = *libc::__errno_location();
        let (number, args) = arguments(context);
        let result = if number == libc::SYS_rt_sigprocmask {
            let result = real(number, args);
            // The return from the handler installs the mask that the context holds.
            (&raw mut (*context).uc_sigmask).cast::<u64>().write(unblock_traps());
            result
        } else if number == libc::SYS_tgkill {
            // glibc's `abort` and `pthread_kill`, which pass what `getpid` has told them.
            real(number, signals::with_real_pid(args))
        } else if gate::is_simulated() || children::is_forking() {
            gate::call(number, args)
        } else {
            unsupported::new_process(number, args).unwrap_or_else(|| gate::call(number, args))
        };
        set_result(context, result);
        *libc::__errno_location() = errno;
    }
}

/// Unblocks the signals of traps in this thread, and returns the resulting mask.
fn unblock_traps() -> u64 {
    let set = TRAP_SIGNALS;
    let mut old = 0_u64;
    let args = [libc::SIG_UNBLOCK as usize, &raw const set as _, &raw mut old as _, 8, 0, 0];
    // SAFETY: both masks have the kernel's size of 8 bytes.
    unsafe { real(libc::SYS_rt_sigprocmask, args) };
    old & !TRAP_SIGNALS
}

/// # Safety
/// The context must be that of a trapped system call.
unsafe fn arguments(context: *const ucontext_t) -> (c_long, [usize; 6]) {
    #[cfg(target_arch = "x86_64")]
    {
        use libc::{REG_R8, REG_R9, REG_R10, REG_RAX, REG_RDI, REG_RDX, REG_RSI};
        // SAFETY: the caller's promise.
        let registers = unsafe { (*context).uc_mcontext.gregs };
        let args = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9];
        (registers[REG_RAX as usize], args.map(|name| registers[name as usize] as usize))
    }
    #[cfg(target_arch = "aarch64")]
    {
        // SAFETY: the caller's promise.
        let registers = unsafe { (*context).uc_mcontext.regs };
        (registers[8] as c_long, std::array::from_fn(|at| registers[at] as usize))
    }
}

/// # Safety
/// The context must be that of a trapped system call.
unsafe fn set_result(context: *mut ucontext_t, result: isize) {
    #[cfg(target_arch = "x86_64")]
    // SAFETY: the caller's promise.
    let register = unsafe { &mut (*context).uc_mcontext.gregs[libc::REG_RAX as usize] };
    #[cfg(target_arch = "aarch64")]
    // SAFETY: the caller's promise.
    let register = unsafe { &mut (*context).uc_mcontext.regs[0] };
    *register = result as _;
}
