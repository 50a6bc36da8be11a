//! Programs of this computer.

use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::Command;

/// Debian keeps some servers here, and it is not on the path of every user.
const SERVERS: &str = "/usr/sbin";

/// Where the program of this name is.
pub fn find(program: &str) -> Option<PathBuf> {
    find_in(program, &std::env::var_os("PATH").unwrap_or_default())
}

/// As [`find`], with this value of `PATH`.
pub fn find_in(program: &str, path: &OsStr) -> Option<PathBuf> {
    let folders = std::env::split_paths(path).chain([SERVERS.into()]);
    folders.map(|folder| folder.join(program)).find(|file| file.is_file())
}

/// The first line of a program's answer to this argument.
pub fn version(program: impl AsRef<OsStr>, argument: &str) -> String {
    let program = program.as_ref();
    let found = program.to_str().and_then(find).map_or_else(|| program.into(), Into::into);
    let answer = Command::new::<std::ffi::OsString>(found).arg(argument).output();
    let text = answer.map_or(Vec::new(), |answer| [answer.stdout, answer.stderr].concat());
    String::from_utf8_lossy(&text).lines().next().unwrap_or_default().trim().to_string()
}
