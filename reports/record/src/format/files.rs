//! Atomic file writes, and the JSON lines and CSV formats.

use crate::format::record::FORMAT_VERSION;
use crate::format::record::Record;
use serde::Serialize;
use std::fs;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};

/// A page, table or figure that cannot be made; the text says why.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct RenderError(pub String);

impl From<String> for RenderError {
    fn from(text: String) -> RenderError {
        RenderError(text)
    }
}

/// Which file could not be written, and why.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{}: {what}", file.display())]
pub struct WriteError {
    pub file: PathBuf,
    pub what: String,
}

/// Values as JSON, one a line.
pub fn jsonl<T: Serialize>(values: &[T]) -> String {
    let mut text = String::new();
    for value in values {
        text.push_str(&serde_json::to_string(value).expect("records have only string keys"));
        text.push('\n');
    }
    text
}

/// The same of records. This is not generic, so it is compiled here, with optimisation, and not in
/// its callers.
pub fn records_jsonl(records: &[Record]) -> String {
    jsonl(records)
}

/// Structs as JSON, one a line, each with `format_version` as its first field.
pub fn versioned_jsonl<T: Serialize>(values: &[T]) -> String {
    #[derive(Serialize)]
    struct Line<'a, T> {
        format_version: u32,
        #[serde(flatten)]
        value: &'a T,
    }
    let lines = values.iter().map(|value| Line { format_version: FORMAT_VERSION, value });
    jsonl(&lines.collect::<Vec<_>>())
}

/// A header and the lines below it as CSV; each line is a tuple or list of fields.
///
/// # Panics
///
/// When a line is longer or shorter than the header.
pub fn csv<Name: AsRef<[u8]>, Line: Serialize>(
    header: impl IntoIterator<Item = Name>,
    lines: impl IntoIterator<Item = Line>,
) -> String {
    let mut writer = csv::WriterBuilder::new().has_headers(false).from_writer(Vec::new());
    writer.write_record(header).expect("it is written to memory");
    for line in lines {
        writer.serialize(line).expect("every line has all fields");
    }
    let bytes = writer.into_inner().expect("it is written to memory");
    String::from_utf8(bytes).expect("built from strings")
}

/// A name as a spreadsheet shows it. One that begins like a formula would be computed there, so an
/// apostrophe stands before it.
pub fn csv_text(name: &str) -> String {
    if name.starts_with(['=', '+', '-', '@', '\t', '\r']) {
        format!("'{name}")
    } else {
        name.to_owned()
    }
}

/// Creates a folder and its missing parents.
///
/// # Errors
///
/// When the folder cannot be created.
pub fn make_folder(dir: &Path) -> Result<(), WriteError> {
    fs::create_dir_all(dir).map_err(|e| WriteError {
        file: dir.to_owned(),
        what: format!("cannot create the folder: {e}"),
    })
}

/// Checks that an existing folder is writable, and leaves no file behind.
///
/// # Errors
///
/// When the folder is not writable.
pub fn can_write(dir: &Path) -> Result<(), WriteError> {
    let failed = |e: io::Error| WriteError {
        file: dir.to_owned(),
        what: format!("the folder is not writable: {e}"),
    };
    let trial = beside(dir, "trial");
    fs::File::create(&trial).map_err(failed)?;
    fs::remove_file(trial).map_err(failed)
}

/// Writes a file atomically. A device or pipe is written into and not replaced by a file.
///
/// # Errors
///
/// When it cannot be written.
pub fn write_whole(path: &Path, text: &str) -> io::Result<()> {
    if path.metadata().is_ok_and(|there| !there.is_file()) {
        return fs::write(path, text);
    }
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let beside = beside(path.parent().unwrap_or(Path::new("")), &name);
    let written = fs::write(&beside, text).and_then(|()| fs::rename(&beside, path));
    if written.is_err() {
        // The first error is the one to tell.
        let _ = fs::remove_file(&beside);
    }
    written
}

/// The final name of a temporary file: `summary.csv` of `.summary.csv.4711.tmp`.
pub fn torn_of(name: &str) -> Option<&str> {
    let inner = name.strip_prefix('.')?.strip_suffix(".tmp")?;
    let (whole, process) = inner.rsplit_once('.')?;
    process.parse::<u32>().is_ok().then_some(whole)
}

/// Under which name a file is written before it is whole.
fn beside(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!(".{name}.{}.tmp", std::process::id()))
}

/// A file that is written line by line, by name.
pub type Streamed<'a> = (&'a str, &'a mut dyn FnMut(&mut dyn Write) -> io::Result<()>);

/// Writes these files, by name, into a folder that is there: all under other names, then renames
/// all. `first` is streamed before them, because it may be too large for memory.
///
/// # Errors
///
/// When one cannot be written; it and those after it are then as they were before.
pub fn write_with(
    dir: &Path,
    first: Option<Streamed>,
    files: &[(String, Vec<u8>)],
) -> Result<(), WriteError> {
    let beside = |name: &str| beside(dir, name);
    let first_name = first.as_ref().map(|(name, _)| *name);
    let names = || first_name.into_iter().chain(files.iter().map(|(name, _)| &**name));
    let written = |name| move |e: io::Error| (name, format!("cannot be written: {e}"));
    let stream = |(name, lines): Streamed| {
        let write = |file: fs::File| {
            let mut file = BufWriter::new(file);
            lines(&mut file)?;
            file.flush()?;
            // The rename may replace the only copy of the lines.
            file.get_ref().sync_all()
        };
        fs::File::create(beside(name)).and_then(write)
    };
    let result = first
        .map_or(Ok(()), stream)
        .map_err(written(first_name.unwrap_or_default()))
        .and_then(|()| {
            files
                .iter()
                .try_for_each(|(name, bytes)| fs::write(beside(name), bytes).map_err(written(name)))
        })
        .and_then(|()| {
            names().try_for_each(|name| {
                fs::rename(beside(name), dir.join(name))
                    .map_err(|e| (name, format!("cannot be replaced: {e}")))
            })
        });
    result.map_err(|(name, what)| {
        for name in names() {
            // If it cannot be removed either, report the first error.
            let _ = fs::remove_file(beside(name));
        }
        WriteError { file: dir.join(name), what }
    })
}
