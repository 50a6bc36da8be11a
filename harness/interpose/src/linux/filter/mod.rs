//! The seccomp filter that turns chosen system calls into SIGSYS.
//!
//! It applies to the thread that installs it and to the threads started from there, for good. A
//! smaller filter guards all other threads of the process.

mod mappings;

use super::gate::{FIRST_SOCKET, real, real_call_site};
use crate::bpf::{ARCH, ARGS, AUDIT_ARCH, CALL_SITE, NUMBER, answer, jump, load, rule};
use libc::*;

/// The `si_errno` of a SIGSYS that this filter has raised.
pub(super) const MARK: c_int = 0xaf7;

/// Calls that are trapped whatever their arguments.
#[rustfmt::skip]
const ALWAYS: &[c_long] = &[
    // Paths.
    SYS_openat, SYS_openat2, SYS_newfstatat, SYS_statx, SYS_statfs, SYS_faccessat, SYS_faccessat2,
    SYS_readlinkat, SYS_mkdirat, SYS_mknodat, SYS_unlinkat, SYS_renameat2, SYS_linkat,
    SYS_symlinkat, SYS_truncate, SYS_fchmodat, FCHMODAT2, SYS_fchownat, SYS_utimensat, SYS_getcwd,
    SYS_chdir, SYS_fchdir, SYS_chroot, SYS_sync, SYS_inotify_add_watch, SYS_setxattr, SYS_lsetxattr,
    SYS_getxattr, SYS_lgetxattr, SYS_listxattr, SYS_llistxattr, SYS_removexattr, SYS_lremovexattr,
    RENAMEAT,
    // Two descriptors.
    SENDFILE, SYS_copy_file_range, SYS_splice,
    // Sockets and events.
    SYS_socket, SYS_socketpair, SYS_pipe2, SYS_eventfd2, SYS_epoll_create1, SYS_ppoll, SYS_uname,
    // Time.
    SYS_timerfd_create, SYS_nanosleep, SYS_clock_nanosleep, SYS_setitimer, SYS_timer_delete,
    SYS_clock_gettime,
    // Others.
    SYS_getrandom, SYS_execve, SYS_execveat, SYS_io_uring_setup, SYS_io_setup, SYS_pselect6,
    SYS_getpid, SYS_kill, SYS_tgkill, SYS_signalfd4, SYS_wait4,
];

/// Older forms of those calls, which aarch64 does not have.
#[cfg(target_arch = "x86_64")]
#[rustfmt::skip]
const LEGACY: &[c_long] = &[
    SYS_open, SYS_creat, SYS_stat, SYS_lstat, SYS_access, SYS_readlink, SYS_mkdir, SYS_mknod,
    SYS_unlink, SYS_rmdir, SYS_rename, SYS_link, SYS_symlink, SYS_chmod, SYS_chown, SYS_lchown,
    SYS_utime, SYS_utimes, SYS_futimesat, SYS_pipe, SYS_eventfd, SYS_epoll_create, SYS_poll,
    SYS_fork, SYS_vfork, SYS_select, SYS_alarm,
];
#[cfg(target_arch = "aarch64")]
const LEGACY: &[c_long] = &[];

/// The calls that are trapped on threads outside the run, besides [`CHANGING`] and `open`.
#[rustfmt::skip]
const ESCAPING: &[c_long] = &[
    SYS_socket, SYS_mkdirat, SYS_mknodat, SYS_unlinkat, RENAMEAT, SYS_renameat2, SYS_linkat,
    SYS_symlinkat, SYS_truncate, SENDFILE, SYS_copy_file_range, SYS_splice,
    #[cfg(target_arch = "x86_64")] SYS_creat,
    #[cfg(target_arch = "x86_64")] SYS_mkdir,
    #[cfg(target_arch = "x86_64")] SYS_rmdir,
    #[cfg(target_arch = "x86_64")] SYS_unlink,
    #[cfg(target_arch = "x86_64")] SYS_rename,
    #[cfg(target_arch = "x86_64")] SYS_link,
    #[cfg(target_arch = "x86_64")] SYS_symlink,
];

