//! JSON that keeps its numbers as they are written, since parsing them would lose digits.

use crate::blocks::Blocks;
use crate::diagnostic::{Diagnostic, Problem};
use crate::meaning::trimmed;
use serde::de::{Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::borrow::Cow;

/// With more lookups than this in one object, sorting its keys is faster than searching them.
const SEARCHES_MAX: usize = 32;

/// A path leads through a text that is no JSON object.
pub struct NoObject;

/// A value as CSV would have it; `None` if there is none.
pub type Cell<'t> = Result<Option<Cow<'t, str>>, NoObject>;

/// A string that is copied only if it has escapes.
#[derive(serde::Deserialize)]
struct Text<'t>(#[serde(borrow)] Cow<'t, str>);

/// The keys of an object, with their values as text. Of equal keys the last counts.
#[derive(Default)]
pub struct Object<'t> {
    entries: Vec<(Cow<'t, str>, &'t str)>,
    is_sorted: bool,
}

impl<'t> Visitor<'t> for &mut Object<'t> {
    type Value = ();

    fn expecting(&self, f: &mut std::fmt::Formatter) -> std::fmt::Result {
        f.write_str("a map")
    }

    fn visit_map<A: MapAccess<'t>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((Text(key), value)) = map.next_entry::<Text, &RawValue>()? {
            self.entries.push((key, value.get()));
        }
        Ok(())
    }
}

impl<'t> Object<'t> {
    /// Replaces the content, and keeps the allocation.
    pub fn parse(&mut self, text: &'t str) -> serde_json::Result<()> {
        let Err(error) = self.parse_standard(text) else { return Ok(()) };
        let Cow::Owned(standard) = with_finite_numbers(text) else { return Err(error) };
        let mut object = Object::default();
        object.parse_standard(&standard)?;
        let original = |value: &str| {
            let start = value.as_ptr().addr() - standard.as_ptr().addr();
            &text[start..start + value.len()]
        };
        let entries = object.entries.iter();
        self.entries = entries.map(|(key, it)| (key.to_string().into(), original(it))).collect();
        Ok(())
    }

    fn parse_standard(&mut self, text: &'t str) -> serde_json::Result<()> {
        self.entries.clear();
        self.is_sorted = false;
        let mut parser = serde_json::Deserializer::from_str(text);
        parser.deserialize_map(self)?;
        parser.end()
    }

    pub fn len(&self) -> usize {
        self.entries.len()
    }

    pub fn keys(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().map(|(key, _)| &**key)
    }

    /// Prepares for so many lookups.
    pub fn prepare(&mut self, lookups: usize) {
        if lookups > SEARCHES_MAX {
            self.entries.sort_by(|a, b| a.0.cmp(&b.0));
            self.is_sorted = true;
        }
    }

    fn get(&self, key: &str) -> Option<&'t str> {
        let mut candidates = &self.entries[..];
        if self.is_sorted {
            let end = candidates.partition_point(|(name, _)| **name <= *key);
            candidates = &candidates[end.saturating_sub(1)..end];
        }
        candidates.iter().rfind(|(name, _)| name == key).map(|(_, value)| *value)
    }

    /// The value of a key or of a dotted path.
    pub fn cell(&self, path: &str) -> Cell<'t> {
        if let Some(value) = self.get(path) {
            return Ok(Some(text(value)));
        }
        match splits(path).find_map(|(key, rest)| Some((text(self.get(key)?), rest))) {
            None => Ok(None),
            Some((Cow::Borrowed(text), rest)) => within(text, rest),
            Some((Cow::Owned(text), rest)) => {
                Ok(within(&text, rest)?.map(|cell| cell.into_owned().into()))
            }
        }
    }
}

