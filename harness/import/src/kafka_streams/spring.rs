//! Where Spring reads a file differently from the plain readers of YAML and of properties.

use crate::embedded::Embedded;
use crate::entries::Entry;
use crate::properties;
use crate::settings::Settings;
use crate::yaml::Node;

pub fn reads(key: &str) -> bool {
    key.starts_with("spring.")
}

/// Whether the map of the job's keys is a text, as it is if its only line lacks `: `.
pub fn is_text_for_map(entry: &Entry) -> bool {
    entry.key == "spring.kafka.streams.properties" && !entry.value.is_empty()
}

/// Spring drops the quotes and the odd characters of a key.
pub fn clean_key(entry: &mut Entry) {
    let is_kept = |character: &char| character.is_ascii() && !matches!(character, '"' | '\'');
    let key: String = entry.key.chars().filter(is_kept).collect();
    if reads(&key) {
        entry.key = key;
    }
}

/// The entries of a document in `text`. Spring reads YAML 1.1, in which a number without quotes may
/// have underscores, and is octal if it starts with a zero.
pub fn yaml_entries(document: &Node, text: &str) -> Vec<Entry> {
    let mut entries = document.entries();
    for entry in entries.iter_mut().filter(|entry| reads(&entry.key)) {
        let written = entry.span.clone().and_then(|span| text.get(span)).unwrap_or_default();
        if written == entry.value && written.starts_with(|first: char| first.is_ascii_digit()) {
            let radix = if written.starts_with('0') { 8 } else { 10 };
            if let Ok(number) = u64::from_str_radix(&written.replace('_', ""), radix) {
                entry.value = number.to_string();
            }
        }
    }
    entries
}

/// Warns of a line `#---` that starts no document, in a file that has documents for profiles.
pub fn warn_of_lost_separator(settings: &mut Settings, file: &Embedded) {
    let separators = properties::separators(file.text);
    let Some(lost) = separators.iter().find(|separator| !separator.counts) else { return };
    let rest = &file.text[lost.start..];
    if rest.contains("spring.config.activate") || rest.contains("spring.profiles") {
        let mut line = [Entry::new("", "", Some(lost.start..lost.start))];
        file.locate(&mut line);
        settings.warn(format!(
            "{} starts no new document for Spring, because it is indented or next to a comment.",
            settings.place(&line[0])
        ));
    }
}
