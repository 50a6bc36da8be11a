//! Repeats the commands of a release's `reruns.tsv`, and compares their results with the stored ones.
//!
//! ```text
//! exit  stored             command
//! 0     records/flink      run flink.toml --out OUT    each stored file must be written again
//! 1     printed/bank.json  history … --format json     stdout is compared
//! 0     -                  check …                     only the exit code is compared
//! ```

use super::Release;
use super::kept::{assert_kept, csv_rows};
use crate::support::files_of;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The results that were corrected on purpose after a release. All others must be equal.
pub struct Corrections {
    /// The stored folders of which only the fields and columns must stay.
    pub may_change: &'static [&'static str],
    /// The stored folders whose runs held, and are now found to be broken.
    pub now_broken: &'static [&'static str],
    /// Sets the corrected values in the new rows back to those of the old rows.
    pub undo: fn(old: &Value, new: &mut Value),
}

impl Corrections {
    pub const NONE: Corrections = Corrections { may_change: &[], now_broken: &[], undo: |_, _| () };
}

/// The fields whose texts may change: messages, and the hashes of traces.
const FREE_TEXTS: [&str; 13] = [
    "expected",
    "met",
    "noun",
    "observed",
    "reason",
    "reasons",
    "replay",
    "subject",
    "text",
    "trace_hash",
    "twin_hash",
    "warnings",
    "what",
];

/// Repeats the lines of `reruns.tsv` whose command is selected, and returns their number.
pub fn rerun(release: &Release, corrections: &Corrections, is_selected: fn(&str) -> bool) -> usize {
    let mut count = 0;
    for line in release.read("reruns.tsv").lines().skip(1) {
        let [code, stored, command] = line.split('\t').collect::<Vec<_>>()[..] else {
            panic!("a line has three cells: {line}");
        };
        if !is_selected(command.split(' ').next().unwrap()) {
            continue;
        }
        count += 1;
        let out = format!("out-{count}");
        let code = if corrections.now_broken.contains(&stored) { 1 } else { code.parse().unwrap() };
        let ran = release.run(&command.replace("OUT", &out)).exits(code);
        if stored.starts_with("printed/") {
            release.0.write("printed.json", ran.stdout);
            assert_same_results(release, corrections, stored, "printed.json");
        } else if stored != "-" {
            for (file, _) in files_of(&release.0.at(stored)) {
                let [old, new] = [stored, &out].map(|folder| format!("{folder}/{file}"));
                assert_same_results(release, corrections, &old, &new);
            }
        }
    }
    count
}

/// Whether a command judges files, and so simulates nothing.
pub fn reads_files(command: &str) -> bool {
    ["compare", "history"].contains(&command)
}

fn assert_same_results(release: &Release, corrections: &Corrections, stored: &str, written: &str) {
    let may_change = is_in(corrections.may_change, stored);
    if stored.ends_with(".xml") {
        // The second line of JUnit has the numbers of tests and failures.
        let [old, new] = [stored, written].map(|file| release.read(file));
        return assert!(may_change || old.lines().nth(1) == new.lines().nth(1), "{stored}: {new}");
    }
    let [mut old, mut new] = [stored, written].map(|file| rows(release, file));
    // A story consists of sentences about a run whose record is compared.
    let is_story = stored.ends_with("stories.jsonl");
    if is_story || may_change {
        let mut wanted = fields(&old);
        // `runs` has a key for each status that occurred.
        if is_in(corrections.now_broken, stored) && wanted.remove("runs.held") {
            wanted.insert("runs.broken".into());
        }
        let missing = &wanted - &fields(&new);
        return assert!(missing.is_empty(), "{stored}: {missing:?}");
    }
    if !stored.ends_with(".csv") {
        clear_free_texts(&mut old, "");
        clear_free_texts(&mut new, "");
    }
    (corrections.undo)(&old, &mut new);
    assert_kept(&old, &new, stored);
}

fn is_in(folders: &[&str], file: &str) -> bool {
    folders.iter().any(|folder| file.starts_with(folder))
}

/// The rows of a CSV file, or the lines of a JSON file, as an array of objects.
fn rows(release: &Release, file: &str) -> Value {
    if file.ends_with(".csv") {
        return csv_rows(&release.read(file));
    }
    json!(release.json_lines(file))
}

/// The fields that any of these rows has, and their fields.
fn fields(rows: &Value) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for (name, value) in rows.as_array().unwrap().iter().flat_map(|row| row.as_object().unwrap()) {
        let inner = value.as_object().into_iter().flatten();
        names.extend(inner.map(|(inner, _)| format!("{name}.{inner}")));
        names.insert(name.clone());
    }
    names
}

/// Empties the texts in the fields of [`FREE_TEXTS`]. Numbers and objects in them stay.
fn clear_free_texts(value: &mut Value, field: &str) {
    match value {
        Value::String(text) if FREE_TEXTS.contains(&field) => text.clear(),
        Value::Array(items) => items.iter_mut().for_each(|item| clear_free_texts(item, field)),
        Value::Object(object) => {
            object.iter_mut().for_each(|(name, value)| clear_free_texts(value, name));
        }
        _ => {}
    }
}
