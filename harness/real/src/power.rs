//! A disk that can lose its power: a file system in a file, on which an engine keeps its data.
//! After it is shut down, nothing more is written to it, and writes that were not synced are gone.
//! Only root may do that.

use crate::os::guard::Guard;
use crate::os::installed::find;
use crate::os::mount::unmount;
use crate::os::process::Process;
use rustix::fs::{major, minor, syncfs};
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The file takes only as much space as is written to it.
const BYTES: u64 = 512 << 20;

pub struct Disk {
    image: PathBuf,
    folder: PathBuf,
    has_power: bool,
    restores: u32,
}

impl Disk {
    /// Makes a file system in the file `image`, and mounts it on an empty folder.
    ///
    /// # Errors
    /// [`ErrorKind::Unsupported`] when this computer cannot do that: why, and what to do.
    pub async fn make(image: PathBuf, folder: PathBuf, guard: &mut Guard) -> io::Result<Disk> {
        File::create(&image)?.set_len(BYTES)?;
        let disk = Disk { image: image.canonicalize()?, folder, has_power: true, restores: 0 };
        let made = async {
            call(guard, "mkfs.ext4", &["-q", "-F"], &[&disk.image]).await?;
            disk.mount(guard).await?;
            find("xfs_io").map(drop).ok_or_else(|| missing("xfs_io"))
        };
        let impossible = |error: io::Error| {
            let error = error.to_string();
            let why = format!(
                "`power-loss` cannot be injected here: {}; it needs root, loop devices, and \
                 `apt-get install e2fsprogs xfsprogs`",
                error.trim_end_matches('.')
            );
            io::Error::new(ErrorKind::Unsupported, why)
        };
        made.await.map_err(impossible)?;
        Ok(disk)
    }

    async fn mount(&self, guard: &mut Guard) -> io::Result<()> {
        call(guard, "mount", &["-o", "loop"], &[&self.image, &self.folder]).await
    }

    /// Writes all that there is to the disk.
    pub fn sync(&self) -> io::Result<()> {
        Ok(syncfs(File::open(&self.folder)?)?)
    }

    /// Takes the power. The disk fails for every process that uses it afterwards.
    pub async fn cut(&mut self, guard: &mut Guard) -> io::Result<()> {
        if !self.has_power {
            return Ok(());
        }
        // The path may lead to another disk a moment later, and this file does not.
        let folder = self.open()?;
        let path = format!("/proc/{}/fd/{}", std::process::id(), folder.as_raw_fd());
        call(guard, "xfs_io", &["-x", "-c", "shutdown"], &[Path::new(&path)]).await?;
        self.has_power = false;
        Ok(())
    }

    /// Opens the folder, if it lies on the file of this disk and on no other device.
    fn open(&self) -> io::Result<File> {
        let folder = File::open(&self.folder)?;
        let device = folder.metadata()?.dev();
        let number = format!("{}:{}", major(device), minor(device));
        let file = std::fs::read_to_string(format!("/sys/dev/block/{number}/loop/backing_file"));
        if file.is_ok_and(|file| file.trim_end() == self.image.to_string_lossy()) {
            Ok(folder)
        } else {
            Err(io::Error::other("another disk is mounted over the run's disk"))
        }
    }

    /// Gives the power back. The file system repairs itself from its journal.
    ///
    /// # Errors
    /// [`ErrorKind::Unsupported`] when another process uses the disk.
    pub async fn restore(&mut self, guard: &mut Guard) -> io::Result<()> {
        if !self.has_power {
            if !unmount(&self.folder) {
                let why = "another process on this machine is using the run's disk";
                return Err(io::Error::new(ErrorKind::Unsupported, why));
            }
            // Another mount namespace may keep the dead file system and its loop device alive, and
            // `mount` would reuse them for the same file. A copy gets a fresh device.
            self.restores += 1;
            let copy = self.image.with_extension(self.restores.to_string());
            call(guard, "cp", &["--sparse=always"], &[&self.image, &copy]).await?;
            std::fs::remove_file(std::mem::replace(&mut self.image, copy))?;
            self.mount(guard).await?;
            self.has_power = true;
        }
        Ok(())
    }
}

/// Calls a program of the system, which the guard knows like each process of the run.
async fn call(
    guard: &mut Guard,
    program: &str,
    options: &[&str],
    paths: &[&Path],
) -> io::Result<()> {
    let mut command = Command::new(find(program).ok_or_else(|| missing(program))?);
    command.args(options).args(paths);
    let log = guard.folder().join(format!("{program}.log"));
    let ended = Process::start(&command, &log, guard)?.finish().await;
    ended.map_err(|why| io::Error::other(format!("aftermath's call of {program} failed: {why}")))
}

fn missing(program: &str) -> io::Error {
    io::Error::other(format!("`{program}` is not installed"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_folder_on_another_disk_is_refused() {
        let folder = std::env::temp_dir();
        let disk = Disk { image: folder.join("image"), folder, has_power: true, restores: 0 };
        let error = disk.open().expect_err("it lies on the disk of this computer");
        assert!(error.to_string().starts_with("another disk"), "{error}");
    }
}
