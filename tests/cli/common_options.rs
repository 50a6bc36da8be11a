//! The options that select, demand and format mean the same in every command that has them.

use super::{LOSS, file, usage};
use crate::support::{SMALL, Scratch, aftermath};
use aftermath_record::record::{Record, Status};

const DEMAND: [&str; 2] = ["--guarantee", "at-least-once"];

/// Amnesia loses outputs, as its own guarantee allows.
fn forgetful(scratch: &Scratch) -> String {
    file(scratch, "small", &format!("strategies = ['amnesia']\n{SMALL}{LOSS}"))
}

/// The arguments of the last command that a text suggests after this label.
#[track_caller]
fn suggested<'a>(text: &'a str, label: &str) -> Vec<&'a str> {
    let command = text.lines().rev().find_map(|line| line.trim().strip_prefix(label));
    command.unwrap_or_else(|| panic!("no {label} in:\n{text}")).split_whitespace().collect()
}

fn records(json: &str) -> Vec<Record> {
    json.lines().map(|line| serde_json::from_str(line).expect("a record")).collect()
}

#[test]
fn a_run_that_misses_a_demand_shrinks_to_a_file_that_misses_it_too() {
    let scratch = Scratch::new("shrink-demand");
    let out = scratch.at("shrunk.toml");
    let shrink = ["shrink", &forgetful(&scratch), "--budget", "10", "--out", &out];
    aftermath(&shrink).exits(3);
    let shrunk = aftermath(&[&shrink[..], &DEMAND].concat()).exits(0);
    aftermath(&suggested(&shrunk.stdout, "aftermath ")).exits(1);
    assert!(std::fs::read_to_string(&out).unwrap().contains("`--guarantee at-least-once`"));
}

#[test]
fn a_campaign_prints_records_and_resumes_only_under_the_same_demand() {
    let scratch = Scratch::new("campaign-demand");
    let (path, out) = (forgetful(&scratch), scratch.at("out"));
    let campaign = ["campaign", &path, "--seeds", "0..2", "--shrink", "0", "--out", &out];
    let json = aftermath(&[&campaign[..], &DEMAND, &["--format", "json"]].concat()).exits(1);
    let statuses = Vec::from_iter(records(&json.stdout).iter().map(|record| record.status));
    assert_eq!(statuses, [Status::Broken; 2]);
    aftermath(&campaign).exits(2).complains("--guarantee at-least-once");
    let (plain, both) = (scratch.at("plain"), scratch.at("both"));
    aftermath(&["campaign", &path, "--seeds", "2..3", "--out", &plain]).exits(0);
    aftermath(&["report", &out, &plain, "--out", &both]).exits(2).complains("another --guarantee");

    let again = aftermath(&[&campaign[..], &DEMAND].concat()).exits(1);
    let shrunk = scratch.at("shrunk.toml");
    let shrink = suggested(&again.stdout, "shrink: aftermath ");
    aftermath(&[&shrink[..], &["--budget", "1", "--out", &shrunk]].concat()).exits(0);
}

#[test]
fn a_sweep_breaks_under_a_demand_and_takes_one_seed_as_a_range() {
    let scratch = Scratch::new("sweep-demand");
    let path = file(&scratch, "small", &format!("strategies = ['amnesia']\n{SMALL}"));
    let out = scratch.at("out");
    let sweep = ["sweep", &path, "--limit", "8", "--out", &out];
    aftermath(&[&sweep[..], &["--seeds", "3..4"]].concat()).exits(0);
    usage(aftermath(&[&sweep[..], &["--seeds", "0..4"]].concat())).complains("one seed");

    let json = aftermath(&[&sweep[..], &DEMAND, &["--format", "json"]].concat()).exits(1);
    assert_eq!(json.stdout, std::fs::read_to_string(scratch.at("out/sweep.jsonl")).unwrap());
    let mut cells = json.stdout.lines().map(|line| line.parse::<serde_json::Value>().unwrap());
    let replay = cells.find_map(|cell| cell["replay"].as_str().map(String::from)).unwrap();
    aftermath(&[&suggested(&replay, "aftermath ")[..], &["--out", &out]].concat()).exits(1);
}

/// Two losses leave the fault model, and the run ends while outputs are still on their way.
#[test]
fn a_sweep_does_not_meet_a_demand_with_runs_whose_outputs_are_pending() {
    let scratch = Scratch::new("sweep-pending");
    let loss =
        |at: &str| format!("[[fault]]\nmachine-loss.node = 'count'\nat = '{at}'\nfor = '30ms'\n");
    let (slow, first, second) = (SMALL.replace("500us", "1500us"), loss("100ms"), loss("119ms"));
    let text =
        format!("strategies = ['passive-standby']\ndrain_within = '1ms'\n{slow}{first}{second}");
    let (path, out) = (file(&scratch, "pending", &text), scratch.at("out"));
    for command in [&["run", "--seed", "0"][..], &["sweep", "--limit", "5", "--audit", "100%"]] {
        let ran = aftermath(&[command, &[&path, "--out", &out], &DEMAND].concat()).exits(3);
        assert!(
            ran.unwrapped().contains("demanded and not shown: still pending"),
            "{}",
            ran.stdout
        );
    }
}

