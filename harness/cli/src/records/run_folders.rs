//! The folders of real runs, `runs/SCENARIO/CASE/SEED`, when a report is rebuilt. Records may come
//! from anywhere, so no path in them is trusted, and no symbolic link below a folder is followed.

use super::RecordsError;
use aftermath_record::load::read_records;
use aftermath_record::record::Record;
use aftermath_reports::own_files::{OwnFiles, RUNS};
use aftermath_reports::write::RECORDS;
use std::fs;
use std::io;
use std::path::{Component, Path, PathBuf};

/// The file that is written last into the folder of a run.
const RECORD: &str = "record.json";

/// The files with the records at a path: a file itself, the `records.jsonl` of an output folder,
/// or, if the command was killed before it wrote that, the records of its runs.
///
/// # Errors
/// When a folder cannot be read or has no records.
pub fn record_files(path: &Path) -> Result<Vec<PathBuf>, RecordsError> {
    if !path.is_dir() {
        return Ok(vec![path.to_path_buf()]);
    }
    if path.join(RECORDS).exists() {
        return Ok(vec![path.join(RECORDS)]);
    }
    let mut files = Vec::new();
    let runs = path.join(RUNS);
    let error = |what: String| RecordsError::Conflict(format!("{}: {what}", path.display()));
    if is_real_folder(&runs) {
        find_records(&runs, &mut files).map_err(|why| error(format!("cannot be read: {why}")))?;
    }
    if files.is_empty() {
        return Err(error(format!(
            "this folder has no {RECORDS} and no {RUNS}/**/{RECORD}; name the --out folder of a \
             run, or a file of records"
        )));
    }
    Ok(files)
}

/// Whether a file has the record of a single run, and not the result of a command.
pub fn is_of_one_run(file: &Path) -> bool {
    file.ends_with(RECORD)
}

/// Removes the record from the folder of each run, so that no report takes it for one of the next
/// command. Its other files stay, and a sweep that resumes writes the record again.
///
/// # Errors
/// When a record cannot be removed.
pub fn withdraw_run_records(out: &Path, own: &OwnFiles) -> Result<(), RecordsError> {
    let runs = out.join(RUNS);
    let mut files = Vec::new();
    if own.has(RUNS) && is_real_folder(&runs) {
        find_records(&runs, &mut files).map_err(RecordsError::write(&runs))?;
    }
    files.iter().try_for_each(|file| fs::remove_file(file).map_err(RecordsError::write(file)))
}

fn find_records(folder: &Path, files: &mut Vec<PathBuf>) -> io::Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    // Seed 2 comes before seed 10.
    entries.sort_by_cached_key(|entry| {
        let name = entry.file_name();
        (name.to_str().and_then(|name| name.split('-').next()?.parse::<u64>().ok()), name)
    });
    for entry in entries {
        let kind = entry.file_type()?;
        if kind.is_dir() {
            find_records(&entry.path(), files)?;
        } else if kind.is_file() && entry.file_name() == RECORD {
            files.push(entry.path());
        }
    }
    Ok(())
}

/// Copies the folder that a record of `file` names into `out`, unless something is there already.
/// Returns whether `out` now has the folder of this run, or the record names none.
///
/// # Errors
/// When the copy cannot be written, or `out` has a folder `runs` of the user.
pub fn copy_run_folder(file: &Path, record: &Record, out: &Path) -> Result<bool, RecordsError> {
    let Some(folder) = record.history.as_ref().and_then(|history| history.folder.as_ref()) else {
        return Ok(true);
    };
    let folder = Path::new(folder);
    let is_plain = folder.components().all(|part| matches!(part, Component::Normal(_)));
    if !is_plain || !folder.parent().is_some_and(|parent| parent.starts_with(RUNS)) {
        return Ok(false);
    }
    let Some(target) = below(out, folder) else { return Ok(false) };
    if target.exists() {
        return Ok(has_run(&target, record));
    }
    let source = match file.parent() {
        Some(own) if file.ends_with(RECORD) => Some(Path::new(".").join(own)),
        beside => beside.and_then(|beside| below(beside, folder)),
    };
    let Some(source) = source.filter(|source| has_run(source, record)) else { return Ok(false) };
    OwnFiles::read(out)?.claim(&[RUNS])?;
    copy_files(&source, &target).map_err(RecordsError::write(&target))?;
    Ok(true)
}

/// `base/folder`, unless a part of `folder` is a symbolic link or a file.
fn below(base: &Path, folder: &Path) -> Option<PathBuf> {
    folder.iter().try_fold(base.to_path_buf(), |path, part| {
        let path = path.join(part);
        (is_real_folder(&path) || path.symlink_metadata().is_err()).then_some(path)
    })
}

fn is_real_folder(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|there| there.is_dir())
}

/// Whether a folder is that of this run. Another run of the same seed has the same path.
fn has_run(folder: &Path, record: &Record) -> bool {
    let file = folder.join(RECORD);
    file.symlink_metadata().is_ok_and(|there| there.is_file())
        && read_records(&file).is_ok_and(|kept| {
            kept.iter().any(|kept| kept.run == record.run && kept.history == record.history)
        })
}

/// Copies the regular files of `source` into the new folder `target`, or leaves no such folder.
fn copy_files(source: &Path, target: &Path) -> io::Result<()> {
    let mut entries = fs::read_dir(source)?.collect::<io::Result<Vec<_>>>()?;
    entries.retain(|entry| entry.file_type().is_ok_and(|kind| kind.is_file()));
    entries.sort_by_key(|entry| entry.file_name() == RECORD);
    target.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::create_dir(target)?;
    let copy = |entry: &fs::DirEntry| fs::copy(entry.path(), target.join(entry.file_name()));
    let copied = entries.iter().try_for_each(|entry| copy(entry).map(drop));
    copied.inspect_err(|_| _ = fs::remove_dir_all(target))
}
