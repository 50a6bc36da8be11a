//! Switches between threads without the kernel, on x86_64.
//!
//! A thread is its stack and its thread-locals, which the register FS points to. A new thread lends
//! both, and its kernel thread sleeps until it gets them back to exit. So glibc creates and ends
//! real threads, and all their code in between executes on the kernel thread of the run.

use std::arch::naked_asm;

/// The value of the futex word while a thread is lent.
const LENT: u32 = 1;

const HWCAP2_FSGSBASE: u64 = 2;

/// Whether a program may write FS itself, which Linux allows since 5.9, and valgrind does not.
///
/// The answer must not be cached behind a lock. A new thread asks before it has joined the run, and
/// if the run's thread waited for it, real time would decide the order of the simulated threads.
pub(super) fn is_available() -> bool {
    // SAFETY: it has no preconditions.
    unsafe { libc::getauxval(libc::AT_HWCAP2) & HWCAP2_FSGSBASE != 0 }
}

macro_rules! save {
    () => {
        "push rbp; push rbx; push r12; push r13; push r14; push r15
         push qword ptr fs:[0]; push rax; stmxcsr [rsp]"
    };
}

macro_rules! restore {
    () => {
        "ldmxcsr [rsp]; pop rax; pop rax; wrfsbase rax
         pop r15; pop r14; pop r13; pop r12; pop rbx; pop rbp; ret"
    };
}

/// Continues the context in `slot`, and leaves the current one there.
///
/// # Safety
/// This function or [`lend`] must have filled the slot.
#[unsafe(naked)]
pub(super) unsafe extern "C" fn switch(slot: *mut usize) {
    naked_asm!(save!(), "mov rax, [rdi]; mov [rdi], rsp; mov rsp, rax", restore!())
}

/// Leaves the current context in `slot`, and sets `word` to [`LENT`]. The kernel thread sleeps until
/// the word changes, and then continues the context that is in the slot by then.
///
/// # Safety
/// Both places must live until then. All signals must be blocked, since the sleeper has no stack.
#[unsafe(naked)]
pub(super) unsafe extern "C" fn lend(slot: *mut usize, word: *mut u32) {
    naked_asm!(
        save!(),
        "mov r8, rdi; mov rdi, rsi; mov [r8], rsp; mov dword ptr [rdi], {lent}",
        "mov eax, {futex}; mov esi, {wake}; mov edx, 1; syscall",
        "2: mov eax, {futex}; mov esi, {wait}; mov edx, {lent}; xor r10d, r10d; syscall",
        "cmp dword ptr [rdi], {lent}; je 2b",
        "mov rsp, [r8]",
        restore!(),
        lent = const LENT,
        futex = const libc::SYS_futex,
        wake = const libc::FUTEX_WAKE | libc::FUTEX_PRIVATE_FLAG,
        wait = const libc::FUTEX_WAIT | libc::FUTEX_PRIVATE_FLAG,
    )
}
