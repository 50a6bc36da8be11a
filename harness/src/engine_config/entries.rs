//! The keys and values of a YAML file or a Java properties file, with their places.

use aftermath_tables::diagnostic::{Diagnostic, Place, Source, whole};
use saphyr_parser::{Event, Parser, Span};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

/// A longer key is none of an engine's, and deeply nested ones would take quadratic memory.
const KEY_MAX: usize = 1_000;

pub struct Entry {
    /// Nested keys are joined with dots.
    pub key: String,
    pub value: String,
    /// The bytes of the value.
    pub span: Range<usize>,
    /// A file may have several documents, such as one for each profile of Spring.
    pub document: usize,
}

/// An error that shows only the text of `span`, because the rest of its line may be a secret.
pub fn error_at(source: Source, span: Range<usize>, message: &str, help: &str) -> Diagnostic {
    let shown = Source { text: source.text.get(span.clone()).unwrap_or_default(), ..source };
    let Place { line, column, .. } = source.place(span);
    let excerpt = shown.place(0..shown.text.len());
    let place = Some(Place { line, column, ..excerpt });
    let help = Some(help.to_string());
    Diagnostic { place, help, ..whole(source.file, message) }
}

/// The lines with the offsets of their starts, without their ends.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.split_inclusive('\n').scan(0, |start, line| {
        let at = std::mem::replace(start, *start + line.len());
        Some((at, line.trim_end_matches(['\r', '\n'])))
    })
}

/// As `java.util.Properties` reads them. A later entry replaces an earlier one.
pub fn properties(source: Source) -> Vec<Entry> {
    let mut lines = lines(source.text);
    let mut entries = Vec::new();
    let mut document = 0;
    while let Some((start, first)) = lines.next() {
        let mut line = first.trim_start().to_string();
        document += usize::from(matches!(first, "#---" | "!---"));
        if line.is_empty() || line.starts_with(['#', '!']) {
            continue;
        }
        while (line.len() - line.trim_end_matches('\\').len()) % 2 == 1 {
            line.pop();
            line.extend(lines.next().map(|(_, next)| next.trim_start()));
        }
        let end = line.find(['=', ':', ' ', '\t']).unwrap_or(line.len());
        let rest = line[end..].trim_start();
        let value = rest.strip_prefix(['=', ':']).unwrap_or(rest).trim();
        let at = start + first.rfind(value).unwrap_or(0);
        let span = at..start + first.trim_end().len();
        let key = line[..end].to_string();
        let value = value.to_string();
        entries.push(Entry { key, value, span, document });
    }
    entries
}

/// Before version 1.19, Flink read `flink-conf.yaml` line by line, so such a file need not be YAML.
pub fn yaml(source: Source) -> Result<Vec<Entry>, Diagnostic> {
    standard_yaml(source).or_else(|error| {
        let name = Path::new(source.file).file_name().unwrap_or_default().to_string_lossy();
        let is_nested = |(_, line): (_, &str)| {
            line.split('#').next().is_some_and(|it| {
                it.trim_end().ends_with(':') && it.trim_end().split('.').count() == 1
            })
        };
        if name.contains("flink-conf") && !lines(source.text).any(is_nested) {
            Ok(flat_yaml(source.text))
        } else {
            Err(error)
        }
    })
}

fn flat_yaml(text: &str) -> Vec<Entry> {
    let entry = |(start, line): (usize, &str)| {
        let (key, value) = line.split('#').next()?.split_once(": ")?;
        let at = start + key.len() + ": ".len();
        let span = at..at + value.len();
        Some(Entry {
            key: key.trim().to_string(),
            value: value.trim().to_string(),
            span,
            document: 0,
        })
    };
    lines(text).filter_map(entry).collect()
}

/// A map or a list that has not ended yet.
struct Open {
    /// Its own key with a dot, or nothing at the top.
    prefix: String,
    is_map: bool,
    /// The key whose value comes next.
    key: Option<String>,
}

fn standard_yaml(source: Source) -> Result<Vec<Entry>, Diagnostic> {
    let offsets = Vec::from_iter(source.text.char_indices().map(|(at, _)| at));
    let byte = |index: usize| offsets.get(index).copied().unwrap_or(source.text.len());
    let bytes = |span: Span| byte(span.start.index())..byte(span.end.index());
    let wrong = |span: Range<usize>, message: &str, help: &str| {
        error_at(source, span.start..span.start, message, help)
    };
    let mut open = Vec::<Open>::new();
    let mut entries = Vec::new();
    let mut anchors = BTreeMap::new();
    let mut document = 0;
    for event in Parser::new_from_str(source.text) {
        let (event, span) = event.map_err(|error| {
            let at = byte(error.marker().index());
            let message = format!("not YAML: {}", error.info());
            wrong(at..at, &message, "write `key: value`, indent with spaces, and quote odd values")
        })?;
        let value = match &event {
            Event::Scalar(text, _, anchor, _) => {
                anchors.insert(*anchor, text.to_string());
                Some(text.to_string())
            }
            Event::Alias(anchor) => Some(anchors.get(anchor).cloned().ok_or_else(|| {
                let help = "write the keys that it stands for";
                wrong(bytes(span), "an alias of a map or a list is not read", help)
            })?),
            Event::MappingStart(..) | Event::SequenceStart(..) => None,
            Event::MappingEnd | Event::SequenceEnd => {
                open.pop();
                continue;
            }
            _ => {
                document += usize::from(matches!(event, Event::DocumentEnd));
                continue;
            }
        };
        let key = match open.last_mut() {
            None if value.as_ref().is_some_and(|text| !matches!(&**text, "" | "~")) => {
                let help = "write `key: value`, with a space after the colon";
                return Err(wrong(bytes(span), "this is no key with a value", help));
            }
            None => None,
            Some(map @ Open { is_map: true, key: None, .. }) if value.is_some() => {
                map.key = value;
                continue;
            }
            Some(Open { prefix, key, .. }) => {
                Some(prefix.clone() + &key.take().unwrap_or("-".into()))
            }
        };
        match (key, value) {
            (Some(key), _) if key.len() > KEY_MAX => {
                return Err(wrong(bytes(span), "its key is too long", "remove this entry"));
            }
            (Some(key), Some(value)) if !matches!(&*value, "" | "~" | "null") => {
                let value = value.trim().to_string();
                let span = bytes(span);
                entries.push(Entry { key, value, span, document });
            }
            (_, Some(_)) => {}
            (key, None) => open.push(Open {
                prefix: key.map_or(String::new(), |key| key + "."),
                is_map: matches!(event, Event::MappingStart(..)),
                key: None,
            }),
        }
    }
    Ok(entries)
}
