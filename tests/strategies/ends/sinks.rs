//! Sinks flush, queue, fail and let transactions expire, each in its own way.

use super::{MS, claim, held, records};
use crate::support::{Scratch, aftermath, every_strategy};
use aftermath_record::conditions::{Loss, SinkErrors};
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};

/// 100 writes a second for 20 s.
const JOB: &str = "
    timing.interval = '1s'
    sink.reads = 'every-write'
    input = { generated = { tuples = 2000, keys = 20 }, rate_per_s = 100 }
    pipeline.capacity_per_s.write = 1000
    pipeline.operators.orders = { kind = 'source' }
    pipeline.operators.write = { kind = 'map', from = 'orders' }
    pipeline.operators.warehouse = { kind = 'sink', from = 'write' }
";

fn rollback(rest: &str) -> String {
    format!("strategies = ['checkpoint-rollback']{JOB}{rest}")
}

fn only(text: &str) -> Record {
    records(&format!("seeds = '0..1'\n{text}")).remove(0)
}

#[test]
fn a_writer_that_restarts_during_an_outage_loses_writes_only_if_the_sink_does_not_flush() {
    for outage in [
        "partition = { between = ['write', 'warehouse'] }",
        "process-crash = { node = 'warehouse' }",
    ] {
        let faults = format!(
            "fault = [
                {{ {outage}, at = '5s', for = '4s' }},
                {{ process-crash = {{ node = 'write' }}, at = '8500ms', for = '100ms' }},
            ]"
        );
        let flushed = held(&rollback(&faults));
        assert_eq!(flushed.counts.lost, 0, "{outage}");
        assert!(!claim(&flushed).gap);
        // The last checkpoint is at most one interval older than the crash.
        let unflushed = only(&rollback(&format!("sink.flush = false\n{faults}")));
        assert_eq!(unflushed.status, Status::NotCovered, "{outage}");
        assert!((240..=350).contains(&unflushed.counts.lost), "{:?}", unflushed.counts);
    }
}

#[test]
fn the_backlog_of_a_slow_sink_dies_with_its_writer_unless_the_sink_flushes() {
    let slow = "pipeline.capacity_per_s.warehouse = 200
        fault = [
            { slow-node = { node = 'warehouse', times = 10 }, at = '5s', for = '4s' },
            { process-crash = { node = 'write' }, at = '8500ms', for = '100ms' },
        ]";
    assert_eq!(held(&rollback(slow)).counts.lost, 0);
    let unflushed = only(&rollback(&format!("sink.flush = false\n{slow}")));
    assert_eq!(unflushed.status, Status::NotCovered, "{:?}", unflushed.reasons);
    assert!(unflushed.counts.lost > 100, "{:?}", unflushed.counts);
}

#[test]
fn a_slow_sink_builds_a_backlog() {
    let record = held(&rollback(
        "pipeline.capacity_per_s.warehouse = 200
        fault = [{ slow-node = { node = 'warehouse', times = 10 }, at = '5s', for = '4s' }]",
    ));
    // It writes 80 of 400 outputs, and then gains 100 a second.
    let recovery = Quantity::NormalAgain.read(&record).and_then(|it| it.exact()).unwrap();
    assert!((6_900 * MS..=7_500 * MS).contains(&recovery), "{recovery}");
}

#[test]
fn every_strategy_keeps_its_outputs_through_the_crash_of_a_plain_sink() {
    let fault = "fault = [{ machine-loss = { node = 'warehouse' }, at = '5s', for = '2s' }]";
    for record in records(&format!("seeds = '0..1'\n{}\n{JOB}{fault}", every_strategy())) {
        let name = &record.run.strategy;
        assert_eq!(record.status, Status::Held, "{name}: {:?}", record.reasons);
        assert_eq!(record.counts.delivered, 2000, "{name}");
        assert_eq!(record.faults[0].kind, "machine-loss");
        let downtime = Quantity::Stopped.read(&record).and_then(|it| it.exact()).unwrap();
        // The writer may notice the sink's return only with its next retransmission.
        assert!((1_980 * MS..=2_250 * MS).contains(&downtime), "{name}: {downtime}");
    }
}

#[test]
fn a_transaction_expires_while_its_sink_is_down() {
    let most_lost = |outage: &str| {
        let all = records(&rollback(&format!(
            "seeds = '0..1'
            sink.kind = 'transactional'
            sink.transaction_timeout = '3s'
            [[fault]]
            process-crash = {{ node = 'warehouse' }}
            at = {{ stepped_from = '5s' }}
            for = '{outage}'"
        )));
        for record in &all {
            assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
            let has_expired = record.conditions.losses.contains(&Loss::TransactionTimeout);
            assert_eq!(has_expired, record.counts.lost > 0);
        }
        all.iter().map(|record| record.counts.lost).max()
    };
    // The transaction of one interval is prepared, and its commit never comes.
    assert_eq!(most_lost("8s"), Some(100));
    assert_eq!(most_lost("1s"), Some(0));
}

const THREE_SINKS: &str = "
    pipeline.operators.ledger = { kind = 'sink', from = 'write' }
    pipeline.operators.table = { kind = 'sink', from = 'write' }
    sinks.ledger.kind = 'transactional'
    sinks.table.reads = 'idempotent'
    timing.phases.checkpoint = '0ms'
    fault = [{ machine-loss = { node = 'write' }, at = '5500ms' }]
";

#[test]
fn each_sink_has_its_own_kind_and_reader() {
    let record = held(&rollback(THREE_SINKS));
    let sinks = &record.conditions.sinks;
    assert_eq!([sinks["ledger"], sinks["table"]], [SinkErrors::default(); 2]);
    assert!((49..=51).contains(&sinks["warehouse"].duplicates), "{sinks:?}");
    assert_eq!(record.counts.duplicates, sinks["warehouse"].duplicates);
}

#[test]
fn a_plain_sink_excuses_no_duplicate_at_the_others() {
    use crate::support::{judge_logs, parse, reference_of, run_one};
    let scenario = parse(&rollback(THREE_SINKS), "three.toml");
    let case = &scenario.cases[0];
    let reference = reference_of(&case.config, 0, false);
    for (name, status) in
        [("warehouse", Status::Held), ("ledger", Status::Broken), ("table", Status::Broken)]
    {
        let mut run = run_one(&case.config, 0, false);
        let systems = &run.plan.systems;
        let sink = systems.operators.iter().find(|it| it.name == name).unwrap().instances[0];
        let mut outputs = run.deliveries.iter();
        let index = outputs.position(|it| it.route.sink == sink.0 && it.scheduled > 5_600 * MS);
        let copy = run.deliveries[index.unwrap()].clone();
        run.deliveries.insert(index.unwrap(), copy);
        assert_eq!(judge_logs(&scenario, case, 0, &run, &reference).status, status, "{name}");
    }
}

#[test]
fn wrong_settings_of_sinks_are_refused() {
    let scratch = Scratch::new("sinks");
    for (keys, complaint) in [
        ("sinks.warehous.kind = 'transactional'", "did you mean `warehouse`?"),
        ("sinks.warehouse = { reads = 'idempotent', retention = '5s' }", "shorter than the input"),
        ("fault = [{ storage-slow = { node = 'warehouse' }, at = '1s' }]", "no simulated disk"),
    ] {
        let path = scratch.write("job.toml", rollback(keys));
        aftermath(&["run", &path, "--out", &scratch.at("out")]).exits(2).complains(complaint);
    }
}
