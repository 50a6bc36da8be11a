//! The files of a run, as its nodes see them. The paths are short, for Unix sockets, and the same
//! in every run.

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
/// `$HERE`, if the scenario is directly in a folder of which each host has its own.
pub const HERE: &str = "here";

/// The folders that are empty whenever a host starts.
pub const FRESH: [&str; 3] = ["/run", "/tmp", "/dev/shm"];

/// The path of a file for the hosts.
pub fn inside(file: &str) -> String {
    format!("{ROOT}/{file}")
}

/// The path of a file for the sandbox.
pub fn outside(file: &str) -> String {
    format!("{SOURCE}/{file}")
}

/// The folder that holds the `private` folders of a node.
pub fn private(node: &str) -> String {
    format!("private/{node}")
}
