//! The folder that a command writes into: made and tried before hours of work, not after.

use super::output::{UsageError, wrong};
use crate::records::is_of_campaign;
use aftermath_record::files::can_write;
use std::fs;
use std::path::{Path, PathBuf};

/// A folder for results. When it is dropped, folders that were made for it and are empty are
/// removed.
#[must_use]
pub struct Folder {
    /// The folders that were made, the innermost first.
    made: Vec<PathBuf>,
}

impl Folder {
    /// # Errors
    /// When the folder cannot be made or written to.
    pub fn make(dir: &Path) -> Result<Folder, UsageError> {
        let missing = |dir: &&Path| !dir.as_os_str().is_empty() && !dir.exists();
        let made = dir.ancestors().take_while(missing).map(Path::to_path_buf).collect();
        let folder = Folder { made };
        let failed = |error: String| wrong(format!("cannot write to {}: {error}", dir.display()));
        if dir.metadata().is_ok_and(|there| !there.is_dir()) {
            return Err(failed("it is a file; name a folder".to_string()));
        }
        fs::create_dir_all(dir).map_err(|error| failed(error.to_string()))?;
        can_write(dir).map_err(|error| failed(error.what))?;
        Ok(folder)
    }

    /// A folder for a report.
    ///
    /// # Errors
    /// Those of [`Folder::make`]; the folder of a campaign.
    pub fn of_report(dir: &Path) -> Result<Folder, UsageError> {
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
            Ok(there) if !there.is_file() => Ok(Folder { made: Vec::new() }),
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
