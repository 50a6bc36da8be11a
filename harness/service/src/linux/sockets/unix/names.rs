//! The names of Unix sockets: files on a node's disk, and abstract names.

use super::Inbox;
use crate::linux::files::socket;
use crate::linux::sockets::{error, lock, unsupported};
use crate::process::Process;
use aftermath_interpose::sockets::REAL_SERVERS;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io::Result;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::sync::{Arc, Mutex, Weak};

/// The bound sockets of each process. A host has one process, and the next finds none of these.
static BOUND: Mutex<BTreeMap<(u64, Key), Weak<Inbox>>> = Mutex::new(BTreeMap::new());

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Inode(u64),
    /// Each type of socket has its own abstract names.
    Abstract(i32, Vec<u8>),
}

fn bound(process: &Process, key: Key) -> Option<Arc<Inbox>> {
    lock(&BOUND).get(&(process.id(), key))?.upgrade()
}

/// Only nodes have a simulated disk.
fn path<'a>(process: &Process, name: &'a [u8]) -> Result<&'a Path> {
    let path = Path::new(OsStr::from_bytes(name));
    if process.is_node() {
        return Ok(path);
    }
    unsupported(
        &format!("the Unix socket `{}`", path.display()),
        "A source, sink or client is a machine of its own, without socket files. Use TCP",
    )
}

/// Gives a socket this name, or a free abstract one if it is empty. Returns the name.
pub(super) fn bind(process: &Process, name: Vec<u8>, inbox: &Arc<Inbox>) -> Result<Vec<u8>> {
    let is_free =
        |name: &Vec<u8>| bound(process, Key::Abstract(inbox.kind, name.clone())).is_none();
    let key = match name.first() {
        None => {
            let free = (0..1 << 20).map(|nth| format!("\0{nth:05x}").into_bytes()).find(is_free);
            return free.map_or_else(|| error(libc::ENOSPC), |name| bind(process, name, inbox));
        }
        Some(0) if is_free(&name) => Key::Abstract(inbox.kind, name.clone()),
        Some(0) => return error(libc::EADDRINUSE),
        Some(_) => Key::Inode(socket::create(path(process, &name)?)?),
    };
    lock(&BOUND).insert((process.id(), key), Arc::downgrade(inbox));
    Ok(name)
}

/// The socket of this type that has the name.
pub(super) fn find(process: &Process, name: &[u8], kind: i32) -> Result<Arc<Inbox>> {
    let text = String::from_utf8_lossy(name);
    let key = match name.first() {
        None => return error(libc::EINVAL),
        Some(0) => Key::Abstract(kind, name.to_vec()),
        // glibc asks the name service cache for users and groups, and does without it.
        Some(_) if text.contains("/nscd/") => return error(libc::ENOENT),
        Some(_) => match socket::find(path(process, name)?)? {
            Some(inode) => Key::Inode(inode),
            None => {
                let what = format!("the Unix socket `{text}` of the real machine");
                return unsupported(&what, REAL_SERVERS);
            }
        },
    };
    match bound(process, key) {
        Some(inbox) if inbox.kind == kind => Ok(inbox),
        Some(_) => error(libc::EPROTOTYPE),
        None => error(libc::ECONNREFUSED),
    }
}
