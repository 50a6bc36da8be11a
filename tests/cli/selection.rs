//! `--strategy` chooses among all registered strategies, unless the scenario names some.
//! `--case` chooses cases, and the errors that count.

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
    let out = scratch.at("out");
    let json = ["--format", "json"];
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

#[test]
fn an_error_in_another_case_does_not_stop_the_selected_one() {
    let cases = "[[case]]\nname = 'good'\n\
                 [[case]]\nname = 'key'\nset = { 'timing.mises' = 2 }\n\
                 [[case]]\nname = 'header'\nexpect = { lots = 0 }\n\
                 [[case]]\nname = 'half'\nmatrix = { 'timing.misses' = [2, 0] }\n";
    let text = format!("strategies = ['amnesia']\n{SMALL}{LOSS}{cases}");
    let run = |text: &str, case| run_text("cases", text, &["--case", case, "--format", "json"]);
    for case in ["good", "half, timing.misses=2"] {
        let names = Vec::from_iter(records(run(&text, case)).into_iter().map(|it| it.run.case));
        assert_eq!(names, [case]);
    }
    for (case, errors) in [("key", 1), ("header", 1), ("half", 1), ("unknown", 3)] {
        let ran = run(&text, case).exits(2);
        assert_eq!(ran.stderr.matches("error:").count(), errors, "{}", ran.stderr);
    }
    run(&text.replace("rate_per_s", "rate"), "good").exits(2).complains("`rate`");
    let scratch = Scratch::new("cases-replay");
    aftermath(&["replay", &file(&scratch, "cases", &text), "--case", "good"]).exits(0);
}

#[test]
fn a_sweep_selects_cases_as_run_does() {
    let scratch = Scratch::new("sweep-cases");
    let cases = "[[case]]\nname = 'one'\n[[case]]\nname = 'other'\n\
                 [[case]]\nname = 'half'\nmatrix = { 'timing.misses' = [2, 4] }\n";
    let path = file(&scratch, "cases", &format!("strategies = ['amnesia']\n{SMALL}{cases}"));
    let sweep = ["sweep", &path, "--limit", "2", "--out", &scratch.at("out")];
    let ran = aftermath(&[&sweep[..], &["--case", "one", "--case", "half"]].concat()).exits(0);
    let swept: Vec<&str> =
        ran.stdout.lines().filter_map(|line| line.strip_prefix("cases, case ")).collect();
    assert_eq!(swept, ["one", "half, timing.misses=2", "half, timing.misses=4"]);
    let unknown = aftermath(&[&sweep[..], &["--case", "one", "--case", "none"]].concat());
    unknown.exits(2).complains("there is no case `none`");
}

/// Two cases that the file does not name.
const UNNAMED_MATRIX: &str = "[[case]]\nmatrix = { 'timing.misses' = [2, 4] }\n";

#[test]
fn an_unknown_case_gets_the_same_error_in_every_command() {
    let scratch = Scratch::new("unknown-case");
    let path = file(&scratch, "cases", &format!("{SMALL}{LOSS}{UNNAMED_MATRIX}"));
    let out = scratch.at("out");
    let baseline = scratch.at("baseline.toml");
    let commands = [
        "run".to_string(),
        "replay".to_string(),
        "shrink".to_string(),
        format!("sweep|--out|{out}"),
        format!("campaign|--out|{out}"),
        format!("check|--bless|--baseline|{baseline}"),
        "pick|--require|downtime < 1s|--least|network".to_string(),
        format!("search|--out|{out}|--parameter|timing.redirect|--from|1ms|--to|9ms"),
    ];
    let error = "error: there is no case `none`; choose from:\n  \
                 --case timing.misses=2\n  --case timing.misses=4\n";
    for command in commands {
        let mut arguments: Vec<&str> = command.split('|').collect();
        arguments.extend([&path, "--case", "none"]);
        let ran = aftermath(&arguments).exits(2);
        assert_eq!(ran.stderr.replace('\'', ""), error, "{command}");
    }
    aftermath(&["replay", &path, "--case", "base"]).exits(2).complains("`base` has 2 cases");
}

#[test]
fn an_unnamed_matrix_is_shown_by_its_settings_and_keeps_its_stored_name() {
    let text = format!("strategies = ['amnesia']\n{SMALL}{LOSS}{UNNAMED_MATRIX}");
    let table = run_text("unnamed", &text, &[]).exits(0).stdout;
    assert!(table.contains("timing.misses=4") && !table.contains("base"), "{table}");
    for name in ["timing.misses=4", "base, timing.misses=4"] {
        let records = records(run_text("unnamed", &text, &["--case", name, "--format", "json"]));
        let names: Vec<_> = records.iter().map(|record| &record.run.case).collect();
        assert_eq!(names, ["base, timing.misses=4"]);
    }
}

#[test]
fn errors_about_a_service_speak_of_variants() {
    let scenario = "scenarios/ha/artemis.toml";
    let ran = aftermath(&["run", scenario, "--variant", "a,b"]).exits(2);
    ran.complains("there is no variant `a,b`").complains("repeat --variant");
    let ran = aftermath(&["replay", scenario, "--variant", "amnesia"]).exits(2);
    ran.complains("no such case and variant").complains("--variant");
    assert!(!ran.stderr.contains("strateg"), "{}", ran.stderr);
}

#[test]
fn an_error_under_several_strategies_is_printed_once() {
    let strategies = "strategies = ['amnesia', 'upstream-backup', 'checkpoint-rollback']\n";
    let both = SMALL.replace("protect = [\"count\"]\n", "");
    let ran = run_text("once", &format!("sink.kind = 'transactional'\n{strategies}{both}"), &[]);
    let ran = ran.exits(2);
    ran.complains("`amnesia`").complains("likewise for upstream-backup\n");
    assert_eq!(ran.stderr.matches("error:").count(), 1, "{}", ran.stderr);
}
