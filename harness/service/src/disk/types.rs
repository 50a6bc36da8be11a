//! Arguments and results of the disk's calls. The disk ignores [`Open::sync`]: an fsync takes time,
//! so the caller makes it.

use std::io::{Error, Result};
use std::path::Path;

pub(crate) use aftermath_interpose::files::{Entry, Kind, Lock, Open, Stat};

/// An open file description: a position, access rights and locks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Handle(pub(super) u64);

/// A path, as for `openat`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct At<'a> {
    /// Where a relative path starts. `None` is the root.
    pub dir: Option<Handle>,
    pub path: &'a Path,
}

impl<'a, P: AsRef<Path> + ?Sized> From<&'a P> for At<'a> {
    fn from(path: &'a P) -> At<'a> {
        At { dir: None, path: path.as_ref() }
    }
}

/// A way to name an inode.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target<'a> {
    Handle(Handle),
    /// Follows a symlink at the end of the path.
    Path(At<'a>),
    /// Does not follow a symlink at the end of the path.
    Link(At<'a>),
}

pub(super) fn fail<T>(errno: i32) -> Result<T> {
    Err(Error::from_raw_os_error(errno))
}
