// A user's strategy test, written against the library of 26e94f0.

use aftermath::{Record, Registry, Results, Scenario, Status, cli};
use std::process::ExitCode;

fn main() -> ExitCode {
    cli::main(&Registry::built_in().with(resend_all::RESEND_ALL).called("cargo run --"))
}

fn is_good(record: &Record) -> bool {
    match record.status {
        Status::Held => true,
        Status::NotCovered | Status::Inconclusive | Status::Broken => false,
    }
}

#[test]
fn a_custom_strategy_is_run_judged_and_reported() {
    let scenario: Scenario = Scenario::load("tests/released/26e94f0/programs/loss.toml");
    let results: Results = scenario.with(resend_all::RESEND_ALL).seeds(3..4).run();
    results.assert_held();

    let record: Record = results.records()[0].clone();
    assert!(is_good(&record) && record.reasons.is_empty() && record.witnesses.is_empty());
    let Record { run, counts, observed, faults, overhead, .. } = &record;
    assert_eq!((&*run.scenario, &*run.case, &*run.strategy), ("loss", "base", "resend-all"));
    assert_eq!((run.seed, run.stratum, &*run.world), (3, None, "events"));
    assert_eq!([counts.lost, counts.duplicates, counts.wrong, counts.unexpected], [0u64; 4]);
    assert_eq!([counts.delivered, counts.unique], [counts.expected; 2]);
    assert!(!observed.gap && !observed.duplicates && observed.state_same && observed.settles);
    assert_eq!(faults[0].kind, "machine-loss");
    assert!(!faults[0].met.is_empty() && faults[0].at_ns < record.length_ns);
    assert!(overhead.retained_max > 0 && overhead.traffic["tuple"].bytes > 0);
    assert!(record.last_recovery().unwrap().r2.ns() > Some(0) && record.stopped_ns() > Some(0));
    assert!(record.refused.is_none() && record.computer.is_none());
    assert_ne!(record.trace_hash, record.twin_hash);
    assert!(record.replay.starts_with("AFTERMATH_SEED=3 cargo test"));

    let folder = format!("{}/released-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    let written: std::io::Result<()> = results.write_report(&folder);
    written.unwrap();
    let page = std::fs::read_to_string(format!("{folder}/report.html")).unwrap();
    assert!(page.contains("resend-all"));
    std::fs::remove_dir_all(folder).unwrap();
}

// Every name of `aftermath::strategy`.
use aftermath::strategy::{
    Answer, Blob, CHECKPOINTS, Cause, ChannelId, Claim, Dedup, Delivery, DeliveryId, Demand,
    Downstream, EdgeId, FaultKind, Feed, Item, Link, Membership, Nanos, Node, NodeId,
    OperatorClass, OptionDoc, OptionKind, Options, PAIR_COMPLETE, Plan, Point, Positions, REFUSED,
    Received, Replica, ReplicaMessage, ReplicaNode, ReplicaProtocol, Resend, RestartFrom, Scope,
    Situation, Snapshot, Span, Stored, Strategy, StrategyEntry, Term, TimerId, Value,
};

// Users construct these structs field by field.
const DEMAND: Demand = Demand { feed: Feed::AllReplicas, retain: true, ack: true, ack_phase: None };
const OPTION: OptionDoc =
    OptionDoc { name: "copies", kind: OptionKind::Number(1, 3), default: "1", doc: "copies kept" };
const CLAIM: Claim = Claim {
    delivery: Delivery::DUPLICATES,
    value: Value::Same,
    state_same: true,
    memory_bounded: true,
    settles: true,
};
