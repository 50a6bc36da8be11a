//! Nothing is left behind. Each run has a guard: a process that owns the folder of the run, is told
//! each process before it starts, and holds the end of a pipe to the command. When the pipe closes,
//! it kills the processes that still run and removes the folder. That is the
//! end of every run; if the command is killed, or interrupted, it is the same.

use crate::os::identity::Identity;
use crate::os::spawn::subprocess;
use std::fs::{DirBuilder, Permissions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Stdio};
use std::time::Duration;

pub const PART: &str = "real-guard";

const REMOVAL_RETRIES: u32 = 50;
const REMOVAL_THREADS: usize = 32;

/// The guard of a run, as the run sees it.
pub struct Guard {
    process: Child,
    pipe: Option<ChildStdin>,
    folder: PathBuf,
}

impl Guard {
    pub fn start(temp_dir: &Path) -> io::Result<Guard> {
        let mut command = subprocess(PART);
        command.env("TMPDIR", std::path::absolute(temp_dir)?);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let pipe = process.stdin.take();
        let mut folder = String::new();
        let told = process.stdout.take().map(|out| BufReader::new(out).read_line(&mut folder));
        let guard = Guard { process, pipe, folder: folder.trim_end().into() };
        match told {
            Some(Ok(length)) if length > 0 => Ok(guard),
            _ => {
                Err(io::Error::other("aftermath cannot create a temporary folder: check `TMPDIR`"))
            }
        }
    }

    /// The folder of the run.
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Tells it a process, which from now on does not outlive the run.
    pub fn watch(&mut self, process: Identity) -> io::Result<()> {
        let pipe = self.pipe.as_mut().expect("it is closed at the end only");
        pipe.write_all(format!("{} {}\n", process.number, process.started).as_bytes())
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        self.pipe = None;
        let _ = self.process.wait();
    }
}

/// The process of the guard.
pub fn main() -> io::Result<()> {
    // A signal to the group or the terminal of the command must not reach it.
    let _ = rustix::process::setsid();
    let folder = new_folder()?;
    // If the command is dead already, the pipe below is closed.
    let _ = writeln!(io::stdout(), "{}", folder.display());
    guard(io::stdin().lock());
    remove_folder(&folder)
}

/// Removes a folder, even if a server has made some of its subfolders read-only.
pub fn remove_folder(folder: &Path) -> io::Result<()> {
    for _ in 0..REMOVAL_RETRIES {
        let mut files = Vec::new();
        unlock_and_list(folder, &mut files);
        // A database has thousands of files, and removing each may wait for the disk.
        std::thread::scope(|scope| {
            for share in files.chunks(files.len().div_ceil(REMOVAL_THREADS).max(1)) {
                scope.spawn(|| share.iter().for_each(|file| _ = std::fs::remove_file(file)));
            }
        });
        if std::fs::remove_dir_all(folder).is_ok() || !folder.exists() {
            return Ok(());
        }
        // A process that is being killed may still create files.
        std::thread::sleep(Duration::from_millis(20));
    }
    std::fs::remove_dir_all(folder)
}

/// Removes what a folder has. Returns whether it had anything.
pub fn empty_folder(folder: &Path) -> io::Result<bool> {
    let entries = std::fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    for entry in &entries {
        if entry.file_type()?.is_dir() {
            remove_folder(&entry.path())?;
        } else {
            std::fs::remove_file(entry.path())?;
        }
    }
    Ok(!entries.is_empty())
}

/// Makes a folder and its subfolders writable, and lists their files. It follows no links.
fn unlock_and_list(folder: &Path, files: &mut Vec<PathBuf>) {
    if !folder.symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        return files.push(folder.to_path_buf());
    }
    let _ = std::fs::set_permissions(folder, Permissions::from_mode(0o700));
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        unlock_and_list(&entry.path(), files);
    }
}

/// Creates an empty temporary folder. Other users must reach neither the sockets of a run nor its copies
/// of the user's files.
pub fn new_folder() -> io::Result<PathBuf> {
    for number in 0.. {
        let name = format!("aftermath-real-{}-{number}", std::process::id());
        let folder = std::env::temp_dir().join(name);
        match DirBuilder::new().mode(0o700).create(&folder) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            made => return made.map(|()| folder),
        }
    }
    unreachable!("a number is free")
}

/// Reads processes until the pipe closes, and kills those that still run.
fn guard(pipe: impl BufRead) {
    let process = |line: String| {
        let (number, started) = line.split_once(' ')?;
        Some(Identity { number: number.parse().ok()?, started: started.parse().ok()? })
    };
    let watched: Vec<Identity> = pipe.lines().map_while(Result::ok).filter_map(process).collect();
    watched.into_iter().for_each(Identity::end_family);
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::Command;

    #[test]
    fn removal_enters_read_only_folders_and_follows_no_links() {
        let top = new_folder().expect("there is a temporary folder");
        let removed = top.join("removed");
        let kept = top.join("kept");
        for folder in [&removed, &kept] {
            std::fs::create_dir(folder).expect("it is new");
            std::fs::write(folder.join("file"), "").expect("it is writable");
        }
        std::os::unix::fs::symlink(&kept, removed.join("link")).expect("it is writable");
        std::fs::set_permissions(&removed, Permissions::from_mode(0o500)).expect("it is ours");
        remove_folder(&removed).expect("it is ours");
        assert!(!removed.exists() && kept.join("file").exists());
        remove_folder(&top).expect("it is ours");
    }

    #[test]
    fn it_kills_the_processes_that_it_was_told_and_no_other() {
        let sleeper = || Command::new("sleep").arg("600").spawn().expect("there is `sleep`");
        let mut told = sleeper();
        let mut other = sleeper();
        let identity = |child: &Child| Identity::of(child.id()).expect("it runs");
        let own = identity(&told);
        let foreign = identity(&other);
        // The number of the second belonged to an earlier process.
        let lines =
            format!("{} {}\n{} {}\n", own.number, own.started, foreign.number, foreign.started - 1);
        guard(lines.as_bytes());
        assert!(!own.is_alive() && foreign.is_alive());
        foreign.kill_family();
        told.wait().and(other.wait()).expect("they are children");
    }
}
