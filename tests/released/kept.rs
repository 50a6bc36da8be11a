//! Compares what a release wrote with what this version writes, which may have more fields.

use super::{Release, files_below};
use aftermath_record::load;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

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

/// Asserts that the readers keep every value of every stored run, case and story. Returns the number
/// of files that have them.
pub fn read_every_file_whole(release: &Release) -> usize {
    let mut count = 0;
    for path in files_below(release.0.path()) {
        let read = match path.file_name().unwrap().to_str().unwrap() {
            "records.jsonl" | "confirmation.jsonl" | "compare.jsonl" => {
                json!(load::read_records(&path).unwrap())
            }
            "cases.jsonl" => json!(load::read_cases(&path).unwrap()),
            "stories.jsonl" => json!(load::read_timelines(&path).unwrap()),
            _ => continue,
        };
        let file = path.to_str().unwrap();
        let mut stored = release.json_lines(file);
        stored.retain(|line| line.get("campaign").is_none());
        if file.ends_with("stories.jsonl") {
            // The version of a story belongs to its line.
            for line in &mut stored {
                line.as_object_mut().unwrap().remove("format_version");
            }
        }
        assert_kept(&json!(stored), &read, file);
        count += 1;
    }
    count
}

/// Asserts that `report` finds all runs of a folder in its `runs/` alone, which is what a killed
/// command leaves.
pub fn assert_run_folders_are_reported(release: &Release, folder: &str) {
    fs::create_dir(release.0.at("killed")).unwrap();
    fs::rename(release.0.at(&format!("{folder}/runs")), release.0.at("killed/runs")).unwrap();
    release.run("report killed --out new").exits(0);
    let [old, new] = [folder, "new"].map(|folder| {
        let mut runs = release.json_lines(&format!("{folder}/records.jsonl"));
        runs.sort_by_key(|run| run["case"].to_string());
        json!(runs)
    });
    assert_kept(&old, &new, "runs");
}

/// Asserts that this build does not resume a campaign of the release, and changes no file in it.
/// The command `resume` ends with `--out FOLDER`.
pub fn assert_campaign_is_refused_and_kept(release: &Release, resume: &str) {
    let (_, folder) = resume.split_once(" --out ").unwrap();
    let folder = release.0.path().join(folder);
    let before = contents_below(&folder);
    release.run(resume).exits(2).complains("another build");
    assert!(contents_below(&folder) == before);
}

fn contents_below(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    files_below(folder).into_iter().map(|file| (file.clone(), fs::read(file).unwrap())).collect()
}

/// The verdict and the counts of each run, also of each output of an application.
pub fn verdicts_and_counts(records: &[Value]) -> Value {
    let of = |result: &Value| {
        json!({
            "claimed": result["claimed"],
            "observed": result["observed"],
            "counts": result["counts"],
        })
    };
    let runs = records.iter().map(|record| {
        let outputs = record["history"]["application"]["outputs"].as_array();
        json!({
            "case": record["case"],
            "instant": record["step"]["at_ns"],
            "status": record["status"],
            "run": of(record),
            "outputs": outputs.into_iter().flatten().map(of).collect::<Value>(),
        })
    });
    runs.collect()
}
