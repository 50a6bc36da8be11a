//! Repeats the stored runs and findings of a release's applications in virtual time.

use super::kept::{assert_kept, verdicts_and_counts};
use super::reruns::rerun_for_fields;
use super::{Release, files_below};
use crate::support::Ran;
use serde_json::{Value, json};
use std::fs;

/// The text in the tokens and passwords of the frozen scenarios.
const SECRET: &str = "NOT-TO-BE-COPIED";

/// Asserts that a command has neither printed the secret, nor written it to the folder `new`.
pub fn assert_no_secret(release: &Release, ran: &Ran) {
    assert!(!ran.stdout.contains(SECRET) && !ran.stderr.contains(SECRET), "{ran:?}");
    for file in files_below(&release.0.path().join("new")) {
        let bytes = fs::read(&file).unwrap();
        assert!(!String::from_utf8_lossy(&bytes).contains(SECRET), "{}", file.display());
    }
}

/// Repeats the `run` that wrote a folder, and compares its verdicts and counts.
pub fn assert_run_is_kept(release: &Release, stored: &str) {
    let ran = rerun_for_fields(release, stored);
    let [old, new] = [stored, "new"]
        .map(|folder| verdicts_and_counts(&release.json_lines(&format!("{folder}/records.jsonl"))));
    assert_kept(&old, &new, stored);
    assert_no_secret(release, &ran);
}

/// The steps at which the faults of a run struck, and the anomalies that followed.
fn finding(record: &Value) -> Value {
    let history = &record["history"];
    let faults = history["steps"]["faults"].as_array().unwrap().iter();
    let anomalies = history["anomalies"].as_array().unwrap().iter();
    json!({
        "steps": faults.map(|it| json!([it["step"], it["nth"]])).collect::<Value>(),
        "anomalies": anomalies.map(|it| json!([it["output"], it["kind"]])).collect::<Value>(),
    })
}

/// The record of the run that `replay --out new` has made.
pub fn replayed_record(release: &Release) -> Value {
    let files = files_below(&release.0.path().join("new/runs"));
    let file = files.iter().find(|file| file.ends_with("record.json")).unwrap();
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap()
}

/// Replays each finding of a stored sweep, and returns their number.
pub fn replay_findings(release: fn() -> Release, folder: &str) -> usize {
    let mut broken = release().json_lines(&format!("{folder}/records.jsonl"));
    broken.retain(|record| record["status"] == "broken");
    for old in &broken {
        let release = release();
        let replay = old["replay"].as_str().unwrap().strip_prefix("aftermath ").unwrap();
        assert!(replay.contains(&format!("{folder}/points/")), "{replay}");
        let ran = release.run(&format!("{replay} --out new")).exits(1);
        assert_eq!(finding(old), finding(&replayed_record(&release)), "{replay}");
        assert_no_secret(&release, &ran);
    }
    broken.len()
}
