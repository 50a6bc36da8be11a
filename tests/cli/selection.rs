//! `--strategy` chooses among all registered strategies, unless the scenario names some.

use super::{LOSS, file, run_text};
use crate::support::json_lines;
use crate::support::{Ran, SMALL, Scratch, aftermath, text_of};
use aftermath_record::record::Record;
use aftermath_systems::strategies::DEFAULT;

fn records(ran: Ran) -> Vec<Record> {
    json_lines(&ran.exits(0).stdout)
}

#[test]
fn only_the_flag_adds_a_strategy_to_the_defaults() {
    let ran = |more: &[&str]| {
        let ran = run_text("defaults", SMALL, &[&["--format", "json"], more].concat());
        Vec::from_iter(records(ran).into_iter().map(|record| record.run.strategy))
    };
    assert_eq!(ran(&[]), Vec::from_iter(DEFAULT.iter().map(|entry| entry.name)));
    let selected = ["--strategy", "communication-induced", "--strategy", "amnesia"];
    assert_eq!(ran(&selected), ["amnesia", "communication-induced"]);
    let named = format!("strategies = [\"amnesia\"]\n{SMALL}");
    run_text("named", &named, &["--strategy", "uncoordinated"]).exits(4).complains("`strategies`");
}

#[test]
fn a_mixture_with_a_selected_strategy_is_replayed_by_its_label() {
    let scratch = Scratch::new("selected-mixture");
    let both = SMALL.replace("protect = [\"count\"]\n", "");
    let path =
        file(&scratch, "mixed", &format!("{both}[mixture]\nformat = 'active-standby'\n{LOSS}"));
    let (out, json) = (scratch.at("out"), ["--format", "json"]);
    let run = [&["run", &path, "--strategy", "uncoordinated", "--out", &out], &json[..]].concat();
    let first = records(aftermath(&run)).remove(0);
    assert_eq!(first.run.strategy, "uncoordinated + active-standby");
    let replay = [&["replay", &path, "--strategy", &first.run.strategy], &json[..]].concat();
    assert_eq!(records(aftermath(&replay))[0].trace_hash, first.trace_hash);
}

#[test]
fn every_command_runs_a_selected_strategy() {
    let scratch = Scratch::new("selected");
    let path = file(&scratch, "loss", &format!("{SMALL}{LOSS}"));
    let reference = file(&scratch, "calm", SMALL);
    let baseline = scratch.at("baseline.toml");
    for args in [
        &["campaign", &path][..],
        &["pick", &path],
        &["sweep", &reference, "--limit", "4"],
        &["check", &path, "--bless", "--baseline", &baseline],
    ] {
        let more = ["--strategy", "uncoordinated", "--out", &scratch.at(args[0])];
        let ran = aftermath(&[args, &more].concat()).exits(0);
        let said = if args[0] == "check" { text_of(&baseline) } else { ran.stdout };
        assert!(said.contains("uncoordinated") && !said.contains("amnesia"), "{args:?}: {said}");
    }
    let bounded = file(&scratch, "bounded", &format!("expect.overhead.saves = 0\n{SMALL}{LOSS}"));
    let out = scratch.at("smallest.toml");
    aftermath(&["shrink", &bounded, "--strategy", "uncoordinated", "--budget", "5", "--out", &out]);
    assert!(text_of(&out).contains("strategies = [\"uncoordinated\"]"));
}
