//! The cost of protection without faults, counted exactly. Simulated counts do not vary, so a
//! changed number means changed code.
//!
//! The scenario: source → count → format → sink, 1,000 tuples in one second over 10 keys, `count`
//! protected, every phase 0, links of 1 ms. Sizes are the defaults: 100 bytes for a tuple, 64 for a
//! state entry, 32 for any other message.

use crate::support::{case, judge, parse, plan};
use aftermath_core::Registry;
use aftermath_judge::lag::p99_lag;
use aftermath_judge::outputs::Delivery;
use aftermath_record::record::{Record, Status};
use aftermath_systems::protocol::Payload;
use std::collections::BTreeSet;

const SCENARIO: &str = r#"
[pipeline]
name = "keyed-count"
protect = ["count"]
service = { count = "500us" }

[input]
generated = { tuples = 1000, keys = 10 }
rate_per_s = 1000

[timing]
heartbeat = "100ms"
misses = 3
redirect = "50ms"
interval = "250ms"
phases = { heartbeat = "0ms", ack = "0ms", checkpoint = "0ms", tuple = "0ms" }

[storage]
latency = "10ms"
"#;

fn record(strategy: &str, options: &str) -> Record {
    let text =
        format!("strategies = [\"{strategy}\"]\n{SCENARIO}[strategy.{strategy}]\n{options}\n");
    let scenario = parse(&text, "scenarios/pinned.toml");
    let record = judge(&scenario, case(&scenario, "base", strategy), 0);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    assert_eq!(record.trace_hash, record.twin_hash, "the run has no fault");
    record
}

/// Messages and bytes by cause, as "cause: messages, bytes".
fn traffic(record: &Record) -> Vec<String> {
    let causes = record.overhead.traffic.iter();
    causes.map(|(cause, t)| format!("{cause}: {}, {}", t.messages, t.bytes)).collect()
}

/// Messages of the dataflow under every strategy: each tuple and the end marker over three hops.
const DATAFLOW: [&str; 2] = ["marker: 3, 96", "tuple: 3000, 300000"];

/// One primary sends heartbeats at 100 ms, 200 ms, ..., 1,000 ms.
const HEARTBEATS: &str = "heartbeat: 10, 320";

#[test]
fn amnesia_costs_heartbeats_only() {
    let record = record("amnesia", "");
    assert_eq!(traffic(&record), [HEARTBEATS, DATAFLOW[0], DATAFLOW[1]]);
    let overhead = &record.overhead;
    assert_eq!(overhead.bytes_per_hop_ppm, 0);
    // 320 + 96 bytes of 300,000.
    assert_eq!(overhead.bytes_ppm, 1_386);
    assert_eq!((overhead.saves, overhead.retained_max), (0, 0));
    assert_eq!((overhead.saved_bytes, overhead.lag_p99_ns), (Some(0), Some(3_500_000)));
    assert_eq!(record.handlers, 4_018);
}

#[test]
fn protection_costs_no_time_while_nothing_fails() {
    for entry in Registry::built_in().iter() {
        let strategy = entry.name;
        let record = record(strategy, "");
        let overhead = &record.overhead;
        // 1,000 tuples of 500 us on each replica that processes them.
        let computing = if strategy == "active-standby" { 2 } else { 1 };
        assert_eq!(overhead.cpu_ns, computing * 500_000_000, "{strategy}");
        // Three hops and the processing of one tuple.
        assert_eq!(overhead.lag_mean_ns, 3_500_000, "{strategy}");
        assert_eq!(overhead.lag_max_ns, 3_500_000, "{strategy}");
        // The end marker leaves at 1,000 ms.
        assert_eq!(record.length_ns, 1_003_000_000, "{strategy}");
    }
}

#[test]
fn passive_standby_costs_state_confirmations_acknowledgements_and_trims() {
    let record = record("passive-standby", "");
    // Checkpoints of 10 entries at 250, 500, 750 and 1,000 ms. The last is confirmed after the end,
    // so its trim is not counted. The one retained edge is acknowledged at the same instants.
    let protection = ["ack: 7, 224", HEARTBEATS, DATAFLOW[0], "state: 4, 2560", "trim: 3, 96"];
    assert_eq!(traffic(&record), [&protection[..], &[DATAFLOW[1]]].concat());
    let overhead = &record.overhead;
    // 2,560 + 224 + 96 bytes of 100,000 on the hop into `count`.
    assert_eq!(overhead.bytes_per_hop_ppm, 28_800);
    // One save for each checkpoint. The source retains the tuples of 250 ms and those until the
    // trim arrives.
    assert_eq!((overhead.saves, overhead.retained_max), (4, 252));
    assert_eq!(overhead.saved_bytes, Some(4 * 10 * 64));
    assert_eq!(record.handlers, 4_043);
}

