//! What the ids of two files say about a comparison: whether they are spelled alike, and which other
//! columns differ for the same id.

use super::Listed;
use super::file::{BETWEEN, Output, shortened};
use crate::scenario::diagnostic::{Diagnostic, whole};
use crate::scenario::table::meaning;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// An id with its whole numbers written as integers, if that changes it.
fn respelled(id: &str) -> Option<String> {
    fn integer(part: &str) -> Cow<'_, str> {
        meaning::number(part).filter(|number| !number.contains('.')).unwrap_or(part.into())
    }
    let parts = id.contains(['.', 'e', 'E']).then(|| id.split(BETWEEN).map(integer))?;
    Some(parts.collect::<Vec<_>>().join(BETWEEN)).filter(|spelled| spelled != id)
}

/// Rejects an id that is unexpected only as a text, such as `1001.0` for `1001`.
///
/// # Errors
/// The first such id.
pub fn check_spelling(expected: Listed, observed: Listed) -> Result<(), Diagnostic> {
    if !expected.outputs.iter().chain(observed.outputs).any(|own| respelled(&own.id).is_some()) {
        return Ok(());
    }
    let spelled = |output: &Output| respelled(&output.id).unwrap_or_else(|| output.id.to_string());
    let ids: BTreeSet<&str> = expected.outputs.iter().map(|output| &*output.id).collect();
    let by_number: BTreeMap<_, _> =
        expected.outputs.iter().map(|own| (spelled(own), own)).collect();
    let mut unexpected = observed.outputs.iter().filter(|output| !ids.contains(&*output.id));
    let Some((came, due)) = unexpected.find_map(|own| Some((own, by_number.get(&spelled(own))?)))
    else {
        return Ok(());
    };
    let message = format!(
        "line {} has the id `{}`, and {}:{} has `{}`",
        came.line,
        shortened(&came.id),
        expected.file(due),
        due.line,
        shortened(&due.id)
    );
    let help = "ids are compared as text: export them as integers or text in both files. pandas \
                and spreadsheets turn them into floating-point numbers";
    Err(Diagnostic { help: Some(help.into()), ..whole(&observed.file(came), message) })
}

/// The columns among `names`, the parts of each value, in which an observed output differs from all
/// expected ones with its id.
pub fn differing<'n>(
    expected: &[Output],
    observed: &[Output],
    names: &'n [String],
) -> Vec<&'n str> {
    let mut values: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for output in expected.iter().filter(|_| !names.is_empty()) {
        values.entry(&output.id).or_default().insert(&output.value);
    }
    let mut differs = vec![false; names.len()];
    for output in observed {
        let Some(due) = values.get(&*output.id).filter(|due| !due.contains(&*output.value)) else {
            continue;
        };
        for (nth, (part, differs)) in output.value.split(BETWEEN).zip(&mut differs).enumerate() {
            *differs = *differs || due.iter().all(|due| due.split(BETWEEN).nth(nth) != Some(part));
        }
    }
    names.iter().zip(differs).filter(|(_, differs)| *differs).map(|(name, _)| &**name).collect()
}
