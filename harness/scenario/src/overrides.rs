//! Reads the `set`, `matrix` and `draw` tables of a case into lists of overrides.

use crate::document::{at, join};
use crate::settings::{Override, Settings};
use aftermath_tables::diagnostic::{Problem, nearest};
use serde_json::Value;

/// Most settings of one case.
const SETTINGS_MAX: usize = 1_000;

/// The key of a table `draw` that is no setting: whether seeds draw all that is not set.
pub const ALL: &str = "all";

/// A setting with so many values.
pub type ValueList = (Override, usize);

/// Lists the settings of a table of which each has a list of values. `set`: those that must not be
/// among them.
pub fn lists(header: &Settings, source: &str, set: &[Override]) -> Vec<ValueList> {
    let mut found = Vec::new();
    overrides(header, source, "", &mut found);
    found.retain(|list| !(list.path == ALL && source.ends_with("draw")));
    found.retain(|list| {
        let values = at(&header.document.value, &list.source).and_then(Value::as_array);
        let is_set = set.iter().any(|other| other.path == list.path);
        let wrong = match values.map(Vec::len) {
            Some(0) => Problem::new("at least one value is needed"),
            Some(_) if is_set => Problem::new(format!("`{}` is already set", list.path)),
            Some(_) => return true,
            None if source.ends_with("draw")
                && nearest(&list.path, [ALL].into_iter()).is_some() =>
            {
                Problem::new(format!("no such setting: `{}`", list.path))
                    .help(format!("did you mean `{ALL}`?"))
            }
            None => Problem::new(format!("`{}` needs an array of values here", list.path))
                .help("a single value belongs in `set`"),
        };
        if is_set {
            header.key_error(&list.source, wrong);
        } else {
            header.error(&list.source, wrong);
        }
        false
    });
    let length =
        |list: &Override| at(&header.document.value, &list.source)?.as_array().map(Vec::len);
    found.into_iter().filter_map(|list| Some((list.clone(), length(&list)?))).collect()
}

/// Lists the settings of a case. `"timing.interval" = …`, `timing.interval = …` and
/// `[case.set.timing]` are alike; a table in braces is a value and replaces the file's.
pub fn overrides(header: &Settings, source: &str, path: &str, list: &mut Vec<Override>) {
    let document = header.document;
    for (key, value) in at(&document.value, source).and_then(Value::as_object).into_iter().flatten()
    {
        let source = join(source, key);
        let path = join(path, key);
        if list.len() >= SETTINGS_MAX {
            let wrong = Problem::new(format!("more than {SETTINGS_MAX} settings"));
            return header.key_error(&source, wrong);
        }
        if key.contains('.') {
            // The document splits keys that can be paths.
            header.key_error(&source, Problem::new(format!("no such setting: `{path}`")));
        } else if value.is_object() && !document.is_in_braces(&source) {
            overrides(header, &source, &path, list);
        } else if path == "fault" {
            let help = "write [[case.fault]]: the faults of a case replace those of the file";
            header.key_error(&source, Problem::new("`fault` cannot be set").help(help));
        } else {
            list.push(Override { path, key: source.clone(), source });
        }
    }
}
