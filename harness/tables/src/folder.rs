//! Which files of a folder are its data.

use crate::decode::Chunks;
use crate::diagnostic::{Diagnostic, whole};
use crate::files::{Part, STDIN, Unread, chunks, size};
use crate::logs;
use crate::progress::Progress;
use aftermath_record::words::plural;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;

/// Folders are searched this deep, which also ends a cycle of links.
const DEPTH_MAX: u32 = 16;

/// A file, or all files below a folder that are finished and committed.
pub(super) struct Files {
    parts: std::vec::IntoIter<Part>,
    progress: Progress,
    /// Warnings about files that were left out.
    pub notes: Vec<String>,
}

impl Files {
    pub fn list(path: &Path) -> Result<Files, Unread> {
        let name = path.display().to_string();
        let mut listing = Listing::default();
        listing.root(path).map_err(Unread::File)?;
        let Listing { parts, notes, has_log } = listing;
        if parts.is_empty() && !has_log {
            return Err(Unread::File(whole(
                &name,
                "the folder has no files but hidden and unfinished ones",
            )));
        }
        let progress = Progress::start(&name, parts.iter().map(|part| size(&part.path)).sum());
        Ok(Files { parts: parts.into_iter(), progress, notes })
    }

    /// Opens the next file. Of Parquet, it leaves out unsupported columns that are not `asked`.
    pub fn open_next(
        &mut self,
        asked: Option<&[String]>,
    ) -> Option<Result<(Part, Chunks), Unread>> {
        let part = self.parts.next()?;
        Some(chunks(&part.path, &self.progress, asked).map(|chunks| (part, chunks)))
    }
}

#[derive(Default)]
struct Listing {
    parts: Vec<Part>,
    notes: Vec<String>,
    has_log: bool,
}

impl Listing {
    /// The log may be above a folder that is a partition of its table, or the data of one.
    fn root(&mut self, path: &Path) -> Result<(), Diagnostic> {
        let own = path.canonicalize().ok().filter(|own| own.is_dir() && path != Path::new(STDIN));
        for folder in own.iter().flat_map(|own| own.ancestors()) {
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            let Some(table) = folder.parent().filter(|_| name.contains('=') || name == "data")
            else {
                break;
            };
            if let Some((log, parts)) = logs::committed(table)? {
                let below = |part: Part| {
                    let rest = part.path.strip_prefix(own.as_ref()?).ok()?;
                    Some(Part { path: path.join(rest), ..part })
                };
                return self.logged(path, log, parts.into_iter().filter_map(below).collect());
            }
        }
        self.add(path, 0, true)
    }

    fn add(&mut self, path: &Path, depth: u32, reads_logs: bool) -> Result<(), Diagnostic> {
        let failed = |why: String| whole(&path.display().to_string(), why);
        if path == Path::new(STDIN) || !path.is_dir() {
            self.parts.push(Part { path: path.to_path_buf(), partitions: None });
            return Ok(());
        }
        if depth == DEPTH_MAX {
            return Err(failed(format!("it is more than {DEPTH_MAX} folders deep")));
        }
        if reads_logs && let Some((log, parts)) = logs::committed(path)? {
            return self.logged(path, log, parts);
        }
        let names = std::fs::read_dir(path).and_then(|all| {
            all.map(|entry| Ok(entry?.file_name())).collect::<io::Result<Vec<_>>>()
        });
        let mut names = names.map_err(|error| failed(error.to_string()))?;
        names.retain(|name| is_finished(&name.to_string_lossy()));
        names.sort_by_cached_key(|name| (natural(&name.to_string_lossy()), name.clone()));
        names.iter().try_for_each(|name| self.add(&path.join(name), depth + 1, reads_logs))
    }

    fn logged(&mut self, folder: &Path, log: &str, parts: Vec<Part>) -> Result<(), Diagnostic> {
        let mut all = Listing::default();
        all.add(folder, 0, false)?;
        let listed = BTreeSet::from_iter(parts.iter().map(|part| &part.path));
        all.parts.retain(|part| !listed.contains(&part.path));
        if let Some(first) = all.parts.first().and_then(|part| part.path.file_name()) {
            let files = plural(all.parts.len() as u64, "file");
            let first = first.display();
            self.notes
                .push(format!("Left out {files} that `{log}` does not list, such as {first}."));
        }
        self.parts.extend(parts);
        self.has_log = true;
        Ok(())
    }
}

/// Flink, Spark and Hadoop hide their markers and the files that they have not committed.
fn is_finished(name: &str) -> bool {
    let is_unfinished = [".tmp", ".pending", ".in-progress"].iter().any(|end| name.ends_with(end));
    !(name.starts_with(['.', '_']) || name.contains(".inprogress") || is_unfinished)
}

/// A key by which `part-2` comes before `part-10`.
fn natural(name: &str) -> Vec<(usize, Vec<u8>)> {
    let runs = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    runs.map(|run| (if run[0].is_ascii_digit() { run.len() } else { 0 }, run.to_vec())).collect()
}
