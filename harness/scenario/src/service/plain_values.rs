//! Paths and values of variables, which several tables of a cluster have.

use crate::settings::Settings;
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;
use std::path::{Component, Path};

pub fn is_plain_absolute(folder: &str) -> bool {
    let path = Path::new(folder);
    folder.starts_with('/')
        && !folder.contains('\0')
        && path.file_name().is_some()
        && path.components().all(|part| part != Component::ParentDir)
}

/// The value of the variable at `path` as a program gets it; `None` after an error.
pub fn var_text(settings: &Settings, path: &str, value: &Value) -> Option<String> {
    let text = match value {
        Value::String(text) => (!text.contains('\0')).then(|| text.clone()),
        Value::Bool(flag) => Some(flag.to_string()),
        Value::Number(number) if number.is_i64() => Some(number.to_string()),
        // The document keeps no value of a float or of an integer beyond 64 bits.
        Value::Number(_) => {
            let written = settings.document.source.text.get(settings.place(path).value);
            written.map(|written| written.replace('_', ""))
        }
        _ => None,
    };
    if text.is_none() {
        let message = format!("`{path}` must be a number, a boolean or a string without NUL");
        settings.error(path, Problem::new(message).help("write a list as one string: \"a b c\""));
    }
    text
}
