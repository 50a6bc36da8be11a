//! Compares two files of records run by run. Prints each verdict that differs, and then each field
//! that does, how often, and an example. Ends with code 1 if anything differs, or if there is no
//! run. `.ci/compare` uses it for two builds.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::process::ExitCode;

/// The fields that say which run a record is of.
const RUN: [&str; 7] = ["scenario", "case", "strategy", "options", "planted", "seed", "stratum"];

/// A field that differs: in how many runs, and the first of them with both values.
type Differences = BTreeMap<String, (usize, String)>;

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let files: Vec<String> = std::env::args().skip(1).collect();
    let [before, after] = files.as_slice() else {
        return Err("usage: differences BEFORE.jsonl AFTER.jsonl".into());
    };
    let before = records(before)?;
    let after = records(after)?;
    let names: BTreeSet<&String> = before.keys().chain(after.keys()).collect();
    let mut differences = Differences::new();
    for name in &names {
        match (before.get(*name), after.get(*name)) {
            (Some(before), Some(after)) => {
                if before["status"] != after["status"] {
                    println!("{name}: {} -> {}", before["status"], after["status"]);
                }
                compare(name, "", before, after, &mut differences);
            }
            (before, _) => {
                let missing = if before.is_some() { "after" } else { "before" };
                note(&mut differences, format!("run missing {missing}"), (*name).clone());
            }
        }
    }
    println!("{} runs, {} fields differ", names.len(), differences.len());
    for (field, (runs, example)) in &differences {
        println!("  {field}: in {runs} runs, first {example}");
    }
    Ok(if differences.is_empty() && !names.is_empty() {
        ExitCode::SUCCESS
    } else {
        ExitCode::FAILURE
    })
}

/// The records of a file by run. Runs of one name are numbered.
fn records(file: &str) -> Result<BTreeMap<String, Value>, Box<dyn Error>> {
    let mut records = BTreeMap::new();
    for line in std::fs::read_to_string(file).map_err(|e| format!("{file}: {e}"))?.lines() {
        let record: Value = serde_json::from_str(line).map_err(|e| format!("{file}: {e}"))?;
        if record.get("seed").is_none() {
            continue;
        }
        let parts = RUN.map(|field| record[field].to_string());
        let name = parts.join(" ");
        let number = (1..).find(|n| !records.contains_key(&format!("{name} #{n}")));
        records.insert(format!("{name} #{}", number.unwrap_or_default()), record);
    }
    Ok(records)
}

fn note(differences: &mut Differences, field: String, example: String) {
    differences.entry(field).or_insert((0, example)).0 += 1;
}

/// Notes each value that differs below `field`.
fn compare(run: &str, field: &str, before: &Value, after: &Value, found: &mut Differences) {
    match (before, after) {
        (Value::Object(a), Value::Object(b)) => {
            for key in a.keys().chain(b.keys()).collect::<BTreeSet<_>>() {
                let value = |object: &serde_json::Map<String, Value>| {
                    object.get(key).cloned().unwrap_or(Value::Null)
                };
                compare(run, &format!("{field}.{key}"), &value(a), &value(b), found);
            }
        }
        (Value::Array(a), Value::Array(b)) if a.len() == b.len() => {
            for (a, b) in a.iter().zip(b) {
                compare(run, &format!("{field}[]"), a, b, found);
            }
        }
        _ if before == after => {}
        _ => {
            let short = |value: &Value| value.to_string().chars().take(200).collect::<String>();
            let example = format!("{run}: {} -> {}", short(before), short(after));
            note(found, field.trim_start_matches('.').to_string(), example);
        }
    }
}
