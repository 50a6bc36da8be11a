//! Columns in the names of folders, such as `state=TX/`, as Hive, Spark and Flink write them.

use std::path::Path;

/// The names and values in the folders of a file, below the folder that the user has named.
pub fn columns(root: &Path, file: &Path) -> Vec<(String, String)> {
    let folders = file.strip_prefix(root).ok().and_then(Path::parent).into_iter().flatten();
    let column = |(name, value)| match value {
        "__HIVE_DEFAULT_PARTITION__" | "__DEFAULT_PARTITION__" => (unescaped(name), String::new()),
        _ => (unescaped(name), unescaped(value).trim().to_string()),
    };
    folders.filter_map(|folder| folder.to_str()?.split_once('=').map(column)).collect()
}

/// A text with its `%2F` decoded.
pub fn unescaped(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = Vec::from(parts.next().unwrap_or_default());
    for part in parts {
        let hex = part.get(..2).filter(|hex| !hex.starts_with('+'));
        match hex.and_then(|hex| u8::from_str_radix(hex, 16).ok()) {
            Some(byte) => bytes.extend([byte].into_iter().chain(part.bytes().skip(2))),
            None => bytes.extend("%".bytes().chain(part.bytes())),
        }
    }
    String::from_utf8(bytes).unwrap_or_else(|_| text.to_string())
}
