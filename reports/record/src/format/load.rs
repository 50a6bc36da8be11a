//! Records and cases read back from their files, one JSON value a line.

use crate::format::record::{CaseResult, FORMAT_VERSION, OLDEST_FORMAT, Record};
use crate::format::timeline::TracedRun;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::fs;
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

/// The limit of one line, such as a record with its history.
const LINE_BYTES_MAX: u64 = 256 << 20;

/// A file that could not be read, with the line and the reason.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{}{}: {what}", file.display(), line.map_or(String::new(), |line| format!(":{line}")))]
pub struct LoadError {
    pub file: PathBuf,
    /// The line, from 1; `None` when the file as a whole could not be read.
    pub line: Option<usize>,
    pub what: String,
}

/// The reason why a line of a file is rejected.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct LineError(pub String);

impl From<String> for LineError {
    fn from(text: String) -> LineError {
        LineError(text)
    }
}

/// The one field that is read before all others.
#[derive(Deserialize)]
struct Version {
    format_version: Option<u64>,
}

/// The beginning of a campaign's head: a line with the plan, which is no run. It may stand anywhere
/// in the file.
fn beginning(version: u32) -> String {
    format!("{{\"format_version\":{version},\"campaign\":")
}

/// The head of a campaign's records, with its plan as JSON.
pub fn head(planned: &str) -> String {
    format!("{}{planned}}}", beginning(FORMAT_VERSION))
}

/// The plan, if a line is the head of a campaign's records.
pub fn planned(line: &str) -> Option<&str> {
    // Most lines are runs, and a run begins otherwise after its version.
    if !line.get(..40).is_some_and(|start| start.contains("\"campaign\":")) {
        return None;
    }
    let mut versions = OLDEST_FORMAT..=FORMAT_VERSION;
    versions.find_map(|version| line.strip_prefix(&beginning(version)))?.strip_suffix('}')
}

/// Reads the records of `records.jsonl`. Empty lines and heads of campaigns are skipped.
///
/// # Errors
///
/// When the file cannot be read, a line is not a whole record, or a record has a format version
/// that this program does not know.
pub fn read_records(path: &Path) -> Result<Vec<Record>, LoadError> {
    let mut records = Vec::new();
    each_line(path, |_, line| {
        if planned(line).is_none() {
            records.push(record(line)?);
        }
        Ok(())
    })?;
    Ok(records)
}

/// Reads one record.
///
/// # Errors
///
/// When the line is not a whole record, or has a format version that this program does not know.
pub fn record(line: &str) -> Result<Record, LineError> {
    let what = |what: String| LineError(format!("not a record: {what}"));
    // Our own lines begin with their version, so they need to be parsed only once.
    let is_current = line.starts_with(&format!("{{\"format_version\":{FORMAT_VERSION},"));
    if !is_current && checked_version(line).map_err(what)?.is_none() {
        return Err(what("`format_version` is missing: not written by aftermath".to_owned()));
    }
    value(line).map_err(what)
}

/// The format version of a JSON object, if it has one. It is checked before any other field,
/// because those may have changed their meaning.
fn checked_version(line: &str) -> Result<Option<u64>, String> {
    let Version { format_version } = value(line)?;
    match format_version {
        Some(v) if !(OLDEST_FORMAT.into()..=FORMAT_VERSION.into()).contains(&v) => Err(format!(
            "format version {v}, but this program reads versions {OLDEST_FORMAT} to \
             {FORMAT_VERSION}; \
             run the scenario again, or use the version of aftermath that wrote the file"
        )),
        version => Ok(version),
    }
}

/// Reads a line that [`crate::format::files::versioned_jsonl`] wrote. A line without a version
/// predates the field and is accepted.
///
/// # Errors
///
/// When the line is not such a value, or has a format version that this program does not know.
pub fn versioned<T: DeserializeOwned>(line: &str) -> Result<T, LineError> {
    checked_version(line)?;
    Ok(value(line)?)
}

/// Reads the case results of `cases.jsonl`. Empty lines are skipped.
///
/// # Errors
///
/// When the file cannot be read or a line is not a whole case result of a known version.
pub fn read_cases(path: &Path) -> Result<Vec<CaseResult>, LoadError> {
    values(path, "a case result")
}

/// Reads the timelines of `stories.jsonl`. Empty lines are skipped.
///
/// # Errors
///
/// When the file cannot be read or a line is not a complete timeline of a known version.
pub fn read_timelines(path: &Path) -> Result<Vec<TracedRun>, LoadError> {
    values(path, "a timeline")
}

/// Reads a file in which each line is a value; `noun` names such a value in messages.
fn values<T: DeserializeOwned>(path: &Path, noun: &str) -> Result<Vec<T>, LoadError> {
    let mut values = Vec::new();
    each_line(path, |_, line| {
        values.push(versioned(line).map_err(|why| format!("not {noun}: {why}"))?);
        Ok(())
    })?;
    Ok(values)
}

