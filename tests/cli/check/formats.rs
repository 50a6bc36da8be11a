//! Baselines of format 2 ask for one `--bless`, and their other values are compared until then.
//! A time of zero is told apart from an unknown one.

use super::{bless, check, read};
use crate::support::{SMALL, Scratch, aftermath, campaign, parse};
use aftermath_harness::baseline::{Baseline, Budget, Definitions, rows};
use aftermath_record::record::{Record, Time};
use aftermath_runner::explore::campaign::Campaign;

/// The spare is lost, so the fault has an effect and delays no output.
const HARMLESS: &str = "[[fault]]\nmachine-loss = { node = \"count/0/1\" }\nat = \"120ms\"\n";

fn harmless(strategies: &str) -> String {
    format!("seeds = \"0..1\"\nstrategies = [{strategies}]\n{SMALL}{HARMLESS}")
}

#[test]
fn a_case_keeps_its_definitions_until_it_is_blessed() {
    let scratch = Scratch::new("check-format-2");
    let path = scratch.write("small.toml", harmless("'active-standby', 'passive-standby'"));
    let baseline = scratch.write("baseline.toml", "[budget]\n'*' = ['downtime < 1ms']\n");
    bless(&path, &baseline).exits(0);
    let current = read(&baseline);
    // Format 2 had no value for a run without late outputs.
    let mut old = current.replace("format = 3", "format = 2");
    for name in ["output.stopped", "output.normal_again"] {
        let zero = old.lines().find(|line| line.starts_with(&format!("{name} = \"0"))).unwrap();
        old = old.replace(zero, &format!("{name} = \"nothing\""));
    }
    scratch.write("baseline.toml", &old);
    let asked = |options: &[&str]| {
        let printed = check(&path, &baseline, options).exits(1).unwrapped();
        assert!(!printed.contains('→'), "{printed}");
        printed.matches("run once with --bless").count()
    };
    assert_eq!(asked(&["--details", "--fail-on", "regression"]), 2);

    check(&path, &baseline, &["--bless", "--strategy", "active-standby"]).exits(0);
    let rows = |text: &str| Baseline::parse(text).unwrap().rows.into_values().collect::<Vec<_>>();
    let mixed = read(&baseline);
    assert!(mixed.contains("[baseline]\nformat = 3\n"), "{mixed}");
    assert_eq!(rows(&mixed), [rows(&current).remove(0), rows(&old).remove(1)]);
    assert_eq!(rows(&mixed)[1].definitions, Definitions::Earlier);
    assert_eq!(asked(&["--details"]), 1);
    bless(&path, &baseline).exits(0);
    assert_eq!(read(&baseline), current);

    scratch.write("baseline.toml", old.replace("format = 2", "format = 3"));
    let changed = check(&path, &baseline, &[]).exits(1).stdout;
    assert!(changed.contains("downtime nothing → 0"), "{changed}");
}

#[test]
fn short_names_work_in_budgets() {
    let scratch = Scratch::new("check-short");
    let (path, baseline) = super::files(&scratch);
    let budgets = "['recovery < 1s', 'downtime.p99 < 1ms', 'network > 1%', 'latency.max < 1s']";
    scratch.write("baseline.toml", format!("[budget]\n'* / passive-standby' = {budgets}\n"));
    let ran = bless(&path, &baseline).exits(1);
    let over: Vec<&str> =
        ran.stdout.lines().filter(|line| line.contains(": over budget: ")).collect();
    assert!(matches!(over[..], [line] if line.contains("p99 of downtime is ")), "{over:?}");
    scratch.write("baseline.toml", "[budget]\n'*' = ['downtim < 1s']\n");
    bless(&path, &baseline).exits(2).complains("did you mean `downtime`?");
}

#[test]
fn no_late_output_meets_an_upper_limit_in_expectations_and_searches() {
    let scratch = Scratch::new("check-zero");
    let bound = "'output.stopped' = { max = '1ms' }";
    let expect = format!("expect = {{ {bound}, mean = {{ {bound} }} }}\n");
    let path = scratch.write("small.toml", expect + &harmless("'active-standby'"));
    aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(0);
    let range = ["--parameter", "timing.misses", "--from", "2", "--to", "3"];
    let until = ["--until", "output.stopped < 1ms", "--out", &scratch.at("search")];
    let ran = aftermath(&[&["search", &path][..], &range, &until].concat()).exits(0);
    assert!(ran.stdout.contains("in some runs at every value tried"), "{}", ran.stdout);
}

#[test]
fn an_unknown_time_keeps_no_budget_whatever_the_other_runs_show() {
    let scenario = parse(&harmless("'active-standby'").replace("0..1", "0..2"), "small.toml");
    let mut records: Vec<Record> = campaign(&scenario).records;
    let scenarios = std::slice::from_ref(&scenario);
    let exceeded = |records: &[Record]| {
        let campaign =
            Campaign { scenarios, seeds: None, strategies: vec![], jobs: 1, worlds: None };
        let rows = rows(&campaign.blocks(), records);
        let (name, row) = rows.first_key_value().unwrap();
        Budget::parse("*", "recovery.mean < 1s").unwrap().exceeded(name, row)
    };
    assert_eq!(exceeded(&records), None);
    records[1].counts.lost = 5;
    records[1].faults[0].recovery.as_mut().unwrap().r3 = Time::None;
    let said = exceeded(&records).unwrap();
    assert!(said.contains("recovery time is unknown, seed 1"), "{said}");
}
