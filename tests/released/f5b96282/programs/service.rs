// The typed builder of a service's scenario.

use super::store::{scenario, store};
use super::{FOLDER, ms};
use aftermath::builder::{Amount, At, Delivery, Expect, Fault, Link, Quantity, Target, ValueClass};
use aftermath::{Guarantee, Record, Registry, Scenario, ServiceScenario, Status, cli};
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::time::Duration;

fn main() -> ExitCode {
    let registry = Registry::built_in().with_service(store());
    assert!(registry.service("store").is_some() && registry.services().len() == 1);
    cli::main(&registry)
}

fn always<T: Amount + Clone>(quantity: Quantity, range: RangeInclusive<T>) -> Expect {
    let expect = Expect::default().each(quantity, range.clone()).mean(quantity, range.clone());
    expect.min(quantity, range.clone()).max(quantity, range)
}

/// Runs one case for each fault, and returns the records of the variant that syncs.
fn under_each(faults: Vec<(Fault, At)>) -> Vec<Record> {
    let count = faults.len();
    let inject = |case: ServiceScenario, (fault, at): (Fault, At)| case.inject(fault, at);
    let cases = faults.into_iter().enumerate().fold(scenario(), |scenario, (number, fault)| {
        scenario.case(&format!("fault {number}"), move |case| inject(case, fault.clone()))
    });
    let records = cases.variants(&["fsync"]).run().records().to_vec();
    assert_eq!(records.len(), count);
    records
}

#[test]
fn a_power_loss_takes_acknowledged_ids_only_without_an_fsync() {
    let safe = always(Quantity::Lost, 0..=0).delivery(Delivery::None).value(ValueClass::Same);
    let unsafe_ = Expect::default().status(Status::Broken).each(Quantity::Lost, 1..=20);
    let results = scenario()
        .name("power")
        .about("the store loses power")
        .option("attempts", 20)
        .option("poll", "2s")
        .option("file", "wal")
        .keys(3)
        .every(ms(100))
        .warm_up(ms(400))
        .patience(ms(5000))
        .drain_within(ms(10_000))
        .latency(ms(2))
        .expect(always(Quantity::Stopped, Duration::ZERO..=ms(5000)))
        .expect(Expect::default().under("fsync", safe).under("no-fsync", unsafe_))
        .inject(Fault::power_loss("store").lasting(ms(200)), ms(1850))
        .run();
    results.assert_held();

    let [safe, broken] = results.records() else { panic!("there are two variants") };
    assert_eq!((&*safe.run.scenario, &*safe.run.strategy), ("power", "fsync"));
    assert_eq!((safe.status, safe.counts.unique, safe.counts.pending), (Status::Held, 20, 0));
    assert!(safe.unproven.is_none() && safe.unreached.is_empty() && safe.warnings.is_empty());
    assert!(safe.overhead.cpu_ns > 0 && safe.history.is_none() && !safe.casts_doubt());
    assert!(!safe.checks.is_empty() && safe.checks.iter().all(|check| check.held));
    assert!(broken.counts.lost > 0 && !broken.witnesses.is_empty(), "{broken:?}");
}

#[test]
fn recorded_inputs_are_replayed_and_bad_rows_are_skipped() {
    let results = Scenario::of(store())
        .claims(Guarantee::AtLeastOnce)
        .variants(&["fsync"])
        .recorded(format!("{FOLDER}/orders.csv"), "dish")
        .value_column("price")
        .time_column("ordered_at")
        .skip_malformed()
        .speed(2)
        .take(7)
        .only([0..2, 3..6])
        .inject(Fault::process_crash("store").lasting(ms(100)), ms(800))
        .seeds(0..1)
        .run();
    results.assert_held();
    let record = &results.records()[0];
    assert_eq!((record.counts.unique, record.rows_left_out), (5, 1));
}

