//! The judge finds each mistake that a log shows, and excuses none for longer than it must. These
//! tests change the logs of honest runs, or time a second fault by the repair after the first.

use crate::support::{SMALL, judge, judge_logs, parse, reference_of, run_one, text_of};
use aftermath_core::claims::Claims;
use aftermath_record::record::{Checker, Claimed, Record, Status, ValueClass};
use aftermath_streams::world::Ended;
use aftermath_streams::world::run::RunLog;
use aftermath_systems::protocol::{MILLISECOND, Payload};

/// A scenario of one strategy with these faults.
fn scenario(strategy: &str, sections: &str) -> String {
    format!("strategies = [\"{strategy}\"]\n{SMALL}{sections}")
}

/// Judges a run after changing its log.
fn judged(text: &str, change: impl FnOnce(&mut RunLog)) -> Record {
    let scenario = parse(text, "scenarios/judge.toml");
    let config = &scenario.cases[0].config;
    let mut run = run_one(config, 0, false);
    change(&mut run);
    judge_logs(&scenario, &scenario.cases[0], 0, &run, &reference_of(config, 0, false))
}

#[test]
fn an_output_that_another_of_its_key_overtook_is_reordered() {
    let text = scenario("active-standby", "");
    assert_eq!(judged(&text, |_| ()).counts.reordered, 0);
    let record = judged(&text, |run| {
        let key = run.deliveries[0].payload.key(0);
        let next = run.deliveries.iter().skip(1).position(|it| it.payload.key(0) == key);
        let next = next.expect("a key comes twice") + 1;
        let first = run.deliveries[0].semantic;
        let second = run.deliveries[next].semantic;
        assert!(first.index < second.index);
        run.deliveries.swap(0, next);
    });
    assert_eq!(record.counts.reordered, 1);
}

#[test]
fn a_wrong_state_is_found_in_every_instance() {
    let text = scenario("active-standby", "")
        .replace("protect =", "parallelism = { count = 3 }\nprotect =");
    for wrong in 0..3 {
        let mut name = String::new();
        let record = judged(&text, |run| {
            let plan = run.plan.clone();
            let counts = plan
                .systems
                .instances
                .iter()
                .filter(|instance| plan.systems.operator(instance.operator).name == "count");
            let instance = counts.clone().nth(wrong).expect("three instances");
            name = format!("count/{}", instance.index);
            let leader = &mut run.nodes[instance.replicas[0].index()];
            leader.digest.as_mut().expect("a task has a state").state ^= 1;
        });
        assert_eq!(record.status, Status::Broken);
        let found: Vec<_> = record.witnesses.iter().map(|it| (it.checker, &it.subject)).collect();
        assert_eq!(found, [(Checker::State, &name)]);
    }
}

/// After a crash upstream backup may repeat outputs of a plain sink, and must not change them.
#[test]
fn evidence_is_about_the_promise_that_was_broken() {
    let crash = "[sink]\nreads = \"every-write\"\n\
                 [[fault]]\nmachine-loss = { node = \"format\" }\nat = \"150ms\"\n";
    let text = scenario("upstream-backup", crash).replace("[\"count\"]", "[\"format\"]");
    let honest = judged(&text, |_| ());
    assert_eq!(honest.status, Status::Held, "{:?}", honest.reasons);
    assert!(honest.counts.duplicates > 3);
    let record = judged(&text, |run| {
        let Payload::Pair { value, .. } = &mut run.deliveries[280].payload else {
            panic!("keyed-count delivers pairs")
        };
        *value += 1;
    });
    assert_eq!(record.status, Status::Broken);
    let checkers: Vec<_> = record.witnesses.iter().map(|witness| witness.checker).collect();
    assert_eq!(checkers, [Checker::WrongValue]);
}

/// The window loses its 300 ms of state at this instant of a stream of 1 s.
fn lost_window(at: &str) -> Record {
    let text = format!(
        r#"
strategies = ["amnesia"]
pipeline = {{ name = "window", protect = ["window"], options = {{ span = "300ms" }} }}
input = {{ generated = {{ tuples = 1000, keys = 5 }}, rate_per_s = 1000 }}
timing = {{ heartbeat = "10ms", misses = 3, redirect = "5ms" }}
[[fault]]
machine-loss = {{ node = "window" }}
at = "{at}"
"#
    );
    judged(&text, |_| ())
}

