//! The descriptors of simulated files.
//!
//! No number is used twice in a run, so one that outlives its process is recognised.

use crate::disk::Handle;
use crate::process::Process;
use aftermath_interpose::files::{Descriptor, Entry, FIRST_DESCRIPTOR};
use std::collections::BTreeMap;
use std::io::{Error, Result};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// An open file description, shared by a descriptor and its duplicates.
pub(super) struct OpenFile {
    pub process: Process,
    pub handle: Handle,
    /// `O_SYNC` or `O_DSYNC`.
    pub syncs: bool,
    pub listing: Mutex<Listing>,
}

/// The progress of reading a directory.
#[derive(Default)]
pub(super) struct Listing {
    /// The entries at the first read since the directory was opened or rewound.
    pub entries: Option<Vec<Entry>>,
    pub position: usize,
}

impl Drop for OpenFile {
    fn drop(&mut self) {
        self.process.disk().close(self.handle);
    }
}

struct Table {
    files: BTreeMap<Descriptor, Arc<OpenFile>>,
    next: Descriptor,
}

fn table() -> MutexGuard<'static, Table> {
    static TABLE: Mutex<Table> =
        Mutex::new(Table { files: BTreeMap::new(), next: FIRST_DESCRIPTOR });
    TABLE.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn add(file: Arc<OpenFile>) -> Descriptor {
    let mut table = table();
    let descriptor = table.next;
    table.next += 1;
    table.files.insert(descriptor, file);
    descriptor
}

/// The file of a descriptor of the current process.
pub(super) fn get(descriptor: Descriptor) -> Result<Arc<OpenFile>> {
    let file = table().files.get(&descriptor).cloned();
    match (file, Process::here()) {
        (Some(file), Some(here)) if here.id() == file.process.id() => return Ok(file),
        (Some(file), Some(here)) => here.refuse(
            &format!("a file that another process of host `{}` opened", file.process.name()),
            "A `static` or a captured variable has carried it across a restart or between hosts. \
             Open the file in the host's own code",
        ),
        _ => {}
    }
    Err(Error::from_raw_os_error(libc::EBADF))
}

pub(super) fn remove(descriptor: Descriptor) -> Result<()> {
    let file = table().files.remove(&descriptor);
    file.map(drop).ok_or(Error::from_raw_os_error(libc::EBADF))
}
