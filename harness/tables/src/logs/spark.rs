//! The log of the file sink of Spark's Structured Streaming: a file for each batch, with a version and
//! then a line for each part. A compacted batch repeats all earlier ones.

use super::{LOG_MAX, entries, is_inside, names, refused, require_parquet};
use crate::diagnostic::Diagnostic;
use crate::files::{self, Part};
use crate::partitions::unescaped;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

pub const LOG: &str = "_spark_metadata";

/// The first line of every batch, even of one without parts.
const VERSION: &str = "v1";

const EXPORT: &str = "export it in Spark: spark.read.load(FOLDER).write.json(OUT)";

#[derive(serde::Deserialize)]
struct Entry {
    path: String,
    /// Spark 2 could also delete.
    action: String,
}

pub fn parts(folder: &Path) -> Result<Vec<Part>, Diagnostic> {
    let log = folder.join(LOG);
    let number = |name: &str| name.strip_suffix(".compact").unwrap_or(name).parse::<u64>().ok();
    let names = BTreeSet::from_iter(names(&log)?);
    let batches = BTreeMap::from_iter(names.iter().filter_map(|name| Some((number(name)?, name))));
    let first = batches.iter().rfind(|(_, name)| name.ends_with(".compact")).map_or(0, |it| *it.0);
    let mut all: Vec<Entry> = Vec::new();
    for ((number, name), expected) in batches.range(first..).zip(first..=u64::MAX) {
        if *number != expected {
            let message =
                format!("the batch {expected} is missing, so Spark could not read it either");
            return Err(refused(&log, &message, "copy the whole folder again"));
        }
        all.extend(read_batch(&log.join(name))?);
    }
    let paths = all.iter().map(|entry| Path::new(&entry.path));
    require_parquet(folder, paths, "this output of Spark", EXPORT)?;
    let deleted = all.iter().filter(|entry| entry.action != "add");
    let mut known = BTreeSet::from_iter(deleted.map(|entry| &entry.path));
    let part = |entry: &Entry| match relative(folder, &entry.path) {
        path if is_inside(&path) => Ok(Part { path: folder.join(path), partitions: None }),
        _ => Err(refused(&log, &format!("`{}` is no part file", entry.path), "export the table")),
    };
    all.iter().filter(|entry| known.insert(&entry.path)).map(part).collect()
}

fn read_batch(path: &Path) -> Result<Vec<Entry>, Diagnostic> {
    let text = files::text(path, LOG_MAX)?;
    let first = text.lines().next().unwrap_or_default();
    if first == VERSION {
        return entries(path, &text, 1);
    }
    let version = first.strip_prefix('v').and_then(|number| number.parse::<u32>().ok());
    if let Some(version @ 2..) = version {
        let message = format!("the log has the version v{version}, and only {VERSION} is read");
        return Err(refused(path, &message, EXPORT));
    }
    let cause = if text.is_empty() { "is empty" } else { "does not start with its version" };
    let message = format!("this batch of the log {cause}, so Spark could not read it either");
    Err(refused(path, &message, "copy the folder again, while nothing writes to it"))
}

/// The log has the URI at which a part was written, and the folder may have been copied since. Its own
/// name may look like that of a partition.
fn relative(folder: &Path, uri: &str) -> String {
    let mut names = uri.rsplit('/').map(unescaped);
    let mut paths = Vec::from_iter(names.next());
    for name in names.take_while(|name| name.contains('=')) {
        paths.push(format!("{name}/{}", paths[paths.len() - 1]));
    }
    let found = paths.iter().rposition(|path| is_inside(path) && folder.join(path).is_file());
    paths.swap_remove(found.unwrap_or(paths.len() - 1))
}
