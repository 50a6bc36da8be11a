//! The choice of the world: the flag, the key of a scenario, the record, and the limits of turmoil.

use crate::support::json_lines;
use crate::support::{Ran, SMALL, Scratch, aftermath, parse};
use aftermath_record::record::{Record, RunIdentity};
use aftermath_scenario::config::Worlds;

/// The machine of the leader of `count` is lost early enough for a complete recovery.
const LOSS: &str = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"120ms\"\n";

/// Runs a scenario of this text with these arguments and returns its records.
fn records(name: &str, text: &str, more: &[&str]) -> Vec<Record> {
    let scratch = Scratch::new(name);
    let path = scratch.write("small.toml", text);
    let out = scratch.at("out");
    let args = [&["run", &path, "--format", "json", "--out", &out], more].concat();
    json_lines(&aftermath(&args).exits(0).stdout)
}

/// A record without the name of the world.
fn anywhere(record: &Record) -> Record {
    let run = RunIdentity { world: String::new(), ..record.run.clone() };
    Record { run, replay: String::new(), ..record.clone() }
}

#[test]
fn records_of_all_worlds_are_the_same_but_for_its_name() {
    let text = format!("{SMALL}{LOSS}");
    let of = |world| records(&format!("worlds-{world}"), &text, &["--world", world]);
    let [events, turmoil, both] = ["events", "turmoil", "both"].map(of);
    assert!(events.len() >= 5);
    for ((events, turmoil), both) in events.iter().zip(&turmoil).zip(&both) {
        assert_eq!(anywhere(events), anywhere(turmoil));
        assert_eq!(anywhere(events), anywhere(both));
        let worlds = [events, turmoil, both].map(|record| record.run.world.as_str());
        assert_eq!(worlds, ["events", "turmoil", "both"]);
        assert!(!events.replay.contains("--world"), "the default: {}", events.replay);
        assert!(turmoil.replay.ends_with(" --world turmoil"), "{}", turmoil.replay);
        assert!(both.replay.ends_with(" --world both"), "{}", both.replay);
    }
    assert_eq!((events.len(), events.len()), (turmoil.len(), both.len()));
}

#[test]
fn a_sample_cross_checks_every_twentieth_seed_and_says_so() {
    let text = format!("world = \"sample\"\nstrategies = [\"passive-standby\"]\n{SMALL}{LOSS}");
    let sampled = records("sample", &text, &["--seeds", "19..22"]);
    let worlds: Vec<_> = sampled.iter().map(|record| record.run.world.as_str()).collect();
    assert_eq!(worlds, ["events", "both", "events"]);
    let all = records("sample-all", &text, &["--seeds", "19..22", "--world", "both"]);
    assert!(all.iter().all(|record| record.run.world == "both"));
    assert!(sampled.iter().map(anywhere).eq(all.iter().map(anywhere)));

    let scratch = Scratch::new("sample-said");
    let path = scratch.write("small.toml", text);
    let out = scratch.at("out");
    let summary = |seeds: &str| {
        aftermath(&["run", &path, "--seeds", seeds, "--out", &out]).exits(0);
        std::fs::read_to_string(scratch.at("out/summary.md")).expect("a summary")
    };
    assert!(summary("19..22").contains("1 of 3 runs was cross-checked"));
    assert!(!summary("1..3").contains("cross-checked"));
}

#[test]
fn the_flag_overrides_the_world_of_the_scenario() {
    let text = format!("world = \"turmoil\"\nstrategies = [\"amnesia\"]\n{SMALL}");
    assert_eq!(parse(&text, "scenarios/small.toml").worlds, Worlds::Turmoil);
    assert_eq!(records("key", &text, &[])[0].run.world, "turmoil");
    let record = &records("flag", &text, &["--world", "events"])[0];
    assert_eq!(record.run.world, "events");
    // The scenario names another world, so the replay command must name this one.
    assert!(record.replay.ends_with(" --world events"), "{}", record.replay);
}

#[test]
fn replay_runs_in_the_given_world() {
    let scratch = Scratch::new("replay-worlds");
    let text = format!("strategies = [\"passive-standby\"]\n{SMALL}{LOSS}");
    let path = scratch.write("small.toml", text);
    let replay = |world| {
        let args = ["replay", &path, "--world", world, "--trace"];
        aftermath(&args).exits(0).stdout
    };
    let events = replay("events");
    assert!(events.lines().count() > 1_000);
    assert_eq!(events, replay("turmoil"));
    assert_eq!(events, replay("both"));
}

/// Asserts that the program refused before the first run, with the reason and a remedy.
#[track_caller]
fn refused(ran: Ran) -> Ran {
    let ran = ran.exits(2);
    assert_eq!(ran.stdout, "");
    assert!(!ran.stderr.contains("panicked"), "{}", ran.stderr);
    ran
}

#[test]
fn more_machines_than_turmoil_supports_are_refused() {
    let scratch = Scratch::new("large");
    let text = format!("strategies = [\"passive-standby\"]\n{SMALL}{LOSS}");
    let path = scratch
        .write("large.toml", text.replace("[input]", "parallelism = { count = 9 }\n\n[input]"));
    let out = scratch.at("out");
    for world in ["turmoil", "both"] {
        for ran in [
            aftermath(&["run", &path, "--out", &out, "--world", world]),
            aftermath(&["replay", &path, "--world", world]),
        ] {
            let ran = refused(ran);
            ran.complains("21 machines")
                .complains("supports at most 20")
                .complains("--world events");
        }
    }
    aftermath(&["run", &path, "--out", &out, "--world", "events"]).exits(0);
}

#[test]
fn an_unknown_world_is_refused() {
    let scratch = Scratch::new("no-world");
    let path = scratch.write("odd.toml", format!("world = \"turmoyl\"\n{SMALL}"));
    refused(aftermath(&["run", &path])).complains("did you mean `turmoil`?");
    let path = scratch.write("small.toml", SMALL);
    refused(aftermath(&["run", &path, "--world", "turmoyl"])).complains("turmoil");
}
