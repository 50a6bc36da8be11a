//! Lost, stale, late and duplicated writes to a set.

use crate::services::workloads::rpc::{Numbers, request, serve, store, use_set};
use crate::services::workloads::{
    assert_caught, assert_status, failure, ms, references, runs, short,
};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Guarantee, Scenario, Status, System};
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::sleep;

async fn perform(call: Call) -> Result<Value, ClientError> {
    match call.value.as_int() {
        Some(number) => request("store", "add", &[number]).await.map(|_| Value::Null),
        None => Ok(request("store", "list", &[]).await?.into()),
    }
}

#[test]
fn writes_that_were_read_and_then_lost_are_reported_with_a_witness() {
    let scenario = references(|system, in_memory| {
        system
            .host("store", move |host| {
                store(if in_memory { Numbers::default() } else { host.kept() })
            })
            .clients("client", 2, |_| |call| use_set("store", "store", call));
    });
    let scenario = scenario.fault("process-crash", "store", "1s", "300ms");
    let results = scenario.workload(short(Model::Set).reads()).run();
    assert_caught(&results, "lost");
    let message = failure(|| results.assert_held());
    let history = runs(&results, "buggy")[0].history.as_ref().unwrap();
    let lost = history.anomalies.iter().find(|anomaly| anomaly.kind == "lost").unwrap();
    assert!(message.contains("acknowledged writes were lost"), "{message}");
    assert!(lost.witness.len() >= 2, "{lost:?}");
    assert!(message.contains("add(") && message.contains("final"), "{message}");
}

/// Adds a number to the replica, however long that takes.
async fn replicate(number: i64, back_off: Duration) {
    while request("replica", "add", &[number]).await.is_err() {
        sleep(back_off).await;
    }
}

/// A primary that acknowledges each write at once, and passes it to `background`.
fn replicated<F: Future<Output = ()> + 'static>(
    system: &mut System,
    background: impl Fn(i64) -> F + Copy + 'static,
) {
    let primary = move |_| {
        serve(async move |_, numbers| {
            spawn_local(background(numbers[0]));
            Some(Vec::new())
        })
    };
    system.host("primary", primary).host("replica", |host| store(host.kept())).clients(
        "client",
        2,
        |_| |call| use_set("primary", "replica", call),
    );
}

#[test]
fn reads_from_a_lagging_replica_are_stale_even_without_a_fault() {
    let scenario = references(|system, lags| {
        let primary = move |_| {
            serve(async move |_, numbers| {
                let number = numbers[0];
                let copied = spawn_local(async move {
                    sleep(ms(if lags { 200 } else { 0 })).await;
                    replicate(number, ms(10)).await;
                });
                if !lags {
                    copied.await.unwrap();
                }
                Some(Vec::new())
            })
        };
        system.host("primary", primary).host("replica", |host| store(host.kept())).clients(
            "client",
            2,
            |_| |call| use_set("primary", "replica", call),
        );
    });
    let results = scenario.workload(short(Model::Set).reads()).run();
    assert_caught(&results, "stale");
    assert!(runs(&results, "buggy").iter().all(|run| run.counts.lost == 0));
}

#[test]
fn a_write_that_arrives_after_a_long_back_off_is_not_lost() {
    let system = |system: &mut System| replicated(system, |number| replicate(number, ms(90_000)));
    let scenario = Scenario::service("outbox", system).workload(short(Model::Set)).seeds(0..1);
    scenario.fault("process-crash", "replica", "1s", "300ms").run().assert_held();
}

#[test]
fn a_duplicate_that_arrives_after_the_first_final_read_is_found() {
    let system = |system: &mut System| {
        replicated(system, |number| async move {
            replicate(number, ms(10)).await;
            if number == 7 {
                sleep(ms(40_000)).await;
                replicate(number, ms(10)).await;
            }
        });
    };
    let scenario = Scenario::service("echo", system).workload(short(Model::Set)).seeds(0..1);
    let results = scenario.clone().run();
    assert_status(&results, "echo", Status::Broken);
    assert_eq!(results.records()[0].counts.duplicates, 1);
    scenario.claims(Guarantee::AtLeastOnce).run().assert_held();
}

#[test]
fn the_same_seed_gives_the_same_record_and_another_seed_does_not() {
    let scenario = references(|system, _| {
        system.host("store", |host| store(host.kept())).clients("client", 3, |_| perform);
    });
    let scenario = scenario.variants(&["correct"]).workload(short(Model::Set));
    let scenario = scenario.fault_with(
        "message-loss",
        "client <-> store",
        "1s",
        "500ms",
        "probability = '10%'",
    );
    let first = scenario.run();
    let second = scenario.run();
    assert_eq!(first.records(), second.records());
    assert_ne!(first.records()[0].history, first.records()[1].history);
}
