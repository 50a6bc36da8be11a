//! A server and a client on the sockets of the parent module.

use super::IS_SIMULATED;
pub(super) use super::net::{TcpListener, TcpStream};
pub(super) use crate::{MS, plan};
use aftermath_core::hosts::{HostFault, Hosts, RunResult};
use aftermath_service::{Service, Sink, System};
pub(super) use std::future::pending;
pub(super) use std::io::{self, ErrorKind};
use std::time::Duration;
pub(super) use tokio::io::{AsyncReadExt, AsyncWriteExt};
pub(super) use tokio::time::{sleep, timeout};

pub(super) fn ms(count: u64) -> Duration {
    Duration::from_millis(count)
}

/// A server, and a client that gets its address. The only output is the client's result.
pub(super) fn pair<S, C>(server: fn(TcpListener) -> S, client: fn(String) -> C) -> Service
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

pub(super) fn simulate<S, C>(
    server: fn(TcpListener) -> S,
    client: fn(String) -> C,
    faults: &[HostFault],
) -> RunResult
where
    S: Future<Output = io::Result<()>> + 'static,
    C: Future<Output = io::Result<String>> + 'static,
{
    run(&pair(server, client), faults)
}

pub(super) fn run(service: &Service, faults: &[HostFault]) -> RunResult {
    let mut plan = plan(1);
    plan.faults = faults.to_vec();
    plan.quiet_ns = 3_000 * MS;
    plan.longest_ns = 130_000 * MS;
    service.run(&plan).unwrap()
}

pub(super) fn text(result: io::Result<String>) -> String {
    result.unwrap_or_else(|error| format!("{:?}", error.kind()))
}

#[track_caller]
pub(super) fn assert_result(seen: &RunResult, expected: &str) {
    let result = seen.outputs.first().map(|output| &*output.value);
    assert_eq!(result, Some(expected), "{:?} {:?}", seen.ended, seen.faults);
}

pub(super) async fn echo(listener: TcpListener) -> io::Result<()> {
    loop {
        let (mut read, mut write) = listener.accept().await?.0.into_split();
        tokio::spawn(async move { tokio::io::copy(&mut read, &mut write).await });
    }
}

pub(super) async fn ask(address: String) -> io::Result<String> {
    let mut server = TcpStream::connect(address).await?;
    server.write_all(b"hello").await?;
    server.shutdown().await?;
    let mut answer = String::new();
    server.read_to_string(&mut answer).await?;
    Ok(answer)
}

/// Writes for two seconds, and never reads.
pub(super) async fn write_on(address: String) -> io::Result<String> {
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

/// The client has this result in a simulated run, and on the loopback of Linux. A build
/// that has only one of the two checks that one.
#[track_caller]
pub(super) fn assert_on_both<S, C>(
    server: fn(TcpListener) -> S,
    client: fn(String) -> C,
    expected: &str,
) where
    S: Future<Output = io::Result<()>> + Send + 'static,
    C: Future<Output = io::Result<String>> + 'static,
{
    let simulated = IS_SIMULATED.then(|| simulate(server, client, &[]));
    if cfg!(target_os = "linux") {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let result = runtime.block_on(async {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            let address = listener.local_addr()?.to_string();
            tokio::spawn(server(listener));
            client(address).await
        });
        assert_eq!(text(result), expected, "on Linux");
    }
    if let Some(seen) = simulated {
        assert_result(&seen, expected);
    }
}
