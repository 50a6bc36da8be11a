//! Pairs of simulated services, and what they share: a request protocol and the check of a pair.

mod evidence;
mod more_public_bugs;
mod pairs;
mod public_bugs;
mod tampered;

use aftermath::builder::Fault;
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Record, Scenario, ServiceEntry, ServiceScenario, Sink, Status, System, service};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Answers one request on each connection. An error of `answer` rejects the request.
async fn serve(mut answer: impl AsyncFnMut(String) -> io::Result<String>) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut peer, mut request) = (listener.accept().await?.0, String::new());
        if peer.read_to_string(&mut request).await.is_ok_and(|bytes| bytes > 0)
            && let Ok(response) = answer(request).await
        {
            let _ = peer.write_all(format!("{response}.").as_bytes()).await;
        }
    }
}

/// One attempt, with a timeout of 200 ms.
async fn call(host: &str, request: impl ToString) -> io::Result<String> {
    let attempt = async {
        let (mut peer, mut response) = (TcpStream::connect((host, 7000)).await?, String::new());
        peer.write_all(request.to_string().as_bytes()).await?;
        peer.shutdown().await?;
        peer.read_to_string(&mut response).await?;
        response.strip_suffix('.').map(String::from).ok_or(io::Error::other("no response"))
    };
    timeout(ms(200), attempt).await?
}

async fn retry(host: &str, request: impl ToString) -> io::Result<String> {
    loop {
        match call(host, request.to_string()).await {
            Ok(response) => return Ok(response),
            Err(_) => sleep(ms(70)).await,
        }
    }
}

/// Passes each request on to the sink, and then acknowledges it.
async fn relay() -> io::Result<()> {
    serve(async |request| retry("out", request).await).await
}

/// Reports each request, "ID" or "ID VALUE", as an output.
async fn out(sink: Sink) -> io::Result<()> {
    serve(async |request| {
        let (id, value) = request.split_once(' ').unwrap_or((&request, ""));
        sink.output(id.parse().expect("an id"), value);
        Ok(String::new())
    })
    .await
}

/// Adds a client of host `a` that retries, and the sink.
fn retrying(system: &mut System) {
    system.source("client", |input| retry("a", input.id)).sink("out", out);
}

/// Adds a client of host `a` that makes one attempt, and the sink.
fn impatient(system: &mut System) {
    system.source("client", |input| call("a", input.id)).sink("out", out);
}

/// 50 inputs, one every 40 ms from 500 ms on. The fault lasts from 1,010 to 1,310 ms.
fn under(fault: Fault, scenario: ServiceScenario) -> ServiceScenario {
    scenario.inputs(50, 25).seeds(0..1).inject(fault.lasting(ms(300)), ms(1_010))
}

/// A buggy and a corrected variant under a fault. `describe` gets whether it is the buggy one.
fn pair(fault: Fault, describe: fn(&mut System, bool)) -> ServiceScenario {
    let entry = service("pair", move |system| describe(system, system.variant() == "buggy"));
    under(fault, Scenario::of(ServiceEntry { variants: &["buggy", "corrected"], ..entry }))
}

/// Checks that the corrected variant holds, and that the buggy one has this status and reason.
/// Returns the record of the buggy one.
#[track_caller]
fn check(pair: ServiceScenario, status: Status, reason: &str) -> Record {
    let results = pair.run();
    let [buggy, corrected] = results.records() else { panic!("not one run of each variant") };
    assert_eq!(corrected.status, Status::Held, "corrected: {:?}", corrected.reasons);
    assert_verdict(buggy, status, reason);
    assert!(catch_unwind(AssertUnwindSafe(|| results.assert_held())).is_err());
    buggy.clone()
}

#[track_caller]
fn assert_verdict(record: &Record, status: Status, reason: &str) {
    assert_eq!(record.status, status, "{:?}", record.reasons);
    assert!(record.reasons.join("; ").contains(reason), "{reason}: {:?}", record.reasons);
}
