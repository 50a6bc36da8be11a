//! Unpacks gzip and Parquet files that a crash may have torn. Damage is part of the result here,
//! while it is an error for the other readers of this crate.

use crate::decode::{GZIP, PARQUET};
use crate::diagnostic::Problem;
use std::io::{ErrorKind, Read};

/// The first and the last bytes of a Parquet file.
#[cfg(feature = "parquet")]
const PARQUET_MARK: &[u8] = b"PAR1";

/// What could be read of a file.
pub struct Unpacked {
    pub text: Vec<u8>,
    /// Why the file is not whole. An empty file is not, because both formats have a header.
    pub damage: Option<String>,
}

pub fn is_gzip(file: &[u8]) -> bool {
    file.starts_with(GZIP)
}

pub fn is_parquet(file: &[u8]) -> bool {
    file.starts_with(PARQUET)
}

/// The contents of all members of a gzip file, up to the first damage. Unpacking stops once the text
/// has more than `max` bytes, so the caller must check its length.
pub fn unpack_gzip(file: &[u8], max: usize) -> Unpacked {
    let mut text = Vec::new();
    let mut unpacked = flate2::read::MultiGzDecoder::new(file).take(max as u64 + 1);
    let damage = match unpacked.read_to_end(&mut text) {
        Ok(_) => None,
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Some("it is cut off".to_string()),
        Err(error) => Some(error.to_string()),
    };
    Unpacked { text, damage }
}

/// The rows of a Parquet file as JSON Lines. A damaged file has none. `max` is as for
/// [`unpack_gzip`].
///
/// # Errors
/// If this build does not read Parquet.
#[cfg(feature = "parquet")]
pub fn unpack_parquet(file: Vec<u8>, max: usize) -> Result<Unpacked, Problem> {
    let mut lines = String::new();
    let damage = if !file.ends_with(PARQUET_MARK) {
        "it has no footer".to_string()
    } else if !file.starts_with(PARQUET_MARK) {
        "it has no header".to_string()
    } else {
        match crate::parquet::append_rows(file, &mut lines, max) {
            Ok(()) => return Ok(Unpacked { text: lines.into_bytes(), damage: None }),
            Err(problem) => problem.message,
        }
    };
    Ok(Unpacked { text: Vec::new(), damage: Some(damage) })
}

/// # Errors
/// Always, because this build does not read Parquet.
#[cfg(not(feature = "parquet"))]
pub fn unpack_parquet(_: Vec<u8>, _: usize) -> Result<Unpacked, Problem> {
    let problem = Problem::new("the file is Parquet, which this build does not read");
    Err(problem.help("build aftermath with `--features parquet`"))
}
