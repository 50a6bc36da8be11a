//! A service must serve before and after the faults; doing nothing is not safe.

use crate::services::workloads::rpc::{Numbers, serve, store, use_set};
use crate::services::workloads::{
    assert_status, failure, ms, references, references_with_defaults, runs, short,
};
use aftermath::builder::Fault;
use aftermath::history::Model;
use aftermath::{Host, Results, Status, System, fs};
use std::io;

fn under_a_crash(describe: fn(&mut System, bool)) -> Results {
    let scenario = references(describe).workload(short(Model::Set)).patience(ms(200));
    scenario.fault("process-crash", "store", "1s", "300ms").run()
}

fn add_clients(system: &mut System) {
    system.clients("client", 2, |_| |call| use_set("store", "store", call));
}

/// Creates a pid file, and returns whether an earlier process has left one.
async fn has_crashed() -> io::Result<bool> {
    let exists = fs::try_exists("pid").await?;
    fs::write("pid", "1").await?;
    Ok(exists)
}

#[test]
fn a_service_that_never_serves_again_is_broken_whatever_drain_within_is() {
    let scenario = references_with_defaults(|system, hangs| {
        add_clients(system.host("store", move |host: Host| async move {
            if has_crashed().await? && hangs {
                std::future::pending::<()>().await;
            }
            store(host.kept()).await
        }));
    });
    let scenario = scenario.workload(short(Model::Set)).seeds(0..1);
    let scenario = scenario.fault("process-crash", "store", "1s", "300ms");
    let results = scenario.run();
    assert_status(&results, "correct", Status::Held);
    assert_status(&results, "buggy", Status::Broken);
    assert_status(&scenario.drain_within(ms(1000)).run(), "buggy", Status::Broken);
}

#[test]
fn a_service_that_exits_after_its_restart_is_broken() {
    let results = under_a_crash(|system, exits| {
        add_clients(system.host("store", move |host: Host| async move {
            if has_crashed().await? && exits {
                return Err(io::Error::other("the pid file exists"));
            }
            store(host.kept()).await
        }));
    });
    assert_status(&results, "correct", Status::Held);
    assert_status(&results, "buggy", Status::Broken);
    assert!(failure(|| results.assert_held()).contains("the pid file exists"));
}

#[test]
fn a_service_that_rejects_every_write_does_not_hold() {
    let results = under_a_crash(|system, rejects| {
        add_clients(system.host("store", move |host: Host| {
            let numbers: Numbers = host.kept();
            serve(async move |function, arguments| {
                let mut numbers = numbers.lock().unwrap();
                if function != "add" {
                    return Some(numbers.clone());
                }
                (!rejects).then(|| numbers.extend(arguments)).map(|()| Vec::new())
            })
        }));
    });
    assert_status(&results, "correct", Status::Held);
    assert_status(&results, "buggy", Status::Inconclusive);
    assert_eq!(runs(&results, "buggy")[0].history.as_ref().unwrap().acknowledged_writes, 0);
    let message = failure(|| results.assert_held());
    assert!(message.contains("rejected"), "{message}");
}

#[test]
fn a_fault_without_a_duration_heals_when_the_load_ends() {
    let scenario =
        references(|system, _| add_clients(system.host("store", |host| store(host.kept()))));
    let crash = Fault::process_crash("store");
    let scenario = scenario.variants(&["correct"]).workload(short(Model::Set));
    scenario.inject(crash, ms(3000)).run().assert_held();
}
