//! The evidence that a strategy needs to be held, and tampering with exactly-once runs.

use super::patched::{Patch, fault, judge_patched, output, scenario, scenario_text};
use super::tamper::{Tamper, for_any_tampering};
use crate::support::{Scratch, aftermath, judge, judge_logs, parse, reference_of, run_one};
use aftermath_record::evidence::Unproven;
use aftermath_record::record::{Record, Status};
use aftermath_systems::protocol::{Effects, Payload};
use std::rc::Rc;

#[test]
fn tampering_with_one_output_breaks_an_exactly_once_run() {
    let transactional = "sink = { kind = \"transactional\", reads = \"every-write\" }";
    for (strategy, sink) in [
        ("active-standby", ""),
        ("passive-standby", ""),
        ("upstream-backup", ""),
        ("checkpoint-rollback", ""),
        ("checkpoint-rollback", transactional),
    ] {
        let loss = fault("machine-loss", "count", "300ms");
        let scenario = scenario(strategy, "keyed-count", &[sink, &loss]);
        let case = &scenario.cases[0];
        for_any_tampering(24, 600, |tamper, at| {
            let seed = at as u64;
            let reference = reference_of(&case.config, seed, false);
            let mut run = run_one(&case.config, seed, false);
            assert_eq!(judge_logs(&scenario, case, seed, &run, &reference).status, Status::Held);
            let outputs = &mut run.deliveries;
            let mut copy = outputs[at].clone();
            match tamper {
                Tamper::Drop => drop(outputs.remove(at)),
                Tamper::Repeat => outputs.insert(at, copy),
                Tamper::Alter => {
                    let key = copy.payload.key(0).expect("a count has a key");
                    outputs[at].payload = Payload::Pair { key, value: -1 };
                }
                Tamper::Invent => {
                    copy.semantic.index += 1_000_000;
                    outputs.insert(at, copy);
                }
            }
            let record = judge_logs(&scenario, case, seed, &run, &reference);
            assert_eq!(record.status, Status::Broken, "{strategy} {sink}");
        });
    }
}

/// Judges `amnesia`, which has the weakest claim, with a bug in an operator whose machine is lost
/// for good. The bug gets the effects of each event, and whether the process has taken over.
fn at_most_once(pipeline: &str, operator: &str, bug: fn(&mut Effects, bool)) -> Record {
    let loss = format!("[[fault]]\nmachine-loss = {{ node = \"{operator}\" }}\nat = \"300ms\"");
    let scenario = scenario("amnesia", pipeline, &[&loss]);
    assert_eq!(judge(&scenario, &scenario.cases[0], 0).status, Status::Held);
    let patch: Patch = Rc::new(move |process, cx, event, fx| {
        process.node.on(cx, event, fx);
        bug(fx, process.recovered);
    });
    judge_patched(&scenario, 0, operator, &patch)
}

#[track_caller]
fn assert_verdict(record: &Record, status: Status, reason: &str) {
    let reasons = record.reasons.join("\n");
    assert!(record.status == status && reasons.contains(reason), "{:?}: {reasons}", record.status);
}

#[test]
fn a_strategy_without_any_output_is_broken() {
    let record = at_most_once("keyed-count", "count", |fx, _| {
        fx.list.retain_mut(|effect| output(effect).is_none());
    });
    assert_verdict(&record, Status::Broken, "reference:");
}

#[test]
fn a_strategy_without_output_after_the_fault_is_broken() {
    for pipeline in ["keyed-count", "split-count"] {
        let record = at_most_once(pipeline, "count", |fx, recovered| {
            fx.list.retain_mut(|effect| !recovered || output(effect).is_none());
        });
        assert_verdict(&record, Status::Broken, "unexplained gap");
    }
}

#[test]
fn a_panic_is_a_finding() {
    let record = at_most_once("chain", "map", |_, recovered| assert!(!recovered, "no state"));
    assert_verdict(&record, Status::Broken, "map/0/1 panicked at");
    assert_eq!((record.unproven, record.counts.lost), (Some(Unproven::Failed), 0));
    let record = at_most_once("chain", "map", |_, _| panic!("no config"));
    assert_verdict(&record, Status::Broken, "in the reference run: no config");
}

