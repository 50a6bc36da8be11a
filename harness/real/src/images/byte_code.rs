//! Compiles the Python modules of an image when it is unpacked. The official image of Python comes
//! without byte code, and compiling it in each run would take most of that run's time.

use super::tree;
use crate::os::spawn::subprocess;
use crate::os::user;
use nix::sched::CloneFlags;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::fs::chroot;
use std::path::Path;
use std::process::{Command, Stdio};

pub const PART: &str = "image-byte-code";

/// No program imports these while it serves.
const LEFT_OUT: &str = "/(tests?|idlelib|lib2to3|pip|node_modules)/";

/// Any user but root, which would keep the privilege to leave the image.
const UID: u32 = 1_000;

/// Compiles what it can. A module that fails here fails in the same way when it is imported.
pub fn compile(root: &Path, variables: &BTreeMap<String, String>) {
    let Some(python) = tree::find_program(root, "python3", &variables["PATH"]) else { return };
    let mut command = subprocess(PART);
    command.arg(root).arg(python).args(variables.iter().map(|(name, it)| format!("{name}={it}")));
    let _ = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
}

/// Runs the image's interpreter in the image, without a network.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let (Some(root), Some(python)) = (arguments.next(), arguments.next()) else {
        return Err(io::Error::other("only aftermath itself can start this part"));
    };
    let variables: Vec<String> = arguments.filter_map(|it| it.into_string().ok()).collect();
    user::enter_namespace(UID, CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWPID)?;
    chroot(root)?;
    std::env::set_current_dir("/")?;
    let mut command = Command::new(python);
    command.args(["-m", "compileall", "-qq", "-x", LEFT_OUT, "/"]);
    command.env_clear().envs(variables.iter().filter_map(|line| line.split_once('=')));
    // The order of a set of constants depends on this seed.
    command.env("PYTHONHASHSEED", "0").status().map(drop)
}