#[test]
fn values_must_be_seen_to_become_right_for_a_claim_that_they_do() {
    let early = lost_window("400ms");
    assert_eq!((early.status, early.observed.value), (Status::Held, ValueClass::Converges));

    let late = lost_window("800ms");
    assert!(late.counts.wrong > 0);
    assert_eq!(late.status, Status::Inconclusive);
    assert!(late.reasons[0].contains("before they had to be right again"), "{:?}", late.reasons);
}

/// Amnesia in a stream of 1 s through one operator, which is called `it`.
fn forgetting(operator: &str, keys: u32, fault: &str, seed: u64) -> Record {
    let text = format!(
        r#"
strategies = ["amnesia"]
input = {{ generated = {{ tuples = 400, keys = {keys} }}, rate_per_s = 400 }}
timing = {{ heartbeat = "10ms", misses = 3, redirect = "5ms" }}
fault = [{{ {fault} }}]
[pipeline.operators]
in = {{ kind = "source" }}
it = {{ from = "in", {operator} }}
out = {{ kind = "sink", from = "it" }}
"#
    );
    let scenario = parse(&text, "scenarios/judge.toml");
    let case = &scenario.cases[0];
    let reference = reference_of(&case.config, seed, false);
    judge_logs(&scenario, case, seed, &run_one(&case.config, seed, false), &reference)
}

#[test]
fn neither_further_take_overs_nor_an_emptied_window_show_that_values_become_right() {
    let deposing = "heartbeat-loss = { between = ['it/0/0', 'it/0/1'], probability = '100%' }, \
                    at = '200ms', for = '760ms'";
    for (operator, fault) in [
        ("kind = 'sliding-window', window = '300ms'", deposing),
        ("kind = 'tumbling-window', window = '5s'", "machine-loss.node = 'it', at = '300ms'"),
    ] {
        let record = forgetting(operator, 5, fault, 0);
        assert_eq!(record.status, Status::Inconclusive, "{operator}");
        assert!(record.reasons[0].contains("right again"), "{:?}", record.reasons);
    }
}

/// The take-overs come every 43 ms until the stream ends, so no whole window must be right.
#[test]
fn a_gap_between_take_overs_shows_nothing_unless_an_output_must_be_right_in_it() {
    let deposing = "heartbeat-loss = { between = ['it/0/0', 'it/0/1'], probability = '100%' }, \
                    at = '100ms', for = '900ms'";
    let record = forgetting("kind = 'tumbling-window', window = '20ms'", 1, deposing, 0);
    assert_eq!(record.status, Status::Inconclusive);
    assert!(record.reasons[0].contains("right again"), "{:?}", record.reasons);
}

/// The last take-over empties the last window. With seed 7, that loses the outputs of three keys,
/// and the other two have all their inputs after it.
#[test]
fn lost_outputs_at_the_end_do_not_show_that_values_become_right() {
    let deposing = "heartbeat-loss = { between = ['it/0/0', 'it/0/1'], probability = '100%' }, \
                    at = '100ms', for = '900ms'";
    let record = forgetting("kind = 'tumbling-window', window = '20ms'", 5, deposing, 7);
    assert_eq!(record.status, Status::Inconclusive);
    assert!(record.reasons[0].contains("right again"), "{:?}", record.reasons);
}

/// The last outputs are mostly of keys that had no earlier input.
#[test]
fn right_outputs_of_other_keys_do_not_hide_that_a_sum_stays_wrong() {
    let loss = "machine-loss.node = 'it', at = '958ms'";
    let records =
        (0..12).map(|seed| forgetting("kind = 'sum', partition = 'key'", 600, loss, seed));
    let classes: Vec<_> = records.map(|record| record.observed.value).collect();
    assert!(classes.contains(&ValueClass::Diverges), "{classes:?}");
    assert!(!classes.contains(&ValueClass::Converges), "{classes:?}");
}

