//! Unmounts the disk of a run, after a power loss and when the guard cleans up.

use crate::os::installed::find;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::Duration;

/// A disk is busy for some time after the last process that used it.
const TRIES: u32 = 100;
const RETRY: Duration = Duration::from_millis(20);

/// Removes the disk that is mounted on this folder, if there is one. Returns whether it is gone: it
/// stays while a process uses it.
pub fn unmount(folder: &Path) -> bool {
    for _ in 0..TRIES {
        if !is_mounted(folder) || umount(folder, &[]) {
            return true;
        }
        sleep(RETRY);
    }
    false
}

/// As [`unmount`]; if a process uses the disk, it goes with the end of that process.
pub fn unmount_soon(folder: &Path) {
    if !unmount(folder) {
        umount(folder, &["--lazy"]);
    }
}

fn is_mounted(folder: &Path) -> bool {
    let device = |path: &Path| std::fs::metadata(path).map(|metadata| metadata.dev()).ok();
    folder.exists() && device(folder) != folder.parent().and_then(device)
}

fn umount(folder: &Path, options: &[&str]) -> bool {
    let command =
        Command::new(find("umount").unwrap_or_default()).args(options).arg(folder).output();
    command.is_ok_and(|done| done.status.success())
}
