// A log with one partition, whose records are in a mock of a database.

use super::ms;
use aftermath::builder::{Fault, Workload};
use aftermath::history::{Call, ClientError, Consumers, Model, Value};
use aftermath::{Record, Scenario, ServiceScenario, Status, System};
use aftermath_net::net::{TcpListener, TcpStream};
use std::io;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

type Rows = Arc<Mutex<Vec<i64>>>;

/// The request that appends nothing.
const READ: i64 = -1;

/// Appends the number in each request, and answers 10 ms later with the whole log.
async fn serve(rows: Rows) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let rows = Arc::clone(&rows);
        tokio::spawn(async move {
            let request = client.read_i64().await?;
            if request != READ {
                rows.lock().unwrap().push(request);
            }
            let response = serde_json::to_vec(&*rows.lock().unwrap())?;
            tokio::time::sleep(ms(10)).await;
            client.write_all(&response).await
        });
    }
}

async fn exchange(request: i64) -> Result<Vec<Value>, ClientError> {
    let mut server = TcpStream::connect("log:7000").await.map_err(ClientError::fail)?;
    server.write_i64(request).await?;
    let mut response = Vec::new();
    server.read_to_end(&mut response).await?;
    let values: Vec<i64> = serde_json::from_slice(&response).map_err(io::Error::from)?;
    Ok((0..).zip(values).map(|(offset, value)| [0, offset, value].into_iter().collect()).collect())
}

/// A poll returns one record, and then moves on by `stride` records.
fn log(stride: usize, declares_mock: bool) -> ServiceScenario {
    let system = move |system: &mut System| {
        let rows = Rows::default();
        system.fresh_globals().host("log", move |_| serve(Arc::clone(&rows)));
        if declares_mock {
            system.durable_mock("log");
        }
        system.clients("client", 1, move |_| {
            let mut position = 0;
            async move |call: Call| match &*call.f {
                "send" => Ok(exchange(call.value.as_int().unwrap()).await?.pop().unwrap()),
                "poll" => {
                    let polled = Vec::from_iter(exchange(READ).await?.into_iter().nth(position));
                    position += stride * polled.len();
                    Ok(Value::List(polled))
                }
                _ => Ok(Value::List(exchange(READ).await?)),
            }
        });
    };
    Scenario::service("log", system).workload(load()).seeds(0..1)
}

fn load() -> Workload {
    Workload::of(Model::Log).keys(1).reads().rate_per_s(20).length(ms(1000)).after(ms(300))
}

fn crash(scenario: ServiceScenario) -> Record {
    scenario.inject(Fault::process_crash("log").lasting(ms(100)), ms(1200)).run().records()[0].clone()
}

#[test]
#[ignore = "gate"]
fn data_that_outlives_its_host_must_be_declared_as_a_mock() {
    // All services are described before the first of them runs.
    let [undeclared, declared] = [log(1, false), log(1, true)].map(crash);
    assert_eq!((undeclared.status, declared.status), (Status::Inconclusive, Status::Held));
}

#[test]
#[ignore = "gate"]
fn a_skipped_record_breaks_the_run_only_if_consumers_do_not_seek() {
    let skipping = log(2, true);
    assert_eq!(crash(skipping.clone()).status, Status::Held);
    let record = crash(skipping.workload(load().consumers(Consumers::NoSeek)));
    assert_eq!(record.status, Status::Broken);
    assert!(record.history.unwrap().violations().any(|anomaly| anomaly.kind == "skipped"));
}

#[tokio::test]
#[ignore = "gate"]
async fn a_tokio_test_aborts_requests_that_have_taken_effect() {
    let abort = "abort = 'close', after = '5ms'";
    let results = log(1, true).fault_with("connection-reset", "client -> log", "1s", "300ms", abort).run();
    results.assert_held();
    assert!(results.records()[0].history.as_ref().unwrap().unknown > 0);
    // The test's own runtime still works.
    assert_eq!(tokio::spawn(async { 7 }).await.unwrap(), 7);
}
