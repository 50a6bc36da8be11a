//! Real files that were open for writing before the hosts started, such as a logger's.
//!
//! Nodes and threads outside the run may `write` to them. No fault reaches such a file, so the run
//! fails if it is also used as data is: read, mapped, measured or synced, earlier or later.
//!
//! `malloc` reads files, and real threads call in at any time, so the checks take no lock and do
//! not allocate.

use super::layout::slice;
use crate::files::Caller;
use crate::system::gate::{self, FIRST_SOCKET, real};
use libc::*;
use std::ffi::CStr;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// Logs are looked for among so many descriptors.
const SEARCHED: usize = 256;

static LOGS: OnceLock<Box<Log>> = OnceLock::new();

#[derive(Default)]
struct Log {
    /// The device and the inode.
    id: (u64, u64),
    is_written: AtomicBool,
    is_data: AtomicBool,
    next: OnceLock<Box<Log>>,
}

impl Log {
    fn is_misused(&self) -> bool {
        self.is_written.load(Relaxed) && self.is_data.load(Relaxed)
    }

    /// Sets one of its flags.
    fn note(&self, flag: &AtomicBool) {
        flag.store(true, Relaxed);
        if self.is_misused() && gate::is_in_run() {
            IS_REFUSED.store(true, Relaxed);
            gate::refuse(
                "a descriptor of the real machine to keep data",
                "A file that was opened before the run can only be a log, which is never read or \
                 synced, because no fault reaches it. Open a data file inside the host",
            );
        }
    }
}

static IS_REFUSED: AtomicBool = AtomicBool::new(false);

fn all() -> impl Iterator<Item = &'static Log> {
    std::iter::successors(LOGS.get(), |log| log.next.get()).map(|log| &**log)
}

pub fn any() -> bool {
    LOGS.get().is_some()
}

/// Whether a log has held data, and no thread of the run was there to be refused.
pub fn has_escaped() -> bool {
    all().any(Log::is_misused) && !IS_REFUSED.load(Relaxed)
}

/// Looks for the logs, with one call if there are none.
pub fn find_all() {
    let mut fds: [_; SEARCHED] =
        std::array::from_fn(|fd| pollfd { fd: fd as c_int, events: 0, revents: 0 });
    let mut now = timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the entries and the timeout outlive the call.
    unsafe { real(SYS_ppoll, [fds.as_mut_ptr() as _, SEARCHED, &raw mut now as _, 0, 0, 0]) };
    let open = fds[3..].iter().filter(|entry| entry.revents != POLLNVAL).map(|entry| entry.fd);
    open.filter(|fd| access(*fd) != O_RDONLY).for_each(add);
}

fn add(fd: c_int) {
    let Some(id) = id(fd, c"") else { return };
    let mut place = &LOGS;
    loop {
        match place.get_or_init(|| Box::new(Log { id, ..Log::default() })) {
            log if log.id == id => return,
            log => place = &log.next,
        }
    }
}

fn access(fd: c_int) -> c_int {
    // SAFETY: the call takes no pointer.
    unsafe { real(SYS_fcntl, [fd as usize, F_GETFL as usize, 0, 0, 0, 0]) as c_int & O_ACCMODE }
}

/// The identity of a regular file. Without a path, it is the descriptor's own.
fn id(fd: c_int, path: &CStr) -> Option<(u64, u64)> {
    // SAFETY: all zeros is a valid `stat`, and the kernel writes no more than one.
    unsafe {
        let mut file: stat = std::mem::zeroed();
        let args = [fd as _, path.as_ptr() as _, &raw mut file as _, AT_EMPTY_PATH as _, 0, 0];
        let is_file = real(SYS_newfstatat, args) == 0 && file.st_mode & S_IFMT == S_IFREG;
        is_file.then_some((file.st_dev, file.st_ino))
    }
}

fn find(fd: c_int, path: &CStr) -> Option<&'static Log> {
    let id = (fd < FIRST_SOCKET && any()).then(|| id(fd, path))??;
    all().find(|log| log.id == id)
}

/// Notes that a file is used as data, if it is a log.
fn note_use(fd: c_int, path: &CStr) {
    find(fd, path).inspect(|log| log.note(&log.is_data));
}

/// A bit for this file, if it is a log. Logs beyond the 64th share bits.
pub fn mask(fd: c_int, path: &CStr) -> u64 {
    let nth = find(fd, path).and_then(|found| all().position(|log| log.id == found.id));
    nth.map_or(0, |nth| 1 << (nth % 64))
}

/// Notes that the logs of a [`mask`] are used as data.
pub fn note_uses(mask: u64) {
    let used = all().enumerate().filter(|(nth, _)| mask & 1 << (nth % 64) != 0);
    used.for_each(|(_, log)| log.note(&log.is_data));
}

/// Also sees the simulated disk copy a real file, for which the simulation is suspended.
pub unsafe extern "C" fn read(fd: usize, into: usize, length: usize) -> isize {
    if !gate::is_simulated() {
        note_use(fd as c_int, c"");
    }
    // SAFETY: the caller keeps the promises of `read`.
    unsafe { gate::thin::<SYS_read, 3>(fd, into, length, 0, 0, 0) }
}

/// Notes what a call does with a log, and makes it if it only writes one. `caller` is `None`
/// outside the run.
///
/// # Safety
/// The arguments must be valid for this system call.
pub unsafe fn syscall(caller: Option<Caller>, number: c_long, args: [usize; 6]) -> Option<isize> {
    LOGS.get()?;
    let [_, b, c, d, e, _] = args;
    let fd = args[0] as c_int;
    let is_node = caller == Some(Caller::Node);
    let is_outside = caller.is_none();
    // SAFETY: the caller's promise.
    unsafe {
        match number {
            SYS_write | SYS_writev if is_node || is_outside => {
                let log = find(fd, c"")?;
                // A store that has loaded its file before the run may never read it again.
                if number == SYS_write && slice::<u8>(b, c).contains(&0) && access(fd) == O_RDWR {
                    log.note(&log.is_data);
                }
                log.note(&log.is_written);
                return Some(if log.is_misused() { gate::fail(EPERM) } else { real(number, args) });
            }
            // A background writer rolls over to its next file.
            SYS_openat
                if is_outside
                    && c as c_int & (O_ACCMODE | O_APPEND | O_TRUNC) == O_WRONLY | O_APPEND =>
            {
                let opened = real(number, args);
                add(opened as c_int);
                return Some(opened);
            }
            SYS_read | SYS_pread64 | SYS_readv | SYS_preadv | SYS_preadv2 | SYS_splice
            | SYS_copy_file_range => note_use(fd, c""),
            crate::system::filter::SENDFILE => note_use(b as c_int, c""),
            SYS_mmap if d as c_int & MAP_ANONYMOUS == 0 => note_use(e as c_int, c""),
            SYS_fsync | SYS_fdatasync | SYS_lseek if is_node || is_outside => note_use(fd, c""),
            SYS_statx if is_node && b != 0 => note_use(fd, CStr::from_ptr(b as _)),
            _ => {}
        }
    }
    None
}