/// No output is due a whole window after the fault, whether the window is beside the sum or behind it.
#[test]
fn a_long_window_does_not_hide_that_a_sum_stays_wrong() {
    for from in ["in", "total"] {
        let text = format!(
            r#"
strategies = ["amnesia"]
input = {{ generated = {{ tuples = 400, keys = 5 }}, rate_per_s = 400 }}
timing = {{ heartbeat = "10ms", misses = 3, redirect = "5ms" }}
fault = [{{ machine-loss.node = "total", at = "300ms" }}]
[pipeline.operators]
in = {{ kind = "source" }}
total = {{ kind = "sum", from = "in", partition = "key" }}
window = {{ kind = "tumbling-window", from = "{from}", window = "5s" }}
ledger = {{ kind = "sink", from = "total" }}
board = {{ kind = "sink", from = "window" }}
"#
        );
        assert_eq!(judged(&text, |_| ()).observed.value, ValueClass::Diverges, "{from}");
    }
}

/// With this seed, only the very last output has a normal lag again.
#[test]
fn values_stay_wrong_also_if_the_lag_is_normal_only_at_the_end() {
    let path = "scenarios/honest.toml";
    let scenario = parse(&format!("strategies = [\"amnesia\"]\n{}", text_of(path)), path);
    let case = scenario.cases.iter().find(|case| case.name == "links that jitter").unwrap();
    let (run, reference) =
        (run_one(&case.config, 50, false), reference_of(&case.config, 50, false));
    let record = judge_logs(&scenario, case, 50, &run, &reference);
    assert_eq!(record.observed.value, ValueClass::Diverges);
}

/// The replicas live and hear no heartbeats of each other, so each deposes the other in turn.
const DEPOSED: &str = r#"
strategies = ["amnesia"]
pipeline = { name = "keyed-count", protect = ["count"] }
input = { generated = { tuples = 400, keys = 5 }, rate_per_s = 2 }
timing = { heartbeat = "1ms", misses = 1, redirect = "1ms", interval = "10s" }
[[fault]]
heartbeat-loss = { between = ["count", "count"], probability = "100%" }
at = "1s"
"#;

#[test]
#[ignore = "gate"]
fn a_run_whose_replicas_depose_each_other_for_ever_is_ended_and_says_why() {
    let record = judged(DEPOSED, |run| assert_eq!(run.ended, Ended::Restarts));
    assert_eq!(record.status, Status::Inconclusive);
    let [why] = &record.reasons[..] else { panic!("{:?}", record.reasons) };
    assert!(why.contains("keep deposing each other while heartbeat-loss lasts"), "{why}");
    assert!(record.counts.expected < 400, "outputs after the end are not lost");
}

#[test]
#[ignore = "gate"]
fn a_duplicate_breaks_a_run_that_is_ended_before_its_stream() {
    let record = judged(DEPOSED, |run| run.deliveries.insert(1, run.deliveries[0].clone()));
    assert_eq!(record.status, Status::Broken, "{:?}", record.reasons);
    let grounds = record.grounds();
    let checkers = Vec::from_iter(grounds.violations.iter().map(|violation| violation.checker));
    assert_eq!((checkers, grounds.cut_short), (vec![Checker::Duplicate], true));
}

#[test]
#[ignore = "gate"]
fn a_run_that_is_ended_before_its_stream_casts_doubt_on_a_demand() {
    let mut scenario = parse(DEPOSED, "scenarios/judge.toml");
    let case = scenario.cases[0].clone();
    let (run, reference) = (run_one(&case.config, 0, false), reference_of(&case.config, 0, false));
    assert!(!judge_logs(&scenario, &case, 0, &run, &reference).casts_doubt());

    scenario.demanded = Some(Claims::ExactlyOnce);
    let record = judge_logs(&scenario, &case, 0, &run, &reference);
    assert_eq!((record.status, record.casts_doubt()), (Status::Inconclusive, true));
}

#[test]
fn replicas_that_depose_each_other_without_a_fault_break_their_promise() {
    let found = found(&scenario("active-standby", ""), |run| {
        run.ended = Ended::Restarts;
        run.deliveries.remove(10);
    });
    // The stream that stands still comes first: it explains the others.
    assert_eq!(found, [Checker::Stuck, Checker::Lost]);
}

/// What the evidence of a changed run is about. The run must hold without the change.
fn found(text: &str, change: impl FnOnce(&mut RunLog)) -> Vec<Checker> {
    let honest = judged(text, |_| ());
    assert_eq!(honest.status, Status::Held, "{:?}", honest.reasons);
    let record = judged(text, change);
    assert_eq!(record.status, Status::Broken);
    record.witnesses.iter().map(|witness| witness.checker).collect()
}

