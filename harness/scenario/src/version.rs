//! The optional `format_version` of a scenario. It is checked before any other key: a file of a
//! newer format gets one error about its version instead of many about unknown keys.

use crate::document::Document;
use aftermath_tables::diagnostic::{Diagnostic, Source};

/// Raised when a key or a default changes its meaning. A file without the key has version 1.
pub const FORMAT_VERSION: u64 = 1;

/// The error for a file of a newer format. Values that are no version are left to the schema.
pub fn unsupported(source: &Source, document: &Document) -> Option<Diagnostic> {
    let version = document.value["format_version"].as_u64().filter(|v| *v > FORMAT_VERSION)?;
    let message = format!(
        "the scenario has format version {version}, but this program reads version {FORMAT_VERSION}"
    );
    let mut error = source.at(document.place("format_version").value, message);
    error.help = Some("upgrade aftermath to run this file".to_string());
    Some(error)
}
