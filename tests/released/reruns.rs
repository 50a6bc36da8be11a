//! Repeats the commands of a release's `reruns.tsv`, and compares their results with the stored ones.
//!
//! ```text
//! exit  stored             command
//! 0     records/flink      run flink.toml --out OUT    each stored file must be written again
//! 1     printed/bank.json  history … --format json     stdout is compared
//! 0     -                  check …                     only the exit code is compared
//! ```

use super::kept::{assert_kept, csv_rows};
use super::{Release, files_below};
use crate::support::{Ran, files_of};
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
    for [code, stored, command] in lines_of(&release.read("reruns.tsv")) {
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

/// Repeats the line of `reruns.tsv` that wrote the folder `stored`, and writes to the folder `new`.
/// Asserts the exit code, and that each file is there again with all its fields and columns.
///
/// No value is compared, because the times of real programs depend on the machine.
pub fn rerun_for_fields(release: &Release, stored: &str) -> Ran {
    let table = release.read("reruns.tsv");
    let [code, _, command] = lines_of(&table).find(|[_, folder, _]| *folder == stored).unwrap();
    let ran = release.run(&command.replace("OUT", "new")).exits(code.parse().unwrap());

    let folder = release.0.path().join(stored);
    for path in files_below(&folder) {
        let file = path.strip_prefix(&folder).unwrap();
        if file.starts_with("points") {
            // A sweep may try other points, whose files then have other names.
            assert!(!files_of(&release.0.at("new/points")).is_empty());
            continue;
        }
        let [old, new] = [stored, "new"].map(|folder| format!("{folder}/{}", file.display()));
        assert!(release.0.path().join(&new).is_file(), "{old} is not written again");
        if [".csv", ".json", ".jsonl"].iter().any(|ending| old.ends_with(ending)) {
            let missing = &all_fields(&rows(release, &old)) - &all_fields(&rows(release, &new));
            assert!(missing.is_empty(), "{old}: {missing:?}");
        }
    }
    ran
}

/// The exit code, the stored result and the command of each line below the header.
fn lines_of(table: &str) -> impl Iterator<Item = [&str; 3]> {
    table.lines().skip(1).map(|line| {
        let cells: Vec<_> = line.split('\t').collect();
        cells.try_into().unwrap_or_else(|_| panic!("a line has three cells: {line}"))
    })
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
        // This flag is written only if it is set, and inputs that count twice no longer set it.
        if stored == "records/demanded/stories.jsonl" {
            wanted.remove("story.stays_wrong");
        }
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
    undo_flushes(&old, &mut new);
    assert_kept(&old, &new, stored);
}

/// A checkpoint now waits for the flush of each sink, which takes a few more events.
fn undo_flushes(old: &Value, new: &mut Value) {
    let (Some(old), Some(new)) = (old.as_array(), new.as_array_mut()) else { return };
    let handlers =
        |row: &Value| row["handlers"].as_u64().or_else(|| row["handlers"].as_str()?.parse().ok());
    for (old, new) in old.iter().zip(new) {
        if old["strategy"] == "checkpoint-rollback"
            && let Some((before, now)) = handlers(old).zip(handlers(new))
            && (before..before + before / 50).contains(&now)
        {
            new["handlers"] = old["handlers"].clone();
        }
    }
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

/// The paths of the fields at any depth, such as `history.anomalies.kind`. The items of an array
/// share their paths.
fn all_fields(value: &Value) -> BTreeSet<String> {
    match value {
        Value::Array(items) => items.iter().flat_map(all_fields).collect(),
        Value::Object(object) => {
            let mut paths = BTreeSet::new();
            for (name, value) in object {
                paths.insert(name.clone());
                paths.extend(all_fields(value).iter().map(|inner| format!("{name}.{inner}")));
            }
            paths
        }
        _ => BTreeSet::new(),
    }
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
