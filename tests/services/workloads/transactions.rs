//! Transactions, banks and locks as workloads.

use crate::services::workloads::rpc::{request, serve};
use crate::services::workloads::{assert_caught, failure, ms, references, runs, short};
use aftermath::builder::Workload;
use aftermath::history::{Call, ClientError, Isolation, Model, Value};
use aftermath::{Host, Results, ServiceScenario, System};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

fn under_a_crash(scenario: ServiceScenario, workload: Workload) -> Results {
    let scenario = scenario.workload(workload.rate_per_s(200));
    scenario.fault("process-crash", "server", "1s..1200ms", "300ms").run()
}

/// A log of writes, each its key and value. `snapshot` returns all of it. `commit` takes the length
/// of a snapshot, the keys that must not have changed since, -1, and the writes. At a restart the
/// server loses the last `forgets` writes.
fn log(system: &mut System, forgets: usize) {
    system.host("server", move |host: Host| {
        let log: Arc<Mutex<Vec<i64>>> = host.kept();
        let kept = log.lock().unwrap().len().saturating_sub(2 * forgets);
        log.lock().unwrap().truncate(kept);
        serve(async move |_, arguments| {
            let mut log = log.lock().unwrap();
            let Some((length, rest)) = arguments.split_first() else { return Some(log.clone()) };
            let (keys, writes) = rest.split_at(rest.iter().position(|it| *it == -1)?);
            let mut later = log.get(*length as usize..)?.chunks(2);
            later.all(|write| !keys.contains(&write[0])).then(|| log.extend(&writes[1..]))?;
            Some(Vec::new())
        })
    });
}

async fn commit(length: usize, keys: &[i64], writes: &[i64]) -> Result<(), ClientError> {
    request("server", "commit", &[&[length as i64], keys, &[-1], writes].concat()).await.map(drop)
}

/// Runs a transaction on a snapshot. Validating only its writes gives snapshot isolation.
async fn transact(
    call: Call,
    are_lists: bool,
    validates_reads: bool,
) -> Result<Value, ClientError> {
    let mut log = request("server", "snapshot", &[]).await?;
    let length = log.len();
    let mut keys = Vec::new();
    let mut results = Vec::<Value>::new();
    for access in call.value.as_list().unwrap() {
        let [action, name, value] = access.as_list().unwrap() else { panic!("{access}") };
        let key = name.as_int().unwrap();
        log.extend(value.as_int().into_iter().flat_map(|value| [key, value]));
        keys.extend((validates_reads || !value.is_null()).then_some(key));
        let mut list = log.chunks(2).filter(|write| write[0] == key).map(|write| write[1]);
        let read = if are_lists { list.collect() } else { list.next_back().into() };
        let result = if value.is_null() { read } else { value.clone() };
        results.push(vec![action.clone(), name.clone(), result].into());
    }
    commit(length, &keys, &log[length..]).await?;
    Ok(results.into())
}

fn validating(system: &mut System, are_lists: bool, only_writes: bool) {
    log(system, 0);
    system.clients("client", 4, move |_| {
        async move |call| transact(call, are_lists, !only_writes).await
    });
}

#[test]
#[ignore = "gate"]
fn a_database_that_validates_only_writes_has_write_skew_and_snapshot_isolation() {
    let lists = references(|system, is_buggy| validating(system, true, is_buggy));
    let registers = references(|system, is_buggy| validating(system, false, is_buggy));
    for (scenario, model) in [(lists, Model::ListAppend), (registers, Model::RwRegister)] {
        let results = under_a_crash(scenario.clone(), short(model));
        assert_caught(&results, "G2-item");
        let message = failure(|| results.assert_held());
        assert!(message.contains("T2: client") && message.contains("after it."), "{message}");
        let results = under_a_crash(scenario, short(model).isolation(Isolation::SnapshotIsolation));
        results.assert_held();
        let history = runs(&results, "buggy")[0].history.as_ref().unwrap();
        assert!(history.count("G2-item") > Some(0) && history.isolation_anomalies() == Some(0));
    }
}

#[test]
fn commits_that_a_crash_takes_back_are_lost_at_any_level() {
    let scenario = references(|system, is_buggy| {
        log(system, if is_buggy { 5 } else { 0 });
        system.clients("client", 4, |_| async |call| transact(call, true, true).await);
    });
    let results =
        under_a_crash(scenario, short(Model::ListAppend).isolation(Isolation::ReadUncommitted));
    assert_caught(&results, "lost");
    for run in runs(&results, "buggy") {
        assert_eq!(run.counts.lost, 5);
        let history = run.history.as_ref().unwrap();
        assert!(history.intervals.iter().any(|interval| interval.lost > 0));
    }
}

/// Four accounts that start with 10. The buggy client does not notice that another has paid in.
async fn bank(call: Call, is_buggy: bool) -> Result<Value, ClientError> {
    let log = request("server", "snapshot", &[]).await?;
    let balance = |account| log.chunks(2).rfind(|write| write[0] == account).map_or(10, |it| it[1]);
    let Some(&[Value::Int(from), Value::Int(to), Value::Int(amount)]) = call.value.as_list() else {
        return Ok((0..4).map(balance).collect());
    };
    if balance(from) < amount {
        return Ok(false.into());
    }
    let keys = if is_buggy { &[from][..] } else { &[from, to] };
    commit(log.len(), keys, &[from, balance(from) - amount, to, balance(to) + amount]).await?;
    Ok(true.into())
}

#[test]
fn a_bank_that_overwrites_a_balance_has_a_wrong_total() {
    let scenario = references(|system, is_buggy| {
        log(system, 0);
        system.clients("client", 4, move |_| async move |call| bank(call, is_buggy).await);
    });
    assert_caught(&under_a_crash(scenario, short(Model::Bank)), "wrong-total");
}

#[test]
fn a_lock_that_is_granted_before_it_is_stored_has_two_holders() {
    let scenario = references(|system, is_buggy| {
        system.host("server", move |host: Host| {
            let holders: Arc<Mutex<BTreeMap<i64, i64>>> = host.kept();
            serve(async move |function, arguments| {
                let key = arguments[0];
                let client = arguments[1];
                let holder = holders.lock().unwrap().get(&key).copied();
                let is_done = holder == (function == "release").then_some(client);
                let holders = Arc::clone(&holders);
                let store = move || match (is_done, holder) {
                    (true, None) => _ = holders.lock().unwrap().insert(key, client),
                    (true, Some(_)) => _ = holders.lock().unwrap().remove(&key),
                    (false, _) => {}
                };
                if is_buggy && function == "acquire" {
                    tokio::spawn(async move {
                        tokio::time::sleep(ms(3)).await;
                        store();
                    });
                } else {
                    store();
                }
                Some(vec![is_done.into()])
            })
        });
        system.clients("client", 4, |client| {
            async move |call: Call| {
                let arguments = [call.key.as_int().unwrap(), client as i64];
                Ok((request("server", &call.f, &arguments).await? == [1]).into())
            }
        });
    });
    assert_caught(&under_a_crash(scenario, short(Model::Mutex)), "not-linearizable");
}
