//! Credits bound the queues, and no fault leaks one. `flink.rs` has the checkpoint modes.
//!
//! `AFTERMATH_SEEDS=500` tries more seeds of the swarm.

use crate::support::effort::seed_range;
use crate::support::{SMALL, campaign, case, judge, parse, run_one, text_of};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{BackPressure, Record, Status};
use aftermath_scenario::config::{Scenario, Worlds};
use aftermath_streams::sweep::{Lengths, Sweep};
use aftermath_streams::world::Ended;
use std::sync::atomic::AtomicBool;

const MS: u64 = 1_000_000;

/// [`SMALL`] with credits, after some lines with top-level keys and before more sections.
fn small(top: &str, credits: u64, rest: &str) -> String {
    format!("{top}\n{SMALL}\n[network]\ncredits = {credits}\n{rest}")
}

fn scenario(text: &str) -> Scenario {
    parse(text, "scenarios/credits.toml")
}

#[track_caller]
fn held(scenario: &Scenario, strategy: &str) -> (Record, BackPressure) {
    let record = judge(scenario, case(scenario, "base", strategy), 1);
    assert_eq!(record.status, Status::Held, "{strategy}: {:?}", record.reasons);
    let measured = record.back_pressure.expect("the scenario sets credits");
    (record, measured)
}

#[test]
fn credits_that_never_run_out_change_no_event() {
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"100ms\"\nfor = \"80ms\"";
    let [unbounded, ample] = [0, 1_000].map(|credits| scenario(&small("", credits, fault)));
    for (without, with) in unbounded.cases.iter().zip(&ample.cases) {
        let without = judge(&unbounded, without, 1);
        let with = judge(&ample, with, 1);
        assert_eq!(without.back_pressure, None);
        assert_eq!(with.back_pressure.map(|it| (it.blocked_ns, it.source_lag_ns)), Some((0, 0)));
        assert_eq!((with.trace_hash, with.overhead), (without.trace_hash, without.overhead));
    }
}

/// A coordinated checkpoint takes two saves of 5 ms: those of the tasks, and then the pointer.
#[test]
fn checkpoints_have_a_duration_with_and_without_credits() {
    for credits in [0, 1_000] {
        let scenario = scenario(&small("", credits, ""));
        for (strategy, saves) in
            [("checkpoint-rollback", Some(2)), ("passive-standby", Some(1)), ("amnesia", None)]
        {
            let record = judge(&scenario, case(&scenario, "base", strategy), 1);
            let duration = Quantity::CheckpointDuration.read(&record);
            assert_eq!(duration.map(|ns| ns.at_least() / (5 * MS)), saves, "{strategy}");
        }
    }
}

#[test]
fn a_slow_operator_holds_up_the_source_under_every_strategy() {
    let text = small("", 10, "").replace("count = \"500us\"", "format = \"2ms\"");
    let scenario = scenario(&text);
    for case in &scenario.cases {
        let (_, measured) = held(&scenario, &case.config.label());
        // The last input is due after 300 ms, and leaves when all but two channels are served.
        let lag = (300 - 2 * 10) * 2 * MS - 300 * MS;
        assert!(measured.source_lag_ns.abs_diff(lag) <= 10 * MS, "{measured:?}");
        assert!(measured.blocked_ns > 400 * MS, "{measured:?}");
        // The end marker takes a credit like any tuple, and barriers come on top.
        assert!((9..=11).contains(&measured.queue), "{measured:?}");
    }
}

#[test]
fn a_dead_leader_blocks_its_sender_and_a_dead_standby_does_not() {
    let loss = |node| format!("[[fault]]\nmachine-loss = {{ node = \"{node}\" }}\nat = \"100ms\"");
    let (record, measured) = held(&scenario(&small("", 5, &loss("count"))), "amnesia");
    assert_eq!(record.counts.lost, 5);
    assert!(measured.source_lag_ns > 15 * MS, "{measured:?}");
    let (_, measured) = held(&scenario(&small("", 5, &loss("count/0/1"))), "active-standby");
    assert_eq!(measured.blocked_ns, 0);
}

