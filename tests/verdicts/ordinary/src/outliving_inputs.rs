//! Queues whose backlog or record of processed inputs lives in the test, and their correct versions.

use crate::outliving::lives_in_the_test;
use crate::store::*;
use aftermath::{Guarantee, Host, Inputs, Results, Sink};
use std::collections::BTreeSet;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

type Ids = Arc<Mutex<BTreeSet<i64>>>;

/// Repeats a request until it is answered.
async fn call(host: &str, request: i64) -> Vec<i64> {
    loop {
        let attempt = async {
            exchange(TcpStream::connect((host, 7000)).await?, &request.to_be_bytes()).await
        };
        if let Ok(Ok(response)) = timeout(ms(200), attempt).await {
            return response;
        }
        sleep(ms(20)).await;
    }
}

async fn publish(input: aftermath::Input) -> R {
    call("a", input.id as i64).await;
    Ok(())
}

/// Remembers each id, and lists them all to its reader.
async fn topic(ids: Ids) -> R {
    serve(async |request| {
        let mut ids = ids.lock().unwrap();
        if request == LIST {
            return Ok(ids.iter().copied().collect());
        }
        ids.insert(request);
        Ok(Vec::new())
    })
    .await
}

async fn reader(sink: Sink) -> R {
    let mut seen = BTreeSet::new();
    loop {
        for id in call("a", LIST).await {
            if seen.insert(id) {
                sink.output(id as u64, "read");
            }
        }
        sleep(ms(200)).await;
    }
}

/// The buggy variant has its ids in a captured value, and the correct one on its machine.
fn ids_of(system: &System) -> impl Fn(&Host) -> Ids + use<> {
    let captured = (system.variant() == "buggy").then(Ids::default);
    move |host| captured.clone().unwrap_or_else(|| host.kept())
}

fn crash(scenario: ServiceScenario) -> Results {
    let scenario = scenario.inputs(20, 25).drain_within(ms(1000)).seeds(0..2);
    scenario.fault("process-crash", "a", "700ms..900ms", "50ms").run()
}

#[test]
fn a_captured_backlog_is_noticed() {
    let scenario = pair(|system, _| {
        let ids = ids_of(system);
        system.host("a", move |host| topic(ids(&host)));
        system.source("client", publish).sink("reader", reader);
    });
    let reason = lives_in_the_test(&crash(scenario.clone().variants(&["buggy"])));
    assert!(reason.starts_with("acknowledged data survived"), "{reason}");
    crash(scenario.variants(&["correct"])).assert_held();
}

/// The topic keeps nothing, and its producer repeats whatever the topic does not list.
#[test]
fn inputs_that_the_source_sends_again_hold() {
    async fn producer(mut inputs: Inputs) -> R {
        let sent = Ids::default();
        let journal = sent.clone();
        tokio::spawn(async move {
            for _ in 0..100 {
                sleep(ms(100)).await;
                let listed: BTreeSet<i64> = call("a", LIST).await.into_iter().collect();
                let missing = &*journal.lock().unwrap() - &listed;
                for id in missing {
                    call("a", id).await;
                }
            }
        });
        while let Some(input) = inputs.next().await {
            call("a", input.id as i64).await;
            sent.lock().unwrap().insert(input.id as i64);
            inputs.answers.accepted(input.id);
        }
        std::future::pending().await
    }
    let scenario = pair(|system, _| {
        system.host("a", |_| topic(Ids::default()));
        system.source_stream("client", producer).sink("reader", reader);
    });
    crash(scenario.variants(&["correct"])).assert_held();
}

/// Forwards each id once, and acknowledges after that.
async fn deduplicating_relay(forwarded: Ids) -> R {
    serve(async |id| {
        if !forwarded.lock().unwrap().contains(&id) {
            call("printer", id).await;
            forwarded.lock().unwrap().insert(id);
        }
        Ok(Vec::new())
    })
    .await
}

/// It prints each id once, so the relay's own record is only a cache.
async fn printer(sink: Sink) -> R {
    let mut printed = BTreeSet::new();
    serve(async |id| {
        if printed.insert(id) {
            sink.output(id as u64, "printed");
        }
        Ok(Vec::new())
    })
    .await
}

#[test]
fn a_captured_record_of_processed_inputs_is_noticed_if_duplicates_are_forbidden() {
    let scenario = pair(|system, _| {
        let ids = ids_of(system);
        system.host("a", move |host| deduplicating_relay(ids(&host)));
        system.source("client", publish).sink("printer", printer);
    });
    let buggy = scenario.clone().variants(&["buggy"]);
    let reason = lives_in_the_test(&crash(buggy.clone()));
    assert!(reason.starts_with("the service's record of processed inputs"), "{reason}");
    crash(buggy.claims(Guarantee::AtLeastOnce)).assert_held();
    crash(scenario.variants(&["correct"])).assert_held();
}

/// It is silent after the control's repeated inputs, as a service that has dropped them would be.
#[test]
fn an_outbox_that_starts_to_forward_late_holds() {
    async fn outbox(waiting: Ids) -> R {
        let backlog = waiting.clone();
        tokio::spawn(async move {
            sleep(ms(2000)).await;
            loop {
                let ids = backlog.lock().unwrap().clone();
                for id in ids {
                    call("printer", id).await;
                    backlog.lock().unwrap().remove(&id);
                }
                sleep(ms(50)).await;
            }
        });
        topic(waiting).await
    }
    let scenario = pair(|system, _| {
        system.host("a", |host| outbox(host.kept()));
        system.source("client", publish).sink("printer", printer);
    });
    let scenario = scenario.variants(&["correct"]).inputs(20, 25).seeds(0..1);
    scenario.fault("process-crash", "a", "800ms", "50ms").run().assert_held();
}
