//! The markers with which Databricks commits plain files. A job writes `_started_ID`, then files with
//! `-tid-ID-` in their names, and at last `_committed_ID`, which lists those that it adds and removes.
//! Each folder has markers of its own.

use super::{LOG_MAX, refused, require_parquet};
use crate::diagnostic::Diagnostic;
use crate::files;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const EXPORT: &str = "export it in Databricks: spark.read.parquet(FOLDER).write.json(OUT)";

#[derive(serde::Deserialize)]
struct Commit {
    added: BTreeSet<String>,
    removed: BTreeSet<String>,
}

/// What the markers of one folder say.
#[derive(Default)]
pub struct Markers {
    started: BTreeSet<String>,
    /// The files that each committed job has added.
    added: BTreeMap<String, BTreeSet<String>>,
    removed: BTreeSet<String>,
}

impl Markers {
    /// Reads the markers among the `names` of a folder.
    pub fn read(folder: &Path, names: &[String]) -> Result<Markers, Diagnostic> {
        let mut markers = Markers::default();
        for name in names {
            if let Some(job) = name.strip_prefix("_started_") {
                markers.started.insert(job.to_string());
            } else if let Some(job) = name.strip_prefix("_committed_")
                && let Some(commit) = read_commit(&folder.join(name))?
            {
                markers.added.insert(job.to_string(), commit.added);
                markers.removed.extend(commit.removed);
            }
        }
        // Converting all files of the folder would bring back those that are hidden.
        if names.iter().any(|name| !name.starts_with('_') && markers.hides(name)) {
            let paths = names.iter().map(Path::new);
            require_parquet(folder, paths, "this output of Databricks", EXPORT)?;
        }
        Ok(markers)
    }

    /// Whether readers do not see a file. One whose job has no marker is visible, because Databricks
    /// deletes old markers.
    pub fn hides(&self, name: &str) -> bool {
        if self.removed.contains(name) {
            return true;
        }
        let Some((job, _)) = name.rsplit_once("-tid-").and_then(|(_, rest)| rest.split_once('-'))
        else {
            return false;
        };
        match self.added.get(job) {
            Some(added) => !added.contains(name),
            None => self.started.contains(job),
        }
    }
}

/// Databricks ignores an empty marker, which a job leaves if it ends while it commits.
fn read_commit(path: &Path) -> Result<Option<Commit>, Diagnostic> {
    let text = files::text(path, LOG_MAX)?;
    if text.is_empty() {
        return Ok(None);
    }
    serde_json::from_str(&text).map(Some).map_err(|error| {
        let message = format!("this is no commit marker of Databricks: {error}");
        refused(path, &message, "copy the folder again, while nothing writes to it")
    })
}