/// Python writes `NaN` and `Infinity`, which JSON lacks. This puts numbers of their length there.
fn with_finite_numbers(text: &str) -> Cow<'_, str> {
    let mut standard = Cow::Borrowed(text);
    let mut in_string = false;
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        let number = match byte {
            b'N' if !in_string && text[at..].starts_with("NaN") => "0.0",
            b'I' if !in_string && text[at..].starts_with("Infinity") => "0.000000",
            _ => {
                in_string ^= byte == b'"' && !is_escaped;
                is_escaped = byte == b'\\' && !is_escaped;
                continue;
            }
        };
        standard.to_mut().replace_range(at..at + number.len(), number);
    }
    standard
}

/// The value at a path within the text of a JSON object. An empty text and null have none.
pub fn within<'t>(text: &'t str, path: &str) -> Cell<'t> {
    if matches!(text, "" | "null") {
        return Ok(None);
    }
    let mut object = Object::default();
    object.parse(text).map_err(|_| NoObject)?;
    object.cell(path)
}

/// Each way to cut a path at one of its dots, since a key can contain dots too.
pub fn splits(path: &str) -> impl Iterator<Item = (&str, &str)> {
    path.rmatch_indices('.').map(|(at, _)| (&path[..at], &path[at + 1..]))
}

fn text(value: &str) -> Cow<'_, str> {
    match value.strip_prefix('"').and_then(|value| value.strip_suffix('"')) {
        None if value == "null" => "".into(),
        None => value.into(),
        Some(text) if !text.contains('\\') => trimmed(text).into(),
        Some(_) => match serde_json::from_str::<String>(value) {
            Ok(text) if text.trim().len() == text.len() => text.into(),
            Ok(text) => text.trim().to_string().into(),
            // Half of a surrogate pair.
            Err(_) => value.into(),
        },
    }
}

/// The objects of a line with their offsets. Firehose writes no line breaks between them, and files
/// are joined without one. What is no JSON comes last, as one text.
pub fn objects(line: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut next = Some(0);
    let standard = with_finite_numbers(line);
    std::iter::from_fn(move || {
        let at = next?;
        let mut values =
            serde_json::Deserializer::from_str(&standard[at..]).into_iter::<IgnoredAny>();
        let end = values.next().and_then(Result::ok).map(|_| at + values.byte_offset());
        let rest = end.map(|end| line[end..].trim_start()).filter(|rest| rest.starts_with('{'));
        next = rest.map(|rest| line.len() - rest.len());
        Some((at, &line[at..next.unwrap_or(line.len())]))
    })
}

/// Whether the JSON that ends at byte `end` has this error because the file ends there.
pub fn is_torn(blocks: &Blocks, end: usize, error: &serde_json::Error) -> bool {
    error.is_eof() && blocks.is_last && !blocks.text[end..].contains('\n')
}

/// Whether a line is a Kafka record without a value, as the console consumer or `kcat -Z` prints it.
pub fn is_tombstone(line: &str) -> bool {
    matches!(line.trim(), "null" | "NULL")
}

/// The error for a tombstone at byte `begin`. Skipping it would hide that its key was deleted.
pub fn tombstone(blocks: &Blocks, begin: usize) -> Diagnostic {
    let message =
        "the line is a tombstone, a record without a value, and does not say which key it deletes";
    let help = "export the topic with `--property print.key=true`, and name both columns, as in \
                `--observed-columns id,payload --value value=payload.value`; if deletions do not \
                matter, remove the line";
    blocks.at(begin..begin + "null".len(), Problem::new(message).help(help))
}

/// The error for the line that starts at byte `begin`.
pub fn not_an_object(blocks: &Blocks, begin: usize, error: &serde_json::Error) -> Diagnostic {
    let line = blocks.text[begin..].lines().next().unwrap_or_default();
    if is_tombstone(line) {
        return tombstone(blocks, begin + line.len() - line.trim_start().len());
    }
    let at = begin + error.column().saturating_sub(1);
    let message = error.to_string();
    let message = message.split(" at line ").next().unwrap_or_default();
    let help = if error.is_eof() {
        "the line is cut off: complete it or delete it, and write one object per line"
    } else {
        "write one object per line: {\"id\": \"a\", \"value\": 1.5}"
    };
    blocks.at(at..at, Problem::new(format!("not a JSON object: {message}")).help(help))
}