#[test]
fn a_checkpoint_that_is_saved_before_it_is_sent_costs_the_same() {
    let record = record("passive-standby", "store_at = \"primary\"");
    // The last checkpoint is still being saved at the end.
    let protection = ["ack: 7, 224", HEARTBEATS, DATAFLOW[0], "state: 3, 1920", "trim: 3, 96"];
    assert_eq!(traffic(&record), [&protection[..], &[DATAFLOW[1]]].concat());
    assert_eq!((record.overhead.saves, record.overhead.retained_max), (4, 252));
    assert_eq!(record.overhead.bytes_per_hop_ppm, 22_400);
    assert_eq!(record.handlers, 4_042);
}

#[test]
fn a_shipped_output_log_costs_every_output_once_more() {
    let record = record("passive-standby", "ship_output_log = \"resend\"\nack_phase = \"0ms\"");
    // Each output is in exactly one checkpoint, the one between the output and its trim: 249 of the
    // first interval and 251 of each later one, since trims arrive just after the cut. Outputs
    // travel with the state, so they add bytes and no messages. Both edges send acknowledgements
    // and trims.
    let protection = ["ack: 11, 352", HEARTBEATS, "log: 0, 100200", DATAFLOW[0]];
    let rest = ["state: 4, 2560", "trim: 7, 224", DATAFLOW[1]];
    assert_eq!(traffic(&record), [&protection[..], &rest].concat());
    assert_eq!((record.overhead.saves, record.overhead.retained_max), (4, 754));
    assert_eq!(record.overhead.bytes_per_hop_ppm, 1_030_800);
    assert_eq!(record.handlers, 4_055);
}

#[test]
fn upstream_backup_costs_acknowledgements_trims_and_memory() {
    // One acknowledgement and one trim per interval and hop, independent of the size of the log.
    let protection = ["ack: 8, 256", HEARTBEATS, DATAFLOW[0], "trim: 8, 256", DATAFLOW[1]];
    // A count depends on all inputs: the source retains 1,000 tuples, and `count` 252
    // unacknowledged outputs.
    for (retention, retained) in [("honest", 1_252), ("bounded", 504)] {
        let record = record("upstream-backup", &format!("retention = \"{retention}\""));
        assert_eq!(traffic(&record), protection, "{retention}");
        assert_eq!(record.overhead.saves, 0, "{retention}");
        assert_eq!(record.overhead.retained_max, retained, "{retention}");
        // 4 x (32 + 32) bytes of 100,000.
        assert_eq!(record.overhead.bytes_per_hop_ppm, 2_560, "{retention}");
        assert_eq!(record.handlers, 4_042, "{retention}");
    }
}

#[test]
fn a_fault_does_not_change_what_protection_costs_while_nothing_fails() {
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"400ms\"\n";
    for entry in Registry::built_in().iter() {
        let strategy = entry.name;
        let text = format!("strategies = [\"{strategy}\"]\n{SCENARIO}{fault}");
        let scenario = parse(&text, "scenarios/pinned.toml");
        let with = judge(&scenario, case(&scenario, "base", strategy), 0);
        let without = record(strategy, "");
        assert_eq!(with.overhead, without.overhead, "{strategy}");
        assert_eq!(with.twin_hash, without.trace_hash, "{strategy}");
        assert_ne!(with.trace_hash, without.trace_hash, "{strategy}");
    }
}
#[test]
fn active_standby_costs_every_input_and_all_work_twice() {
    let record = record("active-standby", "");
    // The standby receives each tuple and the end marker. `format` sends an acknowledgement and a
    // trim once an interval, and the primary forwards each trim.
    let protection = ["ack: 4, 128", "copy: 1000, 100000", HEARTBEATS, "marker: 4, 128"];
    assert_eq!(traffic(&record), [&protection[..], &["trim: 8, 256", DATAFLOW[1]]].concat());
    let overhead = &record.overhead;
    assert_eq!(overhead.cpu_ns, 1_000_000_000);
    // Both replicas retain the outputs of 250 ms and those until the trim arrives.
    assert_eq!((overhead.saves, overhead.retained_max), (0, 502));
    assert_eq!(overhead.bytes_per_hop_ppm, 1_001_280);
    assert_eq!(record.handlers, 5_035);
}

