//! Reads a discovered file, whose format nobody has named. Every file has a row, even an empty one.
//!
//! | a file with | has |
//! |---|---|
//! | JSON | a row for each object, whatever the file is called |
//! | other text, or Parquet or text in gzip | the rows that a written output would have |
//! | anything else | one row with its size and its digest |
//!
//! A symbolic link has one row with its target.
//!
//! Text that exceeds a limit is an error. Its digest would not do, because one time in it makes the
//! digest differ in each run, which would hide the loss of any line.

use crate::file_rows::{FileRows, from_bytes};
use crate::limits::{DIGESTED, TEXT, is_exceeded};
use crate::rows;
use aftermath_core::application::Row;
use aftermath_core::application::cells::{BYTES, DIGEST, PATH};
use aftermath_tables::packed::{is_gzip, is_parquet, unpack_gzip};
use sha2::{Digest, Sha256};
use std::fs;
use std::io::{self, BufRead, BufReader, Read};
use std::path::Path;

/// The bytes of SHA-256 that a row keeps.
const DIGEST_LENGTH: usize = 16;

/// A file above the limit for text is read in blocks of this size. The first says whether it is text.
const BLOCK_BYTES: usize = 1 << 20;

/// `shown` is the path as the program knows it.
pub fn read_contents(path: &Path, shown: &str) -> io::Result<Vec<Row>> {
    if let Ok(target) = fs::read_link(path) {
        let cells = [(PATH, shown), ("target", &target.to_string_lossy())];
        return Ok(vec![cells.map(|(column, text)| (column.to_string(), text.to_string())).into()]);
    }
    let mut rows = match TEXT.read_file(path).and_then(|bytes| rows_of(&bytes, path)) {
        Err(error) if is_exceeded(&error) && !starts_as_rows(path)? => vec![digest_of(path)?],
        rows => rows?,
    };
    for row in &mut rows {
        row.insert(PATH.to_string(), shown.to_string());
    }
    Ok(rows)
}

fn rows_of(bytes: &[u8], path: &Path) -> io::Result<Vec<Row>> {
    let is_text = !bytes.contains(&0) && str::from_utf8(bytes).is_ok();
    let mut rows = if is_text && bytes.trim_ascii_start().starts_with(b"{") {
        rows::from_document(bytes)?
    } else if is_text || is_gzip(bytes) || is_parquet(bytes) {
        match from_bytes(bytes, path, &[]) {
            Ok(FileRows { rows, damage: None }) if !rows.iter().any(is_binary) => rows,
            Err(error) if is_exceeded(&error) => return Err(error),
            _ if is_text => rows::from_lines(bytes)?,
            _ => vec![as_a_whole(bytes)],
        }
    } else {
        vec![as_a_whole(bytes)]
    };
    if rows.is_empty() {
        // An empty list or a header is not what a truncated file has.
        let has_text = !bytes.is_empty();
        rows.push(if has_text { rows::from_text(bytes.trim_ascii()) } else { Row::new() });
    }
    Ok(rows)
}

fn is_binary(row: &Row) -> bool {
    row.values().any(|cell| cell.contains('\0'))
}

/// Whether a file starts as text, as text in gzip or as Parquet.
fn starts_as_rows(path: &Path) -> io::Result<bool> {
    let mut start = Vec::new();
    fs::File::open(path)?.take(BLOCK_BYTES as u64).read_to_end(&mut start)?;
    if is_gzip(&start) {
        return Ok(!rows::decoded(&unpack_gzip(&start, BLOCK_BYTES).text).contains(&0));
    }
    // The block may end within a character.
    let is_utf8 = str::from_utf8(&start).err().is_none_or(|error| error.error_len().is_none());
    Ok((is_utf8 && !start.contains(&0)) || is_parquet(&start))
}

/// The row for bytes that are no text.
pub fn as_a_whole(bytes: &[u8]) -> Row {
    digest_row(bytes.len(), &Sha256::digest(bytes))
}

/// The row that [`as_a_whole`] gives for the bytes of a file, which need not fit in memory.
pub fn digest_of(path: &Path) -> io::Result<Row> {
    let mut file = BufReader::with_capacity(BLOCK_BYTES, DIGESTED.open(path)?.0);
    let mut hasher = Sha256::new();
    let mut size = 0;
    while let block @ [_, ..] = file.fill_buf()? {
        let length = block.len();
        hasher.update(block);
        file.consume(length);
        size += length;
        DIGESTED.check(size)?;
    }
    Ok(digest_row(size, &hasher.finalize()))
}

fn digest_row(size: usize, digest: &[u8]) -> Row {
    let digest = digest[..DIGEST_LENGTH].iter().map(|byte| format!("{byte:02x}")).collect();
    Row::from([(BYTES.to_string(), size.to_string()), (DIGEST.to_string(), digest)])
}
