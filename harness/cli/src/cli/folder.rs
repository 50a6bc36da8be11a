//! The folder that a command writes into: made and tried before hours of work, not after.

use super::output::{UsageError, wrong};
use crate::records::{RecordsError, is_of_campaign, withdraw_run_records};
use aftermath_record::files::can_write;
use aftermath_reports::own_files::{FAILURES, JOURNAL, OwnFiles, POINTS, RUNS, UNPACKED};
use aftermath_reports::write::{RECORDS, ResultKind, TIMELINES};
use aftermath_scenario::config::{InputConfig, Scenario};
use fd_lock::RwLock;
use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// A folder for results. When it is dropped, folders that were made for it and are empty are
/// removed.
#[must_use]
pub struct Folder {
    dir: PathBuf,
    /// The folders that were made, the innermost first.
    made: Vec<PathBuf>,
    /// The open folder, whose lock lasts until it is closed.
    lock: Option<RwLock<File>>,
    /// The entries that were listed as ours in advance, and that the command may never write.
    claimed: Vec<&'static str>,
}

/// What a command writes into its folder, and the files that it reads.
pub struct Writes {
    kind: ResultKind,
    /// The entries that it writes while it runs.
    entries: Vec<&'static str>,
    inputs: Vec<PathBuf>,
}

impl Writes {
    /// A result of this kind, from runs of these scenarios.
    pub fn of(kind: ResultKind, scenarios: &[Scenario]) -> Writes {
        let cases = || scenarios.iter().flat_map(Scenario::every_case);
        let mut inputs = Vec::from_iter(scenarios.iter().map(|it| PathBuf::from(&it.path)));
        for case in cases() {
            if let InputConfig::Events(events) = case.input() {
                inputs.push(events.file.clone());
            }
        }
        inputs.dedup();
        let mut entries = Vec::new();
        if kind == ResultKind::Report && cases().any(|case| !case.capabilities().is_simulated()) {
            entries.push(RUNS);
        }
        Writes { kind, entries, inputs }
    }

    /// Adds the scenarios that repeat runs of a sweep.
    pub fn with_points(mut self) -> Writes {
        self.entries.push(POINTS);
        self
    }

    /// Adds the journal from which a sweep resumes.
    pub fn with_journal(mut self) -> Writes {
        self.entries.extend(JOURNAL);
        self
    }

    /// Adds files that the command reads.
    pub fn reading<'a>(mut self, inputs: impl IntoIterator<Item = &'a PathBuf>) -> Writes {
        self.inputs.extend(inputs.into_iter().cloned());
        self
    }

    /// Whether a file with this name is outdated once the command starts. Other tools read the files
    /// of a report, so any new runs outdate those.
    fn outdates(&self, name: &str) -> bool {
        let makes_runs = self.kind != ResultKind::Comparison;
        self.kind.has_file(name) || makes_runs && ResultKind::Report.has_file(name)
    }

    /// Refuses to replace an input, also one that an earlier command has written.
    fn refuse_inputs(&self, dir: &Path) -> Result<(), UsageError> {
        let Ok(dir) = dir.canonicalize() else { return Ok(()) };
        for input in &self.inputs {
            let Ok(real) = input.canonicalize() else { continue };
            let name = real.file_name().and_then(|name| name.to_str());
            if real.parent() == Some(&dir) && name.is_some_and(|name| self.outdates(name)) {
                return Err(wrong(format!(
                    "{} is an input, and the results would overwrite it; choose another --out",
                    input.display()
                )));
            }
        }
        Ok(())
    }
}

impl Folder {
    /// # Errors
    /// When the folder cannot be made or written to.
    pub fn make(dir: &Path) -> Result<Folder, UsageError> {
        let missing = |dir: &&Path| !dir.as_os_str().is_empty() && !dir.exists();
        let made = dir.ancestors().take_while(missing).map(Path::to_path_buf).collect();
        let folder = Folder::new(dir, made);
        let failed = |error: String| wrong(format!("cannot write to {}: {error}", dir.display()));
        if dir.metadata().is_ok_and(|there| !there.is_dir()) {
            return Err(failed("it is a file; name a folder".to_string()));
        }
        fs::create_dir_all(dir).map_err(|error| failed(error.to_string()))?;
        can_write(dir).map_err(|error| failed(error.what))?;
        Ok(folder)
    }

    /// The folder of a command that is about to make runs, or to compare files. Earlier results are
    /// withdrawn now, so that none of them passes for this command's if it fails or is killed. What a
    /// sweep needs to resume stays.
    ///
    /// # Errors
    /// Those of [`Folder::make`]; the folder of a campaign or of a command at work; a file of the user
    /// that the results would replace.
    pub fn of_results(dir: &Path, writes: &Writes) -> Result<Folder, UsageError> {
        let mut folder = match writes.kind {
            ResultKind::Report => Folder::outside_campaign(dir)?.locked()?,
            ResultKind::Sweep | ResultKind::Search => Folder::make(dir)?.locked()?,
            ResultKind::Comparison => Folder::make(dir)?,
        };
        let mut own = folder.claim(writes)?;
        if writes.kind == ResultKind::Comparison || is_of_campaign(dir) {
            own.remove(|name| writes.kind.has_file(name)).map_err(wrong)?;
        } else {
            own.remove(|name| writes.outdates(name)).map_err(wrong)?;
            withdraw_run_records(dir, &own).map_err(wrong)?;
        }
        Ok(folder)
    }

