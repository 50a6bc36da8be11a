//! The functions of [`fs`](super) on the disk of a simulated process.
//!
//! A change takes effect at once and returns a tick later. So a crash can fall between any two, and
//! a cancelled one still completes, as it does on tokio's blocking pool.

use crate::disk::{At, Disk, Kind, Open, Target};
use crate::process::{Point, Process};
use std::ffi::OsString;
use std::io::{ErrorKind, Result};
use std::path::Path;
use std::time::Duration;

/// The resolution of tokio's timers.
pub(super) const TICK: Duration = Duration::from_millis(1);

/// Returns the result of a change a tick later.
pub(super) async fn after_tick<T>(result: T) -> T {
    if !Process::here().is_some_and(|process| process.disk().is_ideal()) {
        tokio::time::sleep(TICK).await;
    }
    result
}

/// Counts a successful change as a point of the process.
fn change(process: &Process, name: &str, path: &Path, result: Result<()>) -> Result<()> {
    result.map(|()| process.point(Point::File, || format!("{name} {}", path.display())))
}

pub(super) fn create_dir(process: &Process, path: &Path) -> Result<()> {
    change(process, "mkdir", path, process.disk().create_dir(path.into(), 0o777))
}

pub(super) fn create_dir_all(process: &Process, path: &Path) -> Result<()> {
    if path.as_os_str().is_empty() {
        return Ok(());
    }
    let mut result = create_dir(process, path);
    if let (Err(error), Some(parent)) = (&result, path.parent())
        && error.kind() == ErrorKind::NotFound
    {
        create_dir_all(process, parent)?;
        result = create_dir(process, path);
    }
    let found = process.disk().stat(Target::Path(path.into()));
    if found.is_ok_and(|found| found.kind == Kind::Directory) { Ok(()) } else { result }
}

pub(super) fn remove_file(process: &Process, path: &Path) -> Result<()> {
    change(process, "unlink", path, process.disk().remove_file(path.into()))
}

pub(super) fn remove_dir(process: &Process, path: &Path) -> Result<()> {
    change(process, "rmdir", path, process.disk().remove_dir(path.into()))
}

pub(super) fn remove_dir_all(process: &Process, path: &Path) -> Result<()> {
    if kind(process, path)? == Kind::Symlink {
        return remove_file(process, path);
    }
    for name in list(process.disk(), path)? {
        let child = path.join(name);
        if kind(process, &child)? == Kind::Directory {
            remove_dir_all(process, &child)?;
        } else {
            remove_file(process, &child)?;
        }
    }
    remove_dir(process, path)
}

fn kind(process: &Process, path: &Path) -> Result<Kind> {
    Ok(process.disk().stat(Target::Link(path.into()))?.kind)
}

pub(super) fn rename(process: &Process, from: &Path, to: &Path) -> Result<()> {
    process.disk().rename(from.into(), to.into(), true)?;
    process.point(Point::File, || format!("rename {} to {}", from.display(), to.display()));
    Ok(())
}

/// The names in a directory.
pub(super) fn list(disk: &Disk, path: &Path) -> Result<Vec<OsString>> {
    let dir = disk.open(At::from(path), Open { read: true, directory: true, ..Open::default() })?;
    let entries = disk.list(dir);
    disk.close(dir);
    Ok(entries?.into_iter().map(|entry| entry.name).collect())
}
