//! The commands with a fault whose cost depends on its instant: a job delays its output by an
//! interval if a commit falls into its restart or its replay, and not at all otherwise.

use crate::support::{Scratch, aftermath, records_in, text_of};
use aftermath_record::measure::Extent;
use aftermath_record::quantity::Quantity;
use aftermath_record::summary::Report;
use serde_json::Value;

const DRAWN: &str = include_str!("rare-commits.toml");
const LONG: &str = "interval, timing.interval=5m";

fn stepped() -> String {
    let text = DRAWN.replace(r#"between = ["5m", "10m"]"#, r#"stepped_from = "5m""#);
    text.replace("0..10", "0..1")
}

fn pick(text: &str, options: &[&str], code: i32) -> Value {
    let scratch = Scratch::new("worst-instant");
    let path = scratch.write("job.toml", text);
    let out = scratch.at("out");
    let command = ["pick", &path, "--least", "storage", "--format", "json", "--out", &out];
    let ran = aftermath(&[&command, options].concat());
    serde_json::from_str(&ran.exits(code).stdout).expect("one JSON object")
}

#[test]
fn the_mean_of_drawn_instants_includes_the_runs_without_downtime() {
    let scratch = Scratch::new("mean-with-zeros");
    let path = scratch.write("job.toml", DRAWN);
    aftermath(&["run", &path, "--case", LONG, "--out", &scratch.at("out")]).exits(0);
    let report = Report::of(&records_in(&scratch.at("out")), &[]);
    let row = &report.rows[0];
    assert_eq!(row[Quantity::Stopped].mean().map(|ns| (ns / 1e9).round()), Some(30.0));
    let worst = row.worst_replay(Quantity::Stopped).expect("a run has downtime");
    assert!(!worst.ends_with(&format!("--seed {}", row.typical().seed)), "{worst}");
}

#[test]
fn pick_confirms_no_limit_that_the_worst_instant_misses() {
    let result = pick(DRAWN, &["--seeds", "100..105", "--require", "downtime < 1s"], 1);
    let cheapest = &result["candidates"][0];
    assert_eq!(cheapest["case"], LONG);
    assert_eq!(cheapest["confirmation"]["result"], "meets", "{result:#}");
    let worst = cheapest["stepped"]["trial"]["worst"]["output.stopped"].as_f64().expect("a time");
    assert_eq!((worst / 1e9).round(), 300.0);
    assert_eq!(result["pick"], Value::Null);
}

#[test]
fn pick_is_undecided_if_the_stream_cannot_hold_a_cycle() {
    let text = DRAWN.replace("3_000", "1_100").replace(r#"["5m", "10m"]"#, r#"["5m", "301s"]"#);
    // The job is back long before its commit at 500 s, and the stream ends at 550 s.
    let text = text.replace("[timing]", "[timing]\nphases.checkpoint = '200s'");
    let text = text.replace(r#"["5s", "5m"]"#, r#"["5m"]"#);
    let result = pick(&text, &["--case", LONG, "--seed", "100", "--require", "downtime < 1s"], 3);
    let reason = result["candidates"][0]["stepped"]["trial"]["reasons"][0].as_str();
    assert!(reason.is_some_and(|reason| reason.contains("make the input longer")), "{result:#}");
}

#[test]
fn a_safe_candidate_is_picked_although_its_case_expects_runs_to_break() {
    let text = DRAWN.replace("seeds = \"0..10\"", "expect.status = \"broken\"");
    let result = pick(&text, &["--case", "interval, timing.interval=5s"], 0);
    assert_eq!(result["pick"]["first"]["result"], "meets", "{result:#}");
}

#[test]
#[ignore = "gate"]
fn the_worst_step_replays_to_the_same_record() {
    let scratch = Scratch::new("replayed-step");
    let path = scratch.write("job.toml", stepped());
    aftermath(&["run", &path, "--case", LONG, "--out", &scratch.at("out")]).exits(0);
    let records = records_in(&scratch.at("out"));
    let worst = Extent::of(&Report::of(&records, &[]).rows[0], Quantity::Stopped).unwrap().worst;
    let record = records.iter().find(|run| run.stopped_ns() == Some(worst as u64)).unwrap();
    let step = record.run.stratum.expect("steps are numbered").to_string();
    let replay = ["replay", &path, "--case", LONG, "--stratum", &step, "--format", "json"];
    let replayed = aftermath(&replay).exits(0).stdout;
    assert_eq!(serde_json::from_str::<Value>(&replayed).unwrap(), serde_json::json!(record));
}

/// A baseline of one seed as a release without the second round of steps wrote it.
fn with_first_round_only(baseline: &str) -> String {
    let shortened = baseline.lines().map(|line| match line.split_once(" = [") {
        Some((name, list)) if !line.starts_with('#') => {
            let first: Vec<&str> = list.split(", ").take(24).collect();
            format!("{name} = [{}]\n", first.join(", "))
        }
        _ => format!("{}\n", line.replace("strata = 42", "strata = 24")),
    });
    shortened.collect()
}

#[test]
#[ignore = "gate"]
fn the_least_downtime_is_that_of_the_worst_instant() {
    let scratch = Scratch::new("least-downtime");
    let path = scratch.write("job.toml", DRAWN);
    let options = ["--seeds", "100..102", "--least", "downtime", "--format", "json"];
    let ran = aftermath(&[&["pick", &path, "--out", &scratch.at("out")], &options[..]].concat());
    let result: Value = serde_json::from_str(&ran.exits(0).stdout).expect("one JSON object");
    assert_eq!(result["pick"]["case"], "interval, timing.interval=5s", "{result:#}");
    assert_eq!(result["candidates"][1]["first"]["worst"]["output.stopped"], 0, "{result:#}");
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_baseline_without_the_second_round_fails_only_if_its_worst_case_was_wrong() {
        // The interval and the restart take 37 s.
        for (timeout, code) in [("1m", 0), ("35s", 1)] {
            let scratch = Scratch::new("first-round-baseline");
            let text = format!(
                "seeds = '0..1'
            strategies = ['checkpoint-rollback']
            pipeline = {{ name = 'keyed-count' }}
            input = {{ generated = {{ tuples = 150, keys = 5 }}, rate_per_s = 1 }}
            timing = {{ heartbeat = '1s', misses = 5, redirect = '2s', interval = '30s' }}
            storage.latency = '20ms'
            sink = {{ kind = 'transactional', transaction_timeout = '{timeout}' }}
            fault = [{{ machine-loss.node = 'format', at.stepped_from = '1m' }}]"
            );
            let path = scratch.write("job.toml", text);
            let baseline = scratch.at("baseline.toml");
            let out = scratch.at("out");
            let check = ["check", &path, "--baseline", &baseline, "--out", &out, "--details"];
            aftermath(&[&check[..], &["--bless"]].concat()).exits(0);
            scratch.write("baseline.toml", with_first_round_only(&text_of(&baseline)));
            let printed = aftermath(&check).exits(code).unwrapped();
            assert!(printed.contains("more steps than in the baseline"), "{printed}");
            assert_eq!(printed.contains("lost 0 → 30"), code == 1, "{printed}");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_limit_on_the_mean_weighs_each_step_by_its_time() {
        // A fault t before a commit misses it if the restart of 6.5 s and the replay take longer. The
        // replay has 306.5 s - t of input and gains 9 s a second, so t < 36.5 s. That is also the mean.
        let result = pick(&stepped(), &["--case", LONG, "--require", "downtime.mean < 38s"], 0);
        assert_eq!(result["pick"]["stepped"], Value::Null, "{result:#}");
        pick(&stepped(), &["--case", LONG, "--require", "downtime.mean < 35s"], 1);
    }

    #[test]
    #[ignore = "wide"]
    fn a_baseline_compares_the_worst_and_the_mean_although_the_steps_move() {
        let scratch = Scratch::new("stepped-baseline");
        let baseline = scratch.at("baseline.toml");
        let check = |redirect: &str, option: &[&str]| {
            let text = stepped().replace(r#"redirect = "2s""#, &format!("redirect = '{redirect}'"));
            let path = scratch.write("job.toml", text);
            let out = scratch.at("out");
            let command = ["check", &path, "--case", LONG, "--baseline", &baseline, "--out", &out];
            aftermath(&[&command, option].concat())
        };
        check("2s", &["--bless"]).exits(0);
        check("2s", &[]).exits(0);
        let changes = check("4s", &["--fail-on", "regression", "--details"]).exits(1).stdout;
        assert!(changes.contains("mean.output.stopped"), "{changes}");
        assert!(!changes.contains("stratum"), "{changes}");
    }
}