fn value<T: DeserializeOwned>(line: &str) -> Result<T, String> {
    // serde_json counts lines within the text that it is given, which is one line.
    let one_line = |e: String| e.replace(" at line 1 column ", " at column ");
    serde_json::from_str(line).map_err(|e| one_line(e.to_string()))
}

/// Calls `each` with every non-empty line of a file and its offset in bytes. One line is in memory
/// at a time.
///
/// # Errors
///
/// When the file cannot be read, a line is not text, or `each` rejects a line.
pub fn each_line(
    path: &Path,
    mut each: impl FnMut(u64, &str) -> Result<(), LineError>,
) -> Result<(), LoadError> {
    let error = |line, what| LoadError { file: path.to_owned(), line, what };
    let unreadable = |e: io::Error| error(None, format!("cannot be read: {e}"));
    let mut file = BufReader::new(fs::File::open(path).map_err(unreadable)?);
    let mut offset = 0;
    let mut number = 0;
    let mut bytes = Vec::new();
    loop {
        bytes.clear();
        let length = (&mut file).take(LINE_BYTES_MAX + 1).read_until(b'\n', &mut bytes);
        let length = length.map_err(unreadable)?;
        if length == 0 {
            return Ok(());
        }
        number += 1;
        let fail = |what: String| error(Some(number), what);
        if length as u64 > LINE_BYTES_MAX {
            let limit = LINE_BYTES_MAX >> 20;
            return Err(fail(format!(
                "the line is longer than {limit} MiB; name a file that aftermath has written"
            )));
        }
        let line = std::str::from_utf8(&bytes).map_err(|e| fail(format!("not text: {e}")))?.trim();
        if !line.is_empty() {
            each(offset, line).map_err(|error| fail(error.0))?;
        }
        offset += length as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::files::jsonl;
    use crate::sample;

    fn file(name: &str, text: &str) -> PathBuf {
        let path = std::env::temp_dir().join(format!("aftermath-{}-{name}", std::process::id()));
        fs::write(&path, text).unwrap();
        path
    }

    #[cfg(unix)]
    #[test]
    fn a_line_without_an_end_is_refused_at_its_limit() {
        let error = read_records(Path::new("/dev/zero")).unwrap_err().to_string();
        assert!(error.contains("longer than 256 MiB"), "{error}");
    }

    fn error(name: &str, text: &str) -> String {
        let path = file(name, text);
        let error = read_records(&path).unwrap_err();
        fs::remove_file(&path).unwrap();
        error.to_string().replace(&format!("{}", path.display()), "FILE")
    }

    #[test]
    fn what_was_written_comes_back() {
        let records = sample::three_strategies();
        let cases = sample::three_strategies_cases();
        let path = file("back", &format!("\n{}\n", jsonl(&records)));
        assert_eq!(read_records(&path).unwrap(), records);
        fs::write(&path, jsonl(&cases)).unwrap();
        assert_eq!(read_cases(&path).unwrap(), cases);
        fs::remove_file(&path).unwrap();
    }

    #[test]
    fn the_head_of_a_campaign_is_no_record() {
        let line = head("{\"program\":\"1\"}");
        assert_eq!(planned(&line), Some("{\"program\":\"1\"}"));
        assert!(line.contains(&format!("\"format_version\":{FORMAT_VERSION},")));
        let records = sample::three_strategies();
        let path = file("head", &format!("{line}\n{}", jsonl(&records)));
        assert_eq!(read_records(&path).unwrap(), records);
        fs::remove_file(&path).unwrap();
    }

    #[test]
    fn errors_name_file_line_and_reason() {
        let good = jsonl(&sample::three_strategies()[..1]);
        let newer = good.replacen("\"format_version\":3", "\"format_version\":7", 1);
        let text = error("newer", &format!("{good}{newer}"));
        assert!(text.starts_with("FILE:2: not a record: format version 7, but"), "{text}");
        let text = error("none", "{\"a\":1}\n");
        assert!(text.starts_with("FILE:1: not a record: `format_version` is missing"), "{text}");
        let text = error("half", &format!("{good}{}", &good[..good.len() / 2]));
        assert!(text.starts_with("FILE:2: not a record: EOF while parsing"), "{text}");
        let text = error("odd", "{\"format_version\":2}");
        assert_eq!(text, "FILE:1: not a record: missing field `status` at column 20");
        let text = read_records(Path::new("/nowhere/x.jsonl")).unwrap_err().to_string();
        assert!(text.starts_with("/nowhere/x.jsonl: cannot be read: "), "{text}");
    }
}
