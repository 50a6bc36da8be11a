//! The limits of a simulated run, scaled down with `memory_limit_mb`. `limits/simulation.sh` tries
//! the default limits under a memory cap.

use crate::support::effort;
use crate::support::{
    Scratch, aftermath, judge, judge_logs, load, parse, plan, reference_of, run_one,
};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Worlds;
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::world::agreement;
use aftermath_streams::world::run::run;
use std::rc::Rc;

/// Each failover replays the whole stream so far, and the next one follows at once.
const HEARTBEATS: &str = r#"
strategies = ["upstream-backup"]
pipeline = { name = "keyed-count", protect = ["count"] }
input = { generated = { tuples = 1000, keys = 100 }, rate_per_s = 100 }
[[fault]]
heartbeat-loss = { between = ["count", "count"], probability = "100%" }
at = "1s"
"#;

/// Every even value meets every odd one.
const JOIN: &str = r#"
strategies = ["active-standby"]
pipeline = { name = "join", options = { window = "100s" }, protect = ["join"] }
input = { generated = { tuples = 250, keys = 1 }, rate_per_s = 1000 }
timing = { interval = "10ms" }
[[fault]]
machine-loss = { node = "join" }
at = "100ms"
"#;

const COUNT: &str = r#"
strategies = ["active-standby"]
pipeline = { name = "keyed-count", protect = ["count"] }
input = { generated = { tuples = 3000, keys = 10 }, rate_per_s = 5000 }
timing = { interval = "20ms" }
"#;

const CRASH: &str = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"100ms\"\n";

fn limited(megabytes: u64, text: &str) -> String {
    format!("memory_limit_mb = {megabytes}\n{text}")
}

/// The record of a scenario's only run.
fn record(text: &str) -> Record {
    let scenario = parse(text, "scenarios/limits.toml");
    judge(&scenario, &scenario.cases[0], 0)
}

#[track_caller]
fn assert_stopped(text: &str, causes: &[&str]) {
    let scenario = parse(text, "scenarios/limits.toml");
    let case = &scenario.cases[0];
    let (log, difference) = agreement::run(Worlds::Both, &plan(&case.config, 0, 0), false);
    assert_eq!(difference, None);
    let record = judge_logs(&scenario, case, 0, &log, &reference_of(&case.config, 0, false));
    assert_eq!(record.status, Status::Inconclusive, "{:?}", record.reasons);
    assert!(record.unproven.is_some_and(|unproven| unproven.may_hide_a_violation()));
    let [why] = &record.reasons[..] else { panic!("{:?}", record.reasons) };
    assert!(causes.iter().all(|cause| why.contains(cause)), "{why}");
    assert_eq!((record.counts.lost, record.counts.unexpected), (0, 0));
}

#[track_caller]
fn assert_held(text: &str) {
    let record = record(text);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
}

#[test]
fn endless_replays_end_the_run() {
    let causes = ["the run was stopped", "7832 tuples were replayed", "shorter `for`"];
    assert_stopped(&limited(4, HEARTBEATS), &causes);
    assert_held(&limited(4, &format!("{HEARTBEATS}for = \"1s\"\n")));
}

#[test]
fn a_join_on_one_key_ends_the_reference_run() {
    let causes = ["the reference run was stopped", "1 MB, mostly for outputs", "more keys"];
    assert_stopped(&limited(2, JOIN), &causes);
    assert_held(&limited(8, JOIN));
}

#[test]
fn a_join_whose_outputs_never_reach_a_sink_is_ended_too() {
    let text = r#"
strategies = ["active-standby"]
input = { generated = { tuples = 600, keys = 1 }, rate_per_s = 1000 }
timing = { interval = "10ms" }
[pipeline.operators]
left = { kind = "source" }
right = { kind = "source" }
join = { kind = "join", from = ["left", "right"], window = "100s" }
few = { kind = "filter", from = "join", below = 2000 }
out = { kind = "sink", from = "few" }
"#;
    assert_stopped(&limited(4, text), &["`join` sent more than 31250 tuples down one edge"]);
}

#[test]
fn messages_that_pile_up_end_the_run() {
    let pause = "[[fault]]\npause = { node = \"format\" }\nat = \"1ms\"\nfor = \"1s\"\n";
    let causes = ["the run was stopped", "more than 1 MB, mostly for messages"];
    assert_stopped(&limited(1, &format!("{COUNT}{pause}")), &causes);
    assert_held(&limited(4, &format!("{COUNT}{CRASH}")));
}

#[test]
fn a_replay_that_does_not_fit_is_not_sent() {
    let text = COUNT.replace("active-standby", "upstream-backup");
    let late = CRASH.replace("100ms", "590ms");
    assert_stopped(&limited(1, &format!("{text}{late}")), &["the run was", "mostly for messages"]);
}

#[test]
fn samples_of_a_long_run_count() {
    let text = format!("{COUNT}{CRASH}").replace("interval = \"20ms\"", "heartbeat = \"4ms\"");
    let text = text.replace("rate_per_s = 5000", "rate_per_s = 100");
    assert_stopped(&limited(1, &text), &["mostly for samples", "`timing.heartbeat`"]);
}

