//! Tests that are set up wrongly fail with a hint, and never pass.

use crate::services::workloads::rpc::{store, use_set};
use crate::services::workloads::{failure, ms, short};
use aftermath::history::{Model, Value, Verdict};
use aftermath::{Scenario, ServiceScenario, System};
use std::future::pending;

fn with_store(system: &mut System) -> &mut System {
    system.host("store", |host| store(host.kept()))
}

fn with_clients(system: &mut System) {
    with_store(system).clients("client", 2, |_| |call| use_set("store", "store", call));
}

fn with_source_and_sink(system: &mut System) {
    system.source("source", |_| pending::<Result<(), ()>>());
    system.sink("sink", |_| pending::<Result<(), ()>>());
}

fn scenario(system: fn(&mut System)) -> ServiceScenario {
    Scenario::service("store", system).seeds(0..1).drain_within(ms(500))
}

#[track_caller]
fn assert_fails(scenario: ServiceScenario, expected: &str) {
    let message = failure(|| scenario.run().assert_held());
    assert!(message.contains(expected), "{message}");
}

#[test]
fn clients_and_workloads_need_each_other() {
    let clients = scenario(with_clients);
    let streams = scenario(with_source_and_sink);
    let both = scenario(|system| {
        with_clients(system);
        with_source_and_sink(system);
    });
    let none = scenario(|system| {
        with_store(system).clients("client", 0, |_| async |_| Ok(Value::Null));
    });
    assert_fails(clients.clone(), "the scenario has no workload for them");
    assert_fails(clients.workload(Model::Set).inputs(5, 5), "input");
    assert_fails(streams.clone().workload(Model::Set), "the system has no clients");
    assert_fails(streams.checker(|_| Verdict::Valid), "the service has a checker, but");
    assert_fails(both.workload(Model::Set), "both clients and a source");
    assert_fails(none.workload(Model::Set), "adds no client");
}

#[test]
fn a_fault_needs_a_target_that_exists() {
    let scenario = scenario(with_clients).workload(short(Model::Set));
    for (fault, target, expected) in [
        ("pause", "stor", "no host set such a mark, and the hosts are store, client1, client2"),
        ("partition", "stor <-> client", "targets `stor`, but the hosts are"),
        ("pause", "leader", "call `Host::set_leader`"),
        ("partition", "leader <-> others", "call `Host::set_leader`"),
        ("process-crash", "client1", "which records the history"),
    ] {
        assert_fails(scenario.clone().fault(fault, target, "1s", "100ms"), expected);
    }
}

#[test]
fn single_leader_needs_hosts_that_report_their_leadership() {
    let scenario = scenario(with_clients).workload(short(Model::Set).single_leader());
    assert_fails(scenario, "call `Host::set_leader`");
}

#[test]
fn a_client_that_panics_is_named() {
    let scenario = scenario(|system| {
        with_store(system).clients("client", 1, |_| {
            async |call| Ok(use_set("store", "store", call).await.expect("it never fails"))
        });
    });
    let scenario = scenario.workload(short(Model::Set));
    assert_fails(
        scenario.fault("process-crash", "store", "1s", "300ms"),
        "the client `client1` ended",
    );
}

#[test]
fn a_case_cannot_have_its_own_checker() {
    let scenario = scenario(with_clients).case("own", |case| case.checker(|_| Verdict::Valid));
    assert_fails(scenario, "case `own` sets a checker");
}