#[test]
fn the_builder_writes_the_keys_of_a_scenario_file() {
    let expect = Expect::default().observed_exactly();
    let text = scenario().filters().aggregates().rate_per_s(7).expect(expect).text();
    for line in ["filters = true", "aggregates = true", "rate_per_s = 7", "\"exactly\""] {
        assert!(text.contains(line), "{text}");
    }
}

#[test]
#[ignore = "gate"]
fn every_typed_fault_is_injected() {
    let link = || Link::between("client", "store");
    let faults = [
        ("process-crash", Fault::process_crash(Target::from("store"))),
        ("process-stop", Fault::process_stop(["store"], ms(100))),
        ("machine-loss", Fault::machine_loss("store").losing_packets()),
        ("power-loss", Fault::power_loss("store")),
        ("pause", Fault::pause("store")),
        ("slow-node", Fault::slow_node("store", 4)),
        ("clock-jump", Fault::clock_jump("store", ms(300)).backwards()),
        ("clock-drift", Fault::clock_drift("store", -0.1)),
        ("storage-slow", Fault::storage_slow("store", ms(10))),
        ("storage-refuse", Fault::storage_refuse("store", 0.5)),
        ("storage-lose", Fault::storage_lose("store", 0.5)),
        ("storage-tear", Fault::storage_tear("store")),
        ("partition", Fault::partition(link()).holding_packets()),
        ("partition", Fault::partition(Link::between_groups(&["client", "reader"], &["store"]))),
        ("partition", Fault::partition(Link::one_way_groups(&["store"], &["client", "reader"]))),
        ("connection-reset", Fault::connection_reset(link()).silently()),
        ("slow-link", Fault::slow_link(Link::one_way("client", "store"), ms(5), ms(2))),
        ("message-loss", Fault::message_loss(link(), 0.2).draws(3)),
        ("heartbeat-loss", Fault::heartbeat_loss(link(), 7000, 0.2)),
        ("duplicate", Fault::duplicate(link(), 0.5, ms(3))),
        ("reorder", Fault::reorder(link(), 0.5, ms(3))),
        ("redelivery", Fault::redelivery(link(), 0.5, ms(50))),
    ];
    let (mut kinds, faults): (Vec<_>, Vec<_>) = faults.into_iter().unzip();
    let at = At::from(ms(700)..ms(800));
    let mut faults = Vec::from_iter(faults.into_iter().map(|it| (it.lasting(ms(400)), at.clone())));
    kinds.push("clock-offset");
    faults.push((Fault::clock_offset("store", ms(300)), Duration::ZERO.into()));
    for (record, kind) in under_each(faults).iter().zip(kinds) {
        assert_eq!(record.faults[0].kind, kind);
        // Only the loss of its disk may cost the store an id.
        assert!(record.status != Status::Broken || kind == "machine-loss", "{record:?}");
    }
}

#[test]
#[ignore = "gate"]
fn a_crash_is_injected_at_every_kind_of_point() {
    let starts =
        [At::mark("written", 3), At::mark_of("store", "written", 4), At::send(5), At::file_operation(9)];
    let crash = Fault::process_crash("store").lasting(ms(100));
    for record in under_each(starts.map(|at| (crash.clone(), at)).to_vec()) {
        assert_eq!((record.status, record.faults.len()), (Status::Held, 1), "{record:?}");
    }
}

#[test]
#[ignore = "gate"]
fn a_matrix_has_a_run_for_each_value_and_stratum() {
    let results = scenario()
        .variants(&["fsync"])
        .matrix("down", [100, 300], |case, down| {
            case.inject(Fault::pause("store").lasting(ms(down)), At::strata(2, ms(600)..ms(1000)))
                .inject(Fault::process_crash("store").lasting(ms(down)), At::after_previous(ms(500)))
        })
        .run();
    results.assert_held();
    let runs = results.records().iter().map(|record| (&*record.run.case, record.run.stratum.unwrap()));
    assert_eq!(Vec::from_iter(runs), [("down 100", 0), ("down 100", 1), ("down 300", 0), ("down 300", 1)]);
}
