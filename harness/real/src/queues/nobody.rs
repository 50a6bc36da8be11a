//! Runs an engine as the user `nobody` if aftermath is root. PostgreSQL refuses root, and Mosquitto
//! would change to a user that the sandbox does not have.
//!
//! Only the id in a further user namespace changes, so the engine's files still belong to aftermath.

use crate::os::spawn::subprocess;
use crate::os::user;
use nix::sched::CloneFlags;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::process::Command;

pub const PART: &str = "queue-nobody";

const NOBODY: u32 = 65534;

pub fn unless_ordinary_user(command: Command) -> Command {
    if !rustix::process::geteuid().is_root() {
        return command;
    }
    let mut wrapped = subprocess(PART);
    wrapped.arg(command.get_program()).args(command.get_args());
    wrapped.envs(command.get_envs().map(|(name, value)| (name, value.unwrap_or_default())));
    if let Some(folder) = command.get_current_dir() {
        wrapped.current_dir(folder);
    }
    wrapped
}

/// Becomes the program that the arguments name.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    user::enter_namespace(NOBODY, CloneFlags::empty())?;
    let program = arguments.next().unwrap_or_default();
    let error = Command::new(&program).args(arguments).exec();
    Err(io::Error::other(format!("{}: {error}", program.display())))
}
