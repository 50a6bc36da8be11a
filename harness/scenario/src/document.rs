//! A TOML file as JSON, which the schema is about, with the place of each value in the text.

use crate::former_keys;
use crate::lookalikes::Lookalike;
use aftermath_core::hash::TraceHash;
use aftermath_tables::diagnostic::{Diagnostic, Source};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hash;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Larger scenarios are refused: no person wrote them.
pub const FILE_MAX: u64 = 4 << 20;
/// One broken bracket makes a parser stumble over everything behind it.
const SYNTAX_ERRORS_MAX: usize = 5;
/// A key with more dots is no path. Each dot of a path nests a table, and deep trees overflow the
/// stack.
const DOTS_MAX: usize = 16;

/// Where a key and its value are, in bytes. A table with a header lies at its header.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Place {
    pub key: Range<usize>,
    pub value: Range<usize>,
}

/// A file that was read. A path joins keys and the numbers of list elements by dots.
pub struct Document<'t> {
    pub source: &'t Source<'t>,
    /// Keys stand in the order of the file. In some tables a key with dots, `"recovery.r2"`, is a
    /// path.
    pub value: Value,
    places: BTreeMap<String, Place>,
    /// Keys that are written twice, in two spellings.
    pub twice: Vec<String>,
    hash: TraceHash,
}

impl<'t> Document<'t> {
    /// Reads TOML.
    ///
    /// # Errors
    /// Mistakes of TOML, one a line.
    pub fn parse(source: &'t Source<'t>) -> Result<Document<'t>, Vec<Diagnostic>> {
        let (root, errors) = DeTable::parse_recoverable(source.text);
        if !errors.is_empty() {
            return Err(syntax(source, &errors));
        }
        let mut document = Document {
            source,
            value: Value::Null,
            places: BTreeMap::new(),
            twice: Vec::new(),
            hash: TraceHash::default(),
        };
        document.value = document.table("", root.get_ref());
        Ok(document)
    }

    fn table(&mut self, path: &str, entries: &DeTable) -> Value {
        let mut entries: Vec<_> = entries.iter().collect();
        entries.sort_by_key(|(key, _)| key.span().start);
        entries.len().hash(&mut self.hash);
        let mut table = Value::Object(Map::new());
        for (key, node) in entries {
            key.get_ref().hash(&mut self.hash);
            let place = Place { key: key.span(), value: node.span() };
            let key = former_keys::present(path, key.get_ref());
            let inner = join(path, &key);
            let value = self.value(&inner, node);
            self.places.entry(inner).or_insert(place);
            let dots = if has_paths(path) { DOTS_MAX } else { 0 };
            let is_path = key.matches('.').count() <= dots;
            let keys = if is_path { key.split('.').collect() } else { vec![key.as_str()] };
            let value = keys.into_iter().rfold(value, |value, key| {
                Value::Object(Map::from_iter([(key.to_string(), value)]))
            });
            merge(&mut table, value, path, &mut self.twice);
        }
        table
    }

    fn value(&mut self, path: &str, node: &Spanned<DeValue>) -> Value {
        // Numbers as they are written: they name the cases of a matrix.
        let written = self.source.text.get(node.span()).unwrap_or_default();
        std::mem::discriminant(node.get_ref()).hash(&mut self.hash);
        match node.get_ref() {
            DeValue::String(text) => {
                text.hash(&mut self.hash);
                return Value::from(with_line_feeds(written).as_deref().unwrap_or(text));
            }
            DeValue::Array(values) => {
                values.len().hash(&mut self.hash);
                let element = |(number, node): (usize, &Spanned<DeValue>)| {
                    let inner = join(path, &number.to_string());
                    let value = self.value(&inner, node);
                    self.places.insert(inner, Place { key: node.span(), value: node.span() });
                    value
                };
                return Value::Array(values.iter().enumerate().map(element).collect());
            }
            DeValue::Table(entries) => {
                written.starts_with('{').hash(&mut self.hash);
                return self.table(path, entries);
            }
            _ => written.hash(&mut self.hash),
        }
        match node.get_ref() {
            // Every key refuses a number that is too large for TOML.
            DeValue::Integer(integer) => {
                match i64::from_str_radix(integer.as_str(), integer.radix()) {
                    Ok(number) => Value::from(number),
                    Err(_) => Value::from(u64::MAX),
                }
            }
            DeValue::Float(_) => Value::from(0.5),
            DeValue::Boolean(value) => Value::from(*value),
            // JSON has no dates, and no key takes one.
            _ => Value::Null,
        }
    }

    /// Where a path is; of one that is not there, the first that is below or else above it.
    pub fn place(&self, path: &str) -> Place {
        if let Some(place) = self.places.get(path) {
            return place.clone();
        }
        let inside = join(path, "");
        let below = self.places.range(inside.clone()..).next();
        match (below.filter(|(below, _)| below.starts_with(&inside)), path.rsplit_once('.')) {
            (Some((_, place)), _) if !path.is_empty() => place.clone(),
            (_, Some((above, _))) => self.place(above),
            _ => Place::default(),
        }
    }

    /// Whether a table is written in braces, and so is a value and no mere part of paths.
    pub fn is_in_braces(&self, path: &str) -> bool {
        let start = self.places.get(path).map(|place| place.value.start);
        start.is_some_and(|start| self.source.text.as_bytes().get(start) == Some(&b'{'))
    }

    /// A value as it is written, without quotes.
    pub fn written(&self, path: &str) -> &str {
        match at(&self.value, path) {
            Some(Value::String(text)) => text,
            _ => self.source.text.get(self.place(path).value).unwrap_or_default(),
        }
    }

    /// The bytes from the beginning of a value to the end of the last one in it.
    pub fn extent(&self, path: &str) -> Range<usize> {
        let inside = join(path, "");
        let below = self.places.range(inside.clone()..);
        let below = below.take_while(|(below, _)| below.starts_with(&inside));
        let own = self.place(path).value;
        own.start..below.map(|(_, place)| place.value.end).fold(own.end, usize::max)
    }

    /// A hash of all that the file says, without comments and layout.
    pub fn hash(&self) -> TraceHash {
        self.hash
    }
}

