//! Reads the text of a configuration, and remembers how it was saved, because the engines take
//! fewer encodings than we do.

use aftermath_tables::diagnostic::{Diagnostic, Source, whole};
use aftermath_tables::{decode, files};
use std::borrow::Cow;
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
    /// Such as Latin-1, in which Java's properties files are often saved.
    Other,
}

pub struct ConfigFile {
    name: String,
    /// The text without its byte order mark.
    pub(crate) text: String,
    pub encoding: Encoding,
    /// Whether bytes that are not UTF-8 have become U+FFFD.
    pub(crate) is_lossy: bool,
}

impl ConfigFile {
    pub fn read(path: &Path) -> Result<ConfigFile, Diagnostic> {
        let name = path.display().to_string();
        let bytes = files::bytes(path, CONFIG_MAX).map_err(|why| whole(&name, why))?;
        let utf8 = decode::as_utf8(&bytes);
        let text = String::from_utf8_lossy(&utf8);
        if text.contains('\0') {
            let help = Some("name a text file, and save it as UTF-8".to_string());
            return Err(Diagnostic { help, ..whole(&name, decode::NOT_UNICODE) });
        }
        let is_lossy = matches!(text, Cow::Owned(_));
        let encoding = match utf8 {
            Cow::Owned(_) => Encoding::Utf16,
            _ if text.starts_with(BYTE_ORDER_MARK) => Encoding::Utf8WithMark,
            _ if is_lossy => Encoding::Other,
            _ => Encoding::Utf8,
        };
        let text = text.trim_start_matches(BYTE_ORDER_MARK).to_string();
        Ok(ConfigFile { name, text, encoding, is_lossy })
    }

    pub fn source(&self) -> Source<'_> {
        Source { file: &self.name, text: &self.text }
    }
}
