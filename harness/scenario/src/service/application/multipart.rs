//! Encodes a `form` as browsers upload one, by RFC 7578.

use super::rows::InputRow;
use super::template;
use crate::document::plain;
use aftermath_core::application::BYTES_MARKER;
use aftermath_tables::diagnostic::Problem;
use serde::Deserialize;
use serde_json::{Map, Value};

pub const TYPE: &str = "multipart/form-data";

const BOUNDARY: &str = "aftermath-7f3a91c2e5b04d68";

/// A field that is written as a table.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    filename: String,
    #[serde(rename = "type")]
    media_type: Option<String>,
    text: Option<String>,
    base64: Option<String>,
}

pub fn content_type() -> String {
    format!("{TYPE}; boundary={BOUNDARY}")
}

/// Fills in the fields. A list repeats its field, and a table is a file.
pub fn body(fields: &Map<String, Value>, row: &InputRow) -> Result<String, Problem> {
    let mut body = String::new();
    for (name, value) in fields {
        for value in value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice) {
            let (file_headers, content) = match value {
                Value::Object(_) => file(name, value, row)?,
                _ => (String::new(), template::text(&plain(value), row)?),
            };
            if content.contains(BOUNDARY) {
                let problem = Problem::new(format!("the field `{name}` contains `{BOUNDARY}`"));
                return Err(problem.help("remove that text, which separates the fields"));
            }
            let disposition = format!("Content-Disposition: form-data; name=\"{}\"", escaped(name));
            body += &format!("--{BOUNDARY}\r\n{disposition}{file_headers}\r\n\r\n{content}\r\n");
        }
    }
    Ok(format!("{body}--{BOUNDARY}--\r\n"))
}

/// What follows the name of a file's field in its headers, and its content.
fn file(name: &str, table: &Value, row: &InputRow) -> Result<(String, String), Problem> {
    let no_file = || {
        Problem::new(format!("the field `{name}` does not describe a file")).help(
            "write { filename = \"a.csv\", type = \"text/csv\", text = \"…\" }, with `base64` in \
             place of `text` for other bytes",
        )
    };
    let File { filename, media_type, text, base64 } =
        File::deserialize(table).map_err(|_| no_file())?;
    let content = match (text, base64.map(|it| it.split_whitespace().collect::<String>())) {
        (Some(text), None) => template::text(&text, row)?,
        (None, Some(digits)) if is_base64(&digits) => {
            format!("{BYTES_MARKER}{digits}{BYTES_MARKER}")
        }
        _ => return Err(no_file()),
    };
    let filename = escaped(&template::text(&filename, row)?);
    let media_type = escaped(media_type.as_deref().unwrap_or("application/octet-stream"));
    Ok((format!("; filename=\"{filename}\"\r\nContent-Type: {media_type}"), content))
}

fn is_base64(text: &str) -> bool {
    let is_digit = |next: char| next.is_ascii_alphanumeric() || "+/".contains(next);
    text.len().is_multiple_of(4) && text.trim_end_matches('=').chars().all(is_digit)
}

fn escaped(name: &str) -> String {
    name.replace('"', "%22").replace('\r', "%0D").replace('\n', "%0A")
}
