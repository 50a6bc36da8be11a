//! Every excuse is needed, and ends where it should.
//!
//! Each excuse has a scenario in this folder, with two cases. The run of `needed` is broken if the
//! judge ignores the excuse. The run of `outside` is broken once one output is changed just beyond
//! what the excuse covers. A comment of the scenario says how: `# Tampering: drop 300ms k1` drops
//! the first output of sink `k1` whose input was due at 300 ms or later. The sink is optional.

mod opaque;

use crate::support::{Scratch, aftermath, judge, judge_logs, reference_of, root, run_one, text_of};
use aftermath_judge::outputs::Delivery;
use aftermath_record::record::{Claimed, Record, Status};
use aftermath_scenario::config::{Case, Scenario};
use aftermath_streams::judge::checkers::{Comparison, Excuse, ReferenceFacts, judge_without};
use aftermath_streams::world::run::RunLog;
use aftermath_systems::options::parse_duration;
use aftermath_systems::protocol::Payload;
use std::collections::BTreeSet;

const FOLDER: &str = "tests/strategies/excuses";
const RULES: &str = "harness/streams/src/judge/checkers/claims";

fn path(excuse: Excuse) -> String {
    format!("{FOLDER}/{}.toml", excuse.name())
}

/// Reads a scenario whose windows of processing time keep no account of their inputs.
fn parse(text: &str, path: &str) -> Scenario {
    let text = text.replace("timeout-window", opaque::kind().name);
    let registry = aftermath_core::Registry::built_in().with_operator(opaque::kind());
    let file = root().join(path);
    aftermath_scenario::parse(&text, path, file.parent().expect("it has a folder"), &registry)
        .unwrap_or_else(|problems| panic!("{problems}\n{text}"))
}

/// One case of the scenario of an excuse, with its runs.
struct Example {
    text: String,
    scenario: Scenario,
    case: Case,
    run: RunLog,
    reference: RunLog,
}

impl Example {
    fn of(excuse: Excuse, name: &str) -> Example {
        let text = text_of(&path(excuse));
        let scenario = parse(&text, &path(excuse));
        let case = scenario.cases.iter().find(|case| case.name == name);
        let case = case.unwrap_or_else(|| panic!("{} has no case {name}", excuse.name())).clone();
        let run = run_one(&case.config, scenario.seeds.start, false);
        let reference = reference_of(&case.config, scenario.seeds.start, false);
        Example { text, scenario, case, run, reference }
    }

    fn record(&self) -> Record {
        let Example { scenario, case, run, reference, .. } = self;
        judge_logs(scenario, case, scenario.seeds.start, run, reference)
    }

    fn status_without(&self, excuse: Excuse) -> Status {
        let facts = ReferenceFacts::of(&self.reference);
        let comparison = Comparison::new(&self.run, &self.reference, &facts);
        judge_without(&comparison, Some(excuse)).findings.decide(None).status
    }

    fn tamper(&mut self) {
        let line = self.text.lines().find_map(|line| line.strip_prefix("# Tampering: "));
        let words: Vec<&str> = line.expect("the scenario has a tampering").split(' ').collect();
        let due = parse_duration(words[1]).expect("the second word is a time");
        let systems = &self.run.plan.systems;
        let is_chosen = |output: &Delivery| {
            let sink = systems.output_paths.sink(&output.semantic);
            let sink = sink.map(|sink| systems.graph.operators[sink.index()].name);
            output.scheduled >= due && words.get(2).is_none_or(|name| sink == Some(*name))
        };
        let outputs = &mut self.run.deliveries;
        let index = outputs.iter().position(is_chosen).expect("there is such an output");
        let chosen = outputs[index].clone();
        let is_other = |output: &Delivery| output.semantic != chosen.semantic;
        match words[0] {
            "drop" => {
                outputs.retain(is_other);
                self.run.rewrites.retain(is_other);
            }
            "overwrite" => {
                outputs.retain(is_other);
                self.run.rewrites.push(chosen);
            }
            "repeat" => outputs.insert(index, chosen),
            "alter" => outputs[index].payload = Payload::Pair { key: 0, value: -1 },
            other => panic!("`{other}` is no tampering"),
        }
    }
}

