//! Reads a discovered file, whose format nobody has named. Every file has a row, even an empty one.
//!
//! | a file with | has |
//! |---|---|
//! | JSON | a row for each object, whatever the file is called |
//! | other text, or Parquet or text in gzip | the rows that a written output would have |
//! | anything else | one row with its size and its digest |
//!
//! A symbolic link has one row with its target.

use crate::file_rows::{FileRows, read_file};
use crate::rows;
use aftermath_core::application::Row;
use aftermath_core::application::cells::{BYTES, DIGEST, PATH};
use aftermath_tables::packed::{is_gzip, is_parquet};
use sha2::{Digest, Sha256};
use std::path::Path;
use std::{fs, io};

/// The bytes of SHA-256 that a row keeps.
const DIGEST_LENGTH: usize = 16;

/// `shown` is the path as the program knows it.
pub fn read_contents(path: &Path, shown: &str) -> io::Result<Vec<Row>> {
    if let Ok(target) = fs::read_link(path) {
        let cells = [(PATH, shown), ("target", &target.to_string_lossy())];
        return Ok(vec![cells.map(|(column, text)| (column.to_string(), text.to_string())).into()]);
    }
    let bytes = fs::read(path)?;
    let is_text = !bytes.contains(&0) && str::from_utf8(&bytes).is_ok();
    let mut rows = if is_text && bytes.trim_ascii_start().starts_with(b"{") {
        rows::from_document(&bytes)
    } else if is_text || is_gzip(&bytes) || is_parquet(&bytes) {
        match read_file(path, &[]) {
            Ok(FileRows { rows, damage: None }) if !rows.iter().any(is_binary) => rows,
            _ if is_text => rows::from_lines(&bytes),
            _ => vec![as_a_whole(&bytes)],
        }
    } else {
        vec![as_a_whole(&bytes)]
    };
    if rows.is_empty() {
        // An empty list or a header is not what a truncated file has.
        let has_text = !bytes.is_empty();
        rows.push(if has_text { rows::from_text(bytes.trim_ascii()) } else { Row::new() });
    }
    for row in &mut rows {
        row.insert(PATH.to_string(), shown.to_string());
    }
    Ok(rows)
}

fn is_binary(row: &Row) -> bool {
    row.values().any(|cell| cell.contains('\0'))
}

/// The row for bytes that are no text.
pub fn as_a_whole(bytes: &[u8]) -> Row {
    let digest = Sha256::digest(bytes);
    let digest = digest[..DIGEST_LENGTH].iter().map(|byte| format!("{byte:02x}")).collect();
    Row::from([(BYTES.to_string(), bytes.len().to_string()), (DIGEST.to_string(), digest)])
}