/// Calls that tell a data file from a log. While a log is open, they are trapped on real descriptors.
#[rustfmt::skip]
const ON_DATA: &[c_long] = &[
    SYS_read, SYS_pread64, SYS_readv, SYS_preadv, SYS_preadv2, SYS_lseek, SYS_fsync, SYS_fdatasync,
];

/// Defines lists of calls, and [`name`] for their members.
macro_rules! named {
    ($($(#[$doc:meta])* $list:ident = [$($(#[$arch:meta])? $call:ident,)*];)*) => {
        $($(#[$doc])* pub(super) const $list: &[c_long] = &[$($(#[$arch])? $call),*];)*

        /// The name of a call that may be refused.
        pub(super) fn name(number: c_long) -> Option<String> {
            let names = [$($($(#[$arch])? ($call, stringify!($call)),)*)*];
            let (_, name) = names.iter().find(|(call, _)| *call == number)?;
            Some(name.trim_start_matches("SYS_").to_lowercase())
        }
    };
}

named! {
    /// Calls that change the file of their first argument, or send on it. They are trapped on
    /// every descriptor but stdin, stdout and stderr.
    CHANGING = [
        SYS_write, SYS_pwrite64, SYS_writev, SYS_pwritev, SYS_pwritev2, SYS_ftruncate,
        SYS_fallocate, SYS_fchmod, SYS_fchown, SYS_fsetxattr, SYS_fremovexattr, SYS_flock,
        SYS_connect, SYS_sendto, SYS_sendmsg, SYS_sendmmsg,
    ];

    /// Other calls whose first argument is a descriptor. They are trapped if it is simulated.
    ON_DESCRIPTOR = [
        SYS_read, SYS_pread64, SYS_readv, SYS_preadv, SYS_preadv2, SYS_lseek, SYS_close, SYS_dup,
        SYS_dup3, SYS_fcntl, SYS_ioctl, SYS_fsync, SYS_fdatasync, SYS_syncfs, SYNC_FILE_RANGE,
        FADVISE, SYS_readahead, SYS_fstat, SYS_fstatfs, SYS_getdents64, SYS_fgetxattr,
        SYS_flistxattr, SYS_tee, SYS_vmsplice, SYS_bind, SYS_listen, SYS_accept, SYS_accept4,
        SYS_shutdown, SYS_getsockname, SYS_getpeername, SYS_getsockopt, SYS_setsockopt,
        SYS_recvfrom, SYS_recvmsg, SYS_recvmmsg, SYS_epoll_ctl, SYS_epoll_pwait, SYS_epoll_pwait2,
        SYS_timerfd_settime, SYS_timerfd_gettime,
        #[cfg(target_arch = "x86_64")] SYS_epoll_wait,
        #[cfg(target_arch = "x86_64")] SYS_dup2,
        #[cfg(target_arch = "x86_64")] SYS_getdents,
    ];

    /// Calls that wait for a signal.
    SIGNAL_WAITS = [
        SYS_rt_sigtimedwait, SYS_rt_sigsuspend,
        #[cfg(target_arch = "x86_64")] SYS_pause,
    ];

    /// Calls that would use the timers, signals or shared state of the real machine.
    UNSIMULATED = [
        SYS_timer_settime, SYS_timer_gettime, SYS_getitimer, SYS_clock_settime, SYS_settimeofday,
        SYS_sethostname, SYS_rt_sigqueueinfo, SYS_pidfd_open, SYS_shmget, SYS_semget, SYS_msgget,
        SYS_mq_open,
    ];
}

// Numbers that the `libc` crate does not have for both architectures.
const IS_X86: bool = cfg!(target_arch = "x86_64");
pub(super) const PR_GET_AUXV: u32 = 0x4155_5856;
pub(super) const FCHMODAT2: c_long = 452;
pub(super) const RENAMEAT: c_long = if IS_X86 { 264 } else { 38 };
pub(super) const SENDFILE: c_long = if IS_X86 { 40 } else { 71 };
pub(super) const FADVISE: c_long = if IS_X86 { 221 } else { 223 };
pub(super) const SYNC_FILE_RANGE: c_long = if IS_X86 { 277 } else { 84 };

/// Installs the filter on this thread. False if seccomp is not available.
pub(super) fn install() -> bool {
    load_program(&run_rules(), 0)
}

/// Installs the smaller filter on every thread. Call it before [`install`], whose filter would
/// otherwise spread too.
pub(super) fn install_everywhere(has_logs: bool) -> bool {
    let mut rules = outside_rules();
    rules.extend(has_logs.then(|| rule(ON_DATA, &trap_if(0, BPF_JGT, 2, true))));
    load_program(&rules, SECCOMP_FILTER_FLAG_TSYNC)
}

fn load_program(rules: &[Vec<sock_filter>], flags: c_ulong) -> bool {
    let allow = answer(SECCOMP_RET_ALLOW);
    let start = [load(ARCH), jump(BPF_JEQ, AUDIT_ARCH, 1, 0), allow, load(NUMBER)];
    let mut program = [&start[..], &rules.concat(), &[allow]].concat();
    let program = sock_fprog { len: program.len() as u16, filter: program.as_mut_ptr() };
    // Without the flag, some kernels slow the thread down with a speculation mitigation.
    let mode = SECCOMP_SET_MODE_FILTER;
    let flags = flags | SECCOMP_FILTER_FLAG_SPEC_ALLOW;
    // SAFETY: the program outlives the call, in which the kernel copies it.
    unsafe {
        real(SYS_prctl, [PR_SET_NO_NEW_PRIVS as usize, 1, 0, 0, 0, 0]) == 0
            && real(SYS_seccomp, [mode as _, flags as _, &raw const program as _, 0, 0, 0]) == 0
    }
}

fn run_rules() -> Vec<Vec<sock_filter>> {
    vec![
        rule(&[ALWAYS, LEGACY, SIGNAL_WAITS, UNSIMULATED].concat(), &trap()),
        rule(CHANGING, &trap_if(0, BPF_JGT, 2, true)),
        rule(ON_DESCRIPTOR, &trap_if(0, BPF_JGE, FIRST_SOCKET as u32, true)),
        rule(&[SYS_prctl], &trap_if(0, BPF_JEQ, PR_GET_AUXV, true)),
        mappings::rules().concat(),
        // The kernel kills a process whose trapped thread has SIGSYS blocked.
        rule(&[SYS_rt_sigprocmask], &trap_if(0, BPF_JEQ, SIG_UNBLOCK as u32, false)),
        // A filter cannot read the flags of clone3. After ENOSYS, glibc calls clone.
        rule(&[SYS_clone3], &[answer(SECCOMP_RET_ERRNO | ENOSYS as u32)]),
        rule(&[SYS_clone], &trap_if(0, BPF_JSET, CLONE_THREAD as u32, false)),
    ]
}

/// Another thread may have SIGSYS blocked when these rules arrive, as during `pthread_create`, and
/// a trap would then kill the process. So they trap only calls that can change something.
fn outside_rules() -> Vec<Vec<sock_filter>> {
    let writing = (O_WRONLY | O_RDWR | O_CREAT | O_TRUNC) as u32;
    vec![
        rule(ESCAPING, &trap()),
        rule(CHANGING, &trap_if(0, BPF_JGT, 2, true)),
        rule(&[SYS_openat], &trap_if(2, BPF_JSET, writing, true)),
        #[cfg(target_arch = "x86_64")]
        rule(&[SYS_open], &trap_if(1, BPF_JSET, writing, true)),
    ]
}

/// Traps the call if a test of one argument has this outcome, and allows it otherwise.
fn trap_if(argument: u32, test: u32, value: u32, outcome: bool) -> Vec<sock_filter> {
    let test = jump(test, value, outcome.into(), (!outcome).into());
    [&[load(ARGS + 8 * argument), test, answer(SECCOMP_RET_ALLOW)], &trap()[..]].concat()
}

/// Traps the call unless [`real`] makes it.
fn trap() -> [sock_filter; 6] {
    let site = real_call_site();
    [
        load(CALL_SITE),
        jump(BPF_JEQ, site as u32, 0, 3),
        load(CALL_SITE + 4),
        jump(BPF_JEQ, (site >> 32) as u32, 0, 1),
        answer(SECCOMP_RET_ALLOW),
        answer(SECCOMP_RET_TRAP | MARK as u32),
    ]
}
