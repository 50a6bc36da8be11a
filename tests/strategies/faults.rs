//! Every fault has exactly the effect that its name says. A fault without effect changes nothing. A
//! fault shorter than detection causes no take-over. After a longer one, receivers reject the
//! replaced leader.

use crate::support::{SMALL, campaign, case, judge_logs, load, parse, reference_of, root, run_one};
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Case;
use aftermath_streams::world::run::RunLog;

/// [`SMALL`] with one fault of 100 ms after the start, under one strategy.
fn text(strategy: &str, fault: &str, length: &str) -> String {
    format!(
        "strategies = [\"{strategy}\"]\n{SMALL}\n[[fault]]\n{fault}\nat = \"100ms\"\n\
         for = \"{length}\"\n"
    )
}

struct Ran {
    run: RunLog,
    reference: RunLog,
    record: Record,
}

fn run(text: &str) -> Ran {
    let scenario = parse(text, "scenarios/faults.toml");
    let case: &Case = &scenario.cases[0];
    let run = run_one(&case.config, 0, false);
    let reference = reference_of(&case.config, 0, false);
    let record = judge_logs(&scenario, case, 0, &run, &reference);
    Ran { run, reference, record }
}

impl Ran {
    /// How often machines reached a protocol point.
    fn marks(&self, name: &str) -> usize {
        let marks = self.run.nodes.iter().flat_map(|node| &node.log.marks);
        marks.filter(|mark| mark.name == name).count()
    }

    /// Messages that receivers rejected because of their old term.
    fn fenced(&self) -> u64 {
        self.run.nodes.iter().map(|node| node.log.frames_fenced).sum()
    }

    #[track_caller]
    fn is_exactly_once(&self) {
        let counts = self.record.counts;
        assert_eq!((counts.lost, counts.duplicates, counts.wrong), (0, 0, 0), "{counts:?}");
        assert_eq!(self.record.status, Status::Held, "{:?}", self.record.reasons);
    }
}

/// Strategies with a standby that takes over if the leader sends no heartbeats.
const STANDBYS: [&str; 3] = ["active-standby", "passive-standby", "upstream-backup"];

#[test]
fn a_fault_without_effect_changes_nothing_and_is_inconclusive() {
    for fault in [
        "slow-node = { node = \"count\", times = 1 }",
        "message-loss = { between = [\"source\", \"count\"], probability = \"0%\" }",
        "heartbeat-loss = { between = [\"count\", \"count\"], probability = \"0%\" }",
        "slow-link = { between = [\"source\", \"count\"], by = \"0ms\" }",
        "duplicate = { between = [\"source\", \"count\"], probability = \"0%\" }",
        "reorder = { between = [\"source\", \"count\"], probability = \"0%\" }",
        "redelivery = { between = [\"source\", \"count\"], probability = \"0%\" }",
    ] {
        for strategy in STANDBYS.into_iter().chain(["amnesia", "checkpoint-rollback"]) {
            let ran = run(&text(strategy, fault, "80ms"));
            assert_eq!(ran.run.hash, ran.reference.hash, "{strategy}: {fault}");
            assert_eq!(ran.run.hits().len(), 1);
            assert_eq!(ran.record.status, Status::Inconclusive, "{strategy}: {fault}");
        }
    }
}

#[test]
fn a_fault_shorter_than_detection_causes_no_take_over() {
    let pair = "between = [\"count/0/0\", \"count/0/1\"]";
    for fault in [
        "pause = { node = \"count\" }".to_string(),
        format!("partition = {{ {pair} }}"),
        format!("partition = {{ {pair}, in_flight = \"held\" }}"),
        "partition = { between = [\"source\", \"count\"] }".to_string(),
    ] {
        for strategy in STANDBYS.into_iter().chain(["checkpoint-rollback"]) {
            let ran = run(&text(strategy, &fault, "15ms"));
            assert_eq!(ran.marks("took-over"), 0, "{strategy}: {fault}");
            let counts = ran.record.counts;
            assert_eq!((counts.lost, counts.duplicates), (0, 0), "{strategy}: {fault}");
            assert_ne!(ran.record.status, Status::Broken, "{:?}", ran.record.reasons);
        }
    }
}

#[test]
fn receivers_reject_the_old_leader_after_a_long_pause() {
    for strategy in STANDBYS {
        // The old leader sends a message after the pause only if the pause interrupts a service, so
        // several instants are tried.
        let mut fenced = 0;
        for at in ["100ms", "100.3ms", "100.6ms", "100.9ms"] {
            let text = text(strategy, "pause = { node = \"count\" }", "80ms");
            let ran = run(&text.replace("at = \"100ms\"", &format!("at = \"{at}\"")));
            assert!(ran.marks("took-over") > 0, "{strategy}");
            assert!(ran.marks("deposed") > 0, "{strategy}");
            ran.is_exactly_once();
            fenced += ran.fenced();
        }
        assert!(fenced > 0, "{strategy}: no message was rejected");
    }
}

