//! Asks a run to record the start of its programs, or to replay one.
//!
//! The recording is a file without a name, in the memory of aftermath. The folder of a run has only a
//! link to its descriptor, which no other user can follow. The sandbox opens that before it enters
//! its namespaces, and the simulator inherits the file.

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::start::StartScope;
use rustix::fs::{MemfdFlags, Mode, fchmod, memfd_create};
use rustix::io::{FdFlags, fcntl_setfd};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::Path;

/// How /proc names the file.
const NAME: &str = "aftermath-start";

const REQUEST: &str = "start.json";
const LINK: &str = "start.recording";

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct StartRequest {
    pub is_replay: bool,
    pub scope: StartScope,
}

/// What the simulator finds of a request.
pub struct RequestedStart {
    pub file: File,
    pub is_replay: bool,
    pub nodes: Vec<String>,
    /// A real date before which no file of the run existed, ns.
    pub files_since_ns: i64,
}

pub fn new_file() -> io::Result<File> {
    let file = memfd_create(NAME, MemfdFlags::CLOEXEC)?;
    fchmod(&file, Mode::RUSR | Mode::WUSR)?;
    Ok(file.into())
}

/// Writes a request into the folder of a run, which must still be empty.
pub fn request(folder: &Path, request: StartRequest, file: &File) -> io::Result<()> {
    fs::write(folder.join(REQUEST), serde_json::to_vec(&request)?)?;
    symlink(format!("/proc/{}/fd/{}", std::process::id(), file.as_raw_fd()), folder.join(LINK))
}

/// For the sandbox: opens the recording, if there is one, so that its next child inherits it.
pub fn open_for_child() -> Option<File> {
    let file = File::options().read(true).write(true).open(LINK).ok()?;
    fcntl_setfd(&file, FdFlags::empty()).ok()?;
    Some(file)
}

/// For the simulator: the request of its run, if it has one and has inherited the file.
pub fn requested(spec: &ClusterSpec) -> Option<RequestedStart> {
    let StartRequest { is_replay, scope } =
        serde_json::from_slice(&fs::read(REQUEST).ok()?).ok()?;
    let is_recording = |path: &Path| {
        let target = fs::read_link(path).unwrap_or_default();
        target.to_string_lossy().starts_with(&format!("/memfd:{NAME} "))
    };
    let mut descriptors = fs::read_dir("/proc/self/fd").ok()?.flatten().map(|it| it.path());
    let inherited = descriptors.find(|path| is_recording(path))?;
    let file = File::options().read(true).write(!is_replay).open(inherited).ok()?;
    let nodes =
        spec.nodes().filter(|(_, role)| scope == StartScope::AllNodes || role.server.is_none());
    let written = fs::metadata(REQUEST).ok()?;
    Some(RequestedStart {
        file,
        is_replay,
        nodes: nodes.map(|(node, _)| node).collect(),
        files_since_ns: written.mtime() * 1_000_000_000,
    })
}
