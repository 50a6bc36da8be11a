//! The calls that go to the kernel without a stop, because they neither wait nor tell anything that
//! differs between runs. All other calls are answered in `calls/`.

use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Filter;

/// An `open` with one of these changes a file, or how it becomes durable.
const CHANGING: c_int = O_CREAT | O_TRUNC | O_DSYNC;

#[rustfmt::skip]
pub const FILTER: Filter = Filter {
    allowed: &[
        // Memory.
        SYS_brk, SYS_mmap, SYS_munmap, SYS_mprotect, SYS_mremap, SYS_madvise, SYS_mincore,
        SYS_mlock, SYS_mlock2, SYS_munlock, SYS_mlockall, SYS_munlockall, SYS_membarrier, SYS_mbind,
        SYS_get_mempolicy, SYS_set_mempolicy, SYS_pkey_alloc, SYS_pkey_free, SYS_pkey_mprotect,
        SYS_mseal, SYS_memfd_create, SYS_shmget, SYS_shmat, SYS_shmdt, SYS_shmctl, SYS_semget,
        SYS_semctl, SYS_msgget, SYS_msgctl,
        // Files.
        SYS_lseek, SYS_access, SYS_faccessat, SYS_faccessat2, SYS_getdents, SYS_getdents64,
        SYS_getcwd, SYS_chdir, SYS_fchdir, SYS_readlink, SYS_readlinkat, SYS_chmod, SYS_fchmod,
        SYS_fchmodat, SYS_fchmodat2, SYS_chown, SYS_fchown, SYS_lchown, SYS_fchownat, SYS_umask,
        SYS_mknod, SYS_mknodat, SYS_fadvise64, SYS_readahead, SYS_sync_file_range, SYS_getxattr,
        SYS_lgetxattr, SYS_fgetxattr, SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr, SYS_listxattr,
        SYS_llistxattr, SYS_flistxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr,
        SYS_mount, SYS_umount2, SYS_chroot, SYS_pivot_root,
        // Descriptors that are looked at when they are first used.
        SYS_pipe, SYS_pipe2, SYS_socketpair, SYS_eventfd, SYS_eventfd2, SYS_pidfd_open,
        SYS_inotify_init, SYS_inotify_init1, SYS_inotify_add_watch, SYS_inotify_rm_watch,
        // Processes. A new one stops its parent anyway.
        SYS_clone, SYS_clone3, SYS_fork, SYS_vfork, SYS_getpid, SYS_getppid, SYS_gettid,
        SYS_getpgid, SYS_getpgrp, SYS_setpgid, SYS_getsid, SYS_setsid, SYS_set_tid_address,
        SYS_set_robust_list, SYS_get_robust_list, SYS_arch_prctl, SYS_prctl, SYS_personality,
        SYS_getrlimit, SYS_setrlimit, SYS_prlimit64, SYS_uname, SYS_sethostname, SYS_clock_getres,
        SYS_getpriority, SYS_setpriority, SYS_ioprio_get, SYS_ioprio_set, SYS_sched_getparam,
        SYS_sched_setparam, SYS_sched_getscheduler, SYS_sched_setscheduler, SYS_sched_getattr,
        SYS_sched_setattr, SYS_sched_get_priority_min, SYS_sched_get_priority_max,
        SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_rt_sigpending, SYS_sigaltstack,
        // Users.
        SYS_getuid, SYS_geteuid, SYS_getgid, SYS_getegid, SYS_getresuid, SYS_getresgid,
        SYS_getgroups, SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid, SYS_setresuid,
        SYS_setresgid, SYS_setfsuid, SYS_setfsgid, SYS_setgroups, SYS_capget, SYS_capset,
    ],
    allowed_unless: &[
        (SYS_open, 1, BPF_JSET, CHANGING),
        (SYS_openat, 2, BPF_JSET, CHANGING),
        (SYS_msync, 2, BPF_JSET, MS_SYNC),
        (SYS_rt_sigaction, 0, BPF_JEQ, SIGSEGV),
    ],
    // Runtimes ask these of most files that they open.
    allowed_commands: &[
        (SYS_fcntl, &[F_GETFD as c_long, F_SETFD as c_long, F_GETFL as c_long]),
        (SYS_ioctl, &[TCGETS as c_long, FIOCLEX as c_long, FIONCLEX as c_long]),
    ],
    // Many kernels and containers lack these, and a program does the same without them. Other
    // optional calls stop, so that the result can name them.
    missing: &[SYS_rseq, SYS_openat2, SYS_perf_event_open, SYS_userfaultfd],
};

/// A call that is not simulated, or that has blocked in the kernel, for a message.
pub fn describe(number: c_long) -> String {
    macro_rules! named {
        ($($name:ident)*) => { [$(($name, stringify!($name))),*] };
    }
    let names = named! {
        SYS_open SYS_openat SYS_io_setup SYS_ptrace SYS_seccomp SYS_bpf SYS_mq_open
        SYS_futex_waitv SYS_pidfd_getfd SYS_process_vm_readv SYS_process_vm_writev
        SYS_settimeofday SYS_clock_settime SYS_fanotify_init SYS_keyctl SYS_add_key
        SYS_request_key SYS_syslog SYS_reboot SYS_kcmp SYS_name_to_handle_at
        SYS_landlock_create_ruleset SYS_move_pages SYS_vmsplice SYS_tee SYS_ioctl
        SYS_io_uring_setup SYS_io_submit SYS_migrate_pages SYS_process_madvise SYS_memfd_secret
        SYS_open_tree SYS_fsopen SYS_mount_setattr SYS_quotactl
    };
    match names.iter().find(|(known, _)| *known == number) {
        Some((_, name)) => format!("the system call `{}`", name.trim_start_matches("SYS_")),
        None => format!("the system call {number}"),
    }
}
