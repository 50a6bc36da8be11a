//! Which calls change the state of the kernel, and what each of them reads to do so.

use super::format::Inputs;
use crate::call::{Call, Result};
use crate::calls::copy_fd;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::arch::layouts::page_bytes;
use rustix::fs::{SeekFrom, seek, tell};
use std::mem::offset_of;

/// The most bytes that are recorded of one argument.
const ARGUMENT_BYTES_MAX: usize = 256 << 20;

pub enum Effect {
    /// The call changes only the memory of its caller, its blocked signals or the position of a file.
    None,
    /// Making the call again with these inputs has the same effect.
    Repeatable(Inputs),
    Unknown,
}

/// What a call reads. The numbers are those of its arguments, from 0.
#[derive(Clone, Copy)]
enum Reads {
    /// A text that ends with a 0.
    Text(usize),
    /// A list of such texts, which ends with a null pointer.
    Texts(usize),
    /// So many bytes.
    Struct(usize, usize),
    /// As many bytes as the second argument says.
    Buffer(usize, usize),
    /// As many `iovec` as the next argument says, with their bytes.
    Vectors(usize),
    /// A `msghdr`, with all that it points to.
    Message(usize),
    /// The position of this descriptor.
    Position(usize),
}

pub fn effect_of(call: &Call) -> Effect {
    let Some(reads) = reads_of(call) else {
        return if only_asks(call) { Effect::None } else { Effect::Unknown };
    };
    let mut collector = Collector { call, inputs: Inputs::default(), is_too_large: false };
    reads.into_iter().for_each(|read| collector.add(read));
    if collector.is_too_large { Effect::Unknown } else { Effect::Repeatable(collector.inputs) }
}

/// Whether a call has failed, and so has changed nothing. A few may have done a part of their work.
pub fn has_failed_without_effect(call: &Call, result: i64) -> bool {
    const ERRORS: std::ops::Range<i64> = -4095..0;
    let may_stop_midway = matches!(
        call.number,
        SYS_close | SYS_mmap | SYS_munmap | SYS_mprotect | SYS_mremap | SYS_madvise | SYS_mlock
    );
    ERRORS.contains(&result) && !may_stop_midway
}

/// A descriptor with its position, if it has one.
pub fn position(call: &Call, fd: i32) -> Option<(i32, u64)> {
    Some((fd, tell(copy_fd(call, fd).ok()?).ok()?))
}

pub fn set_positions(call: &Call, positions: &[(i32, u64)]) -> Result<()> {
    for (fd, position) in positions {
        seek(copy_fd(call, *fd)?, SeekFrom::Start(*position))?;
    }
    Ok(())
}

#[rustfmt::skip]
fn only_asks(call: &Call) -> bool {
    match call.number {
        SYS_fcntl => matches!(call.int(1), F_GETFD | F_GETFL | F_GETPIPE_SZ | F_GET_SEALS | F_GETOWN),
        SYS_ioctl => matches!(
            c_ulong::from(call.uint(1)),
            TCGETS | TIOCGWINSZ | TIOCGPGRP | SIOCGIFCONF | SIOCGIFFLAGS | SIOCGIFADDR | SIOCGIFBRDADDR
                | SIOCGIFNETMASK | SIOCGIFDSTADDR | SIOCGIFMTU | SIOCGIFHWADDR | SIOCGIFINDEX
                | SIOCGIFNAME | SIOCGIFTXQLEN
        ),
        SYS_prctl => matches!(
            call.int(0),
            PR_GET_NAME | PR_GET_DUMPABLE | PR_GET_PDEATHSIG | PR_GET_KEEPCAPS | PR_GET_SECCOMP
                | PR_CAPBSET_READ | PR_GET_SECUREBITS | PR_GET_NO_NEW_PRIVS | PR_GET_THP_DISABLE
                | PR_GET_TIMERSLACK | PR_GET_CHILD_SUBREAPER
        ),
        SYS_shmctl => call.int(1) == IPC_STAT,
        number => matches!(
            number,
            SYS_read | SYS_readv | SYS_pread64 | SYS_preadv | SYS_preadv2 | SYS_lseek | SYS_getdents
                | SYS_getdents64 | SYS_access | SYS_faccessat2 | SYS_getcwd | SYS_readlink
                | SYS_readlinkat | SYS_fadvise64 | SYS_readahead | SYS_sync_file_range | SYS_getxattr
                | SYS_lgetxattr | SYS_fgetxattr | SYS_listxattr | SYS_llistxattr | SYS_flistxattr
                | SYS_mincore | SYS_get_mempolicy | SYS_getpid | SYS_getppid | SYS_gettid | SYS_getpgid
                | SYS_getpgrp | SYS_getsid | SYS_get_robust_list | SYS_getrlimit | SYS_uname
                | SYS_clock_getres | SYS_getpriority | SYS_ioprio_get | SYS_sched_getparam
                | SYS_sched_getscheduler | SYS_sched_getattr | SYS_sched_get_priority_min
                | SYS_sched_get_priority_max | SYS_rt_sigprocmask | SYS_rt_sigreturn | SYS_rt_sigpending
                | SYS_getuid | SYS_geteuid | SYS_getgid | SYS_getegid | SYS_getresuid | SYS_getresgid
                | SYS_getgroups | SYS_capget
        ) || call.number == SYS_rt_sigaction && call.pointer(1) == 0,
    }
}

