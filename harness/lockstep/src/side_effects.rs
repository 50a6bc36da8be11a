//! The changes that outlive a process and are no [points](crate::points): those of a file's
//! attributes, of System V objects, and of a mapped file.

use crate::procfs;
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;

/// Of `mmap`, only shared mappings stop.
#[rustfmt::skip]
pub const WITH_SIDE_EFFECTS: &[c_long] = &[
    SYS_chmod, SYS_fchmod, SYS_fchmodat, SYS_fchmodat2, SYS_chown, SYS_fchown, SYS_lchown,
    SYS_fchownat, SYS_mknod, SYS_mknodat, SYS_utime, SYS_utimes, SYS_futimesat, SYS_utimensat,
    SYS_setxattr, SYS_lsetxattr, SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr,
    SYS_shmget, SYS_shmat, SYS_shmctl, SYS_semget, SYS_semctl, SYS_semop, SYS_semtimedop,
    SYS_msgget, SYS_msgctl, SYS_msgsnd, SYS_msgrcv, SYS_mmap,
];

impl World {
    /// Whether a process of a host can change lasting data without any system call.
    pub fn has_lasting_mapping(&self, host: usize) -> bool {
        let own = self.processes.values().filter(|process| process.host == Some(host));
        own.filter_map(|process| process.threads.first()).any(|thread| {
            let maps = procfs::read(*thread, "maps");
            maps.is_empty() || maps.lines().any(is_lasting)
        })
    }
}

/// Takes a line such as `7f00a000-7f00c000 rw-s 00000000 fe:00 12 /data/flags`.
fn is_lasting(line: &str) -> bool {
    let rights = line.split(' ').nth(1).unwrap_or_default();
    let has_name = !line.ends_with("(deleted)") || line.contains("/SYSV");
    rights.contains('w') && rights.contains('s') && has_name
}
