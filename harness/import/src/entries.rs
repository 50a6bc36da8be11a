//! The keys and values of a configuration, with their places in its file.

use aftermath_tables::diagnostic::{Diagnostic, Place, Source, whole};
use std::ops::Range;

#[derive(Clone)]
pub struct Entry {
    /// Nested keys are joined with dots.
    pub key: String,
    pub value: String,
    /// The bytes of the value. An entry that comes from no file has none.
    pub span: Option<Range<usize>>,
    pub form: Form,
    /// Why the engine does not see this entry, as a clause that follows "because".
    pub ignored: Option<&'static str>,
}

/// How an entry was written, as far as its reader may treat it differently.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Form {
    Plain,
    /// A key of YAML without a value.
    Null,
    /// Its key, or one above it, is in its YAML map for the second time.
    Repeated,
    /// YAML's merge key `<<` brought it in.
    Merged,
    /// The value is the default of a placeholder.
    PlaceholderDefault,
}

impl Entry {
    /// As in Java, only the spaces of ASCII are trimmed.
    pub fn new(key: &str, value: &str, span: Option<Range<usize>>) -> Entry {
        let key = key.trim_ascii().to_string();
        let value = value.trim_ascii().to_string();
        Entry { key, value, span, form: Form::Plain, ignored: None }
    }

    /// An entry for a key that was written without a value.
    pub fn without_value(key: &str, span: Option<Range<usize>>) -> Entry {
        Entry { form: Form::Null, ignored: Some("it has no value"), ..Entry::new(key, "", span) }
    }
}

/// A problem with the syntax of a text, which may be only a part of a file.
pub struct Mistake {
    pub at: usize,
    pub message: String,
    pub help: &'static str,
}

impl Mistake {
    pub fn in_file(&self, source: Source) -> Diagnostic {
        error_at(source, self.at..self.at, &self.message, self.help)
    }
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

/// The lines with the offsets of their starts, without their ends. As in Java, a carriage return
/// alone ends a line too.
pub fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut next = 0;
    std::iter::from_fn(move || {
        let start = next;
        let rest = text.get(start..).filter(|rest| !rest.is_empty())?;
        let length = rest.find(['\r', '\n']).unwrap_or(rest.len());
        next = start + length + if rest[length..].starts_with("\r\n") { 2 } else { 1 };
        Some((start, &rest[..length]))
    })
}

/// The last part of a path.
pub fn file_name(path: &str) -> &str {
    path.rsplit(['/', '\\']).next().unwrap_or(path)
}