/// Removes every mark of this point.
fn without(run: &mut RunLog, point: &str) {
    run.nodes.iter_mut().for_each(|node| node.log.marks.retain(|mark| mark.name != point));
}

#[test]
fn an_output_that_nobody_expects_is_a_wrong_value() {
    let found = found(&scenario("active-standby", ""), |run| {
        let mut more = run.deliveries[250].clone();
        more.semantic.index += 1_000_000;
        run.deliveries.push(more);
    });
    assert_eq!(found, [Checker::Unexpected]);
}

#[test]
fn a_trim_of_inputs_that_no_save_covers_is_found_without_any_loss() {
    let found = found(&scenario("passive-standby", ""), |run| {
        run.nodes.iter_mut().for_each(|node| node.log.durable.clear());
    });
    assert_eq!(found, [Checker::ConfirmedBeforeDurable]);
}

/// A longer scenario of passive standby, so that repairs are over before its end.
fn long(faults: &str) -> String {
    scenario("passive-standby", faults).replace("tuples = 300", "tuples = 3000")
}

#[test]
fn a_pair_that_stays_incomplete_is_found() {
    let lost = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"80ms\"\nfor = \"20ms\"\n";
    let found = found(&long(lost), |run| without(run, "pair-complete"));
    assert_eq!(found, [Checker::Pair]);
}

#[test]
fn a_machine_that_comes_back_must_lead_if_no_other_can() {
    let lost = "[[fault]]\nmachine-loss = { node = \"count/0/1\" }\nat = \"80ms\"\nfor = \"1500ms\"\n\
                [[fault]]\nmachine-loss = { node = \"count/0/0\" }\nat = \"100ms\"\n";
    let leaderless =
        |record: &Record| record.witnesses.iter().any(|witness| witness.checker == Checker::Leader);
    assert!(!leaderless(&judged(&long(lost), |_| ())));
    assert!(leaderless(&judged(&long(lost), |run| without(run, "took-over"))));
}

#[test]
fn memory_that_grows_without_a_fault_is_found() {
    let record = judged(&format!("plant = \"never-trims\"\n{}", long("")), |_| ());
    let checkers: Vec<_> = record.witnesses.iter().map(|witness| witness.checker).collect();
    assert_eq!((record.status, &checkers[..]), (Status::Broken, &[Checker::Memory][..]));
}

#[test]
fn memory_that_grows_after_a_repair_is_found() {
    let lost = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"80ms\"\nfor = \"20ms\"\n";
    let found = found(&long(lost), |run| {
        run.retained.iter_mut().zip(0..).for_each(|(retained, more)| *retained += more);
    });
    assert_eq!(found, [Checker::Memory]);
}

/// Whether passive standby promises anything for two lost machines.
fn is_covered(second: &str, at_ms: u64) -> bool {
    let faults = format!(
        "[[fault]]\nmachine-loss = {{ node = \"count\" }}\nat = \"80ms\"\nfor = \"20ms\"\n\
         [[fault]]\nmachine-loss = {{ node = \"{second}\" }}\nat = \"{at_ms}ms\"\n"
    );
    let protect = "protect = [\"count\", \"format\"]";
    let text = scenario("passive-standby", &faults)
        .replace("protect = [\"count\"]", protect)
        .replace("tuples = 300", "tuples = 600");
    let scenario = parse(&text, "scenarios/judge.toml");
    let record = judge(&scenario, &scenario.cases[0], 0);
    matches!(record.claimed, Claimed::Guarantee(_))
}

#[test]
fn a_pair_is_under_repair_until_it_is_complete_and_no_longer() {
    let first = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"80ms\"\nfor = \"20ms\"\n";
    let mut complete = 0;
    judged(&scenario("passive-standby", first), |run| {
        let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
        let repairs = marks.filter(|mark| mark.name == "pair-complete");
        complete = repairs.map(|mark| mark.at).min().expect("a repair") / MILLISECOND;
    });
    assert!(!is_covered("count", complete));
    assert!(is_covered("count", complete + 1));
    // The next operator has saved twice since then: intervals of 50 ms, and some time for saves.
    assert!(!is_covered("format", complete + 100));
    assert!(is_covered("format", complete + 140));
}