#[test]
fn a_search_finds_the_runs_that_miss_a_demand() {
    let scratch = Scratch::new("search-demand");
    let (path, out) = (forgetful(&scratch), scratch.at("out"));
    let range = ["--parameter", "timing.misses", "--from", "2", "--to", "3", "--seed", "0"];
    let broken_runs = |options: &[&str]| {
        let search = ["search", &path, "--format", "json", "--out", &out];
        let json = aftermath(&[&search[..], &range, options].concat()).exits(0).stdout;
        let curve: serde_json::Value = json.parse().expect("one curve");
        let points = curve["points"].as_array().expect("points");
        Vec::from_iter(points.iter().map(|point| point["found"].as_u64().expect("a count")))
    };
    assert_eq!(broken_runs(&[]), [0, 0]);
    assert_eq!(broken_runs(&DEMAND), [1, 1]);
}

#[test]
fn check_report_and_shrink_print_only_records_as_json() {
    let scratch = Scratch::new("more-json");
    let (path, out) = (forgetful(&scratch), scratch.at("out"));
    let json = |command: &[&str]| aftermath(&[command, &["--format", "json"]].concat()).exits(0);
    let baseline = scratch.at("baseline.toml");
    let check =
        ["check", &path, "--seeds", "0..2", "--baseline", &baseline, "--bless", "--out", &out];
    let checked = records(&json(&check).complains("baseline: ").stdout);
    assert_eq!(checked.len(), 2);
    assert_eq!(records(&json(&["report", &out, "--out", &scratch.at("again")]).stdout), checked);

    let file = scratch.at("shrunk.toml");
    let shrink = ["shrink", &path, "--budget", "5", "--out", &file];
    let shrunk = json(&[&shrink[..], &DEMAND].concat());
    assert!(shrunk.stderr.contains("written: "), "{}", shrunk.stderr);
    let statuses = Vec::from_iter(records(&shrunk.stdout).iter().map(|record| record.status));
    assert_eq!(statuses, [Status::Broken]);
}

#[test]
fn an_aimed_campaign_says_that_it_leaves_out_the_written_faults() {
    let scratch = Scratch::new("aimed-instead");
    let (path, out) = (forgetful(&scratch), scratch.at("out"));
    let ran = aftermath(&["campaign", &path, "--aimed", "--seed", "1", "--out", &out]).exits(0);
    ran.complains("--aimed replaces the [[fault]] of small");
}

#[test]
fn an_aimed_campaign_equals_one_with_the_key_and_its_runs_replay() {
    let scratch = Scratch::new("aimed");
    let run = |name: &str, key: &str, more: &[&str]| {
        let text = format!("strategies = ['passive-standby']\n{SMALL}[faults.swarm]\n{key}");
        let (path, out) = (file(&scratch, name, &text), scratch.at(name));
        let campaign = ["campaign", &path, "--seed", "1", "--format", "json", "--out", &out];
        records(&aftermath(&[&campaign, more].concat()).stdout).remove(0)
    };
    let by_flag = run("flag", "", &["--aimed"]);
    assert_eq!(by_flag.trace_hash, run("key", "aimed = true", &[]).trace_hash);
    assert_ne!(by_flag.trace_hash, run("blind", "", &[]).trace_hash);
    let replay = [&suggested(&by_flag.replay, "aftermath ")[..], &["--format", "json"]].concat();
    assert_eq!(records(&aftermath(&replay).stdout)[0].trace_hash, by_flag.trace_hash);
}

#[cfg(all(unix, feature = "real"))]
#[test]
fn a_case_can_replace_one_name_of_a_guarantee_with_the_other() {
    let scratch = Scratch::new("names");
    let text = |engine: &str, set: &str| {
        format!(
            "engine = {{ name = 'simulated', {engine} }}\n\
             input = {{ rate_per_s = 100, generated = {{ tuples = 10, keys = 2 }} }}\n\
             [[case]]\nset = {{ {set} }}\n"
        )
    };
    let run = |text: String| {
        let (path, out) = (file(&scratch, "queue", &text), scratch.at("out"));
        aftermath(&["run", &path, "--format", "json", "--out", &out])
    };
    for (first, second) in [("guarantee", "promises"), ("promises", "guarantee")] {
        let engine = format!("{first} = ['at-most-once']");
        let ran = run(text(&engine, &format!("'engine.{second}' = ['at-least-once']")));
        let tested = Vec::from_iter(records(&ran.stdout).into_iter().map(|it| it.run.strategy));
        assert_eq!(tested, ["at-least-once"]);
    }
    let both = "guarantee = ['at-most-once'], promises = ['at-least-once']";
    usage(run(text(both, ""))).complains("remove one of the two");
}

#[test]
fn a_fault_far_after_the_stream_is_not_told_to_drop_a_length_that_it_lacks() {
    let ran = super::run_text("far", &format!("{SMALL}{}", LOSS.replace("120ms", "9000s")), &[]);
    usage(ran).complains("comes at 9000s").complains("an earlier `at`");
}
