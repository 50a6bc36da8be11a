//! Which files of a folder are its data.

use crate::decode::Chunks;
use crate::diagnostic::{Diagnostic, whole};
use crate::files::{Part, STDIN, Unread, chunks, size};
use crate::logs::{self, Markers};
use crate::progress::Progress;
use crate::unfinished::Kind;
use aftermath_record::words::plural;
use aftermath_units::sorting::sort_by_key;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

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
    /// `asked` has the columns that will be used; `None` stands for all.
    pub fn list(path: &Path, asked: Option<&[String]>) -> Result<Files, Unread> {
        let name = path.display().to_string();
        let mut listing = Listing { asked, ..Listing::default() };
        listing.root(path).map_err(Unread::File)?;
        let Listing { parts, left_out, has_log, .. } = listing;
        if parts.is_empty() && !has_log {
            return Err(Unread::File(whole(
                &name,
                "the folder has no files but hidden and unfinished ones",
            )));
        }
        let progress = Progress::start(&name, parts.iter().map(|part| size(&part.path)).sum());
        let notes = left_out.iter().filter_map(|(why, files)| why.warning(path, files)).collect();
        Ok(Files { parts: parts.into_iter(), progress, notes })
    }

    /// Opens the next file. Of Parquet, it leaves out unsupported columns that are not `asked`.
    pub fn open_next(
        &mut self,
        asked: Option<&[String]>,
    ) -> Option<Result<(Part, Chunks), Unread>> {
        let part = self.parts.next()?;
        Some(chunks(&part.path, &self.progress, asked, true).map(|chunks| (part, chunks)))
    }
}

/// Why a file is left out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Omission {
    /// The log of this name does not list it.
    Unlisted(&'static str),
    /// The markers of Databricks hide it.
    Uncommitted,
    Unfinished,
}

impl Omission {
    /// The warning for these files, which are below `root`.
    fn warning(self, root: &Path, files: &[PathBuf]) -> Option<String> {
        let first = files.first()?;
        let first = first.strip_prefix(root).unwrap_or(first).display();
        let count = files.len() as u64;
        let files = match self {
            Omission::Unlisted(log) => {
                format!("{} that `{log}` does not list", plural(count, "file"))
            }
            Omission::Uncommitted => {
                format!(
                    "{} that Databricks has not committed or has replaced",
                    plural(count, "file")
                )
            }
            Omission::Unfinished => plural(count, "unfinished or hidden file"),
        };
        Some(format!("Left out {files}, such as {first}."))
    }
}

#[derive(Default)]
struct Listing<'a> {
    /// The columns that will be used; `None`: any.
    asked: Option<&'a [String]>,
    parts: Vec<Part>,
    left_out: BTreeMap<Omission, Vec<PathBuf>>,
    has_log: bool,
}

impl Listing<'_> {
    /// The log may be above a folder that is a partition of its table, or the data of one.
    fn root(&mut self, path: &Path) -> Result<(), Diagnostic> {
        let own = path.canonicalize().ok().filter(|own| own.is_dir() && path != Path::new(STDIN));
        for folder in own.iter().flat_map(|own| own.ancestors()) {
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            let Some(table) = folder.parent().filter(|_| name.contains('=') || name == "data")
            else {
                break;
            };
            if let Some((log, parts)) = logs::committed(table, self.asked)? {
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
        if reads_logs && let Some((log, parts)) = logs::committed(path, self.asked)? {
            return self.logged(path, log, parts);
        }
        let entries = sorted_names(path).map_err(|error| failed(error.to_string()))?;
        let names: Vec<String> = entries.iter().map(|name| name.to_string_lossy().into()).collect();
        let markers = if reads_logs { Markers::read(path, &names)? } else { Markers::default() };
        for (entry, name) in entries.iter().zip(&names) {
            let entry = path.join(entry);
            match Kind::of(name) {
                Kind::Metadata => {}
                Kind::Unfinished => self.leave_out_unfinished(entry, depth + 1),
                Kind::Data if markers.hides(name) => {
                    self.has_log = true;
                    self.leave_out(Omission::Uncommitted, entry);
                }
                Kind::Data => self.add(&entry, depth + 1, reads_logs)?,
            }
        }
        Ok(())
    }

    fn logged(
        &mut self,
        folder: &Path,
        log: &'static str,
        parts: Vec<Part>,
    ) -> Result<(), Diagnostic> {
        let mut all = Listing::default();
        all.add(folder, 0, false)?;
        let listed: BTreeSet<&PathBuf> = parts.iter().map(|part| &part.path).collect();
        let finished = all.parts.into_iter().map(|part| part.path);
        for file in finished.chain(all.left_out.into_values().flatten()) {
            if !listed.contains(&file) {
                self.leave_out(Omission::Unlisted(log), file);
            }
        }
        self.parts.extend(parts);
        self.has_log = true;
        Ok(())
    }

    fn leave_out(&mut self, why: Omission, file: PathBuf) {
        self.left_out.entry(why).or_default().push(file);
    }

    /// Leaves out a file, or the files of a folder. Writers leave empty staging folders behind, which
    /// need no warning. A link, or a folder that cannot be listed, counts as one file.
    fn leave_out_unfinished(&mut self, path: PathBuf, depth: u32) {
        let is_searched = depth < DEPTH_MAX && !path.is_symlink();
        let Some(names) = is_searched.then(|| sorted_names(&path).ok()).flatten() else {
            return self.leave_out(Omission::Unfinished, path);
        };
        for name in names {
            if Kind::of(&name.to_string_lossy()) != Kind::Metadata {
                self.leave_out_unfinished(path.join(name), depth + 1);
            }
        }
    }
}

fn sorted_names(folder: &Path) -> io::Result<Vec<OsString>> {
    let entries = std::fs::read_dir(folder)?.map(|entry| Ok(entry?.file_name()));
    let mut names = entries.collect::<io::Result<Vec<OsString>>>()?;
    sort_by_key(&mut names, |name| (natural(&name.to_string_lossy()), name.clone()));
    Ok(names)
}

/// A key by which `part-2` comes before `part-10`.
fn natural(name: &str) -> Vec<(usize, Vec<u8>)> {
    let runs = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    runs.map(|run| (if run[0].is_ascii_digit() { run.len() } else { 0 }, run.to_vec())).collect()
}
