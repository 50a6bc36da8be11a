//! What `aftermath compare` finds about single outputs, and the file that lists them.

use crate::format::files::csv_text;
use std::borrow::Cow;
use std::io::{self, Write};

/// The start of the warning of a comparison without values.
pub const ONLY_IDS: &str = "Only ids were compared";

/// An output that did not come as expected: a line of `compare.csv`.
#[derive(Default)]
pub struct Difference {
    /// The name of a checker, or `reordered`.
    pub what: &'static str,
    pub id: String,
    pub expected: String,
    pub observed: String,
    /// The observed file, or the expected one for a lost output.
    pub file: String,
    /// Where it is in that file; of a duplicate the lines of its copies.
    pub line: String,
}

/// Calls its argument with each difference, until that fails.
pub type Each<'a> = &'a dyn Fn(&mut dyn FnMut(&Difference) -> io::Result<()>) -> io::Result<()>;

/// Writes all differences as CSV.
///
/// # Errors
///
/// Those of `out`.
pub fn write_csv(each: Each, out: &mut dyn Write) -> io::Result<()> {
    let mut writer = csv::WriterBuilder::new().buffer_capacity(1 << 18).from_writer(out);
    writer.write_record(["what", "id", "expected", "observed", "file", "line"])?;
    let mut row = csv::ByteRecord::new();
    each(&mut |difference| {
        row.clear();
        row.push_field(difference.what.as_bytes());
        for text in [&difference.id, &difference.expected, &difference.observed, &difference.file] {
            row.push_field(shown(text).as_bytes());
        }
        row.push_field(difference.line.as_bytes());
        Ok(writer.write_byte_record(&row)?)
    })?;
    writer.flush()
}

/// A text that no spreadsheet computes. A negative number is no formula.
fn shown(text: &str) -> Cow<'_, str> {
    let is_plain = text.bytes().next().is_none_or(|first| first.is_ascii_alphanumeric());
    if is_plain || text.parse::<f64>().is_ok() { text.into() } else { csv_text(text).into() }
}
