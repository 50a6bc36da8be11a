//! The text of users' data: a file, a folder of part files, or standard input; plain or gzip; UTF-8
//! or UTF-16. A binary format is named, with a way to convert it.

use super::super::diagnostic::{Diagnostic, utf8, whole};
use super::super::recording::{read_all, read_file};
use std::path::{Path, PathBuf};

/// The name of standard input.
pub const STDIN: &str = "-";

/// Folders are searched this deep, which also ends a cycle of links.
const DEPTH_MAX: u32 = 16;

/// The first bytes of formats that are not read, with their names and a command that converts them.
const OTHER_FORMATS: [(&[u8], &str, &str); 8] = [
    (b"PAR1\x15", "Parquet", "duckdb -csv -c \"from 'FILE'\""),
    (b"Obj\x01", "Avro", "avro-tools tojson FILE"),
    (b"ORC\x0a", "ORC", "orc-contents FILE"),
    (b"SQLite format 3\0", "an SQLite database", "sqlite3 -csv -header FILE 'select * from TABLE'"),
    (b"PK\x03\x04", "a ZIP archive or a spreadsheet", "unzip -p FILE; or save the sheet as CSV"),
    (b"\x28\xb5\x2f\xfd", "compressed with zstd", "zstd -dc FILE"),
    (b"\xfd7zXZ\0", "compressed with xz", "xz -dc FILE"),
    (b"BZh91AY&SY", "compressed with bzip2", "bzip2 -dc FILE"),
];

/// One file.
pub struct Part {
    /// As the user would write it.
    pub name: String,
    pub text: String,
}

/// Why a file gives no text.
pub enum Unread {
    /// It cannot be opened, or is too large.
    File(Diagnostic),
    Content(Diagnostic),
}

impl From<Unread> for Diagnostic {
    fn from((Unread::File(error) | Unread::Content(error)): Unread) -> Diagnostic {
        error
    }
}

/// Reads a file, or all finished files below a folder, with at most `max` bytes of text in all.
///
/// # Errors
/// If one cannot be read, or a folder has none.
pub fn parts(path: &Path, max: u64) -> Result<Vec<Part>, Unread> {
    let failed = |why: String| Unread::File(whole(&path.display().to_string(), why));
    let mut files = Vec::new();
    list(path, 0, &mut files).map_err(|error| failed(error.to_string()))?;
    if files.is_empty() {
        return Err(failed("the folder has no files but hidden and unfinished ones".into()));
    }
    let (mut parts, mut size) = (Vec::new(), 0);
    for file in files {
        let text = text(&file, max)?;
        size += text.len() as u64;
        if size > max {
            return Err(failed(format!("its files are larger than {} MiB", max >> 20)));
        }
        parts.push(Part { name: file.display().to_string(), text });
    }
    Ok(parts)
}

fn list(path: &Path, depth: u32, files: &mut Vec<PathBuf>) -> std::io::Result<()> {
    if path == Path::new(STDIN) || !path.is_dir() {
        files.push(path.to_path_buf());
        return Ok(());
    }
    if depth == DEPTH_MAX {
        return Err(std::io::Error::other(format!("it is more than {DEPTH_MAX} folders deep")));
    }
    let names = std::fs::read_dir(path)?.map(|entry| entry.map(|entry| entry.file_name()));
    let mut names = names.collect::<Result<Vec<_>, _>>()?;
    names.retain(|name| is_finished(&name.to_string_lossy()));
    names.sort_by_cached_key(|name| (natural(&name.to_string_lossy()), name.clone()));
    names.iter().try_for_each(|name| list(&path.join(name), depth + 1, files))
}

/// Flink, Spark and Hadoop hide their markers and the files that they have not committed.
fn is_finished(name: &str) -> bool {
    let is_unfinished = [".tmp", ".pending", ".in-progress"].iter().any(|end| name.ends_with(end));
    !(name.starts_with(['.', '_']) || name.contains(".inprogress") || is_unfinished)
}

/// A key by which `part-2` comes before `part-10`.
fn natural(name: &str) -> Vec<(usize, Vec<u8>)> {
    let runs = name.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit());
    runs.map(|run| (if run[0].is_ascii_digit() { run.len() } else { 0 }, run.to_vec())).collect()
}

/// Reads one file, with at most `max` bytes.
///
/// # Errors
/// If it cannot be read, or is no text.
pub fn text(path: &Path, max: u64) -> Result<String, Unread> {
    let name = path.display().to_string();
    let told = |message: String, help: &str| {
        Unread::Content(Diagnostic { help: Some(help.to_string()), ..whole(&name, message) })
    };
    let bytes = match path == Path::new(STDIN) {
        true => read_all(std::io::stdin().lock(), max),
        false => read_file(path, max),
    };
    let mut bytes = bytes.map_err(|why| Unread::File(whole(&name, why)))?;
    if bytes.starts_with(b"\x1f\x8b") {
        let help = "check the file with `gzip -t`, or unpack it with `gzip -d`";
        bytes =
            gunzip(&bytes, max).map_err(|why| told(format!("cannot unpack it: {why}"), help))?;
    }
    if let Some((_, what, how)) = OTHER_FORMATS.iter().find(|(start, ..)| bytes.starts_with(start))
    {
        let help = format!("convert it to CSV or JSON Lines: {how}");
        return Err(told(format!("the file is {what}, which is not read"), &help));
    }
    let help = "save the file as UTF-8; a spreadsheet calls that `CSV UTF-8`";
    let text = match bytes[..] {
        [0xff, 0xfe, ..] => utf16(&bytes, u16::from_le_bytes),
        [0xfe, 0xff, ..] => utf16(&bytes, u16::from_be_bytes),
        [0, ..] | [_, 0, ..] => None,
        _ => Some(String::from_utf8(bytes).map_err(|error| {
            let first = utf8(&name, error.as_bytes()).expect_err("it is not UTF-8").remove(0);
            Unread::Content(Diagnostic { help: Some(help.to_string()), ..first })
        })?),
    };
    let why = "the file is neither UTF-8 nor UTF-16 with a byte order mark";
    let text = text.ok_or_else(|| told(why.to_string(), help))?;
    // Spreadsheets on macOS can end lines with a carriage return alone.
    let has_only_returns = !text.contains('\n') && text.contains('\r');
    Ok(if has_only_returns { text.replace('\r', "\n") } else { text })
}

fn utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (units, rest) = bytes.as_chunks();
    let text = char::decode_utf16(units.iter().copied().map(unit)).collect::<Result<_, _>>();
    text.ok().filter(|_| rest.is_empty())
}

#[cfg(feature = "gzip")]
fn gunzip(bytes: &[u8], max: u64) -> Result<Vec<u8>, String> {
    read_all(flate2::read::MultiGzDecoder::new(bytes), max)
}

#[cfg(not(feature = "gzip"))]
fn gunzip(_: &[u8], _: u64) -> Result<Vec<u8>, String> {
    Err("the package `aftermath-sim` reads no gzip".to_string())
}