/// The value of a multi-line string with CRLF as if it had LF, because a shell takes CR for part of
/// a word. It is parsed again so that an escaped `\r` stays. `None` if it has no CRLF.
fn with_line_feeds(written: &str) -> Option<String> {
    let written = written.contains("\r\n").then(|| written.replace("\r\n", "\n"))?;
    DeValue::parse(&written).ok()?.get_ref().as_str().map(str::to_string)
}

/// Whether keys in the table at this path may be paths: in expectations, and in what a case sets.
fn has_paths(table: &str) -> bool {
    let mut keys = table.split('.');
    match keys.next() {
        Some("case") => {
            keys.nth(1).is_some_and(|key| ["set", "matrix", "draw", "expect"].contains(&key))
        }
        key => ["expect", "draw"].map(Some).contains(&key),
    }
}

/// Adds the keys of one table to another.
fn merge(table: &mut Value, more: Value, path: &str, twice: &mut Vec<String>) {
    match (table, more) {
        (Value::Object(table), Value::Object(more)) => {
            for (key, value) in more {
                let inner = join(path, &key);
                match table.get_mut(&key) {
                    Some(old) => merge(old, value, &inner, twice),
                    None => drop(table.insert(key, value)),
                }
            }
        }
        _ => twice.push(path.to_string()),
    }
}

pub fn join(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_string() } else { format!("{path}.{key}") }
}

/// The value at a path.
pub fn at<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    path.split('.').filter(|_| !path.is_empty()).try_fold(value, |value, key| match value {
        Value::Array(values) => values.get(key.parse::<usize>().ok()?),
        value => value.get(key),
    })
}

/// Visits each value that is neither a table nor a list, with its path.
pub fn for_each_value(path: &str, value: &mut Value, visit: &mut dyn FnMut(&str, &mut Value)) {
    match value {
        Value::Object(table) => {
            for (key, inner) in table {
                for_each_value(&join(path, key), inner, visit);
            }
        }
        Value::Array(values) => {
            for (index, inner) in values.iter_mut().enumerate() {
                for_each_value(&join(path, &index.to_string()), inner, visit);
            }
        }
        _ => visit(path, value),
    }
}

/// A value as a scenario writes it, without quotes.
pub fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_string)
}

fn syntax(source: &Source, errors: &[toml::de::Error]) -> Vec<Diagnostic> {
    let mut lines = BTreeSet::new();
    let end = source.text.len();
    let problems = errors.iter().map(|error| {
        let message = match error.message() {
            deep if deep.starts_with("cannot recurse") => "lists and tables are nested too deeply",
            message => message,
        };
        let mut problem = source.at(error.span().unwrap_or(end..end), message);
        if error.message() == "duplicate key" {
            let help =
                "write each key and each [table] once; only [[array]] tables can be repeated";
            problem.help = Some(help.to_string());
        } else if let Some(span) = error.span() {
            problem.help = copying_hint(source.text, span.start);
        }
        problem
    });
    let first = problems.filter(|m| lines.insert(m.place.as_ref().map(|p| p.line)));
    first.take(SYNTAX_ERRORS_MAX).collect()
}

/// A hint for a syntax error at byte `at`, if its line was damaged by copying or by an editor.
pub fn copying_hint(text: &str, at: usize) -> Option<String> {
    let start = text.get(..at)?.rfind('\n').map_or(0, |end| end + 1);
    let line = text[start..].lines().next()?;
    // A byte order mark is allowed at the start of the file.
    let line = line.strip_prefix('\u{feff}').filter(|_| start == 0).unwrap_or(line);
    match Lookalike::in_line(line) {
        Some(lookalike) => Some(lookalike.hint()),
        None if line.contains('\r') => Some("save the file with LF or CRLF line endings".into()),
        None => None,
    }
}