/// `None` for a call that need not or cannot be repeated.
#[rustfmt::skip]
fn reads_of(call: &Call) -> Option<Vec<Reads>> {
    use Reads::{Buffer, Message, Position, Struct, Text, Texts, Vectors};
    const WATCHES_READS: u32 = IN_ACCESS | IN_OPEN | IN_CLOSE_NOWRITE;
    const SEMAPHORE_OPERATION_BYTES: usize = 6;
    // The commands of `semctl` that take no pointer or only write: from `GETPID` to `SETVAL`.
    const PLAIN_SEMAPHORE_COMMANDS: std::ops::RangeInclusive<c_int> = 11..=16;

    Some(match call.number {
        // Memory.
        SYS_brk | SYS_mmap | SYS_munmap | SYS_mprotect | SYS_mremap | SYS_madvise | SYS_mlock
        | SYS_mlock2 | SYS_munlock | SYS_mlockall | SYS_munlockall | SYS_membarrier | SYS_pkey_alloc
        | SYS_pkey_free | SYS_pkey_mprotect | SYS_shmget | SYS_shmat | SYS_shmdt | SYS_semget
        | SYS_msgget => vec![],
        SYS_shmctl if call.int(1) == IPC_RMID => vec![],
        SYS_semctl if call.int(2) == IPC_RMID || PLAIN_SEMAPHORE_COMMANDS.contains(&call.int(2)) => vec![],
        SYS_semop | SYS_semtimedop => vec![Struct(1, call.size(2) * SEMAPHORE_OPERATION_BYTES), Struct(3, 16)],
        SYS_futex => vec![Struct(0, 4)],

        // Files, by name.
        SYS_open | SYS_creat | SYS_stat | SYS_lstat | SYS_statfs | SYS_chdir | SYS_chmod | SYS_chown
        | SYS_lchown | SYS_mkdir | SYS_rmdir | SYS_unlink | SYS_truncate | SYS_mknod
        | SYS_memfd_create => vec![Text(0)],
        SYS_openat | SYS_newfstatat | SYS_statx | SYS_faccessat | SYS_fchmodat | SYS_fchmodat2
        | SYS_fchownat | SYS_mkdirat | SYS_unlinkat | SYS_mknodat => vec![Text(1)],
        SYS_rename | SYS_link | SYS_symlink => vec![Text(0), Text(1)],
        SYS_renameat | SYS_renameat2 | SYS_linkat => vec![Text(1), Text(3)],
        SYS_symlinkat => vec![Text(0), Text(2)],
        SYS_utime => vec![Text(0), Struct(1, 16)],
        SYS_utimes => vec![Text(0), Struct(1, 32)],
        SYS_futimesat | SYS_utimensat => vec![Text(1), Struct(2, 32)],
        SYS_inotify_add_watch if call.uint(2) & WATCHES_READS == 0 => vec![Text(1)],

        // Descriptors.
        SYS_close | SYS_close_range | SYS_dup | SYS_dup2 | SYS_dup3 | SYS_pipe | SYS_pipe2
        | SYS_eventfd | SYS_eventfd2 | SYS_epoll_create | SYS_epoll_create1 | SYS_timerfd_create
        | SYS_pidfd_open | SYS_inotify_init | SYS_inotify_init1 | SYS_inotify_rm_watch | SYS_fstat
        | SYS_fstatfs | SYS_fchdir | SYS_fchmod | SYS_fchown | SYS_ftruncate | SYS_fallocate
        | SYS_flock | SYS_fsync | SYS_fdatasync => vec![],
        SYS_write => vec![Buffer(1, 2), Position(0)],
        SYS_writev | SYS_pwritev2 => vec![Vectors(1), Position(0)],
        SYS_pwrite64 => vec![Buffer(1, 2)],
        SYS_pwritev => vec![Vectors(1)],
        SYS_sendfile => vec![Position(0), Position(1), Struct(2, 8)],
        SYS_splice | SYS_copy_file_range => vec![Position(0), Struct(1, 8), Position(2), Struct(3, 8)],
        SYS_signalfd | SYS_signalfd4 => vec![Struct(1, 8)],
        SYS_fcntl => match call.int(1) {
            F_DUPFD | F_DUPFD_CLOEXEC | F_SETFD | F_SETFL | F_SETOWN | F_SETPIPE_SZ | F_ADD_SEALS => vec![],
            F_GETLK | F_SETLK | F_OFD_GETLK | F_OFD_SETLK => vec![Struct(2, size_of::<flock>()), Position(0)],
            _ => return None,
        },
        SYS_ioctl => match c_ulong::from(call.uint(1)) {
            FIOCLEX | FIONCLEX | FIONREAD => vec![],
            FIONBIO | FIOASYNC => vec![Struct(2, 4)],
            _ => return None,
        },

        // Sockets of the kernel.
        SYS_socket | SYS_socketpair | SYS_listen | SYS_shutdown => vec![],
        SYS_bind | SYS_connect => vec![Buffer(1, 2)],
        SYS_accept | SYS_accept4 | SYS_getsockname | SYS_getpeername => vec![Struct(2, 4)],
        SYS_setsockopt => vec![Buffer(3, 4)],
        SYS_getsockopt => vec![Struct(4, 4)],
        SYS_sendto => vec![Buffer(1, 2), Buffer(4, 5)],
        SYS_recvfrom => vec![Struct(5, 4)],
        SYS_sendmsg | SYS_recvmsg => vec![Message(1)],

        // Processes.
        SYS_clone | SYS_fork | SYS_vfork | SYS_exit | SYS_exit_group | SYS_wait4 | SYS_waitid
        | SYS_setpgid | SYS_setsid | SYS_set_tid_address | SYS_set_robust_list | SYS_arch_prctl
        | SYS_personality | SYS_umask | SYS_setpriority | SYS_ioprio_set | SYS_setuid | SYS_setgid
        | SYS_setreuid | SYS_setregid | SYS_setresuid | SYS_setresgid | SYS_setfsuid
        | SYS_setfsgid => vec![],
        SYS_setgroups => vec![Struct(1, call.size(0) * size_of::<gid_t>())],
        SYS_capset => vec![Struct(0, 8), Struct(1, 24)],
        SYS_clone3 => vec![Buffer(0, 1)],
        SYS_execve => vec![Text(0), Texts(1), Texts(2)],
        SYS_execveat => vec![Text(1), Texts(2), Texts(3)],
        SYS_setrlimit => vec![Struct(1, 16)],
        SYS_prlimit64 => vec![Struct(2, 16)],
        SYS_sched_setparam => vec![Struct(1, 4)],
        SYS_sched_setscheduler => vec![Struct(2, 4)],
        SYS_prctl => match call.int(0) {
            PR_SET_NAME => vec![Struct(1, 16)],
            PR_SET_VMA => vec![Text(4)],
            PR_SET_PDEATHSIG | PR_SET_DUMPABLE | PR_SET_KEEPCAPS | PR_SET_NO_NEW_PRIVS
            | PR_SET_THP_DISABLE | PR_SET_TIMERSLACK | PR_SET_CHILD_SUBREAPER | PR_CAPBSET_DROP
            | PR_CAP_AMBIENT | PR_SET_SECUREBITS => vec![],
            _ => return None,
        },

        // Signals.
        SYS_kill | SYS_tkill | SYS_tgkill => vec![],
        SYS_pidfd_send_signal => vec![Struct(2, size_of::<siginfo_t>())],
        SYS_rt_sigaction if call.pointer(1) != 0 => vec![Struct(1, 32)],
        SYS_sigaltstack => vec![Struct(0, size_of::<stack_t>())],
        SYS_rt_sigsuspend => vec![Struct(0, 8)],
        SYS_rt_sigtimedwait => vec![Struct(0, 8), Struct(2, 16)],
        _ => return None,
    })
}

