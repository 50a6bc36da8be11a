//! Reads one file of an output, in the format that its first bytes or its extension show.
//!
//! A crash can tear a file anywhere. That is a finding and no mistake of the user, so damage is not
//! an error here. Text that cannot be parsed still becomes a row, and a gzip or Parquet file reports
//! its damage beside the rows that are left.

use crate::delimited;
use crate::limits::TEXT;
use crate::rows;
use aftermath_core::application::Row;
use aftermath_tables::packed::{Unpacked, is_gzip, is_parquet, unpack_gzip, unpack_parquet};
use std::io;
use std::path::Path;

pub struct FileRows {
    pub rows: Vec<Row>,
    /// Why a gzip or Parquet file is not whole.
    pub damage: Option<String>,
}

/// `named` are the columns that the output names.
pub fn read_file(path: &Path, named: &[String]) -> io::Result<FileRows> {
    from_bytes(&TEXT.read_file(path)?, path, named)
}

/// The rows of the file at `path`, which has these bytes.
pub fn from_bytes(bytes: &[u8], path: &Path, named: &[String]) -> io::Result<FileRows> {
    let own = extension(path);
    if own == "parquet" || is_parquet(bytes) {
        let Unpacked { text, damage } =
            unpack_parquet(bytes.to_vec(), TEXT.max).map_err(|problem| {
                io::Error::other(format!(
                    "{}: {}",
                    problem.message,
                    problem.help.unwrap_or_default()
                ))
            })?;
        TEXT.check(text.len())?;
        return Ok(FileRows { rows: rows::from_lines(&text)?, damage });
    }
    let has_gzip_name = matches!(own.as_str(), "gz" | "gzip");
    if !has_gzip_name && !is_gzip(bytes) {
        return Ok(FileRows { rows: from_text(bytes, &own, named)?, damage: None });
    }
    let Unpacked { text, damage } = unpack_gzip(bytes, TEXT.max);
    TEXT.check(text.len())?;
    if is_gzip(&text) || is_parquet(&text) {
        return Err(unknown_format());
    }
    let mut text = rows::decoded(&text).into_owned();
    if damage.is_some() {
        // A compressor writes blocks that end within a line. A poll must not take half a line for
        // a row that has arrived.
        text.truncate(text.iter().rposition(|byte| *byte == b'\n').unwrap_or(0));
    }
    let inner = if has_gzip_name { extension(&path.with_extension("")) } else { own };
    Ok(FileRows { rows: from_text(&text, &inner, named)?, damage })
}

fn extension(path: &Path) -> String {
    path.extension().unwrap_or_default().to_string_lossy().to_lowercase()
}

fn from_text(written: &[u8], extension: &str, named: &[String]) -> io::Result<Vec<Row>> {
    let bytes = rows::decoded(written);
    match extension {
        "csv" => delimited::read(&bytes, None, named),
        "tsv" => delimited::read(&bytes, Some(b'\t'), named),
        "json" => rows::from_document(&bytes),
        "avro" | "orc" | "tar" | "tgz" | "zst" => Err(unknown_format()),
        _ => rows::from_lines(&bytes),
    }
}

fn unknown_format() -> io::Error {
    io::Error::other(
        "`files` reads only text, text in gzip, and Parquet: use a `command` that prints the rows",
    )
}
