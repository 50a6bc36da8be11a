//! Leaders, and faults on them and on groups of hosts.

use crate::services::workloads::rpc::{forward, request, serve};
use crate::services::workloads::{assert_caught, ms, references, runs, short};
use aftermath::builder::{At, Fault, Link};
use aftermath::history::Model;
use aftermath::{Host, Record, ServiceScenario, System};
use std::io;
use std::time::Duration;
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, timeout};

const LEASE: Duration = ms(300);

/// Grants a lease to one node at a time.
async fn lock() -> io::Result<()> {
    let mut holder: Option<(i64, Instant)> = None;
    serve(async move |_, node| {
        let is_taken =
            holder.is_some_and(|(holder, until)| holder != node[0] && Instant::now() < until);
        (!is_taken).then(|| {
            holder = Some((node[0], Instant::now() + LEASE));
            Vec::new()
        })
    })
    .await
}

/// Leads while it has the lease. The buggy node keeps leading when it cannot reach the lock.
async fn node(host: Host, id: i64, holds_on: bool) -> io::Result<()> {
    spawn_local(serve(async |_, _| Some(Vec::new())));
    sleep(ms(10 * id as u64)).await;
    loop {
        let asked = Instant::now();
        match timeout(ms(50), request("lock", "lease", &[id])).await {
            Ok(granted) => host.set_leader(granted.is_ok() && asked.elapsed() < LEASE),
            Err(_) if holds_on => {}
            Err(_) => host.set_leader(false),
        }
        // After a pause this timer has fired, but the lease may be over.
        sleep(ms(50)).await;
        if asked.elapsed() >= LEASE {
            host.set_leader(false);
        }
    }
}

fn cluster(system: &mut System, holds_on: bool) {
    system
        .host("a", move |host| node(host, 1, holds_on))
        .host("b", move |host| node(host, 2, holds_on))
        .host("lock", |_| lock())
        .clients("client", 2, |index| async move |call| forward(["a", "b"][index], &call).await);
}

fn scenario() -> ServiceScenario {
    references(cluster).workload(short(Model::Ping).single_leader()).patience(ms(100))
}

fn leaders(run: &Record) -> Vec<&str> {
    let tenures = run.history.as_ref().and_then(|history| history.leaders.as_ref());
    tenures.expect("leaders are reported").iter().map(|tenure| &*tenure.node).collect()
}

fn targets(run: &Record) -> Vec<&str> {
    run.faults.iter().map(|fault| &*fault.node).collect()
}

#[test]
fn an_isolated_leader_that_does_not_step_down_causes_split_brain() {
    let isolation = Fault::partition(Link::between("leader", "others")).lasting(ms(800));
    let results = scenario().inject(isolation, ms(1000)).run();
    assert_caught(&results, "split-brain");
    let run = runs(&results, "correct")[0];
    assert_eq!((targets(run), leaders(run)), (vec!["a <-> b, lock"], vec!["a", "b"]));
    assert!(run.history.as_ref().unwrap().bytes_per_write > Some(0));
}

#[test]
fn a_leader_that_crashes_or_is_paused_does_not_count_as_leading() {
    let scenario = scenario().variants(&["correct"]);
    for fault in ["process-crash", "machine-loss", "pause"] {
        let results = scenario.clone().fault(fault, "leader", "1s", "800ms").run();
        results.assert_held();
        assert_eq!(leaders(&results.records()[0]), ["a", "b"], "{fault}");
    }
}

#[test]
fn targets_are_resolved_when_their_fault_starts() {
    let groups = Link::one_way_groups(&["a", "b"], &["client"]);
    let results = scenario()
        .variants(&["correct"])
        .fault("pause", "follower", "700ms", "100ms")
        .fault("process-crash", "leader", "1s", "800ms")
        .inject(Fault::pause("leader").lasting(ms(20)), At::mark("leader", 2))
        .inject(Fault::slow_link(groups, ms(5), ms(0)).lasting(ms(200)), ms(2000))
        .fault("partition", "a, client1 <-> others", "4s", "100ms")
        .run();
    results.assert_held();
    let expected = ["b", "a", "b", "a, b -> client1, client2", "a, client1 <-> b, lock"];
    assert_eq!(targets(&results.records()[0]), expected);
}
