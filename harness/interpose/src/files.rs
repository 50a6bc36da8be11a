//! The safe interface behind the file system calls of a simulated run.
//!
//! This crate decodes the raw arguments and calls [`Files`]. Errors carry an errno
//! (`from_raw_os_error` of [`io::Error`]).

#[cfg(target_os = "linux")]
#[doc(hidden)]
pub mod probe;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::{self, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub use crate::system::install_files as install;

/// A file descriptor.
pub type Descriptor = i32;

/// The lowest descriptor that [`Files`] may hand out. The kernel knows none this high.
pub const FIRST_DESCRIPTOR: Descriptor = (1 << 24) + 1;

/// Whose code makes a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Caller {
    /// A host under test. It uses its simulated disk.
    Node,
    /// A source, sink or client. It uses the real disk.
    Client,
    /// No host. It may only read the real disk.
    Nobody,
}

/// A path, relative to a simulated directory or else to the working directory.
#[derive(Clone, Copy, Debug)]
pub struct At<'a> {
    pub dir: Option<Descriptor>,
    pub path: &'a Path,
}

/// The file that a call is about.
#[derive(Clone, Copy, Debug)]
pub enum Target<'a> {
    Descriptor(Descriptor),
    Path(At<'a>),
    /// A path whose last symbolic link is not followed.
    Link(At<'a>),
}

/// The flags of `open`. Neither `read` nor `write` means `O_PATH`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Open {
    pub read: bool,
    pub write: bool,
    pub append: bool,
    pub truncate: bool,
    pub create: bool,
    /// `O_EXCL`.
    pub exclusive: bool,
    /// `O_DIRECTORY`.
    pub directory: bool,
    /// `O_NOFOLLOW`.
    pub no_follow: bool,
    /// `O_TMPFILE`.
    pub unnamed: bool,
    /// `O_SYNC` or `O_DSYNC`.
    pub sync: bool,
    /// The permissions of a new file, before the umask.
    pub mode: u32,
}

impl Open {
    /// Whether such an open can change the disk.
    pub fn changes(&self) -> bool {
        self.write || self.create || self.truncate || self.unnamed
    }
}

/// The type of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    File,
    Directory,
    Symlink,
    Socket,
}

/// The metadata of a file. Times count from the Unix epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stat {
    pub inode: u64,
    pub kind: Kind,
    pub len: u64,
    pub links: u64,
    /// The permission bits.
    pub mode: u32,
    pub accessed: Duration,
    pub modified: Duration,
    pub changed: Duration,
    pub created: Duration,
}

/// An entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub name: OsString,
    pub inode: u64,
    pub kind: Kind,
}

/// The type of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lock {
    Shared,
    Exclusive,
}

/// A file in real memory, which is mapped in place of a simulated one. An error fails the run.
pub trait Memory: Send {
    /// Unique within the run.
    fn id(&self) -> u64;
    fn descriptor(&self) -> Descriptor;
    fn read(&self, offset: u64, into: &mut [u8]);
    fn write(&self, offset: u64, bytes: &[u8]);
    fn set_len(&self, len: u64);

    /// The first range from this offset on that is not a hole.
    fn next_data(&self, from: u64) -> Option<Range<u64>>;
}

/// The address space of the real process.
pub trait AddressSpace {
    /// Creates an empty [`Memory`].
    fn create(&self) -> io::Result<Box<dyn Memory>>;

    /// The ids of the memories that have a mapping.
    fn mapped(&self) -> io::Result<BTreeSet<u64>>;
}

/// The simulated file system of the calling thread's host. The methods are named after the system
/// calls that they simulate.
pub trait Files: Sync {
    fn caller(&self) -> Caller;

    /// The file of the real machine that a read of this target falls through to, if any.
    fn real_path(&self, target: Target) -> Option<PathBuf>;

    fn open(&self, at: At, open: Open) -> io::Result<Descriptor>;
    fn close(&self, file: Descriptor) -> io::Result<()>;
    fn duplicate(&self, file: Descriptor) -> io::Result<Descriptor>;
    fn flags(&self, file: Descriptor) -> io::Result<Open>;
    fn set_append(&self, file: Descriptor, append: bool) -> io::Result<()>;

    /// Reads at `offset`, or else at the file's position.
    fn read(&self, file: Descriptor, into: &mut [u8], offset: Option<u64>) -> io::Result<usize>;

    /// Writes at `offset`, or else at the file's position.
    fn write(&self, file: Descriptor, bytes: &[u8], offset: Option<u64>) -> io::Result<usize>;

    /// Returns the descriptor of the [`Memory`] to map. It is valid until the next call.
    fn map(
        &self,
        file: Descriptor,
        is_shared: bool,
        space: &dyn AddressSpace,
    ) -> io::Result<Descriptor>;

    /// `msync` of these bytes of the file whose [`Memory`] has this id.
    fn sync_mapped(&self, memory: u64, range: Range<u64>) -> io::Result<()>;

    fn seek(&self, file: Descriptor, to: SeekFrom) -> io::Result<u64>;
    fn set_len(&self, file: Descriptor, len: u64) -> io::Result<()>;
    fn allocate(&self, file: Descriptor, end: u64) -> io::Result<()>;

    /// Syncs one file, or the whole disk.
    fn sync(&self, file: Option<Descriptor>) -> io::Result<()>;

    /// Takes a lock, or releases it with `None`: as `F_OFD_SETLK` with a range, else as `flock`.
    fn lock(
        &self,
        file: Descriptor,
        range: Option<Range<u64>>,
        lock: Option<Lock>,
        waits: bool,
    ) -> io::Result<()>;

    /// A lock of another open file that prevents this one, as `F_OFD_GETLK`.
    fn conflicting_lock(
        &self,
        file: Descriptor,
        range: Range<u64>,
        lock: Lock,
    ) -> io::Result<Option<(Range<u64>, Lock)>>;

    /// Offers the next entries of a directory, each with the position after it, until `take`
    /// declines one.
    fn list(&self, dir: Descriptor, take: &mut dyn FnMut(&Entry, u64) -> bool) -> io::Result<()>;

    fn stat(&self, target: Target) -> io::Result<Stat>;
    fn set_mode(&self, target: Target, mode: u32) -> io::Result<()>;

    /// Sets the access time and the modification time. `None` leaves one as it is.
    fn set_times(&self, target: Target, times: [Option<Duration>; 2]) -> io::Result<()>;

    fn create_dir(&self, at: At, mode: u32) -> io::Result<()>;
    fn remove_dir(&self, at: At) -> io::Result<()>;
    fn remove_file(&self, at: At) -> io::Result<()>;
    fn rename(&self, from: At, to: At, replaces: bool) -> io::Result<()>;
    fn link(&self, from: Target, to: At) -> io::Result<()>;
    fn symlink(&self, content: &Path, at: At) -> io::Result<()>;
    fn read_link(&self, at: At) -> io::Result<PathBuf>;
}
