//! Tests of the disk alone, and the helpers that they share.

mod calls;
mod crashes;
#[cfg(target_os = "linux")]
mod linux;
mod options;

use super::{Disk, Handle, Open, Target};
use std::io::Result;

/// So many seeds, or as many as `AFTERMATH_SEEDS` says, from `AFTERMATH_FIRST_SEED` on.
fn seeds(default: u64) -> std::ops::Range<u64> {
    let number = |variable| std::env::var(variable).ok().map(|text| text.parse::<u64>().unwrap());
    let first = number("AFTERMATH_FIRST_SEED").unwrap_or(0);
    first..first + number("AFTERMATH_SEEDS").unwrap_or(default)
}

/// Opens a file for reading and writing, and creates it if needed.
fn create(disk: &Disk, path: &str) -> Handle {
    let options = Open { read: true, write: true, create: true, mode: 0o666, ..Open::default() };
    disk.open(path.into(), options).unwrap()
}

fn open(disk: &Disk, path: &str) -> Result<Handle> {
    disk.open(path.into(), Open { read: true, ..Open::default() })
}

fn read(disk: &Disk, path: &str) -> Result<Vec<u8>> {
    let file = open(disk, path)?;
    let mut bytes = vec![0; disk.stat(Target::Handle(file))?.len as usize];
    let read = disk.read(file, &mut bytes);
    disk.close(file);
    read.map(|_| bytes)
}

fn fsync(disk: &Disk, path: &str) {
    let file = open(disk, path).unwrap();
    disk.finish_sync(disk.begin_sync(file).unwrap());
    disk.close(file);
}

/// Writes a file in the root, and makes it durable.
fn save(disk: &Disk, path: &str, bytes: &[u8]) -> Handle {
    let file = create(disk, path);
    disk.write(file, bytes).unwrap();
    fsync(disk, path);
    fsync(disk, "/");
    file
}
