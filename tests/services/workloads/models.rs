//! Queues, counters, ids, registers and custom checkers.

use crate::services::workloads::rpc::{Numbers, forward, request, serve};
use crate::services::workloads::{assert_caught, assert_status, failure, ms, references, short};
use crate::support::Scratch;
use aftermath::builder::Workload;
use aftermath::history::{Call, ClientError, Model, Operation, Value, Verdict, with_checker};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Host, Results, Scenario, ServiceScenario, Status, System, service};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio::time::sleep;

fn under_a_crash(scenario: ServiceScenario, workload: Workload) -> Results {
    scenario.workload(workload).fault("process-crash", "server", "1s..1200ms", "300ms").run()
}

async fn perform(call: Call) -> Result<Value, ClientError> {
    forward("server", &call).await
}

/// A durable queue. The buggy one reverses its backlog when it recovers.
fn queue(system: &mut System, reverses: bool) {
    let server = move |host: Host| {
        let backlog: Numbers = host.kept();
        if reverses {
            backlog.lock().unwrap().reverse();
        }
        serve(async move |function, arguments| {
            let mut backlog = backlog.lock().unwrap();
            backlog.extend(arguments);
            let count = match function {
                "enqueue" => 0,
                "dequeue" => backlog.len().min(1),
                _ => backlog.len(),
            };
            Some(backlog.drain(..count).collect())
        })
    };
    system.host("server", server).clients("client", 3, |_| {
        async |call: Call| match call.f.as_str() {
            "final" => Ok(request("server", "final", &[]).await?.into()),
            _ => perform(call).await,
        }
    });
}

#[test]
fn a_queue_that_reorders_after_a_crash_is_caught_unless_it_claims_no_order() {
    let scenario = references(queue);
    let workload = short(Model::Queue).rate_per_s(50);
    assert_caught(&under_a_crash(scenario.clone(), workload.clone()), "reordered");
    under_a_crash(scenario, workload.unordered()).assert_held();
}

/// A counter that `add` and `generate` raise by 1. The buggy one saves only multiples of 1000.
fn counter(system: &mut System, rounds: bool) {
    let server = move |host: Host| {
        let saved: Arc<Mutex<i64>> = host.kept();
        let mut count = *saved.lock().unwrap();
        serve(async move |function, _| {
            count += i64::from(["add", "generate"].contains(&function));
            *saved.lock().unwrap() = if rounds { count - count % 1000 } else { count };
            Some(vec![count])
        })
    };
    system.host("server", server).clients("client", 3, |_| perform);
}

#[test]
fn a_counter_that_saves_in_batches_loses_increments() {
    let results = under_a_crash(references(counter), short(Model::Counter));
    assert_caught(&results, "lost");
    let message = super::failure(|| results.assert_held());
    assert!(message.contains("A sum cannot tell which add is missing."), "{message}");
    assert!(!message.contains("add(1)"), "{message}");
}

#[test]
fn ids_may_come_in_any_order_but_only_once() {
    assert_caught(&under_a_crash(references(counter), short(Model::UniqueIds)), "duplicated");
}

#[test]
fn a_demanded_guarantee_needs_a_workload_that_counts_its_errors() {
    use crate::support::{campaign, root};
    use aftermath_core::Registry;
    use aftermath_core::claims::Claims;

    let entry = aftermath::service("counter", |system: &mut System| counter(system, false));
    let registry = Registry::built_in().with_service(entry);
    let verdict = |kind: &str| {
        let text =
            format!("[service]\nname = 'counter'\n[workload]\nkind = '{kind}'\nlength = '1s'\n");
        let scenario = aftermath_scenario::parse(&text, "counter.toml", root(), &registry);
        let mut scenario = scenario.expect("valid");
        scenario.demanded = Some(Claims::AtLeastOnce);
        campaign(&scenario).records.remove(0)
    };
    assert_eq!(verdict("counter").status, Status::Held);
    let ids = verdict("unique-ids");
    assert_eq!(ids.status, Status::Inconclusive);
    assert!(
        ids.reasons[0].contains("does not count both lost and duplicated"),
        "{:?}",
        ids.reasons
    );
}

