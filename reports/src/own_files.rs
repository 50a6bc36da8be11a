//! The list of the files that aftermath has written into a result folder. It replaces and removes only
//! those, so `--out docs` cannot destroy a `summary.md` of the user.
//!
//! A name is listed before its file is written, so a kill leaves no file of ours unlisted. A folder
//! such as `runs` is listed as a whole.

mod earlier;

use aftermath_record::files::{WriteError, write_whole};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The name of the list.
pub const LIST: &str = "aftermath-files.txt";

const HEADING: &str = "# aftermath wrote these files and folders, and replaces no others.\n";

/// A longer file is no list of ours.
const LIST_BYTES_MAX: u64 = 1 << 20;

/// The folder with the histories and logs of real runs.
pub const RUNS: &str = "runs";
/// The folder with the scenarios that repeat runs of a sweep.
pub const POINTS: &str = "points";
/// The folder with the failing runs of a campaign.
pub const FAILURES: &str = "failures";
/// The folder into which the archive of a finding is unpacked.
pub const UNPACKED: &str = "unpacked-archive";
/// The file from which a sweep resumes, and its name while it is being replaced.
pub const JOURNAL: [&str; 2] = ["sweep.journal", "sweep.draft"];

/// The entries of a result folder that aftermath has written.
pub struct OwnFiles {
    dir: PathBuf,
    names: BTreeSet<String>,
}

impl OwnFiles {
    /// Reads the list of a folder. Without one, the files of earlier releases are recognised by their
    /// content.
    ///
    /// # Errors
    /// If the list cannot be read, or another file has its name.
    pub fn read(dir: &Path) -> Result<OwnFiles, WriteError> {
        let path = dir.join(LIST);
        let names = match path.symlink_metadata() {
            Err(_) => earlier::recognise(dir),
            Ok(there) if there.is_file() && there.len() <= LIST_BYTES_MAX => {
                let text = fs::read(&path).map_err(failed(&path, "cannot be read"))?;
                let text = String::from_utf8_lossy(&text).replace('\r', "");
                let names = text.strip_prefix(HEADING).ok_or_else(|| not_ours(&path, 0))?;
                names.lines().map(str::to_owned).collect()
            }
            Ok(_) => return Err(not_ours(&path, 0)),
        };
        Ok(OwnFiles { dir: dir.to_owned(), names })
    }

    /// Whether aftermath has written the entry with this name.
    pub fn has(&self, name: &str) -> bool {
        self.names.contains(name)
    }

    /// Checks that no entry of the user has a name that `may_write` selects. An empty folder has nothing
    /// to lose.
    ///
    /// # Errors
    /// The first such entry.
    pub fn refuse_others(&self, may_write: impl Fn(&str) -> bool) -> Result<(), WriteError> {
        let is_empty_folder = |name: &str| {
            let path = self.dir.join(name);
            is_real_folder(&path) && path.read_dir().is_ok_and(|mut all| all.next().is_none())
        };
        let mut others = self.entries()?;
        others.retain(|name| may_write(name) && !self.has(name) && !is_empty_folder(name));
        match others.first() {
            Some(first) => Err(not_ours(&self.dir.join(first), others.len() - 1)),
            None => Ok(()),
        }
    }

    /// Lists entries that are about to be written. The folder must exist.
    ///
    /// # Errors
    /// If one of them is the user's, or the list cannot be written.
    pub fn claim(&mut self, names: &[&str]) -> Result<(), WriteError> {
        self.refuse_others(|name| names.contains(&name))?;
        if names.iter().all(|name| self.has(name)) {
            return Ok(());
        }
        self.names.extend(names.iter().map(|name| name.to_string()));
        self.save()
    }

    /// Removes those of our files that `is_outdated` selects.
    ///
    /// # Errors
    /// If one of them cannot be removed, or the list cannot be written.
    pub fn remove(&mut self, is_outdated: impl Fn(&str) -> bool) -> Result<(), WriteError> {
        // Only entries of the folder are removed, so a line such as `../x` in the list is harmless.
        let mut outdated = self.entries()?;
        outdated.retain(|name| self.has(name) && is_outdated(name));
        outdated.retain(|name| !is_real_folder(&self.dir.join(name)));
        if outdated.is_empty() {
            return Ok(());
        }
        // The files of an earlier release are recognised only while they are together.
        self.save()?;
        for name in &outdated {
            let path = self.dir.join(name);
            fs::remove_file(&path)
                .map_err(failed(&path, "this earlier result cannot be removed"))?;
            self.names.remove(name);
        }
        self.save()
    }

    /// Takes the names that `is_settled` selects off the list if nothing was written under them.
    ///
    /// # Errors
    /// If the list cannot be written.
    pub fn release_unused(&mut self, is_settled: impl Fn(&str) -> bool) -> Result<(), WriteError> {
        let count = self.names.len();
        let exists = |name: &str| self.dir.join(name).symlink_metadata().is_ok();
        self.names.retain(|name| !is_settled(name) || exists(name));
        if self.names.len() < count { self.save() } else { Ok(()) }
    }

    /// The names in the folder, sorted.
    fn entries(&self) -> Result<Vec<String>, WriteError> {
        let entries = match fs::read_dir(&self.dir) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.and_then(Iterator::collect::<io::Result<Vec<_>>>),
        };
        let entries = entries.map_err(failed(&self.dir, "cannot be listed"))?;
        let names = entries.into_iter().filter_map(|entry| entry.file_name().into_string().ok());
        // Where the file system ignores case, `summary.md` would replace `SUMMARY.md`.
        let as_written = |name: String| {
            let lowercase = name.to_lowercase();
            let is_same = lowercase != name && self.dir.join(&lowercase).symlink_metadata().is_ok();
            if is_same { lowercase } else { name }
        };
        Ok(Vec::from_iter(BTreeSet::from_iter(names.map(as_written))))
    }

    fn save(&self) -> Result<(), WriteError> {
        let path = self.dir.join(LIST);
        let saved = if !self.names.is_empty() {
            let lines: String = self.names.iter().map(|name| format!("{name}\n")).collect();
            write_whole(&path, &format!("{HEADING}{lines}"))
        } else if path.exists() {
            fs::remove_file(&path)
        } else {
            Ok(())
        };
        saved.map_err(failed(&path, "cannot be written"))
    }
}

fn is_real_folder(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|there| there.is_dir())
}

fn failed(file: &Path, what: &str) -> impl Fn(io::Error) -> WriteError {
    move |error| WriteError { file: file.to_owned(), what: format!("{what}: {error}") }
}

/// The refusal to replace a file and so many others.
fn not_ours(file: &Path, others: usize) -> WriteError {
    let (more, them) = match others {
        0 => (String::new(), "it"),
        _ => (format!(" and {others} more"), "them"),
    };
    let what = format!(
        "the results would replace this{more}, which aftermath did not write; choose another --out, \
         or move {them}"
    );
    WriteError { file: file.to_owned(), what }
}
