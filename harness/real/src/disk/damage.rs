//! Corrupts or truncates a file of a server that is down.

use super::pages::{self, PAGE};
use aftermath_core::seed::Draw;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The files in a folder that have data and whose paths end with the pattern, in order and relative
/// to the folder.
pub fn data_files(root: &Path, pattern: &str) -> io::Result<Vec<PathBuf>> {
    let pattern = format!("*/{}", pattern.trim_start_matches("./").trim_start_matches('/'));
    let mut found = Vec::new();
    let mut folders = vec![PathBuf::new()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let kind = entry.file_type()?;
            let relative = folder.join(entry.file_name());
            if kind.is_dir() {
                folders.push(relative);
            } else if kind.is_file()
                && matches(&pattern, &format!("/{}", relative.display()))
                && data_end(&File::open(entry.path())?)? > 0
            {
                found.push(relative);
            }
        }
    }
    found.sort();
    Ok(found)
}

fn matches(pattern: &str, text: &str) -> bool {
    let mut parts = pattern.split('*');
    let rest = parts.next().and_then(|first| text.strip_prefix(first));
    let Some(last) = parts.next_back() else { return rest == Some("") };
    let rest =
        rest.and_then(|rest| parts.try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)));
    rest.is_some_and(|rest| rest.ends_with(last))
}

/// The offset after the last byte that is not zero.
fn data_end(file: &File) -> io::Result<u64> {
    let mut chunk = vec![0; 32 * PAGE as usize];
    let step = chunk.len() as u64;
    for at in (0..file.metadata()?.len().div_ceil(step)).rev().map(|nth| nth * step) {
        pages::read(file, at, &mut chunk)?;
        if let Some(last) = chunk.iter().rposition(|byte| *byte != 0) {
            return Ok(at + last as u64 + 1);
        }
    }
    Ok(0)
}

/// Opens a file even if the server has made it read-only.
fn open(path: &Path) -> io::Result<File> {
    let permissions = fs::metadata(path)?.permissions();
    fs::set_permissions(path, Permissions::from_mode(0o600))?;
    let file = File::options().read(true).write(true).open(path)?;
    file.set_permissions(permissions).map(|()| file)
}

/// Flips a bit in each of so many consecutive bytes. Returns their number and their offset.
pub fn corrupt(path: &Path, bytes: u64, draw: &mut Draw) -> io::Result<(u64, u64)> {
    let file = open(path)?;
    let end = data_end(&file)?;
    let mut data = vec![0; bytes.min(end) as usize];
    let at = draw.below(end - data.len() as u64 + 1);
    file.read_exact_at(&mut data, at)?;
    data.iter_mut().for_each(|byte| *byte ^= 1 << draw.below(8));
    file.write_all_at(&data, at).map(|()| (data.len() as u64, at))
}

/// Cuts so many bytes off the data. Returns their number and the new length.
pub fn truncate(path: &Path, bytes: u64) -> io::Result<(u64, u64)> {
    let file = open(path)?;
    let end = data_end(&file)?;
    let length = end.saturating_sub(bytes);
    file.set_len(length).map(|()| (end - length, length))
}