#[test]
fn a_restart_does_not_drain_the_backlog_of_the_source() {
    let rest = "[strategy]\nrestart = \"fixed-delay\"\nrestart_delay = \"100ms\"\n\
                [[fault]]\nprocess-crash = { node = \"format\" }\nat = \"150ms\"\nfor = \"20ms\"";
    let text = small("strategies = [\"checkpoint-rollback\"]", 5, rest)
        .replace("[\"count\"]", "[\"count\", \"format\"]")
        .replace("count = \"500us\"", "format = \"2ms\"");
    let (record, measured) = held(&scenario(&text), "checkpoint-rollback");
    assert!(record.restarts >= Some(1));
    // The replay has the inputs of up to two intervals, at 500 a second.
    assert!(measured.queue <= 60, "{measured:?}");
}

#[test]
fn alignment_blocks_the_channel_whose_barrier_came_first() {
    let blocked = |barriers: &str| {
        let edges = "edges = { \"odd -> count\" = \"30ms\" }";
        let rest = format!("{edges}\n[strategy]\nbarriers = \"{barriers}\"");
        let text = small("strategies = [\"checkpoint-rollback\"]", 8, &rest)
            .replace("keyed-count", "split-count")
            .replace("[\"count\"]", "[\"even\", \"odd\", \"count\"]")
            .replace("keys = 20", "keys = 1");
        held(&scenario(&text), "checkpoint-rollback").1.blocked_ns
    };
    // The only key is even, so the slow channel carries nothing but barriers.
    assert!(blocked("aligned") > 50 * MS);
    assert_eq!(blocked("at-least-once"), 0);
}

/// `merge` awaits the late barrier of `fork`. If it kept the credits of `reentry`, `fork` would be
/// blocked through `outside`, with that barrier in its queue.
const DETOUR: &str = r#"
strategies = ["checkpoint-rollback"]
input = { generated = { tuples = 300, keys = 1 }, rate_per_s = 1000 }
timing.interval = "50ms"
network = { credits = 4, edges = { "late -> fork" = "30ms" } }

[pipeline]
protect = ["late", "fork", "reentry", "merge"]

[pipeline.operators]
events = { kind = "source" }
late = { kind = "filter", from = "events", keep = "odd-keys" }
fork = { kind = "map", from = ["events", "late"] }
outside = { kind = "map", from = "fork" }
reentry = { kind = "map", from = "outside" }
merge = { kind = "map", from = ["fork", "reentry"] }
sink = { kind = "sink", from = "merge" }
"#;

#[test]
fn alignment_does_not_deadlock_through_an_operator_outside_the_region() {
    let (_, measured) = held(&scenario(DETOUR), "checkpoint-rollback");
    assert!(measured.barrier_delay_ns >= Some(30 * MS), "{measured:?}");
}

#[test]
fn a_fault_behind_an_arrival_order_union_is_no_false_alarm() {
    let fault = "[[fault]]\npause = { node = \"format\" }\nat = \"100ms\"\nfor = \"60ms\"";
    let text = small("strategies = [\"amnesia\"]", 10, fault)
        .replace("\"keyed-count\"", "\"diamond\"\noptions = { union = \"arrival\" }")
        .replace("[\"count\"]", "[\"union\"]")
        .replace("count = \"500us\"", "left = \"100us\", right = \"700us\"");
    let scenario = scenario(&text);
    let record = judge(&scenario, &scenario.cases[0], 1);
    assert!(record.counts.wrong > 0, "the pause changes the order at the union");
    let inputs = record.counts.inputs.expect("the union has a total");
    assert_eq!((inputs.missing, inputs.repeated, inputs.unexplained), (0, 0, 0));
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
}

