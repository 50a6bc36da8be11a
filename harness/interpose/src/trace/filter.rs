//! The seccomp filter that stops a traced thread at the calls of interest.

use super::arch::calls::*;
use super::edits;
use super::vdso::OWN_CALL;
use super::waits::{FUTEX_COMMAND, FUTEX_LOCK_PI2};
use crate::bpf::{ARCH, ARGS, AUDIT_ARCH, NUMBER, answer, jump, load, rule};
use std::io;

/// What the tracer looks at. Each costs time, so ask only for what is needed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Watch {
    /// The calls that make files durable, and those that cut them.
    pub syncs: bool,
    /// The calls that change a file by its name.
    pub edits: bool,
    /// Reading the clock, and waiting until a time of the wall clock.
    pub clocks: bool,
    /// All other waits too, as a clock that drifts needs.
    pub waits: bool,
}

type Test = Vec<sock_filter>;

pub(super) fn program(watch: Watch) -> Vec<sock_filter> {
    // The tracer reports a program of another architecture, whose calls have other numbers.
    let start = [load(ARCH), jump(BPF_JEQ, AUDIT_ARCH, 1, 0), answer(SECCOMP_RET_TRACE)];
    let mut rules = vec![start.to_vec(), vec![load(NUMBER)]];
    // Only the first rule for a call counts.
    if watch.edits {
        rules.extend(edit_rules());
    }
    if watch.syncs {
        rules.extend(sync_rules());
    }
    if watch.clocks {
        rules.extend(clock_rules(watch.waits));
    }
    // Its requests would pass unseen. Programs fall back to the plain calls.
    rules.push(rule(&[SYS_io_uring_setup], &[answer(SECCOMP_RET_ERRNO | ENOSYS as u32)]));
    rules.push(vec![answer(SECCOMP_RET_ALLOW)]);
    rules.concat()
}

fn edit_rules() -> Vec<Vec<sock_filter>> {
    vec![
        stop(&[SYS_openat], &[has_flag(2, O_DSYNC | edits::WRITE_FLAGS)]),
        stop(&[SYS_open], &[has_flag(1, O_DSYNC | edits::WRITE_FLAGS)]),
        stop(&[SYS_creat, SYS_openat2, SYS_truncate], &[]),
        stop(&edits::OF_NAMES, &[]),
    ]
}

fn sync_rules() -> Vec<Vec<sock_filter>> {
    vec![
        stop(&[SYS_fsync, SYS_fdatasync, SYS_sync, SYS_syncfs, SYS_io_submit, SYS_openat2], &[]),
        stop(&[SYS_msync], &[has_flag(2, MS_SYNC)]),
        stop(&[SYS_openat], &[has_flag(2, O_DSYNC | O_TRUNC)]),
        stop(&[SYS_open], &[has_flag(1, O_DSYNC | O_TRUNC)]),
        stop(&[SYS_creat], &[]),
        stop(&[SYS_truncate, SYS_ftruncate], &[]),
        // A filter cannot see whether a descriptor has `O_DSYNC`, so every write must stop.
        stop(&super::changes::WRITES, &[]),
    ]
}

fn clock_rules(waits: bool) -> Vec<Vec<sock_filter>> {
    let mut rules = vec![
        stop(&[SYS_clock_gettime], &[unless(5, BPF_JEQ, OWN_CALL)]),
        stop(&[SYS_gettimeofday, SYS_time, SYS_timerfd_settime, SYS_timer_settime], &[]),
        stop(&[SYS_mq_timedsend, SYS_mq_timedreceive], &[is_set(4)]),
    ];
    if !waits {
        rules.push(stop(
            &[SYS_futex],
            &[has_flag(1, FUTEX_CLOCK_REALTIME), is_timed_futex(), is_set(3)],
        ));
        rules.push(stop(&[SYS_clock_nanosleep], &[has_flag(1, TIMER_ABSTIME)]));
        return rules;
    }
    let has_millis = |at| [unless(at, BPF_JEQ, 0), unless(at, BPF_JSET, 1 << 31)];
    rules.extend([
        stop(&[SYS_futex], &[is_timed_futex(), is_set(3)]),
        stop(&[SYS_clock_nanosleep, SYS_nanosleep, SYS_setitimer], &[]),
        stop(&[SYS_epoll_wait, SYS_epoll_pwait], &has_millis(3)),
        stop(&[SYS_poll], &has_millis(2)),
        stop(&[SYS_ppoll, SYS_rt_sigtimedwait], &[is_set(2)]),
        stop(&[SYS_epoll_pwait2, SYS_semtimedop], &[is_set(3)]),
        stop(&[SYS_select, SYS_pselect6], &[is_set(4)]),
    ]);
    rules
}

/// Stops at these calls if all tests pass. A test that fails allows the call.
fn stop(numbers: &[c_long], tests: &[Test]) -> Vec<sock_filter> {
    rule(numbers, &[tests.concat(), vec![answer(SECCOMP_RET_TRACE)]].concat())
}

fn has_flag(argument: u32, flags: c_int) -> Test {
    vec![load(ARGS + 8 * argument), jump(BPF_JSET, flags as u32, 1, 0), answer(SECCOMP_RET_ALLOW)]
}

fn unless(argument: u32, test: u32, value: u32) -> Test {
    vec![load(ARGS + 8 * argument), jump(test, value, 0, 1), answer(SECCOMP_RET_ALLOW)]
}

/// Whether a pointer is not null.
fn is_set(argument: u32) -> Test {
    let low = ARGS + 8 * argument;
    let high = [load(low + 4), jump(BPF_JEQ, 0, 0, 1), answer(SECCOMP_RET_ALLOW)];
    [&[load(low), jump(BPF_JEQ, 0, 0, high.len())][..], &high].concat()
}

/// In the other commands, the place of the timeout has a count or garbage.
fn is_timed_futex() -> Test {
    let timed =
        [FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAIT_REQUEUE_PI, FUTEX_LOCK_PI, FUTEX_LOCK_PI2];
    let mask =
        sock_filter { code: (BPF_ALU | BPF_AND | BPF_K) as u16, jt: 0, jf: 0, k: FUTEX_COMMAND };
    let mut test = vec![load(ARGS + 8), mask];
    test.extend((0..timed.len()).map(|at| jump(BPF_JEQ, timed[at] as u32, timed.len() - at, 0)));
    test.push(answer(SECCOMP_RET_ALLOW));
    test
}

/// Installs the filter in a new process, and lets all signals through. It does not allocate.
pub(super) fn install(program: &[sock_filter]) -> io::Result<()> {
    let program = sock_fprog { len: program.len() as u16, filter: program.as_ptr().cast_mut() };
    // Without the flag, some kernels slow the thread down with a speculation mitigation.
    let flags = SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: the kernel only reads the program and the empty set, which outlive the calls.
    let is_installed = unsafe {
        let none: sigset_t = std::mem::zeroed();
        sigprocmask(SIG_SETMASK, &none, std::ptr::null_mut()) == 0
            && syscall(SYS_prctl, PR_SET_NO_NEW_PRIVS, 1usize, 0usize, 0usize, 0usize) == 0
            && syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &raw const program) == 0
    };
    if is_installed { Ok(()) } else { Err(io::Error::last_os_error()) }
}