#[test]
fn a_claim_of_wrong_values_excuses_no_invented_id() {
    let record = at_most_once("keyed-count", "count", |fx, recovered| {
        for tuple in fx.list.iter_mut().filter_map(output) {
            if recovered && tuple.semantic.index == 180 {
                tuple.semantic.index += 1_000_000;
            }
        }
    });
    assert_verdict(&record, Status::Broken, "1 unexpected output");
}

#[test]
fn errors_in_the_reference_run_are_found() {
    for pipeline in ["keyed-count", "split-count", "diamond", "time-out"] {
        let record = at_most_once(pipeline, "format", |fx, _| {
            fx.list.retain_mut(|effect| output(effect).is_none_or(|it| it.semantic.index != 7));
        });
        assert_verdict(&record, Status::Broken, "reference:");
    }
    let record = at_most_once("chain", "format", |fx, _| {
        for tuple in fx.list.iter_mut().filter_map(output) {
            if let Payload::Pair { key, .. } = &mut tuple.payload {
                *key = 0;
            }
        }
    });
    assert_verdict(&record, Status::Broken, "reference:");
}

#[test]
fn an_outage_until_the_end_of_the_input_shows_no_recovery() {
    let scenario = scenario("amnesia", "chain", &[&fault("machine-loss", "map", "1190ms")]);
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert_verdict(&record, Status::Inconclusive, "no recovery was observed");
}

#[test]
fn a_pipeline_without_expected_outputs_is_inconclusive_in_a_run_and_in_a_sweep() {
    // Inputs are 2 ms apart, so none meets another.
    let rest = ["pipeline.options.window = \"1ms\"", &fault("machine-loss", "join", "300ms")];
    let text = scenario_text("checkpoint-rollback", "join", &rest);
    let scenario = parse(&text, "empty.toml");
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert_verdict(&record, Status::Inconclusive, "no accepted input has an output");
    let scratch = Scratch::new("empty-sweep");
    let path = scratch.write("empty.toml", text);
    let ran = aftermath(&["sweep", &path, "--limit", "4", "--out", &scratch.at("out")]).exits(3);
    assert!(ran.stdout.contains("inconclusive: no accepted input"), "{}", ran.stdout);
}

#[test]
fn a_backlog_at_the_end_of_drain_within_is_pending() {
    let [short, long] = ["10ms", "10s"].map(|limit| {
        let settings = format!("drain_within = \"{limit}\"\npipeline.service.count = \"1800us\"");
        let loss = fault("machine-loss", "count", "600ms");
        let scenario = scenario("upstream-backup", "keyed-count", &[&settings, &loss]);
        judge(&scenario, &scenario.cases[0], 0)
    });
    assert_verdict(&short, Status::Inconclusive, "raise `drain_within`");
    assert!(short.counts.pending > 0 && short.counts.lost == 0, "{:?}", short.counts);
    assert_eq!((long.status, long.counts.unique), (Status::Held, 600));
}

#[test]
fn a_fault_that_is_not_covered_excuses_no_earlier_loss() {
    let faults = [("map", "100ms"), ("map/0/0", "900ms"), ("map/0/1", "901ms")];
    let faults = faults.map(|(node, at)| fault("machine-loss", node, at)).join("\n");
    let scenario = scenario("passive-standby", "chain", &[&faults]);
    let case = &scenario.cases[0];
    assert_eq!(judge(&scenario, case, 0).status, Status::NotCovered);
    let mut run = run_one(&case.config, 0, false);
    run.deliveries.remove(55);
    let record = judge_logs(&scenario, case, 0, &run, &reference_of(&case.config, 0, false));
    assert_verdict(&record, Status::Broken, "1 lost output");
}

#[test]
fn giving_up_with_restarts_left_excuses_nothing() {
    let loss = fault("machine-loss", "map", "300ms");
    let scenario = scenario("checkpoint-rollback", "chain", &[&loss]);
    let patch: Patch = Rc::new(|coordinator, cx, event, fx| {
        coordinator.node.on(cx, event, fx);
        if cx.now > 300_000_000 {
            fx.list.clear();
            if cx.now < 400_000_000 {
                fx.mark("gave-up");
            }
        }
    });
    let record = judge_patched(&scenario, 0, "coordinator", &patch);
    assert_verdict(&record, Status::Broken, "exactly once was claimed");
}
