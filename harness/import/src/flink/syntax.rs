//! Flink's two kinds of file: config.yaml is YAML, and flink-conf.yaml is read line by line.

use crate::embedded::Embedded;
use crate::entries::{Entry, Form, lines};
use crate::settings::Settings;
use crate::yaml::{self, Node};
use std::collections::BTreeSet;

pub const LEGACY_FILE: &str = "flink-conf.yaml";
pub const STANDARD_FILE: &str = "config.yaml";

/// The first parts of keys that hardly any other program has.
const OWN_GROUPS: [&str; 7] = [
    "execution",
    "heartbeat",
    "high-availability",
    "jobmanager",
    "parallelism",
    "restart-strategy",
    "taskmanager",
];

/// The first parts of Flink's keys that other programs have too.
const SHARED_GROUPS: [&str; 7] =
    ["env", "pipeline", "rest", "slot", "slotmanager", "state", "table"];

fn group(key: &str) -> &str {
    key.split(['.', ':', '=', ' ']).next().unwrap_or_default()
}

/// Whether a key shows that a file that was passed for Flink is meant for it.
pub fn owns(key: &str) -> bool {
    OWN_GROUPS.contains(&group(key)) || SHARED_GROUPS.contains(&group(key))
}

/// Whether a text among others is a configuration of Flink.
pub fn is_configuration(text: &str) -> bool {
    lines(text).any(|(_, line)| OWN_GROUPS.contains(&group(line)) && line.contains(':'))
}

/// Whether a text has keys of Flink with `=` in place of the colon.
pub fn has_assignments(text: &str) -> bool {
    lines(text).any(|(_, line)| OWN_GROUPS.contains(&group(line)) && line.contains('='))
}

/// The entries of a config.yaml, with warnings of the YAML that Flink's parser refuses.
pub fn standard(settings: &mut Settings, file: &Embedded, document: &Node) -> Vec<Entry> {
    let mut entries = document.entries();
    file.locate(&mut entries);
    for (form, problem) in [(Form::Repeated, "repeats a key"), (Form::Null, "has no value")] {
        let is_refused = |entry: &&Entry| entry.form == form && !entry.key.contains('[');
        if let Some(entry) = entries.iter().find(is_refused) {
            let place = settings.place(entry);
            settings.warn(format!("{place} {problem}, which Flink refuses in a config.yaml."));
        }
    }
    entries.retain(|entry| entry.form != Form::Null);
    for entry in entries.iter_mut().filter(|entry| entry.form == Form::Merged) {
        entry.ignored = Some("Flink does not know YAML's merge key `<<`");
    }
    entries
}

/// The entries of the lines that have `separator`. What the author meant by any other line, or by
/// nesting, is among them as ignored.
pub fn line_by_line(file: &Embedded, separator: &str) -> Vec<Entry> {
    let mut entries = Vec::new();
    let mut without_value = Vec::new();
    for (start, line) in lines(file.text) {
        let line = line.split('#').next().unwrap_or_default().trim_ascii_end();
        let parts = line.split_once(separator);
        let Some((key, value)) = parts.or(line.split_once([':', '='])) else { continue };
        let end = start + line.len();
        let mut entry = Entry::new(key, value, Some(end - value.trim_ascii_start().len()..end));
        if parts.is_none() {
            entry.ignored = Some("Flink needs a colon and a space after the key");
        }
        if entry.value.is_empty() {
            without_value.push(Entry::without_value(key, entry.span));
        } else {
            entries.push(entry);
        }
    }
    let keys: BTreeSet<String> = entries.iter().map(|entry| entry.key.clone()).collect();
    for document in yaml::documents(file.text).unwrap_or_default() {
        let ignored = Some("Flink reads this text line by line, and does not join nested keys");
        let nested = document.entries().into_iter().filter(|entry| !keys.contains(&entry.key));
        let valued = nested.filter(|entry| entry.form != Form::Null);
        entries.extend(valued.map(|entry| Entry { ignored, ..entry }));
    }
    // A key without a value may be the start of a map, which is the better reason and comes first.
    entries.extend(without_value);
    file.locate(&mut entries);
    entries
}
