//! The crate `libc`, with a name for every system call that x86_64 has.
//!
//! Newer processors lack the calls that later ones have replaced, such as `open` and `poll`. Here
//! those have numbers that no program can use, so a `match` or a list of calls is the same everywhere.
//! Import this module in place of `libc`: in a pattern, an unknown name would match every call.

#![allow(non_upper_case_globals)]

pub use libc::*;

/// libc has no name for this call of Linux AIO.
pub const SYS_io_pgetevents: c_long = if cfg!(target_arch = "x86_64") { 333 } else { 292 };

/// Numbers the calls from -2 downwards. -1 stands for no call.
#[cfg(not(target_arch = "x86_64"))]
macro_rules! absent {
    ($($name:ident)*) => {
        #[allow(non_camel_case_types)]
        enum Absent { $($name),* }
        $(pub const $name: c_long = -2 - Absent::$name as c_long;)*
    };
}

#[cfg(not(target_arch = "x86_64"))]
absent! {
    SYS__sysctl SYS_access SYS_alarm SYS_arch_prctl SYS_chmod SYS_chown SYS_creat SYS_dup2
    SYS_epoll_create SYS_epoll_wait SYS_eventfd SYS_fork SYS_futimesat SYS_getdents SYS_getpgrp
    SYS_inotify_init SYS_lchown SYS_link SYS_lstat SYS_mkdir SYS_mknod SYS_modify_ldt SYS_open
    SYS_pause SYS_pipe SYS_poll SYS_readlink SYS_rename SYS_rmdir SYS_select SYS_signalfd SYS_stat
    SYS_symlink SYS_sysfs SYS_time SYS_unlink SYS_uselib SYS_utime SYS_utimes SYS_vfork
}

/// aarch64 has these calls, and libc does not name them in all its versions.
#[cfg(target_arch = "aarch64")]
macro_rules! unnamed {
    ($($name:ident = $number:literal,)*) => { $(pub const $name: c_long = $number;)* };
}

#[cfg(target_arch = "aarch64")]
unnamed! {
    SYS_renameat = 38,
    SYS_sendfile = 71,
    SYS_sync_file_range = 84,
    SYS_getrlimit = 163,
    SYS_setrlimit = 164,
    SYS_fadvise64 = 223,
    SYS_fchmodat2 = 452,
}
