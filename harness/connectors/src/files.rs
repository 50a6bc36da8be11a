//! Files as outputs: finds those that match a pattern, and reads each by its extension.
//!
//! A crash can tear a file anywhere. That is a finding and no mistake of the user, so no content is an
//! error here, and whatever cannot be parsed still becomes a row.

use crate::connector::{Connector, Context, cannot_show};
use crate::{pattern, rows};
use aftermath_core::application::{Row, Source};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

const SHARED_PREFIX: &str = "$RUN/";

pub struct Files {
    nodes: Vec<String>,
    context: Context,
}

impl Files {
    pub fn new(nodes: &[String], context: &Context) -> Files {
        Files { nodes: nodes.to_vec(), context: context.clone() }
    }

    /// The files that match a pattern, sorted by their paths.
    pub fn matching(&self, pattern: &str) -> io::Result<Vec<PathBuf>> {
        let (folders, relative) = match pattern.strip_prefix(SHARED_PREFIX) {
            Some(relative) => (vec![self.context.shared_folder.clone()], relative),
            None => {
                let folders = self.nodes.iter().map(|node| self.context.nodes_folder.join(node));
                (folders.collect(), pattern)
            }
        };
        let parts: Vec<&str> = relative.split('/').filter(|part| !part.is_empty()).collect();
        let mut found = BTreeSet::new();
        for folder in folders {
            find(&folder, &parts, &mut found)?;
        }
        Ok(found.into_iter().collect())
    }

    /// Says where the files of a pattern are looked for.
    pub fn place(&self, pattern: &str) -> String {
        if pattern.starts_with(SHARED_PREFIX) {
            return "in the shared folder".to_string();
        }
        format!("in the folder of {}", self.nodes.join(" or "))
    }
}

impl Connector for Files {
    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Files(pattern) = source else {
            return Err(cannot_show(source));
        };
        let mut rows = Vec::new();
        for path in self.matching(pattern)? {
            rows.append(&mut read_file(&path).map_err(|error| unreadable(&path, error))?);
        }
        Ok(rows)
    }
}

/// Adds the path to an error about a file.
pub fn unreadable(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot read {}: {error}", path.display()))
}

/// Collects the files below a path that match the remaining parts of a pattern.
fn find(path: &Path, parts: &[&str], found: &mut BTreeSet<PathBuf>) -> io::Result<()> {
    let Some((part, rest)) = parts.split_first() else {
        match fs::metadata(path) {
            Ok(metadata) if metadata.is_file() => found.extend([path.to_path_buf()]),
            Err(error) if !is_absent(&error) => return Err(unreadable(path, error)),
            _ => {}
        }
        return Ok(());
    };
    if !part.contains('*') {
        return find(&path.join(part), rest, found);
    }
    let entries = match fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if is_absent(&error) => return Ok(()),
        Err(error) => return Err(unreadable(path, error)),
    };
    let is_any_depth = *part == "**";
    if is_any_depth {
        find(path, if rest.is_empty() { &["*"] } else { rest }, found)?;
    }
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // Programs hide the files that they have not finished, so `*` skips those as a shell does.
        if !pattern::matches(part, &name) || (name.starts_with('.') && !part.starts_with('.')) {
            continue;
        }
        if !is_any_depth {
            find(&entry.path(), rest, found)?;
        } else if entry.file_type()?.is_dir() {
            find(&entry.path(), parts, found)?;
        }
    }
    Ok(())
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}

fn read_file(path: &Path) -> io::Result<Vec<Row>> {
    let written = fs::read(path)?;
    let bytes = rows::decoded(&written);
    match path.extension().unwrap_or_default().to_string_lossy().to_lowercase().as_str() {
        "csv" => from_csv(&bytes),
        "tsv" => from_delimited(&bytes, b'\t'),
        "json" => Ok(rows::from_document(&bytes)),
        "avro" | "gz" | "orc" | "parquet" | "zst" => {
            Err(io::Error::other("`files` reads only text: use a `command` that prints the rows"))
        }
        _ => Ok(rows::from_lines(&bytes)),
    }
}

/// A `.csv` file may have semicolons or tabs, and above its header the line `sep=;` for Excel.
fn from_csv(bytes: &[u8]) -> io::Result<Vec<Row>> {
    if let [b's', b'e', b'p', b'=', delimiter, rest @ ..] = bytes
        && matches!(rest, [] | [b'\r' | b'\n', ..])
    {
        return from_delimited(rest, *delimiter);
    }
    let mut lines = bytes.split(|byte| b"\r\n".contains(byte));
    let header = lines.find(|line| !line.is_empty()).unwrap_or_default();
    // Every second part of the header is between quotes, where nothing separates cells.
    let unquoted: Vec<&[u8]> = header.split(|byte| *byte == b'"').step_by(2).collect();
    let unquoted = unquoted.concat();
    let delimiter = b",;\t".iter().find(|delimiter| unquoted.contains(delimiter));
    from_delimited(bytes, delimiter.copied().unwrap_or(b','))
}

/// The rows below a header. Cells beyond the header get names such as `column_4`.
fn from_delimited(bytes: &[u8], delimiter: u8) -> io::Result<Vec<Row>> {
    let mut reader =
        csv::ReaderBuilder::new().delimiter(delimiter).flexible(true).from_reader(bytes);
    let names = reader.byte_headers()?.iter();
    let mut columns: Vec<String> = names.map(|name| rows::text_of(name.trim_ascii())).collect();
    let mut records = Vec::new();
    for record in reader.byte_records() {
        let record = record?;
        while columns.len() < record.len() {
            columns.push(format!("column_{}", columns.len() + 1));
        }
        records.push(record.iter().map(|cell| Some(rows::text_of(cell))).collect());
    }
    Ok(rows::from_table(&columns, records))
}
