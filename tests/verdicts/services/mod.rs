//! Pairs of simulated services, and what they share: a request protocol, clients and sinks.

mod clocks;
mod evidence;
mod more_public_bugs;
mod pair;
mod pairs;
mod public_bugs;
mod queue;
mod shutdown;
mod storage;
mod tampered;
mod wording;

use aftermath::builder::Fault;
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Record, ServiceScenario, Sink, Status, System};
use std::collections::BTreeSet;
use std::io;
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
        let mut peer = listener.accept().await?.0;
        let mut request = String::new();
        // A peer that has lost power never closes its connection.
        if let Ok(Ok(1..)) = timeout(ms(200), peer.read_to_string(&mut request)).await
            && let Ok(response) = answer(request).await
        {
            let _ = peer.write_all(format!("{response}.").as_bytes()).await;
        }
    }
}

/// One attempt, with a timeout of 200 ms.
async fn call(host: &str, request: impl ToString) -> io::Result<String> {
    let attempt = async {
        let mut peer = TcpStream::connect((host, 7000)).await?;
        let mut response = String::new();
        peer.write_all(request.to_string().as_bytes()).await?;
        peer.shutdown().await?;
        peer.read_to_string(&mut response).await?;
        response.strip_suffix('.').map(String::from).ok_or(io::Error::other("no response"))
    };
    timeout(ms(200), attempt).await?
}

/// The pause after so many failed attempts. It grows, or retries would keep a server overloaded.
fn backoff(attempts: u64) -> Duration {
    ms(70 * attempts.saturating_sub(4).clamp(1, 30))
}

async fn retry(host: &str, request: impl ToString) -> io::Result<String> {
    let mut attempts = 0;
    loop {
        attempts += 1;
        match call(host, request.to_string()).await {
            Ok(response) => return Ok(response),
            Err(_) => sleep(backoff(attempts)).await,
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

/// Acknowledges each request, "ID KEY", and reports the first of each key as an output.
async fn deduplicate(sink: Sink) -> io::Result<()> {
    let mut seen = BTreeSet::new();
    serve(async |request| {
        let (id, key) = request.split_once(' ').expect("an id and a key");
        if seen.insert(key.to_owned()) {
            sink.output(id.parse().expect("an id"), "");
        }
        Ok(String::new())
    })
    .await
}

/// 50 inputs, one every 40 ms from 500 ms on.
fn with_inputs(scenario: ServiceScenario) -> ServiceScenario {
    scenario.inputs(50, 25).seeds(0..1)
}

/// The fault lasts from 1,010 to 1,310 ms.
fn inject(fault: Fault, scenario: ServiceScenario) -> ServiceScenario {
    scenario.inject(fault.lasting(ms(300)), ms(1_010))
}

fn under(fault: Fault, scenario: ServiceScenario) -> ServiceScenario {
    inject(fault, with_inputs(scenario))
}

#[track_caller]
fn assert_verdict(record: &Record, status: Status, reason: &str) {
    assert_eq!(record.status, status, "{:?}", record.reasons);
    assert!(record.reasons.join("; ").contains(reason), "{reason}: {:?}", record.reasons);
}