#[test]
fn a_violation_before_the_limit_stands() {
    let text = HEARTBEATS.replace("upstream-backup", "active-standby");
    let scenario = parse(&format!("{text}for = \"1s\"\n"), "scenarios/limits.toml");
    let case = &scenario.cases[0];
    let mut plan = plan(&case.config, 0, 0);
    let limits = &mut Rc::get_mut(&mut plan).expect("no run has it").limits;
    limits.memory_bytes = 1 << 20;
    limits.results_bytes = 120_000;
    let mut log = run(&plan, false);
    let reference = reference_of(&case.config, 0, false);
    assert_eq!(judge_logs(&scenario, case, 0, &log, &reference).status, Status::Inconclusive);
    log.deliveries.insert(1, log.deliveries[0].clone());
    assert_eq!(judge_logs(&scenario, case, 0, &log, &reference).status, Status::Broken);
}

#[test]
fn the_numbers_of_a_stopped_run_meet_no_expectation_and_no_search() {
    let pause = "[[fault]]\npause = { node = \"format\" }\nat = \"500ms\"\nfor = \"2s\"\n";
    let planted = |expect: &str| {
        let text = COUNT.replace("active-standby", "passive-standby").replace("5000", "2000");
        let text =
            text.replace("\"20ms\"", "\"20ms\", heartbeat = \"20ms\"").replace("3000", "4000");
        record(&limited(
            1,
            &format!("plant = \"resend-one-too-late\"\n{expect}{text}{CRASH}{pause}"),
        ))
    };
    let broken = planted("");
    assert!(broken.status == Status::Broken && broken.was_stopped(), "{:?}", broken.reasons);
    let bounded = planted("expect = { status = \"broken\", lost = 0 }");
    assert!(bounded.status == Status::Inconclusive && bounded.was_stopped());

    let scratch = Scratch::new("limits-search");
    let file =
        scratch.write("s.toml", limited(1, &format!("{COUNT}{}", pause.replace("500ms", "1ms"))));
    let range = ["--parameter=fault.0.for", "--from=10ms", "--to=1s", "--steps=2"];
    let search = ["search", &file, "--until=unique < 3000", "--out", &scratch.at("out")];
    aftermath(&[&search[..], &range].concat()).exits(3);
}

/// `AFTERMATH_SEEDS` sets the number of seeds.
#[test]
#[ignore = "gate"]
fn a_correct_strategy_is_inconclusive_wherever_its_run_is_ended() {
    let seeds = effort::seeds(2);
    let scenario = load("scenarios/explore.toml");
    let mut ended = 0;
    for (case, seed) in scenario.cases.iter().flat_map(|c| (0..seeds).map(move |seed| (c, seed))) {
        let case = &*drawn_case(case, seed);
        let mut plan = plan(&case.config, seed, 0);
        let reference = reference_of(&case.config, seed, false);
        for bytes in (30_000..200_000).step_by(15_000) {
            let limits = &mut Rc::get_mut(&mut plan).expect("no run has it").limits;
            limits.memory_bytes = 1 << 20;
            limits.results_bytes = bytes;
            let log = run(&plan, false);
            if log.exceeded().is_none() {
                break;
            }
            ended += 1;
            let record = judge_logs(&scenario, case, seed, &log, &reference);
            let context = format!("{} at {bytes}: {:?}", record.replay, record.reasons);
            assert_eq!(record.status, Status::Inconclusive, "{context}");
        }
    }
    assert!(ended > 10 * seeds, "{ended} runs were ended");
}

#[test]
fn a_trace_does_not_change_where_a_run_ends() {
    let scenario = parse(&limited(4, HEARTBEATS), "scenarios/limits.toml");
    let [plain, traced] = [false, true].map(|on| run_one(&scenario.cases[0].config, 0, on));
    assert!(plain.exceeded().is_some());
    assert_eq!((plain.hash, plain.length_ns), (traced.hash, traced.length_ns));
}

#[test]
fn a_window_may_have_more_keys_than_sixteen_bits_can_number() {
    let text = r#"
input = { generated = { tuples = 70000, keys = 1000000000 }, rate_per_s = 1000000 }
strategies = ["amnesia"]
[pipeline.operators]
in = { kind = "source" }
window = { kind = "tumbling-window", from = "in", window = "1s" }
out = { kind = "sink", from = "window" }
"#;
    let whole = record(text);
    assert_eq!(whole.status, Status::Held, "{:?}", whole.reasons);
    assert!(whole.counts.unique > 69_000);
    assert_stopped(&limited(64, text), &["`window` has more than 62500 outputs at once"]);
}

#[test]
fn traces_diagrams_and_sweeps_of_a_large_run_say_what_is_left_out() {
    let scratch = Scratch::new("limits");
    let file = &scratch.write("large.toml", limited(2, &format!("{COUNT}{CRASH}")));
    let start = aftermath(&["replay", file, "--trace"]).exits(0).stdout;
    assert!(start.contains("at its limit of 976 lines") && !start.contains(" 500."), "{start}");
    let later = aftermath(&["replay", file, "--trace=500ms..502ms"]).exits(0).stdout;
    assert!(later.contains(" 500.") && !later.contains("at its limit"), "{later}");
    let diagram = aftermath(&["replay", file, "--diagram", &scratch.at("run.svg")]);
    diagram.exits(2).complains("more than 3906 messages, too many to draw");
    let sweep = aftermath(&["sweep", file, "--out", &scratch.at("sweep")]);
    sweep.exits(2).complains("a sweep supports at most 1953");
}