#[test]
fn receivers_reject_the_old_leader_after_a_long_partition() {
    for strategy in STANDBYS {
        let fault = "partition = { between = [\"count/0/0\", \"count/0/1\"] }";
        let ran = run(&text(strategy, fault, "80ms"));
        assert!(ran.marks("took-over") > 0, "{strategy}");
        assert!(ran.fenced() > 0, "{strategy}: no message was rejected");
        ran.is_exactly_once();
        assert_eq!(ran.record.faults[0].node, "count/0/0 <-> count/0/1");
    }
}

#[test]
fn a_reset_connection_causes_a_take_over_if_its_ends_are_notified() {
    for strategy in STANDBYS {
        for (told, taken_over) in [("both", true), ("nobody", false)] {
            let fault = format!(
                "connection-reset = {{ between = [\"count/0/0\", \"count/0/1\"], told = \"{told}\" }}"
            );
            let ran = run(&text(strategy, &fault, "1ms"));
            assert_eq!(ran.marks("took-over") > 0, taken_over, "{strategy}: told {told}");
            let counts = ran.record.counts;
            assert_eq!((counts.lost, counts.duplicates), (0, 0), "{strategy}: told {told}");
            assert_ne!(ran.record.status, Status::Broken, "{:?}", ran.record.reasons);
        }
    }
}

#[test]
fn sessions_hide_duplicated_and_reordered_messages() {
    for fault in [
        "duplicate = { between = [\"source\", \"count\"], probability = \"40%\", after = \"3ms\" }",
        "reorder = { between = [\"source\", \"count\"], probability = \"40%\", by = \"5ms\" }",
    ] {
        for strategy in STANDBYS.into_iter().chain(["amnesia", "checkpoint-rollback"]) {
            let ran = run(&text(strategy, fault, "80ms"));
            ran.is_exactly_once();
            let log = &ran.run.nodes;
            let copies: u64 = log.iter().map(|node| node.log.copies_dropped).sum();
            assert_eq!(copies > 0, fault.starts_with("duplicate"), "{strategy}: {fault}");
        }
    }
}

#[test]
fn deduplication_drops_redelivered_tuples() {
    let fault = "redelivery = { between = [\"source\", \"count\"], probability = \"40%\" }";
    for strategy in STANDBYS.into_iter().chain(["amnesia", "checkpoint-rollback"]) {
        let ran = run(&text(strategy, fault, "80ms"));
        ran.is_exactly_once();
        let text = text(strategy, fault, "80ms").replace(
            "[timing]",
            "[protection]\ndedup = \"off\"\n[sink]\nreads = \"every-write\"\n[timing]",
        );
        let ran = run(&text);
        assert!(ran.record.counts.duplicates > 10, "{strategy}: {:?}", ran.record.counts);
        assert_eq!(ran.record.status, Status::Held, "{:?}", ran.record.reasons);
    }
}

#[test]
fn a_slow_node_or_link_delays_outputs_and_causes_no_take_over() {
    for fault in [
        "slow-node = { node = \"count\", times = 5 }",
        "slow-link = { from = \"source\", to = \"count\", by = \"30ms\" }",
        "message-loss = { between = [\"source\", \"count\"], probability = \"30%\" }",
    ] {
        for strategy in STANDBYS.into_iter().chain(["amnesia", "checkpoint-rollback"]) {
            let ran = run(&text(strategy, fault, "80ms"));
            assert_eq!(ran.marks("took-over"), 0, "{strategy}: {fault}");
            ran.is_exactly_once();
            let recovery = ran.record.faults[0].recovery.expect("the fault had an effect");
            assert!(recovery.peak_lag_ns > 15_000_000, "{strategy}: {fault}: {recovery:?}");
        }
    }
}

#[test]
fn a_fault_of_an_idle_spare_is_inconclusive() {
    for fault in ["pause = { node = \"count/0/1\" }", "slow-node = { node = \"count/0/1\" }"] {
        let ran = run(&text("amnesia", fault, "15ms"));
        assert_eq!(ran.record.status, Status::Inconclusive, "{fault}: {:?}", ran.record.faults);
    }
}

#[test]
#[ignore = "gate"]
fn every_scenario_of_faults_meets_its_expectations() {
    let folder = std::fs::read_dir(root().join("scenarios/faults")).expect("the folder");
    let names = folder.map(|entry| entry.expect("an entry").file_name().into_string());
    let mut names: Vec<String> = names.map(|name| name.expect("the name is UTF-8")).collect();
    names.sort();
    let supported = aftermath_core::hosts::Capabilities::STRATEGIES.faults();
    for fault in supported.filter(|fault| !fault.kind.kills()) {
        assert!(names.contains(&format!("{}.toml", fault.name)), "{} has no scenario", fault.name);
    }
    for name in names {
        let scenario = load(&format!("scenarios/faults/{name}"));
        let outcome = campaign(&scenario);
        assert!(!outcome.records.is_empty(), "{name} runs nothing");
        let checks = outcome.cases.iter().flat_map(|case| &case.checks);
        checks.for_each(|check| assert!(check.held, "{name}: {check:?}"));
        for record in &outcome.records {
            // Every run must hold unless the case expects another status.
            let expected = case(&scenario, &record.run.case, &record.run.strategy).expect.status;
            let expected = expected.unwrap_or(Status::Held);
            assert_eq!(record.status, expected, "{}: {:?}", record.replay, record.reasons);
        }
    }
}
