//! Starts this program again as a part of a run. `dispatch.rs` is the other side.

use std::io;
use std::os::fd::RawFd;
use std::os::unix::process::CommandExt;
use std::process::Command;

/// The command that runs this program as the given part.
pub fn subprocess(part: &str) -> Command {
    // The executable's file may have been replaced meanwhile.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("aftermath").arg(part);
    command
}

/// Closes what the caller of aftermath has left open, as `time -o` and `flock` do. Such a file would
/// count as data of each node, and a socket would lead out of the sandbox.
pub fn close_inherited() -> io::Result<()> {
    let listed = std::fs::read_dir("/proc/self/fd")?.collect::<io::Result<Vec<_>>>()?;
    let numbers = listed.into_iter().filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    // One of them is that of the listing, which is closed by now.
    for descriptor in Vec::<RawFd>::from_iter(numbers) {
        if descriptor > nix::libc::STDERR_FILENO {
            let _ = nix::unistd::close(descriptor);
        }
    }
    Ok(())
}
