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
            let maps = procfs::read(*thread, "smaps");
            maps.is_empty() || has_lasting(&maps)
        })
    }
}

/// Each mapping begins with a line such as `7f00a000-7f00c000 r--s 00000000 fe:00 12 /data/flags`, and
/// ends with its flags. `sh` means that writes reach the file. They may be forbidden just now, but
/// `mprotect` can allow them unseen.
fn has_lasting(smaps: &str) -> bool {
    let mut has_name = false;
    for line in smaps.lines() {
        let mut words = line.split(' ');
        match words.next() {
            Some("VmFlags:") if has_name && words.any(|flag| flag == "sh") => return true,
            Some(range) if !range.ends_with(':') => {
                has_name = !line.ends_with("(deleted)") || line.contains("/SYSV");
            }
            _ => {}
        }
    }
    false
}
