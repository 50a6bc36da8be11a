//! The folder that a command writes into: made and tried before hours of work, not after.

use super::output::{UsageError, wrong};
use crate::records::{RecordsError, is_of_campaign};
use aftermath_record::files::can_write;
use fd_lock::RwLock;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// A folder for results. When it is dropped, folders that were made for it and are empty are
/// removed.
#[must_use]
pub struct Folder {
    /// The folders that were made, the innermost first.
    made: Vec<PathBuf>,
    /// The open folder, whose lock lasts until it is closed.
    lock: Option<RwLock<File>>,
}

impl Folder {
    /// # Errors
    /// When the folder cannot be made or written to.
    pub fn make(dir: &Path) -> Result<Folder, UsageError> {
        let missing = |dir: &&Path| !dir.as_os_str().is_empty() && !dir.exists();
        let made = dir.ancestors().take_while(missing).map(Path::to_path_buf).collect();
        let folder = Folder { made, lock: None };
        let failed = |error: String| wrong(format!("cannot write to {}: {error}", dir.display()));
        if dir.metadata().is_ok_and(|there| !there.is_dir()) {
            return Err(failed("it is a file; name a folder".to_string()));
        }
        fs::create_dir_all(dir).map_err(|error| failed(error.to_string()))?;
        can_write(dir).map_err(|error| failed(error.what))?;
        Ok(folder)
    }

    /// Keeps out other commands that would overwrite the same records and findings. A system that
    /// cannot lock a folder leaves it open to them.
    ///
    /// # Errors
    /// When such a command is at work in the folder.
    pub fn locked(mut self, dir: &Path) -> Result<Folder, UsageError> {
        self.lock = File::open(dir).ok().map(RwLock::new);
        let outcome = self.lock.as_mut().map(|lock| lock.try_write().map(std::mem::forget));
        match outcome {
            Some(Err(error)) if error.kind() == ErrorKind::WouldBlock => {
                self.made.clear();
                Err(wrong(RecordsError::Busy(dir.to_path_buf())))
            }
            _ => Ok(self),
        }
    }

    /// A folder for a report.
    ///
    /// # Errors
    /// Those of [`Folder::of_replay`] and [`Folder::locked`].
    pub fn of_report(dir: &Path) -> Result<Folder, UsageError> {
        Folder::of_replay(dir)?.locked(dir)
    }

    /// A folder for the files of single runs. A finding can be replayed while its sweep goes on.
    ///
    /// # Errors
    /// Those of [`Folder::make`]; the folder of a campaign.
    pub fn of_replay(dir: &Path) -> Result<Folder, UsageError> {
        if is_of_campaign(dir) {
            return Err(wrong(format!(
                "{} is a campaign folder, and its records would be overwritten; choose another \
                 --out",
                dir.display()
            )));
        }
        Folder::make(dir)
    }

    /// The folder of a file. Of a device nothing is asked: it is written into, and not replaced.
    ///
    /// # Errors
    /// Those of [`Folder::make`].
    pub fn of_file(path: &Path) -> Result<Folder, UsageError> {
        match path.metadata() {
            Ok(there) if !there.is_file() => Ok(Folder { made: Vec::new(), lock: None }),
            _ => Folder::make(folder_of(path)),
        }
    }
}

pub fn folder_of(path: &Path) -> &Path {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    folder.unwrap_or(Path::new("."))
}

impl Drop for Folder {
    fn drop(&mut self) {
        for dir in &self.made {
            // This fails for a folder with files in it, which stays.
            let _ = fs::remove_dir(dir);
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn only_one_report_at_a_time_is_written_into_a_folder() {
        let dir = std::env::temp_dir().join(format!("aftermath-folder-{}", std::process::id()));
        let first = Folder::of_report(&dir).unwrap();
        let Err(UsageError(message)) = Folder::of_report(&dir) else { panic!("it is not locked") };
        assert!(message.contains("another process is using"), "{message}");
        assert!(Folder::of_replay(&dir).is_ok());
        drop(first);
        assert!(Folder::of_report(&dir).is_ok());
    }
}