/// Fails with the problems of all excuses at once.
fn assert_for_every_excuse(problem: impl Fn(Excuse) -> Option<String>) {
    let named = |excuse: &Excuse| Some(format!("{}: {}", excuse.name(), problem(*excuse)?));
    let problems: Vec<String> = Excuse::ALL.iter().filter_map(named).collect();
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

fn summary(record: &Record) -> String {
    format!("{:?} with {:?}: {:?}", record.status, record.excuses, record.reasons)
}

#[test]
fn every_excuse_has_its_rule_and_a_scenario_with_both_cases() {
    let entries = std::fs::read_dir(root().join(FOLDER)).expect("the folder is there");
    let names = entries.map(|entry| entry.expect("an entry").file_name());
    let files = names.map(|name| format!("{FOLDER}/{}", name.to_string_lossy()));
    let scenarios: BTreeSet<String> = files.filter(|file| file.ends_with(".toml")).collect();
    assert_eq!(scenarios, Excuse::ALL.iter().copied().map(path).collect());
    assert_eq!(scenarios.len(), Excuse::ALL.len(), "two excuses have one name");
    for excuse in Excuse::ALL {
        let scenario = parse(&text_of(&path(*excuse)), &path(*excuse));
        let cases: Vec<&str> = scenario.cases.iter().map(|case| case.name.as_str()).collect();
        assert_eq!(cases, ["needed", "outside"], "{excuse:?}");
        let rule = text_of(&format!("{RULES}/{}", excuse.file()));
        assert!(rule.contains(&format!("Excuse::{excuse:?}")), "{excuse:?}");
    }
}

#[test]
fn honest_code_needs_every_excuse_and_the_record_names_it() {
    assert_for_every_excuse(|excuse| {
        let example = Example::of(excuse, "needed");
        let record = example.record();
        let without = example.status_without(excuse);
        let is_named = record.excuses.iter().any(|name| name == excuse.name());
        let is_needed = record.status != Status::Broken && without == Status::Broken;
        (!is_named || !is_needed).then(|| format!("{without:?} without it; {}", summary(&record)))
    });
}

#[test]
fn a_window_that_counts_its_inputs_needs_no_excuse_for_a_delay() {
    for excuse in [
        Excuse::DelayedByFailover,
        Excuse::DelayedByFault,
        Excuse::BackPressure,
        Excuse::OutputBuffer,
    ] {
        let scenario = crate::support::load(&path(excuse));
        let record = judge(&scenario, &scenario.cases[0], scenario.seeds.start);
        assert_eq!(record.status, Status::Held, "{excuse:?}: {}", summary(&record));
    }
}

#[test]
fn a_changed_output_just_outside_an_excuse_breaks_the_run() {
    assert_for_every_excuse(|excuse| {
        let mut example = Example::of(excuse, "outside");
        let honest = example.record();
        example.tamper();
        let tampered = example.record();
        (honest.status == Status::Broken || tampered.status != Status::Broken)
            .then(|| format!("{}; tampered: {}", summary(&honest), summary(&tampered)))
    });
}

/// The expired transaction belongs to a later checkpoint, or to one that is stored too late.
#[test]
fn a_timeout_excuses_no_loss_that_the_writer_could_have_prevented() {
    let path = "scenarios/regressions/transaction-expires-before-its-checkpoint.toml";
    let honest = parse(&text_of(path), path);
    let buggy = parse(&format!("plant = \"expired-silently\"\n{}", text_of(path)), path);
    assert_eq!(honest.cases.len(), 3);
    // The planted sink drops each transaction that expires during the fault.
    let cases = honest.cases.iter().zip(&buggy.cases);
    for ((honest_case, buggy_case), lost) in cases.zip([200, 280, 280]) {
        let record = judge(&honest, honest_case, 0);
        assert_eq!((record.status, record.counts.lost), (Status::Held, 0), "{}", record.run.case);
        let record = judge(&buggy, buggy_case, 0);
        assert_eq!(record.counts.lost, lost, "{}", record.run.case);
        assert!(record.observed.settles && record.excuses.is_empty(), "{}", summary(&record));
        assert!(record.reasons[0].contains("exactly once was claimed"), "{}", summary(&record));
    }
}

#[test]
fn a_window_of_processing_time_excuses_no_bug_in_another_branch() {
    let text = r#"
        strategies = ["passive-standby"]
        input = { rate_per_s = 300, generated = { tuples = 1500, keys = 20 } }
        timing.interval = "250ms"

        [pipeline.operators]
        in = { kind = "source" }
        fork = { kind = "map", from = "in" }
        count = { kind = "count", from = "fork" }
        counts = { kind = "sink", from = "count" }
        window = { kind = "timeout-window", from = "fork", window = "100ms" }
        windows = { kind = "sink", from = "window" }

        [[case]]
        name = "fault"
        fault = [
            { slow-link = { between = ["fork", "window"], by = "20ms" }, at = "500ms", for = "100ms" },
            { machine-loss = { node = "count" }, at = "3s", for = "1s" },
        ]

        [[case]]
        name = "failover"
        fault = [
            { machine-loss = { node = "fork" }, at = "500ms", for = "100ms" },
            { machine-loss = { node = "count" }, at = "3s", for = "1s" },
        ]
    "#;
    for (plant, status) in [("", Status::NotCovered), ("plant = 'delta-skipped'", Status::Broken)] {
        let scenario = parse(&format!("{plant}{text}"), "branches.toml");
        for case in &scenario.cases {
            let record = judge(&scenario, case, 0);
            assert_eq!(record.status, status, "{}: {}", case.name, summary(&record));
        }
    }
}

#[test]
fn a_filter_excuses_no_loss_after_a_failure_behind_it() {
    let text = r#"
        strategies = ["upstream-backup"]
        input = { rate_per_s = 100, generated = { tuples = 200, keys = 5 } }
        protection.dedup = "off"
        pipeline.protect = ["map"]
        fault = [{ machine-loss = { node = "map" }, at = "500ms" }]

        [pipeline.operators]
        in = { kind = "source" }
        sum = { kind = "sum", from = "in" }
        filter = { kind = "filter", from = "sum", keep = "odd-values" }
        map = { kind = "map", from = "filter" }
        count = { kind = "count", from = "map" }
        out = { kind = "sink", from = "count" }
    "#;
    let scenario = parse(text, "behind.toml");
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert_eq!(record.status, Status::Held, "{}", summary(&record));
    assert!(matches!(record.claimed, Claimed::Guarantee(claim) if !claim.gap && !claim.state_same));
}

/// The timeout moves across the instant at which its checkpoint is stored.
#[test]
fn a_silent_timeout_is_excused_only_where_an_honest_sink_loses_as_much() {
    let path = "tests/strategies/silent-timeout.toml";
    let honest = parse(&text_of(path), path);
    let buggy = parse(&format!("plant = \"expired-silently\"\n{}", text_of(path)), path);
    let mut outcomes = BTreeSet::new();
    for (honest_case, buggy_case) in honest.cases.iter().zip(&buggy.cases) {
        let honest = judge(&honest, honest_case, 0);
        let buggy = judge(&buggy, buggy_case, 0);
        let lost = (honest.counts.lost, buggy.counts.lost);
        assert_ne!(honest.status, Status::Broken, "{}: {}", honest.run.case, summary(&honest));
        assert_eq!(buggy.status == Status::Broken, lost.1 > lost.0, "{}: {lost:?}", buggy.run.case);
        outcomes.insert((lost.0 > 0, lost.1 > 0));
    }
    assert_eq!(outcomes, [(false, false), (false, true), (true, true)].into());
}

#[test]
fn run_and_replay_name_the_excuses_that_applied() {
    const ALLOWED: &str = "the claim allows less than exactly once because of:";
    let scratch = Scratch::new("excuses");
    let read = |file: &str| std::fs::read_to_string(scratch.at(file)).expect("it was written");
    let records = || read("out/records.jsonl");
    let reports = || ["out/summary.md", "out/report.html"].map(read);
    let path = path(Excuse::TransactionTimeout);
    // The excuse clears the strategy, but the scenario does not accept the loss.
    aftermath(&["run", &path, "--case", "needed", "--out", &scratch.at("out")]).exits(1);
    for report in reports() {
        let line = format!("{ALLOWED} transaction-timeout (1 of 1 run)");
        assert!(report.contains(&line), "{report}");
    }
    assert!(records().contains(r#""excuses":["transaction-timeout"]"#));
    let replay = aftermath(&["replay", &path, "--case", "needed", "--seed", "0"]).exits(1);
    let line = format!("\n  {ALLOWED} transaction-timeout\n");
    assert!(replay.stdout.contains(&line), "{}", replay.stdout);

    let path = "scenarios/regressions/transaction-expires-before-its-checkpoint.toml";
    aftermath(&["run", path, "--seeds", "0..1", "--out", &scratch.at("out")]).exits(0);
    assert!(!reports().concat().contains(ALLOWED) && !records().contains("\"excuses\""));
}
