//! Replaces placeholders such as `${INTERVAL:1000}` with what they become if no variable is set
//! outside the file. A placeholder without a value stays, and is an error if its key is used.

use super::entries::{Entry, Form};
use std::collections::BTreeMap;

/// Placeholders can refer to each other in a circle, so only this many are replaced in one value.
const REPLACEMENTS_MAX: usize = 16;

/// No longer value is a number, a duration or a known word.
const VALUE_MAX: usize = 500;

/// Compose's `${NAME:-default}` and `${NAME-default}`.
pub fn resolve_as_compose(entry: &mut Entry) {
    for _ in 0..REPLACEMENTS_MAX {
        let Some((before, inside, after)) = first_placeholder(&entry.value) else { return };
        let rest = inside.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
        let Some(default) = rest.strip_prefix(":-").or(rest.strip_prefix('-')) else { return };
        entry.value = format!("{before}{default}{after}");
        entry.form = Form::PlaceholderDefault;
    }
}

/// The keys of a file, to which Spring's `${name}` and `${name:default}` can refer. Quarkus and
/// Micronaut have the same syntax.
pub struct Properties(BTreeMap<String, (String, Form)>);

impl Properties {
    pub fn of<'e>(entries: impl Iterator<Item = &'e Entry>) -> Properties {
        let short = entries.filter(|entry| entry.value.len() <= VALUE_MAX);
        let pairs = short.map(|entry| (relaxed(&entry.key), (entry.value.clone(), entry.form)));
        Properties(pairs.collect())
    }

    pub fn resolve(&self, entry: &mut Entry) {
        for _ in 0..REPLACEMENTS_MAX {
            let Some((before, inside, after)) = first_placeholder(&entry.value) else { return };
            let (name, default) = inside.split_once(':').unzip();
            let (value, form) = match (self.0.get(&relaxed(name.unwrap_or(inside))), default) {
                (Some((value, form)), _) => (value.as_str(), *form),
                (None, Some(default)) => (default, Form::PlaceholderDefault),
                (None, None) => return,
            };
            entry.value = format!("{before}{value}{after}");
            if form == Form::PlaceholderDefault {
                entry.form = form;
            }
        }
    }
}

/// A key as the frameworks compare it, so that the variable `COMMIT_MS` sets `commit.ms`.
pub fn relaxed(key: &str) -> String {
    key.to_lowercase().replace(['_', '-'], ".")
}

/// The names in the placeholders of a text, including nested ones, each as [`relaxed`] gives it.
pub fn names_in(text: &str) -> Vec<String> {
    let names = text.split("${").skip(1).filter_map(|rest| rest.split([':', '}']).next());
    names.map(relaxed).collect()
}

/// The text before the first placeholder, between its braces, and after it.
fn first_placeholder(value: &str) -> Option<(&str, &str, &str)> {
    let (before, rest) = value.split_once("${").filter(|_| value.len() <= VALUE_MAX)?;
    let mut depth = 0;
    for (offset, character) in rest.char_indices() {
        match character {
            '{' => depth += 1,
            '}' if depth == 0 => return Some((before, &rest[..offset], &rest[offset + 1..])),
            '}' => depth -= 1,
            _ => {}
        }
    }
    None
}