/// The planted bug loses an output of `count`. `WINDOW_INPUT` is the source of the window.
const BESIDE_A_WINDOW: &str = r#"
strategies = ["passive-standby"]
plant = "resend-one-too-late"
input = { generated = { tuples = 600, keys = 10 }, rate_per_s = 150 }
timing = { heartbeat = "20ms", interval = "200ms" }
network.credits = 2

[pipeline.operators]
a = { kind = "source" }
b = { kind = "source" }
count = { kind = "count", from = "a" }
window = { kind = "timeout-window", from = "WINDOW_INPUT" }
counts = { kind = "sink", from = "count" }
windows = { kind = "sink", from = "window" }

[[fault]]
process-crash = { node = "count" }
at = "1s"
for = "300ms"
"#;

#[test]
fn a_timeout_window_on_another_branch_excuses_no_loss() {
    let apart = BESIDE_A_WINDOW.replace("WINDOW_INPUT", "b");
    let shared =
        BESIDE_A_WINDOW.replace("WINDOW_INPUT", "a").replace("b = { kind = \"source\" }", "");
    for text in [apart, shared] {
        let buggy = scenario(&text);
        let record = judge(&buggy, &buggy.cases[0], 0);
        assert_eq!(record.status, Status::Broken, "{:?}", record.reasons);
        let correct = scenario(&text.replace("plant = \"resend-one-too-late\"", ""));
        let record = judge(&correct, &correct.cases[0], 0);
        assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    }
}

#[test]
fn a_source_that_catches_up_at_one_instant_is_in_no_livelock() {
    let fault = "[[fault]]\npause = { node = \"source\" }\nat = \"1ms\"\nfor = \"20ms\"";
    let text = small("strategies = [\"amnesia\"]", 20_000, fault)
        .replace("tuples = 300", "tuples = 12000")
        .replace("rate_per_s = 1000", "rate_per_s = 1000000")
        .replace("500us", "0ns");
    let run = run_one(&scenario(&text).cases[0].config, 1, false);
    assert_eq!((run.ended, run.deliveries.len()), (Ended::Drained, 12_000));
}

#[test]
fn forks_of_a_sweep_keep_their_credits() {
    let scenario = scenario(&small("", 6, ""));
    for case in &scenario.cases {
        let lengths = Lengths { first_ns: 40 * MS, last_ns: 40 * MS };
        let audit_millionths = 1_000_000;
        let limit = Some(12);
        let sweep = Sweep {
            case,
            seed: 1,
            lengths,
            audit_millionths,
            limit,
            pairs: None,
            jobs: 1,
            has_demand: true,
        };
        let swept = sweep.run(&AtomicBool::new(false), &|| {});
        assert!(swept.found.iter().any(|found| found.verdict.is_some()));
        for found in &swept.found {
            let place = format!("{}: {:?}", case.config.label(), found.failures);
            assert!(!matches!(found.audit, Some(Some(_))), "{place}: {:?}", found.audit);
            let status = found.verdict.as_ref().map(|verdict| verdict.status);
            assert_ne!(status, Some(Status::Broken), "{place}");
        }
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn no_drawn_schedule_breaks_or_deadlocks_a_strategy_in_either_world() {
        let draw = "\n[draw]\n\"network.credits\" = [2, 4, 8, 30]\n";
        let mut swarm = scenario(&text_of("scenarios/swarm.toml").replace("\n[draw]\n", draw));
        swarm.seeds = seed_range(2);
        swarm.worlds = Worlds::Both;
        let records = campaign(&swarm).records;
        for record in &records {
            let run =
                format!("{} / {} / {}", record.run.case, record.run.strategy, record.run.seed);
            assert_ne!(record.status, Status::Broken, "{run}: {:?}", record.reasons);
            assert_eq!(record.counts.pending, 0, "{run}");
        }
        let is_blocked =
            |record: &&Record| record.back_pressure.is_some_and(|it| it.blocked_ns > 0);
        let tested = records.iter().filter(is_blocked).filter(|it| it.status == Status::Held);
        assert!(tested.count() > records.len() / 4);
    }
}
