//! The folder of a campaign that may be killed at any time. Each finished seed is appended to the
//! records at once, as whole lines in one call, so a kill leaves at most one torn line at the end.
//! The next start cuts it off and makes the missing runs.

use super::RecordsError;
use super::plan::{CampaignPlan, RunNumbers};
use super::programs::{Programs, hash_of};
use aftermath_record::files::{records_jsonl, torn_of, versioned_jsonl, write_whole};
use aftermath_record::load;
use aftermath_reports::own_files::{LIST, OwnFiles};
use aftermath_reports::write::{RECORDS, ResultKind};
use aftermath_runner::explore::campaign::Unit;
use aftermath_runner::subject::JudgedRun;
use fd_lock::RwLock;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::slice;
use std::sync::Mutex;

/// A part of a campaign: this one, from 1, of so many.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Shard {
    pub number: u32,
    pub of: u32,
}

impl Shard {
    pub const WHOLE: Shard = Shard { number: 1, of: 1 };

    /// Whether a unit belongs to the shard. Units are dealt out in turn, so every shard has some
    /// seeds of each case.
    pub fn has(self, unit: &Unit) -> bool {
        unit.number % u64::from(self.of) == u64::from(self.number - 1)
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

/// The file that the process at work keeps locked. Its text names the shard and the programs.
const LOCK: &str = "campaign.lock";

#[derive(Serialize, Deserialize)]
struct Writer {
    shard: Shard,
    /// A hash of the program, if it can be read: strategies of another build may differ.
    build: Option<String>,
    #[serde(default, skip_serializing_if = "Programs::is_empty")]
    programs: Programs,
}

/// Whether a folder is that of a campaign: nothing else may replace its records.
pub fn is_of_campaign(dir: &Path) -> bool {
    dir.join(LOCK).exists()
}

/// Whether a folder has files that no campaign of this version began. Earlier versions left their
/// lock empty.
fn is_of_others(dir: &Path) -> bool {
    // A campaign that begins at this moment fills the lock first.
    let has_files = [RECORDS, "campaign.json", "journal.jsonl"].map(|name| dir.join(name).exists());
    has_files.contains(&true) && dir.join(LOCK).metadata().map_or(0, |lock| lock.len()) == 0
}

/// Keeps campaigns out of a folder during `work`.
///
/// # Errors
/// When a campaign is at work there.
pub fn without_campaign<T>(dir: &Path, work: impl FnOnce() -> T) -> Result<T, RecordsError> {
    if !is_of_campaign(dir) {
        return Ok(work());
    }
    let file = OpenOptions::new().read(true).write(true).open(dir.join(LOCK));
    let mut lock = RwLock::new(file.map_err(RecordsError::write(dir))?);
    let _locked = lock.try_write().map_err(|_| RecordsError::Busy(dir.to_path_buf()))?;
    Ok(work())
}

pub struct CampaignFolder {
    records: PathBuf,
    /// For each run of the campaign, whether it has a record.
    done: Vec<bool>,
    appending: Mutex<Appending>,
}

struct Appending {
    file: File,
    failure: Option<RecordsError>,
}

impl CampaignFolder {
    /// Begins a campaign in a folder, or continues it, and keeps other processes out of the folder
    /// during `work`.
    ///
    /// # Errors
    /// When the folder belongs to another campaign, to another build of the program or to a process
    /// that is at work; when files cannot be read or written.
    pub fn open<T>(
        dir: &Path,
        plan: &CampaignPlan,
        shard: Shard,
        programs: &Programs,
        work: impl FnOnce(&CampaignFolder) -> T,
    ) -> Result<T, RecordsError> {
        let records = dir.join(RECORDS);
        let folder = dir.to_path_buf();
        if is_of_others(dir) {
            return Err(RecordsError::OtherRecords(folder));
        }
        let failed = RecordsError::write(dir);
        fs::create_dir_all(dir).map_err(&failed)?;
        let mut options = OpenOptions::new();
        let file = options.create(true).truncate(false).read(true).write(true).open(dir.join(LOCK));
        let mut lock = RwLock::new(file.map_err(&failed)?);
        let mut file = lock.try_write().map_err(|_| RecordsError::Busy(folder.clone()))?;
        let there = plan_of(&records)?;
        let mut differences: Vec<String> =
            there.iter().flat_map(|there| there.differences(plan)).collect();
        differences.extend(differences_of_writer(dir, &mut file, shard, programs)?);
        if !differences.is_empty() {
            return Err(RecordsError::OtherCampaign { folder, differences });
        }
        remove_torn(dir).map_err(&failed)?;
        if !records.exists() {
            OwnFiles::read(dir)?.claim(&[RECORDS])?;
            write_whole(&records, "").map_err(&failed)?;
        }
        let options = OpenOptions::new().read(true).append(true).open(&records);
        let mut file = options.map_err(&failed)?;
        cut_torn_line(&mut file).map_err(&failed)?;
        let done = done(&records, plan)?;
        if there.is_none() {
            file.write_all((plan.line() + "\n").as_bytes()).map_err(&failed)?;
        }
        let appending = Mutex::new(Appending { file, failure: None });
        Ok(work(&CampaignFolder { records, done, appending }))
    }

    /// The file with the records.
    pub fn records(&self) -> &Path {
        &self.records
    }

    /// Whether all of these runs were done when the folder was opened.
    pub fn has(&self, runs: &Range<u64>) -> bool {
        self.done[runs.start as usize..runs.end as usize].iter().all(|done| *done)
    }

    /// Writes records, and says whether that worked; [`CampaignFolder::failure`] has the reason.
    pub fn append(&self, runs: &[JudgedRun]) -> bool {
        let line = |run: &JudgedRun| records_jsonl(slice::from_ref(&run.record));
        let lines: String = runs.iter().map(line).collect();
        let mut appending = self.appending.lock().expect("no run panicked");
        if appending.failure.is_none() {
            let shown = self.records.display();
            let message = match appending.file.write_all(lines.as_bytes()) {
                Err(error) => Some(format!(
                    "cannot write to {shown}: {error}; finished runs are kept; run the same \
                     command to resume"
                )),
                // The system still writes to a file that has lost its name.
                Ok(()) if !self.records.exists() => {
                    Some(format!("{shown} has been removed; run the same command to start over"))
                }
                Ok(()) => None,
            };
            appending.failure = message.map(RecordsError::Stopped);
        }
        appending.failure.is_none()
    }

    /// Why records could not be appended any more.
    pub fn failure(&self) -> Option<RecordsError> {
        self.appending.lock().expect("no run panicked").failure.take()
    }
}

/// How the process that worked here before differs from this one. An empty lock file is filled in.
fn differences_of_writer(
    dir: &Path,
    lock: &mut File,
    shard: Shard,
    programs: &Programs,
) -> Result<Vec<String>, RecordsError> {
    let failed = RecordsError::write(dir);
    let now = Writer { shard, build: build(), programs: programs.clone() };
    let mut text = Vec::new();
    lock.read_to_end(&mut text).map_err(&failed)?;
    if text.is_empty() {
        lock.write_all(versioned_jsonl(&[now]).as_bytes()).map_err(&failed)?;
        return Ok(Vec::new());
    }
    let there: Writer = load::versioned(&String::from_utf8_lossy(&text))
        .map_err(|error| RecordsError::unusable(&dir.join(LOCK), error))?;
    let mut differences = Vec::new();
    if there.build.is_some() && now.build.is_some() && there.build != now.build {
        let text = "the program: another build made the stored runs; its strategies may differ";
        differences.push(text.to_string());
    }
    // A file that did not exist at first may be one that the runs write.
    let changed =
        there.programs.iter().filter(|(file, hash)| now.programs.get(*file) != Some(hash));
    differences.extend(changed.map(|(file, _)| {
        format!("{file}: changed since the stored runs; if they write it, remove it from {LOCK}")
    }));
    if there.shard != shard {
        differences.push(format!("shard: {} stored, {shard} now", there.shard));
    }
    Ok(differences)
}

/// A hash of the program that is running.
fn build() -> Option<String> {
    hash_of(&std::env::current_exe().ok()?)
}

/// The plan in a file of records, if it has one.
fn plan_of(records: &Path) -> Result<Option<CampaignPlan>, RecordsError> {
    let Ok(file) = File::open(records) else { return Ok(None) };
    let mut lines = BufReader::new(file).lines().map_while(Result::ok);
    let plan = lines.find_map(|line| CampaignPlan::read(&line)).transpose();
    plan.map_err(|error| RecordsError::unusable(records, error))
}

/// Which runs of the campaign have a record.
fn done(records: &Path, plan: &CampaignPlan) -> Result<Vec<bool>, RecordsError> {
    let numbers = RunNumbers::of(slice::from_ref(plan));
    let mut done = vec![false; numbers.runs as usize];
    let read = load::each_line(records, |_, line| {
        if load::planned(line).is_none() {
            let number = numbers.find(&load::record(line)?).next();
            done[number.ok_or_else(|| "not a run of this campaign".to_string())?.run as usize] =
                true;
        }
        Ok(())
    });
    read.map_err(|mut error| {
        if error.line.is_some() {
            error.what += "; delete that line to repeat its run";
        }
        error
    })?;
    Ok(done)
}

/// Removes files that a killed process had not finished. Others may have such names, too.
fn remove_torn(dir: &Path) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let entry = entry?;
        if is_torn(&entry.file_name().to_string_lossy()) && entry.file_type()?.is_file() {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}

fn is_torn(name: &str) -> bool {
    torn_of(name).is_some_and(|name| name == LIST || ResultKind::Report.has_file(name))
}

/// Cuts off everything behind the last end of a line.
fn cut_torn_line(file: &mut File) -> io::Result<()> {
    const STEP: u64 = 64 << 10;
    let length = file.metadata()?.len();
    let mut end = length;
    while end > 0 {
        let from = end.saturating_sub(STEP);
        let mut bytes = vec![0; (end - from) as usize];
        file.seek(SeekFrom::Start(from))?;
        file.read_exact(&mut bytes)?;
        if let Some(at) = bytes.iter().rposition(|byte| *byte == b'\n') {
            let whole = from + at as u64 + 1;
            return if whole < length { file.set_len(whole) } else { Ok(()) };
        }
        end = from;
    }
    file.set_len(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_others_are_not_torn() {
        for ours in [".records.jsonl.4711.tmp", ".outputs-2.svg.1.tmp"] {
            assert!(is_torn(ours), "{ours}");
        }
        let others = [".mine.tmp", ".mine.7.tmp", "records.jsonl.7.tmp", ".records.jsonl.x.tmp"];
        for other in others {
            assert!(!is_torn(other), "{other}");
        }
    }
}
