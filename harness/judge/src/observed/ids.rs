//! Rejects an id that is unexpected only as a text, such as `1001.0` for `1001`.

use super::differences::Differences;
use super::index::Index;
use super::texts::{BETWEEN, id, parts, shortened};
use aftermath_tables::diagnostic::{Diagnostic, whole};
use aftermath_tables::meaning;
use std::borrow::Cow;

/// The id of a row with its whole numbers written as integers.
fn respelled(row: &[u8]) -> Cow<'_, [u8]> {
    fn integer(part: &str) -> Cow<'_, str> {
        meaning::number(part).filter(|number| !number.contains('.')).unwrap_or(part.into())
    }
    let id = id(row);
    if memchr::memchr3(b'.', b'e', b'E', id).is_none()
        || parts(id).all(|part| integer(part) == part)
    {
        return id.into();
    }
    let parts: Vec<_> = parts(id).map(|part| integer(part).into_owned().into_bytes()).collect();
    parts.join(&BETWEEN).into()
}

/// # Errors
/// The first such id.
pub fn check_spelling(all: &Differences) -> Result<(), Diagnostic> {
    let expected = &all.pairs.expected;
    let unexpected = || all.unexpected().map(|copy| all.pairs.observed(copy));
    if !expected.rows().chain(unexpected()).any(|row| matches!(respelled(row), Cow::Owned(_))) {
        return Ok(());
    }
    let key = |row| respelled(expected.row(row));
    let index = Index::of(expected.len(), key, |_, _| {});
    let row_of = |copy| index.find(&respelled(all.pairs.observed(copy)), key);
    let Some((copy, row)) = all.unexpected().find_map(|copy| Some((copy, row_of(copy)?))) else {
        return Ok(());
    };
    let message = format!(
        "line {} has the id `{}`, and {}:{} has `{}`",
        all.observed.line(copy),
        shortened(id(all.pairs.observed(copy))),
        all.expected.file(row),
        all.expected.line(row),
        shortened(id(expected.row(row)))
    );
    let help = "ids are compared as text: export them as integers or text in both files. pandas \
                and spreadsheets turn them into floating-point numbers";
    Err(Diagnostic { help: Some(help.into()), ..whole(all.observed.file(copy), message) })
}
