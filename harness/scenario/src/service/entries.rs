//! What the entries of `[servers]`, `[inputs]` and `[outputs]` have in common: tables with free
//! keys, keys that apply only to some entries, and files that they name.

use crate::lookalikes::Lookalike;
use crate::run::Reader;
use crate::settings::Settings;
use aftermath_tables::diagnostic::{Diagnostic, Problem, Source, list};
use aftermath_tables::files::Unread;
use serde::de::DeserializeOwned;
use serde_json::{Map, Number, Value};
use std::cell::Cell;
use std::path::Path;

/// The keys whose tables the schema leaves unchecked.
const FREE_TABLES: [&str; 9] =
    ["vars", "settings", "reply", "routes", "values", "body", "form", "headers", "rows"];

/// One entry, such as `[inputs.orders]`. It remembers whether an error was reported in it.
pub struct Entry<'a> {
    pub settings: &'a Settings<'a>,
    pub name: String,
    pub path: String,
    /// Its keys as they are written.
    pub keys: Map<String, Value>,
    has_error: Cell<bool>,
}

impl<'a> Entry<'a> {
    /// The entries of a table, in the order of the file. One with an error of form is `None`.
    pub fn all(settings: &'a Settings<'a>, table: &str) -> Vec<Option<Entry<'a>>> {
        let entries = settings.get(table).and_then(Value::as_object).into_iter().flatten();
        entries.map(|(name, value)| Entry::new(settings, table, name, value)).collect()
    }

    fn new(settings: &'a Settings<'a>, table: &str, name: &str, value: &Value) -> Option<Self> {
        let path = format!("{table}.{name}");
        let mut keys = match value {
            Value::String(recipe) => Map::from_iter([("use".to_string(), recipe.as_str().into())]),
            other => other.as_object()?.clone(),
        };
        restore_free_tables(settings, &path, &mut keys);
        let name = name.to_string();
        let is_valid = !keys.values().any(has_null);
        is_valid.then_some(Entry { settings, name, path, keys, has_error: Cell::new(false) })
    }

    /// Its keys with their defaults.
    pub fn parse<T: DeserializeOwned>(&self) -> Option<T> {
        let parsed = serde_json::from_value(Value::Object(self.keys.clone()));
        parsed.map_err(|error| self.name_error(Problem::new(error.to_string()))).ok()
    }

    pub fn has(&self, key: &str) -> bool {
        self.keys.contains_key(key)
    }

    /// Reports a problem at the value of one of its keys.
    pub fn error(&self, key: &str, problem: Problem) {
        self.has_error.set(true);
        self.settings.error(&format!("{}.{key}", self.path), problem);
    }

    /// Reports a problem at one of its keys.
    pub fn key_error(&self, key: &str, problem: Problem) {
        self.has_error.set(true);
        self.settings.key_error(&format!("{}.{key}", self.path), problem);
    }

    /// Reports a problem at its name.
    pub fn name_error(&self, problem: Problem) {
        self.has_error.set(true);
        self.settings.key_error(&self.path, problem);
    }

    /// The result of reading it, unless an error was reported.
    pub fn finish<T>(&self, result: T) -> Option<T> {
        (!self.has_error.get()).then_some(result)
    }

    /// The one key among `kinds` that it has, with its text, which a list lacks. `noun` is
    /// "input" or "output".
    pub fn kind(&self, kinds: &[&str], noun: &str) -> Option<(&str, &str)> {
        let mut found = self.keys.iter().filter(|(key, _)| kinds.contains(&key.as_str()));
        let Some((kind, value)) = found.next() else {
            let message = format!("the {noun} `{}` needs one of {}", self.name, list(kinds));
            self.name_error(Problem::new(message).help("write for example stream = \"orders\""));
            return None;
        };
        if let Some((other, _)) = found.next() {
            let problem = Problem::new(format!("`{kind}` and `{other}` are mutually exclusive"));
            let help = format!("keep one of them, and write another {noun} for the other");
            self.key_error(other, problem.help(help));
            return None;
        }
        match value.as_str() {
            Some(text) => Some((kind, self.text(kind, text)?)),
            None => Some((kind, "")),
        }
    }

    /// The text of a key, unless it is empty or no program could take it.
    pub fn text<'t>(&self, key: &str, text: &'t str) -> Option<&'t str> {
        let problem = if text.trim().is_empty() {
            Problem::new(format!("`{key}` is empty")).help("fill it in, or remove it")
        } else if text.contains('\0') {
            Problem::new(format!("`{key}` contains a NUL character")).help("remove it")
        } else {
            return Some(text);
        };
        self.error(key, problem);
        None
    }

    /// Rejects a key, if it is written. `subject` is what it does not apply to.
    pub fn reject(&self, key: &str, subject: &str, help: &str) {
        if self.has(key) {
            let problem = Problem::new(format!("`{key}` does not apply to {subject}"));
            self.key_error(key, problem.help(help));
        }
    }

    /// The text of the file that a key names, relative to `folder`, without byte order marks.
    pub fn file(&self, key: &str, file: &str, folder: &Path, reader: &Reader) -> Option<String> {
        let path = folder.join(file);
        let problem = match reader.recordings.text(&path).and_then(|text| cleaned(&path, &text)) {
            Ok(text) if text.trim().is_empty() => Problem::new(format!("`{file}` is empty"))
                .help(format!("fill it in, or remove `{key}`")),
            Ok(text) => return Some(text),
            Err(unread) => match *unread {
                Unread::File(error) => {
                    Problem::new(format!("cannot read `{file}`: {}", error.message))
                        .help("a path is relative to the scenario's folder")
                }
                Unread::Content(error) => {
                    self.settings.errors.elsewhere(vec![error]);
                    Problem::new(format!("`{file}` has an error"))
                }
            },
        };
        self.error(key, problem);
        None
    }
}