// ANCHOR: checker
fn ids_increase(history: &[Operation]) -> Verdict {
    let id = |index: usize| history[index].result()?.as_int();
    for later in 0..history.len() {
        let is_before =
            |earlier: &usize| history[*earlier].completed_ns < history[later].invoked_ns;
        let is_larger = |earlier: &usize| id(later).is_some() && id(*earlier) >= id(later);
        if let Some(earlier) = (0..later).filter(is_before).find(is_larger) {
            return Verdict::invalid("an id is not above an earlier one", vec![earlier, later]);
        }
    }
    Verdict::Valid
}
// ANCHOR_END: checker

#[test]
fn a_custom_checker_decides_and_its_finding_is_printed() {
    let results = under_a_crash(references(counter).checker(ids_increase), short(Model::UniqueIds));
    assert_caught(&results, "custom");
    let message = failure(|| results.assert_held());
    assert!(message.contains("an id is not above an earlier one"), "{message}");
    assert!(message.contains("generate() → 1"), "{message}");
}

#[test]
fn an_undecided_custom_checker_does_not_pass() {
    let scenario = references(counter).checker(|_| Verdict::Undecided("too few ids".to_string()));
    let results = under_a_crash(scenario.variants(&["correct"]), short(Model::UniqueIds));
    assert_status(&results, "correct", Status::Inconclusive);
    assert!(failure(|| results.assert_held()).contains("too few ids"));
}

#[test]
fn a_scenario_file_takes_a_custom_checker() {
    let scratch = Scratch::new("custom-checker");
    let text = "seeds = '0..1'\nservice.name = 'ids'\n\
                workload = { kind = 'unique-ids', length = '1s' }";
    let ids = service("ids", |system: &mut System| counter(system, false));
    let ids = with_checker(ids, |_| Verdict::Undecided("too hard".to_string()));
    let results = Scenario::load(scratch.write("ids.toml", text)).with_service(ids).run();
    let record = &results.records()[0];
    assert_eq!(record.status, Status::Inconclusive);
    assert!(record.reasons.concat().contains("too hard"), "{record:?}");
}

#[test]
fn a_compare_and_set_that_does_not_compare_is_not_linearizable() {
    let scenario = references(|system, always_sets| {
        let server = move |host: Host| {
            let registers: Arc<Mutex<BTreeMap<i64, i64>>> = host.kept();
            serve(async move |_, arguments| {
                sleep(ms(5)).await;
                let mut registers = registers.lock().unwrap();
                let current = registers.get(&arguments[0]).copied();
                match *arguments {
                    [_, from, _] if current != Some(from) && !always_sets => return None,
                    [key, .., value] => registers.insert(key, value),
                    _ => return Some(current.into_iter().collect()),
                };
                Some(Vec::new())
            })
        };
        system.host("server", server).clients("client", 4, |_| perform);
    });
    let workload = short(Model::CasRegister).rate_per_s(50).keys(2);
    assert_caught(&under_a_crash(scenario, workload), "not-linearizable");
}

/// Answers each number on a connection with itself.
async fn echo() -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        spawn_local(async move {
            while let Ok(number) = stream.read_i64().await {
                let _ = stream.write_i64(number).await;
            }
        });
    }
}

#[test]
fn a_client_keeps_its_connection_until_a_call_times_out() {
    let scenario = references(|system, _| {
        system.host("server", |_| echo()).clients("client", 2, |_| {
            let mut connection = None;
            let mut sent = 0;
            async move |_| {
                let stream = match &mut connection {
                    Some(stream) => stream,
                    none => none.insert(TcpStream::connect("server:7000").await?),
                };
                sent += 1;
                stream.write_i64(sent).await?;
                assert_eq!(stream.read_i64().await?, sent, "the response to an earlier call");
                Ok(sent.into())
            }
        });
    });
    let scenario = scenario.variants(&["correct"]).patience(ms(100)).checker(|history| {
        let own = history.iter().filter(|operation| operation.client == 0);
        let counts: Vec<_> = own.filter_map(|operation| operation.result()?.as_int()).collect();
        let connections = counts.iter().filter(|count| **count == 1).count();
        if connections == 2 && counts.len() > 10 {
            Verdict::Valid
        } else {
            Verdict::invalid(format!("the calls per connection were {counts:?}"), Vec::new())
        }
    });
    let scenario = scenario.workload(short(Model::Ping));
    scenario.fault("pause", "server", "1s", "300ms").run().assert_held();
}
