//! The table `[system]`, from the scenario to the records and the comparison of systems.

use crate::support::{Scratch, aftermath, campaign, root};
use aftermath_core::Registry;
use aftermath_record::record::Record;
use aftermath_record::system::System;
use aftermath_scenario as scenario;
use std::fs;

const DATAFLOW: &str = r#"
strategies = ["active-standby"]
pipeline = { name = "chain" }
input = { generated = { tuples = 50, keys = 2 }, rate_per_s = 50 }
"#;

const ENGINE: &str = r#"
engine = { name = "simulated", guarantee = ["at-least-once"] }
input = { generated = { tuples = 20, keys = 2 }, rate_per_s = 50 }
"#;

const SYSTEM: &str =
    r#"system = { name = "Relay", version = "2", model = true, timeouts = "1 s" }"#;

fn records(text: &str) -> Vec<Record> {
    let registry = aftermath_queue::with_simulated_queue(Registry::built_in());
    let scenario = scenario::parse(text, "s.toml", root(), &registry);
    campaign(&scenario.unwrap_or_else(|errors| panic!("{errors}"))).records
}

#[test]
fn the_table_reaches_the_record_and_changes_nothing_else() {
    for subject in [DATAFLOW, ENGINE] {
        let plain = records(subject);
        let mut named = records(&format!("{subject}{SYSTEM}"));
        assert!(!serde_json::to_string(&plain).unwrap().contains("\"system\""));
        let version = Some("2".to_string());
        let timeouts = Some("1 s".to_string());
        let system = System { name: "Relay".to_string(), version, model: true, timeouts };
        assert_eq!(named[0].system.take().as_deref(), Some(&system));
        assert_eq!(named, plain);
    }
}

#[test]
fn a_case_sets_its_own_timeouts() {
    let cases = r#"case = [{ name = "a" }, { name = "b", set = { "system.timeouts" = "5 s" } }]"#;
    let records = records(&format!("{ENGINE}{SYSTEM}\n{cases}"));
    let timeouts = records.iter().map(|run| run.system.as_ref().unwrap().timeouts.as_deref());
    assert_eq!(timeouts.collect::<Vec<_>>(), [Some("1 s"), Some("5 s")]);
}

#[test]
fn a_wrong_table_is_rejected() {
    const CLUSTER: &str = r#"
nodes = [{ start = "serve" }]
client = { run = "client" }
workload = { kind = "set" }
"#;
    let scratch = Scratch::new("system-errors");
    for (subject, keys, error) in [
        (DATAFLOW, "version = '1'", "`system.name`"),
        (DATAFLOW, "name = 'a', version_from = 'true'", "so it is for clusters"),
        (ENGINE, "name = 'a', version_from = 'true'", "so it is for clusters"),
        (ENGINE, r#"name = 'a', timeouts = "1\n2""#, "cannot contain control characters"),
        (CLUSTER, "name = 'a', version = '1', version_from = 'true'", "exclude each other"),
        (CLUSTER, "name = 'a', version_from = ' '", "`system.version_from` is empty"),
    ] {
        let file = scratch.write("wrong.toml", format!("{subject}system = {{ {keys} }}"));
        aftermath(&["run", &file, "--out", &scratch.at("out")]).exits(2).complains(error);
    }
}

#[test]
fn report_compares_the_records_of_several_scenarios() {
    let scratch = Scratch::new("system-report");
    let engine = records(&format!("name = 'queue'{ENGINE}system = {{ name = 'Queue' }}"));
    let files = [("a.jsonl", records(&format!("{DATAFLOW}{SYSTEM}"))), ("b.jsonl", engine)]
        .map(|(name, records)| scratch.write(name, aftermath_record::files::jsonl(&records)));
    let out = scratch.at("out");
    let ran = aftermath(&["report", &files[0], &files[1], "--out", &out]).exits(0);
    assert!(ran.stdout.starts_with("Comparison: 1 simulated system and 1 model, in 2 cases\n"));
    let csv = fs::read_to_string(scratch.at("out/systems.csv")).unwrap();
    assert!(
        csv.contains("\n1,Queue,simulated,,,queue,") && csv.contains("\n2,Relay,model,2,1 s,s,")
    );
    assert!(scratch.path().join("out/systems.svg").is_file());

    aftermath(&["report", &files[1], "--out", &out]).exits(0);
    for stale in ["out/systems.csv", "out/systems.svg", "out/systems.png"] {
        assert!(!scratch.path().join(stale).exists(), "{stale}");
    }
}