    /// The folder of a campaign, which [`CampaignFolder`](crate::records::CampaignFolder) locks. Nothing
    /// in it changes yet.
    ///
    /// # Errors
    /// Those of [`Folder::make`]; a file of the user that the results would replace.
    pub fn of_campaign(dir: &Path, writes: &Writes) -> Result<Folder, UsageError> {
        let folder = Folder::make(dir)?;
        writes.refuse_inputs(dir)?;
        // The campaign has a better message for records that are not its own.
        let may_write = |name: &str| {
            name != RECORDS && writes.kind.has_file(name)
                || name == FAILURES
                || writes.entries.contains(&name)
        };
        OwnFiles::read(dir).and_then(|own| own.refuse_others(may_write)).map_err(wrong)?;
        Ok(folder)
    }

    /// Withdraws the report of a campaign that is about to make runs. Its records stay. If it `resumes`,
    /// so do the folders and timelines of its runs, because real runs cannot be repeated for them.
    ///
    /// # Errors
    /// When a file cannot be removed.
    pub fn begin_campaign(&mut self, mut writes: Writes, resumes: bool) -> Result<(), UsageError> {
        writes.entries.push(FAILURES);
        let mut own = self.claim(&writes)?;
        let is_kept = |name: &str| name == RECORDS || resumes && name == TIMELINES;
        own.remove(|name| !is_kept(name) && writes.outdates(name)).map_err(wrong)?;
        if resumes { Ok(()) } else { withdraw_run_records(&self.dir, &own).map_err(wrong) }
    }

    /// The folder of a report from stored records. If they `are_its_own`, it may be that of a campaign.
    ///
    /// # Errors
    /// Those of [`Folder::of_results`].
    pub fn of_report(dir: &Path, are_its_own: bool) -> Result<Folder, UsageError> {
        let folder = if are_its_own {
            Folder::make(dir)?
        } else {
            Folder::outside_campaign(dir)?.locked()?
        };
        let own = OwnFiles::read(dir).map_err(wrong)?;
        own.refuse_others(|name| ResultKind::Report.has_file(name)).map_err(wrong)?;
        Ok(folder)
    }

    /// A folder for the files of single runs. A finding can be replayed while its sweep goes on, and
    /// the results there stay.
    ///
    /// # Errors
    /// Those of [`Folder::make`]; the folder of a campaign; a folder of the user that would be replaced.
    pub fn of_replay(dir: &Path) -> Result<Folder, UsageError> {
        let mut folder = Folder::outside_campaign(dir)?;
        let mut own = OwnFiles::read(dir).map_err(wrong)?;
        // A name that is listed already may be in use by a sweep at work.
        let unlisted = Vec::from_iter([RUNS, UNPACKED].into_iter().filter(|name| !own.has(name)));
        own.claim(&unlisted).map_err(wrong)?;
        folder.claimed = unlisted;
        Ok(folder)
    }

    /// The folder of a file. Of a device nothing is asked: it is written into, and not replaced.
    ///
    /// # Errors
    /// Those of [`Folder::make`].
    pub fn of_file(path: &Path) -> Result<Folder, UsageError> {
        match path.metadata() {
            Ok(there) if !there.is_file() => Ok(Folder::new(folder_of(path), Vec::new())),
            _ => Folder::make(folder_of(path)),
        }
    }

    fn new(dir: &Path, made: Vec<PathBuf>) -> Folder {
        Folder { dir: dir.to_path_buf(), made, lock: None, claimed: Vec::new() }
    }

    fn outside_campaign(dir: &Path) -> Result<Folder, UsageError> {
        if is_of_campaign(dir) {
            return Err(wrong(format!(
                "{} is a campaign folder, and its records would be overwritten; choose another \
                 --out",
                dir.display()
            )));
        }
        Folder::make(dir)
    }

    /// Keeps out other commands that would overwrite the same records and findings. A system that
    /// cannot lock a folder leaves it open to them.
    fn locked(mut self) -> Result<Folder, UsageError> {
        self.lock = File::open(&self.dir).ok().map(RwLock::new);
        let outcome = self.lock.as_mut().map(|lock| lock.try_write().map(std::mem::forget));
        match outcome {
            Some(Err(error)) if error.kind() == ErrorKind::WouldBlock => {
                self.made.clear();
                Err(wrong(RecordsError::Busy(self.dir.clone())))
            }
            _ => Ok(self),
        }
    }

    /// Refuses the files of the user, and lists the entries that the command writes while it runs.
    fn claim(&mut self, writes: &Writes) -> Result<OwnFiles, UsageError> {
        writes.refuse_inputs(&self.dir)?;
        let mut own = OwnFiles::read(&self.dir).map_err(wrong)?;
        own.refuse_others(|name| writes.kind.has_file(name)).map_err(wrong)?;
        own.claim(&writes.entries).map_err(wrong)?;
        self.claimed.clone_from(&writes.entries);
        Ok(own)
    }
}

pub fn folder_of(path: &Path) -> &Path {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    folder.unwrap_or(Path::new("."))
}

impl Drop for Folder {
    fn drop(&mut self) {
        if !self.claimed.is_empty()
            && let Ok(mut own) = OwnFiles::read(&self.dir)
        {
            // If this fails, the list has a name too many.
            let _ = own.release_unused(|name| self.claimed.contains(&name));
        }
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
        let open = || Folder::of_results(&dir, &Writes::of(ResultKind::Report, &[]));
        let first = open().unwrap();
        let Err(UsageError(message)) = open() else { panic!("it is not locked") };
        assert!(message.contains("another process is using"), "{message}");
        assert!(Folder::of_replay(&dir).is_ok());
        drop(first);
        assert!(open().is_ok());
    }
}
