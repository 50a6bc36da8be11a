//! Reads the text of a configuration, and remembers how it was saved, because the engines take
//! fewer encodings than we do.

use aftermath_tables::diagnostic::{Diagnostic, Source};
use aftermath_tables::files;
use std::path::Path;

/// The largest configuration file, bytes.
pub const CONFIG_MAX: u64 = 4 << 20;

const BYTE_ORDER_MARK: &str = "\u{feff}";

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Encoding {
    #[default]
    Utf8,
    Utf8WithMark,
    Utf16,
    Latin1,
}

pub struct ConfigFile {
    name: String,
    /// The text without its byte order mark.
    pub(crate) text: String,
    pub encoding: Encoding,
}

impl ConfigFile {
    /// Java's properties files are often in Latin-1. No key or value that counts has such a
    /// character.
    pub fn read(path: &Path) -> Result<ConfigFile, Diagnostic> {
        // A pipe can be read only once.
        let bytes = if files::is_pipe(path) { None } else { files::bytes(path, CONFIG_MAX).ok() };
        let (text, encoding) = match (files::text(path, CONFIG_MAX), bytes.as_deref()) {
            (Ok(text), Some([0xff, 0xfe, ..] | [0xfe, 0xff, ..])) => (text, Encoding::Utf16),
            (Ok(text), _) if text.starts_with(BYTE_ORDER_MARK) => (text, Encoding::Utf8WithMark),
            (Ok(text), _) => (text, Encoding::Utf8),
            (Err(_), Some(bytes)) if !bytes.contains(&0) => from_latin1(bytes),
            (Err(unread), _) => return Err(without_excerpt(unread.into())),
        };
        let text = text.trim_start_matches(BYTE_ORDER_MARK).to_string();
        Ok(ConfigFile { name: path.display().to_string(), text, encoding })
    }

    pub fn source(&self) -> Source<'_> {
        Source { file: &self.name, text: &self.text }
    }
}

fn from_latin1(bytes: &[u8]) -> (String, Encoding) {
    let (bytes, encoding) = match bytes.strip_prefix(BYTE_ORDER_MARK.as_bytes()) {
        Some(rest) => (rest, Encoding::Utf8WithMark),
        None => (bytes, Encoding::Latin1),
    };
    (bytes.iter().copied().map(char::from).collect(), encoding)
}

/// An excerpt of the file could show a secret.
fn without_excerpt(error: Diagnostic) -> Diagnostic {
    Diagnostic { place: None, ..error }
}