#[test]
fn checkpoint_rollback_costs_triggers_reports_and_state_in_a_store() {
    let record = record("checkpoint-rollback", "");
    // Four checkpoints, each with a trigger and one part. Three complete before the end, each with
    // a report, a decision (saved too, without size) and a trim. The primary and the coordinator
    // send heartbeats.
    let protection = ["ack: 10, 320", "heartbeat: 20, 640", "marker: 7, 224", "state: 7, 2560"];
    assert_eq!(traffic(&record), [&protection[..], &["trim: 3, 96", DATAFLOW[1]]].concat());
    assert_eq!((record.overhead.saves, record.overhead.retained_max), (7, 251));
    assert_eq!(record.overhead.bytes_per_hop_ppm, 29_760);
    assert_eq!(record.handlers, 4_060);
}

#[test]
fn full_snapshots_cost_all_entries_and_incremental_ones_those_that_changed() {
    let scenario = |snapshots: &str| {
        let text = SCENARIO.replace("keys = 10", "keys = 400");
        let options = format!("[strategy.checkpoint-rollback]\nsnapshots = \"{snapshots}\"\n");
        parse(&format!("{text}{options}"), "scenarios/pinned.toml")
    };
    let bytes = |snapshots: &str| {
        let scenario = scenario(snapshots);
        let record = judge(&scenario, case(&scenario, "base", "checkpoint-rollback"), 0);
        record.overhead.traffic["state"].bytes
    };
    // Computed from the input: a tuple is processed 1.5 ms after it was due, and the trigger of
    // 250, 500, ... ms arrives 1 ms later.
    let config = &case(&scenario("full"), "base", "checkpoint-rollback").config.clone();
    let plan = plan(config, 0, 0);
    let entries = |from: u64, to: u64| {
        let inputs = plan.systems.workload.inputs.iter();
        let absorbed = inputs.filter(|input| {
            let at = input.scheduled + 1_500_000;
            at > from && at <= to
        });
        let keys: BTreeSet<_> = absorbed.filter_map(|input| input.payload.key(0)).collect();
        keys.len() as u64
    };
    let cut = |number: u64| if number == 0 { 0 } else { number * 250_000_000 + 1_000_000 };
    let full: u64 = (1..=4).map(|number| entries(0, cut(number))).sum();
    let changed: u64 = (1..=4).map(|number| entries(cut(number - 1), cut(number))).sum();
    assert!(changed < full);
    assert_eq!(bytes("full"), 64 * full);
    assert_eq!(bytes("incremental"), 64 * changed);
}

#[test]
fn uncoordinated_checkpoints_save_the_state_and_the_untrimmed_outputs() {
    let overhead = record("uncoordinated", "").overhead;
    let saved = overhead.saved_bytes.expect("it is measured");
    assert_eq!((overhead.saves, overhead.traffic["state"].bytes), (4, saved));
    // Four states of 10 entries, and each output at most once.
    let outputs = (saved - 4 * 10 * 64) / 100;
    assert!((990..=1_000).contains(&outputs), "{saved}");
}

#[test]
fn the_p99_lag_ignores_the_slowest_hundredth() {
    let p99 = |late: u64| {
        let on_time = Delivery {
            at: 1,
            semantic: Default::default(),
            scheduled: 0,
            lineage: 0,
            route: Default::default(),
            transaction_age_ms: 0,
            payload: Payload::End,
        };
        let output =
            |nth| Delivery { at: if nth < late { 100 - nth } else { 1 }, ..on_time.clone() };
        p99_lag(&Vec::from_iter((0..1_000).map(output)))
    };
    assert_eq!([p99(10), p99(11), p99(20), p99_lag(&[])], [Some(1), Some(90), Some(90), None]);
}