struct Collector<'a> {
    call: &'a Call,
    inputs: Inputs,
    is_too_large: bool,
}

impl Collector<'_> {
    fn add(&mut self, read: Reads) {
        let call = self.call;
        match read {
            Reads::Text(index) => self.add_text(call.pointer(index)),
            Reads::Texts(index) => self.add_texts(call.pointer(index)),
            Reads::Struct(index, length) => _ = self.add_bytes(call.pointer(index), length),
            Reads::Buffer(index, length) => {
                self.add_bytes(call.pointer(index), call.uint(length) as usize);
            }
            Reads::Vectors(index) => self.add_vectors(call.pointer(index), call.size(index + 1)),
            Reads::Message(index) => self.add_message(call.pointer(index)),
            Reads::Position(index) => self.inputs.positions.extend(position(call, call.int(index))),
        }
    }

    /// Adds the bytes up to the first page that cannot be read, and returns them.
    fn add_bytes(&mut self, address: u64, length: usize) -> &[u8] {
        self.is_too_large |= length > ARGUMENT_BYTES_MAX;
        if address == 0 || self.is_too_large {
            return &[];
        }
        let mut bytes = vec![0; length];
        if self.call.thread.read_directly(address, &mut bytes).is_err() {
            bytes = self.read_pages(address, |bytes| bytes.len() >= length);
            bytes.truncate(length);
        }
        self.inputs.memory.push((address, bytes));
        self.inputs.memory.last().map_or(&[], |(_, bytes)| bytes)
    }

    fn read_pages(&self, address: u64, is_enough: impl Fn(&[u8]) -> bool) -> Vec<u8> {
        let mut bytes = Vec::new();
        while !is_enough(&bytes) {
            let at = address + bytes.len() as u64;
            let mut rest_of_page = vec![0; (page_bytes() - at % page_bytes()) as usize];
            if self.call.thread.read_directly(at, &mut rest_of_page).is_err() {
                break;
            }
            bytes.extend(rest_of_page);
        }
        bytes
    }

    fn add_text(&mut self, address: u64) {
        let mut bytes = self.read_pages(address, |bytes| bytes.contains(&0));
        bytes.truncate(bytes.iter().position(|byte| *byte == 0).map_or(bytes.len(), |end| end + 1));
        self.inputs.memory.push((address, bytes));
    }

    fn add_texts(&mut self, mut address: u64) {
        while let text @ 1.. = word(self.add_bytes(address, size_of::<u64>()), 0) {
            self.add_text(text);
            address += size_of::<u64>() as u64;
        }
    }

    fn add_vectors(&mut self, address: u64, count: usize) {
        let vectors = self.add_bytes(address, count.saturating_mul(size_of::<iovec>())).to_vec();
        // `recvmsg` only writes to its buffers.
        if self.call.number == SYS_recvmsg {
            return;
        }
        for vector in vectors.as_chunks::<{ size_of::<iovec>() }>().0 {
            self.add_bytes(word(vector, 0), word(vector, offset_of!(iovec, iov_len)) as usize);
        }
    }

    fn add_message(&mut self, address: u64) {
        let header = self.add_bytes(address, size_of::<msghdr>()).to_vec();
        let field = |offset| word(&header, offset);
        let name_length = field(offset_of!(msghdr, msg_namelen)) as u32;
        self.add_bytes(field(offset_of!(msghdr, msg_name)), name_length as usize);
        let control_length = field(offset_of!(msghdr, msg_controllen));
        self.add_bytes(field(offset_of!(msghdr, msg_control)), control_length as usize);
        let count = field(offset_of!(msghdr, msg_iovlen));
        self.add_vectors(field(offset_of!(msghdr, msg_iov)), count as usize);
    }
}

/// The 64 bits at an offset, or 0 if the bytes end before them.
fn word(bytes: &[u8], offset: usize) -> u64 {
    bytes.get(offset..).and_then(|rest| rest.first_chunk()).map_or(0, |it| u64::from_ne_bytes(*it))
}
