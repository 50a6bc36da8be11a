//! The files of a run, as its nodes see them. The paths are short, for Unix sockets, and the same
//! in every run.

use crate::isolation;
use aftermath_core::hash::TraceHash;
use std::hash::Hasher;
use std::path::{Path, PathBuf};

/// The folder with the files of all hosts, relative to the working directory of the sandbox.
pub const SOURCE: &str = "hosts";

/// Where each host sees [`SOURCE`].
pub const ROOT: &str = "/run/aftermath";

/// `$RUN`.
pub const SHARED: &str = "shared";
pub const BIN: &str = "bin";
/// `$AFTERMATH`.
pub const PROGRAM: &str = "bin/aftermath";
pub const FENCE_PROGRAM: &str = "bin/aftermath-fence";
pub const FENCE_SOCKET: &str = "fence.socket";
pub const HOSTS_FILE: &str = "etc-hosts";
/// The folder with the authority of the run, and the certificate of its stand-ins.
pub const TRUST: &str = "trust";
/// The description of the cluster, for aftermath's own programs in its hosts.
pub const DESCRIPTION: &str = "cluster.json";
/// `$HERE`, if the scenario is directly in a folder of which each host has its own.
pub const HERE: &str = "here";

/// The folder of the [cover](crate::isolation), both beside [`SOURCE`] and in it.
pub const COVER: &str = "cover-of-machine";

/// A link beside [`SOURCE`] that leads to the root of the machine. No host can follow it.
pub const UNCOVERED: &str = "uncovered";

/// The folder of a snapshot with the files that its tasks have changed below the cover.
pub const SAVED_CHANGES: &str = "saved-changes";

/// The folders of which each host has its own, in memory.
pub const FRESH: [&str; 3] = ["/run", "/tmp", "/dev/shm"];

/// Those of them that outlive the processes of a node, as they do on a machine.
pub const LASTING: [&str; 2] = ["/tmp", "/dev/shm"];

/// The folder in memory that holds the [`LASTING`] folders of all nodes.
pub const MEMORY: &str = "memory";

/// The folder beside [`SOURCE`] that has the copies of prepared data until the hosts get them.
pub const PREPARED: &str = "prepared";

/// The copy of a node's prepared data, relative to the working directory of the sandbox.
pub fn prepared(node: &str) -> String {
    format!("{PREPARED}/{node}")
}

/// The path of a file for the hosts.
pub fn inside(file: &str) -> String {
    format!("{ROOT}/{file}")
}

/// The path of a file for the sandbox.
pub fn outside(file: &str) -> String {
    format!("{SOURCE}/{file}")
}

/// The path by which the sandbox reaches the machine's own file. It must have no symbolic links.
pub fn uncovered(path: &Path) -> PathBuf {
    isolation::below(UNCOVERED.as_ref(), path)
}

/// The folder that holds the `private` folders of a node.
pub fn private(node: &str) -> String {
    format!("private/{node}")
}

/// The folder that holds the [`LASTING`] folders of a node.
pub fn memory(node: &str) -> String {
    format!("{MEMORY}/{node}")
}

/// The folder with the durable copies of a node's files.
pub fn durable(node: &str) -> String {
    format!("durable/{node}")
}

/// The folders of a node's disk.
pub fn disk(node: &str) -> [String; 2] {
    [node.to_string(), private(node)]
}

/// The root of an unpacked image.
pub fn image(digest: &str) -> String {
    format!("images/{digest}")
}

/// The folder in memory with what is written over the image of a node, or over a bind mount.
pub fn layer(name: &str) -> String {
    format!("{MEMORY}/layers/{name}")
}

/// The folder with all that a node from an image has in a `tmpfs`, under the same paths.
pub fn tmpfs(node: &str) -> String {
    format!("{MEMORY}/tmpfs/{node}")
}

/// The folder in a [`layer`] that has the written files.
pub const UPPER: &str = "upper";

pub fn shared_volume(name: &str) -> String {
    format!("{SHARED}/{name}")
}

/// The copy of a file or a folder of the machine that images mount.
pub fn bound(source: &str) -> String {
    let mut hash = TraceHash::default();
    hash.write(source.as_bytes());
    format!("bound/{:016x}", hash.finish())
}

/// The file on a node's disk which says that its task or its `setup` is done.
pub fn done(node: &str) -> String {
    format!("{node}/.aftermath-done")
}
