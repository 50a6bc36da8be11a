//! Folders whose log says which of their files a reader sees. The others were never committed, or
//! have been replaced.

mod databricks;
mod delta;
mod spark;
mod widening;

pub use databricks::Markers;

use crate::diagnostic::{Diagnostic, whole};
use crate::files::Part;
use std::path::{Component, Path};

/// The most bytes of one file of a log.
const LOG_MAX: u64 = 1 << 30;

/// The name of a folder's log, and the files that it lists, in the order of their commits. `None` if
/// there is no log. `asked` has the columns that will be used; `None` stands for all.
///
/// # Errors
/// If the log cannot be followed, or is of a format that is not read.
pub fn committed(
    folder: &Path,
    asked: Option<&[String]>,
) -> Result<Option<(&'static str, Vec<Part>)>, Diagnostic> {
    let (name, parts) = if folder.join(delta::LOG).is_dir() {
        (delta::LOG, delta::parts(folder, asked)?)
    } else if folder.join(spark::LOG).is_dir() {
        (spark::LOG, spark::parts(folder)?)
    } else if folder.join(".hoodie").is_dir() {
        let help = "export it in Spark: spark.read.format(\"hudi\").load(FOLDER).write.json(OUT)";
        return Err(refused(folder, "this is a Hudi table, whose files are not its rows", help));
    } else if names(&folder.join("metadata"))
        .is_ok_and(|all| all.iter().any(|name| is_iceberg(name)))
    {
        let help = "export it: duckdb -csv -c \"from iceberg_scan('FOLDER')\"";
        return Err(refused(
            folder,
            "this is an Iceberg table, whose files are not its rows",
            help,
        ));
    } else {
        return Ok(None);
    };
    if let Some(missing) = parts.iter().find(|part| !part.path.is_file()) {
        let message = format!("`{name}` lists this file, but it is not there");
        return Err(refused(&missing.path, &message, "copy the whole folder again"));
    }
    Ok(Some((name, parts)))
}

fn is_iceberg(name: &str) -> bool {
    name.ends_with(".metadata.json") || name.ends_with(".metadata.json.gz")
}

fn refused(path: &Path, message: &str, help: &str) -> Diagnostic {
    Diagnostic { help: Some(help.to_string()), ..whole(&path.display().to_string(), message) }
}

/// Refuses a table with Parquet files in a build that reads none. The usual advice, to convert the
/// files, would be wrong here, because it ignores the log.
fn require_parquet<'p>(
    folder: &Path,
    mut files: impl Iterator<Item = &'p Path>,
    table: &str,
    export: &str,
) -> Result<(), Diagnostic> {
    if cfg!(feature = "parquet") || !files.any(|file| file.extension() == Some("parquet".as_ref()))
    {
        return Ok(());
    }
    let message = format!("{table} has Parquet files, which this build does not read");
    Err(refused(
        folder,
        &message,
        &format!("build aftermath with `--features parquet`, or {export}"),
    ))
}

fn names(folder: &Path) -> Result<Vec<String>, Diagnostic> {
    let name = |entry: std::fs::DirEntry| entry.file_name().to_string_lossy().into_owned();
    let all = std::fs::read_dir(folder).and_then(|all| all.map(|entry| entry.map(name)).collect());
    all.map_err(|error| whole(&folder.display().to_string(), error.to_string()))
}

/// Parses each line in the text of a log's file as JSON, except the first `skipped`.
fn entries<T: serde::de::DeserializeOwned>(
    path: &Path,
    text: &str,
    skipped: usize,
) -> Result<Vec<T>, Diagnostic> {
    let lines = (1..).zip(text.lines()).skip(skipped).filter(|(_, line)| !line.trim().is_empty());
    let parse = |(number, line): (usize, &str)| {
        serde_json::from_str(line).map_err(|error| {
            let cause = error.to_string();
            let cause = cause.split(" at line ").next().unwrap_or_default();
            let message = format!("line {number} is no entry of the log: {cause}");
            refused(path, &message, "copy the folder again, while nothing writes to it")
        })
    };
    lines.map(parse).collect()
}

/// Whether a path stays below the folder that it starts from.
fn is_inside(path: &str) -> bool {
    Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
}