/// Removes the byte order marks of a file, which has several if it was joined from others. Other
/// invisible damage is an error, because it would become part of a name or a value.
fn cleaned(path: &Path, text: &str) -> Result<String, Box<Unread>> {
    let lines = text.split_inclusive('\n').map(|line| line.trim_start_matches('\u{feff}'));
    let text: String = lines.collect();
    let Some(offset) = damage(&text) else { return Ok(text) };
    let character = text[offset..].chars().take(1).collect::<String>();
    let Some(Lookalike { what, fix }) = Lookalike::in_line(&character) else { return Ok(text) };
    let source = Source { file: &path.display().to_string(), text: &text };
    let error = source.at(offset..offset, format!("this line has {what}"));
    Err(Box::new(Unread::Content(Diagnostic { help: Some(fix.to_string()), ..error })))
}

/// The offset of an invisible first character, of a last Ctrl-Z, or of a line in UTF-16, which `>>`
/// of Windows PowerShell appends to a file of any encoding.
fn damage(text: &str) -> Option<usize> {
    if text.starts_with(['\u{200b}', '\u{2060}']) {
        return Some(0);
    }
    text.find("\0\n\0").or(text.strip_suffix('\u{1a}').map(str::len))
}

/// Restores the numbers in the free tables among some keys, and in those of the requests that they list.
fn restore_free_tables(settings: &Settings, path: &str, keys: &mut Map<String, Value>) {
    for (key, value) in keys {
        let path = format!("{path}.{key}");
        match (key.as_str(), value) {
            ("login" | "flow", Value::Array(requests)) => {
                for (index, request) in requests.iter_mut().enumerate() {
                    if let Value::Object(request) = request {
                        restore_free_tables(settings, &format!("{path}.{index}"), request);
                    }
                }
            }
            (key, value @ (Value::Object(_) | Value::Array(_))) if FREE_TABLES.contains(&key) => {
                restore_numbers(settings, &path, value);
            }
            _ => {}
        }
    }
}

/// The document keeps no value of a float, so it is read from the text again. A value that JSON
/// cannot have is reported, and becomes null.
fn restore_numbers(settings: &Settings, path: &str, value: &mut Value) {
    let problem = match value {
        Value::Object(table) => {
            for (key, inner) in table {
                restore_numbers(settings, &format!("{path}.{key}"), inner);
            }
            return;
        }
        Value::Array(values) => {
            for (index, inner) in values.iter_mut().enumerate() {
                restore_numbers(settings, &format!("{path}.{index}"), inner);
            }
            return;
        }
        Value::Number(number) if number.is_f64() => {
            let written = settings.document.source.text.get(settings.place(path).value);
            let float = written.and_then(|text| text.replace('_', "").parse().ok());
            if let Some(float) = float.and_then(Number::from_f64) {
                *number = float;
                return;
            }
            "this number is not finite"
        }
        Value::Number(number) if !number.is_i64() => "this integer has more than 64 bits",
        Value::Null => "a date or a time cannot be used here",
        _ => return,
    };
    settings.error(path, Problem::new(problem).help("write it as a string, in quotes"));
    *value = Value::Null;
}

fn has_null(value: &Value) -> bool {
    match value {
        Value::Object(table) => table.values().any(has_null),
        Value::Array(values) => values.iter().any(has_null),
        other => other.is_null(),
    }
}

/// Whether HTTP allows this name for a header.
pub fn is_header_name(name: &str) -> bool {
    !name.is_empty()
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(c))
}
