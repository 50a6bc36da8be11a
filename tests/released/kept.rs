//! Compares what a release wrote with what this version writes, which may have more fields.

use super::Release;
use serde_json::{Value, json};

/// Asserts that every value of `old` is unchanged in `new`. Objects may have gained fields.
pub fn assert_kept(old: &Value, new: &Value, path: &str) {
    match (old, new) {
        (Value::Object(fields), Value::Object(new)) => {
            for (key, value) in fields {
                let path = format!("{path}.{key}");
                let new = new.get(key).unwrap_or_else(|| panic!("{path} is missing"));
                assert_kept(value, new, &path);
            }
        }
        (Value::Array(old), Value::Array(new)) => {
            assert_eq!(old.len(), new.len(), "{path}");
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                assert_kept(old, new, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(old, new, "{path}"),
    }
}

/// The rows of a CSV file as objects, by column name.
pub fn csv_rows(text: &str) -> Value {
    let mut rows = text.lines().map(|line| {
        let mut quoted = false;
        let cells = line.split(move |c| {
            quoted ^= c == '"';
            c == ',' && !quoted
        });
        cells.collect::<Vec<_>>()
    });
    let header = rows.next().unwrap();
    rows.map(|row| header.iter().copied().zip(row).collect::<Value>()).collect()
}

/// Asserts that `report` keeps every value of the runs, cases, stories and totals of a folder.
pub fn assert_report_keeps(release: &Release, folder: &str) {
    release.run(&format!("report {folder}/records.jsonl --out new")).exits(0);
    for file in ["records.jsonl", "cases.jsonl", "stories.jsonl"] {
        let [old, new] =
            [folder, "new"].map(|at| json!(release.json_lines(&format!("{at}/{file}"))));
        assert_kept(&old, &new, &format!("{folder}/{file}"));
    }
    let [old, new] =
        [folder, "new"].map(|at| csv_rows(&release.read(&format!("{at}/summary.csv"))));
    assert_kept(&old, &new, &format!("{folder}/summary.csv"));
}
