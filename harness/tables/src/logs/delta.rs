//! The log of Delta Lake: numbered commits that add and remove files, and checkpoints that replace the
//! commits up to theirs. What else would change the rows is refused.

use super::widening::{Conversion, needed_conversion};
use super::{LOG_MAX, entries, is_inside, names, refused, require_parquet};
use crate::diagnostic::Diagnostic;
use crate::files::{self, Part};
use crate::partitions::unescaped;
use aftermath_units::sorting::{sort, sort_by_key};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

pub const LOG: &str = "_delta_log";

/// The features for readers that change no row, or whose use shows in an action or in the schema.
const FEATURES: [&str; 7] = [
    "columnMapping",
    "deletionVectors",
    "timestampNtz",
    "typeWidening",
    "typeWidening-preview",
    "v2Checkpoint",
    "vacuumProtocolCheck",
];
const READER_VERSION_MAX: u32 = 3;

const TABLE: &str = "this Delta table";
const EXPORT: &str = "export the table: duckdb -csv -c \"from delta_scan('FOLDER')\"";

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Action {
    add: Option<File>,
    remove: Option<File>,
    meta_data: Option<Metadata>,
    protocol: Option<Protocol>,
    sidecar: Option<IgnoredAny>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct File {
    path: String,
    partition_values: Option<BTreeMap<String, Option<String>>>,
    deletion_vector: Option<IgnoredAny>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Metadata {
    schema_string: Option<String>,
    configuration: Option<BTreeMap<String, Option<String>>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Protocol {
    min_reader_version: u32,
    reader_features: Option<Vec<String>>,
}

pub fn parts(folder: &Path, asked: Option<&[String]>) -> Result<Vec<Part>, Diagnostic> {
    let log = folder.join(LOG);
    let unread =
        |what: &str| refused(folder, &format!("{TABLE} {what}, which is not read"), EXPORT);
    // The files of the table by their paths, each with the number of its addition.
    let mut files = BTreeMap::new();
    let mut added = 0;
    let mut metadata = None;
    let mut protocol = None;
    let state = newest_state(&log)?;
    require_parquet(folder, state.iter().map(Path::new), TABLE, EXPORT)?;
    for name in state {
        let path = log.join(&name);
        let actions: Vec<Action> = entries(&path, &files::text(&path, LOG_MAX)?, 0)?;
        // The removals in a checkpoint are past, and another of its parts may have added the path again.
        if !name.contains(".checkpoint.") {
            for removed in actions.iter().filter_map(|action| action.remove.as_ref()) {
                files.remove(&unescaped(&removed.path));
            }
        }
        for action in actions {
            if action.sidecar.is_some() {
                return Err(unread("has a checkpoint with sidecar files"));
            }
            metadata = action.meta_data.or(metadata);
            protocol = action.protocol.or(protocol);
            files.extend(action.add.map(|file| (unescaped(&file.path), (added, file))));
            added += 1;
        }
    }
    let Metadata { schema_string, configuration } = metadata.unwrap_or_default();
    let schema: Value =
        schema_string.and_then(|it| serde_json::from_str(&it).ok()).unwrap_or_default();
    let mapping = configuration.and_then(|mut it| it.remove("delta.columnMapping.mode")?);
    if mapping.is_some_and(|mode| mode != "none") {
        return Err(unread("has column mapping"));
    }
    if let Some(Protocol { min_reader_version, reader_features }) = protocol {
        let mut features = reader_features.into_iter().flatten();
        if let Some(feature) = features.find(|feature| !FEATURES.contains(&&**feature)) {
            return Err(unread(&format!("has the feature `{feature}`")));
        } else if min_reader_version > READER_VERSION_MAX {
            return Err(unread(&format!("has the reader version {min_reader_version}")));
        }
    }
    if let Some(Conversion { column, from, to }) = needed_conversion(&schema, asked) {
        let message = format!(
            "{TABLE} has widened the column `{column}` from {from} to {to}, and its old values are \
             not converted"
        );
        return Err(refused(folder, &message, EXPORT));
    }
    require_parquet(folder, files.keys().map(Path::new), TABLE, EXPORT)?;
    let mut files = Vec::from_iter(files);
    sort_by_key(&mut files, |(_, (added, _))| *added);
    let part = |(path, (_, file)): (String, (u64, File))| {
        if file.deletion_vector.is_some() {
            return Err(unread("has a deletion vector"));
        } else if !is_inside(&path) || path.contains(":/") {
            return Err(unread("has a file outside its folder"));
        }
        let partitions = Some(columns(&schema, file.partition_values.unwrap_or_default()));
        Ok(Part { path: folder.join(path), partitions })
    };
    files.into_iter().map(part).collect()
}

/// What a file has in each column of the table that it lacks: a partition value, or else null. A time
/// is spelled as in Parquet.
fn columns(schema: &Value, mut values: BTreeMap<String, Option<String>>) -> Vec<(String, String)> {
    for field in schema["fields"].as_array().into_iter().flatten() {
        let Some(name) = field["name"].as_str() else { continue };
        let value = values.entry(name.to_string()).or_default();
        let is_time = field["type"].as_str().is_some_and(|kind| kind.starts_with("timestamp"));
        if let Some(time) = value.as_mut().filter(|_| is_time) {
            let (whole, fraction) = time.split_once('.').unwrap_or((time, ""));
            let whole = whole.trim_end_matches('Z');
            let fraction = fraction.trim_end_matches(['Z', '0']);
            *time = format!("{}.{fraction}", whole.replace('T', " ")).trim_end_matches('.').into();
        }
    }
    values
        .into_iter()
        .map(|(name, value)| (name, value.unwrap_or_default().trim().into()))
        .collect()
}

/// The files of the log that give the newest version: all commits, or a checkpoint and the later ones.
fn newest_state(log: &Path) -> Result<Vec<String>, Diagnostic> {
    let mut commits = BTreeMap::new();
    let mut checkpoints = BTreeMap::<_, Vec<String>>::new();
    for name in names(log)? {
        let words = Vec::from_iter(name.split('.'));
        let Ok(version) = words[0].parse::<u64>() else { continue };
        let count = match words[1..] {
            ["json"] => {
                commits.insert(version, name);
                continue;
            }
            ["checkpoint", "parquet"] => Some(1),
            ["checkpoint", _, count, "parquet"] => count.parse().ok(),
            // One with an id has sidecar files. It only shows that the version exists.
            ["checkpoint", ..] => Some(0),
            _ => continue,
        };
        checkpoints.entry((version, count)).or_default().push(name);
    }
    let newest =
        commits.keys().copied().chain(checkpoints.keys().map(|(version, _)| *version)).max();
    let Some(newest) = newest else { return Ok(Vec::new()) };
    let Some(missing) = (0..=newest).rev().find(|version| !commits.contains_key(version)) else {
        return Ok(commits.into_values().collect());
    };
    let mut whole =
        checkpoints.into_iter().filter(|((_, count), parts)| *count == Some(parts.len()));
    let Some(((version, _), mut parts)) = whole.rfind(|((version, _), _)| *version >= missing)
    else {
        let message =
            format!("the commit {missing} is missing, and no plain checkpoint replaces it");
        return Err(refused(log, &message, &format!("copy the whole folder again, or {EXPORT}")));
    };
    sort(&mut parts);
    parts.extend(commits.into_iter().filter(|(later, _)| *later > version).map(|(_, name)| name));
    Ok(parts)
}
