//! The entry of every simulated system call.
//!
//! A call arrives from a libc wrapper in the GOT, which is fast, or from the SIGSYS handler of the
//! seccomp filter, which also catches code that bypasses the GOT. Both end in [`call`].

use crate::Refusal;
use libc::{c_int, c_long};
use std::cell::Cell;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Mutex, OnceLock, PoisonError};

/// Simulated sockets, epoll instances, eventfds and pipes are numbered from here.
pub(super) const FIRST_SOCKET: c_int = 1 << 20;

/// Simulated files are numbered from here.
pub(super) const FIRST_FILE: c_int = 1 << 24;

thread_local! {
    // Constant and without a destructor, so any code can read them at any time in a thread's life.
    static IN_RUN: Cell<bool> = const { Cell::new(false) };
    static SUSPENDED: Cell<bool> = const { Cell::new(false) };
}

/// Simulates a system call. `None` leaves it to the kernel; a negative result is `-errno`.
pub(super) type Simulate = unsafe fn(c_long, [usize; 6]) -> Option<isize>;

/// Set before the first thread joins a run.
pub(super) static DISPATCH: OnceLock<Simulate> = OnceLock::new();

/// Checks the calls of threads outside the run, once it is set.
pub(super) static GUARD: OnceLock<Simulate> = OnceLock::new();

static REFUSAL: Mutex<Option<Refusal>> = Mutex::new(None);

/// Whether `REFUSAL` is set. It is asked after every turn.
static HAS_REFUSAL: AtomicBool = AtomicBool::new(false);

/// Makes this thread part of the simulated run.
pub(super) fn join_run() {
    IN_RUN.set(true);
}

/// Makes this thread an ordinary one again.
pub(super) fn leave_run() {
    IN_RUN.set(false);
}

/// Whether this thread is part of a simulated run, even if its simulation is suspended.
pub(super) fn is_in_run() -> bool {
    IN_RUN.get()
}

/// Whether the system calls of this thread are simulated now.
pub(super) fn is_simulated() -> bool {
    IN_RUN.get() && !SUSPENDED.get()
}

/// Runs `work` with this thread's system calls going to the real kernel.
pub fn unsimulated<T>(work: impl FnOnce() -> T) -> T {
    struct Restore(bool);
    impl Drop for Restore {
        fn drop(&mut self) {
            SUSPENDED.set(self.0);
        }
    }
    let _restore = Restore(SUSPENDED.replace(true));
    work()
}

/// Fails the run because of an unsupported call. The first refusal is the one reported.
pub(super) fn refuse(what: &'static str, hint: &'static str) {
    REFUSAL.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(Refusal { what, hint });
    HAS_REFUSAL.store(true, Relaxed);
}

/// Takes the first unsupported call since the last time this was asked.
pub fn refusal() -> Option<Refusal> {
    if !HAS_REFUSAL.load(Relaxed) {
        return None;
    }
    HAS_REFUSAL.store(false, Relaxed);
    REFUSAL.lock().unwrap_or_else(PoisonError::into_inner).take()
}

/// The result of a system call that fails with this error number.
pub(super) fn fail(errno: c_int) -> isize {
    -(errno as isize)
}

/// Converts a result to the kernel's convention. An error without a number becomes `EIO`.
pub(super) fn to_kernel(result: io::Result<usize>) -> isize {
    match result {
        Ok(value) => value as isize,
        Err(error) => fail(error.raw_os_error().unwrap_or(libc::EIO)),
    }
}

/// Converts the kernel's convention to libc's: an error sets `errno` and becomes -1.
pub(super) fn to_libc(result: isize) -> isize {
    if !(-4095..0).contains(&result) {
        return result;
    }
    // SAFETY: every thread has its own errno.
    unsafe { *libc::__errno_location() = -result as c_int };
    -1
}

/// Makes a system call: simulated if this thread is and a module takes it, otherwise real. On a
/// thread outside the run, [`GUARD`] may refuse it.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn call(number: c_long, args: [usize; 6]) -> isize {
    // SAFETY: the caller's promise.
    unsafe {
        let dispatch = if is_in_run() { &DISPATCH } else { &GUARD };
        let dispatch = dispatch.get().filter(|_| !SUSPENDED.get());
        dispatch.and_then(|dispatch| dispatch(number, args)).unwrap_or_else(|| real(number, args))
    }
}

/// Replaces a libc function that passes its `COUNT` integer or pointer arguments to the system call
/// `NUMBER`, such as `thin::<{ libc::SYS_sendto }, 4>` for `send`. Further arguments become 0.
///
/// The upper half of an `int` argument is undefined, so decode it with `as c_int`.
pub(super) unsafe extern "C" fn thin<const NUMBER: c_long, const COUNT: usize>(
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> isize {
    let mut args = [a, b, c, d, e, f];
    args[COUNT..].fill(0);
    // SAFETY: the caller keeps the promises of the libc function, which are those of the call.
    to_libc(unsafe { call(NUMBER, args) })
}

/// libc's `syscall` is variadic. On x86_64 and aarch64 Linux, such a function receives integer
/// arguments in the same places as one with a fixed number of them.
pub(super) unsafe extern "C" fn syscall(
    number: c_long,
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> isize {
    // SAFETY: the caller keeps the promises of this system call.
    to_libc(unsafe { call(number, [a, b, c, d, e, f]) })
}

/// Makes a real system call, which the seccomp filter lets through. An error is `-errno`.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn real(number: c_long, args: [usize; 6]) -> isize {
    let [a, b, c, d, e, f] = args;
    // SAFETY: the caller's promise.
    unsafe { enter(a, b, c, d, e, f, number) }
}

/// The address that seccomp reports for the calls of [`real`]: that of the next instruction.
pub(super) fn real_call_site() -> u64 {
    let length = if cfg!(target_arch = "x86_64") { 2 } else { 4 };
    instruction as *const () as u64 + length
}

/// Moves the arguments from the registers of the C convention to those of the kernel.
#[unsafe(naked)]
unsafe extern "C" fn enter(
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
    number: c_long,
) -> isize {
    #[cfg(target_arch = "x86_64")]
    std::arch::naked_asm!("mov r10, rcx", "mov rax, [rsp + 8]", "jmp {}", sym instruction);
    #[cfg(target_arch = "aarch64")]
    std::arch::naked_asm!("mov x8, x6", "b {}", sym instruction);
}

/// Begins with the one system call instruction that the filter exempts. The directives let a
/// backtrace pass through it.
#[unsafe(naked)]
unsafe extern "C" fn instruction() {
    #[cfg(target_arch = "x86_64")]
    std::arch::naked_asm!(".cfi_startproc", "syscall", "ret", ".cfi_endproc");
    #[cfg(target_arch = "aarch64")]
    std::arch::naked_asm!(".cfi_startproc", "svc 0", "ret", ".cfi_endproc");
}
