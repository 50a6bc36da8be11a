//! A partitioned log as a workload.

use crate::services::workloads::rpc::{request, serve};
use crate::services::workloads::{assert_caught, assert_status, failure, references, runs, short};
use aftermath::history::{Call, ClientError, Consumers, Model, Value};
use aftermath::{Host, Results, Status, System};
use std::sync::{Arc, Mutex};

/// Keeps three numbers for each record. At a restart the server loses the last `forgets` records.
fn server(system: &mut System, forgets: usize) {
    system.host("server", move |host: Host| {
        let log: Arc<Mutex<Vec<i64>>> = host.kept();
        let kept = log.lock().unwrap().len().saturating_sub(3 * forgets);
        log.lock().unwrap().truncate(kept);
        serve(async move |_, arguments| {
            let mut log = log.lock().unwrap();
            let [partition, value] = arguments[..] else { return Some(log.clone()) };
            let offset = log.chunks(3).filter(|record| record[0] == partition).count();
            log.extend([partition, offset as i64, value]);
            Some(log[log.len() - 3..].to_vec())
        })
    });
}

fn log(system: &mut System, forgets: usize) {
    server(system, forgets);
    system.clients("client", 2, |_| perform);
}

/// A correct log, whose clients poll from their own positions. After an error, a consumer that
/// `resets` goes on at the end of the log, as with Kafka's `auto.offset.reset=latest`.
fn consumers(system: &mut System, resets: bool) {
    server(system, 0);
    system.clients("client", 2, move |_| {
        let mut position = Some(0);
        async move |call: Call| {
            if call.f != "poll" {
                return perform(call).await;
            }
            let Ok(Value::List(records)) = perform(call).await else {
                position = position.filter(|_| !resets);
                return Err(ClientError::fail("the poll has consumed nothing"));
            };
            let start = position.replace(records.len()).unwrap_or(records.len());
            Ok(Value::List(records[start..].to_vec()))
        }
    });
}

async fn perform(call: Call) -> Result<Value, ClientError> {
    let arguments = Vec::from_iter([&call.key, &call.value].into_iter().filter_map(Value::as_int));
    let numbers = request("server", &call.f, &arguments).await?;
    if call.f == "send" {
        return Ok(numbers.into());
    }
    Ok(numbers.chunks(3).map(|record| Value::from(record.to_vec())).collect())
}

#[test]
fn a_log_that_forgets_its_end_loses_records_and_reuses_their_offsets() {
    let scenario = references(|system, is_buggy| log(system, if is_buggy { 4 } else { 0 }));
    let scenario = scenario.workload(short(Model::Log).keys(3).reads());
    let results = scenario.fault("process-crash", "server", "1s..1200ms", "300ms").run();
    assert_caught(&results, "offset-conflict");
    assert!(runs(&results, "buggy").iter().all(|run| run.counts.lost == 4));
}

fn with_consumers(declared: Consumers) -> Results {
    let workload = short(Model::Log).rate_per_s(50).keys(2).reads().consumers(declared);
    let scenario = references(consumers).workload(workload);
    scenario.fault("process-crash", "server", "1s..1200ms", "300ms").run()
}

#[test]
fn a_consumer_that_resets_to_the_end_skips_records() {
    let results = with_consumers(Consumers::NoSeek);
    assert_caught(&results, "skipped");
    let message = failure(|| results.assert_held());
    assert!(message.contains("the consumer went past it between the two polls"), "{message}");
    let history = runs(&results, "correct")[0].history.as_ref().unwrap();
    assert!(history.checked.contains(&"no record skipped between polls".to_string()));
    assert!(history.notes.is_empty(), "{:?}", history.notes);
}

#[test]
fn skips_of_consumers_that_may_seek_are_said_to_be_unchecked() {
    let results = with_consumers(Consumers::MaySeek);
    assert_status(&results, "buggy", Status::Held);
    let history = runs(&results, "buggy")[0].history.as_ref().unwrap();
    assert_eq!(history.count("skipped"), None);
    assert!(history.notes[0].contains("between two polls were not checked"), "{:?}", history.notes);
}
