//! Starts this program again as a part of a run. `dispatch.rs` is the other side.

use std::os::unix::process::CommandExt;
use std::process::Command;

/// The command that runs this program as the given part.
pub fn subprocess(part: &str) -> Command {
    // The executable's file may have been replaced meanwhile.
    let mut command = Command::new("/proc/self/exe");
    command.arg0("aftermath").arg(part);
    command
}
