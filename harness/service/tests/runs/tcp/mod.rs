//! Servers and clients on the simulated TCP.

mod faults;
mod linux;

use super::{MS, between, fault, on, plan};
use aftermath_core::hosts::{HostFault, Hosts, Seen};
use aftermath_core::seed::Seed;
use aftermath_service::net::{TcpListener, TcpStream, lookup_host};
use aftermath_service::{Service, Sink, System};
use std::future::pending;
use std::io::{self, ErrorKind};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// A server, and a client that gets its address. The only output is the client's result.
fn pair<S, C>(server: fn(TcpListener) -> S, client: fn(String) -> C) -> Service
where
    S: Future<Output = io::Result<()>> + 'static,
    C: Future<Output = io::Result<String>> + 'static,
{
    Service::new("pair", move |system: &mut System| {
        system.host("server", move |_| async move {
            server(TcpListener::bind("0.0.0.0:1").await?).await?;
            pending::<io::Result<()>>().await
        });
        system.source("idle", |_| async { io::Result::Ok(()) });
        system.sink("client", move |sink: Sink| async move {
            sink.output(0, text(client("server:1".to_string()).await));
            io::Result::Ok(())
        });
    })
}

fn simulate<S, C>(
    server: fn(TcpListener) -> S,
    client: fn(String) -> C,
    faults: &[HostFault],
) -> Seen
where
    S: Future<Output = io::Result<()>> + 'static,
    C: Future<Output = io::Result<String>> + 'static,
{
    run(&pair(server, client), faults)
}

fn run(service: &Service, faults: &[HostFault]) -> Seen {
    let mut plan = plan(1);
    (plan.faults, plan.quiet_ns, plan.longest_ns) = (faults.to_vec(), 3_000 * MS, 130_000 * MS);
    service.run(&plan).unwrap()
}

fn text(result: io::Result<String>) -> String {
    result.unwrap_or_else(|error| format!("{:?}", error.kind()))
}

#[track_caller]
fn assert_result(seen: &Seen, expected: &str) {
    let result = seen.outputs.first().map(|output| &*output.value);
    assert_eq!(result, Some(expected), "{:?} {:?}", seen.ended, seen.faults);
}

async fn echo(listener: TcpListener) -> io::Result<()> {
    loop {
        let (mut read, mut write) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut read, &mut write).await });
    }
}

async fn ask(address: String) -> io::Result<String> {
    let mut server = TcpStream::connect(address).await?;
    server.write_all(b"hello").await?;
    server.shutdown().await?;
    let mut answer = String::new();
    server.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// Writes for two seconds, and never reads.
async fn write_on(address: String) -> io::Result<String> {
    let mut server = TcpStream::connect(address).await?;
    for _ in 0..200 {
        sleep(ms(10)).await;
        match server.write_u8(1).await.map_err(|error| error.kind()) {
            Err(ErrorKind::BrokenPipe | ErrorKind::ConnectionReset) => return Ok("broken".into()),
            other => other?,
        }
    }
    Ok("all written".into())
}

#[test]
fn closed_connections_give_their_ports_back() {
    let client = |address: String| async move {
        // A host has 16,384 ports for its clients.
        for _ in 0..170 {
            let calls: JoinSet<_> = (0..100).map(|_| ask(address.clone())).collect();
            calls.join_all().await.into_iter().try_for_each(|answer| answer.map(drop))?;
        }
        Ok("all answered".into())
    };
    assert_result(&simulate(echo, client, &[]), "all answered");
}

#[test]
fn an_unknown_host_is_told_with_the_known_ones() {
    let client = |_| async { Ok(TcpStream::connect("sever:1").await.unwrap_err().to_string()) };
    let expected = "no host is called `sever`; the hosts are server, idle, client";
    assert_result(&simulate(echo, client, &[]), expected);
}
