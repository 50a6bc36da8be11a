//! The simulated TCP behaves as that of Linux. Where no fault is needed, the same server and client
//! run on both.

use super::{MS, between, fault, on, plan};
use aftermath_harness::hosts::{HostFault, Hosts, Seen};
use aftermath_harness::seed::Seed;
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

/// The client has this result in a simulated run, and on the loopback of Linux.
#[track_caller]
fn assert_on_both<S, C>(server: fn(TcpListener) -> S, client: fn(String) -> C, expected: &str)
where
    S: Future<Output = io::Result<()>> + Send + 'static,
    C: Future<Output = io::Result<String>> + 'static,
{
    let seen = simulate(server, client, &[]);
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
    assert_result(&seen, expected);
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
fn a_client_that_has_shut_its_half_down_gets_the_answer() {
    assert_on_both(echo, ask, "hello");
}

#[test]
fn writes_to_a_closed_socket_fail() {
    assert_on_both(|listener| async move { listener.accept().await.map(drop) }, write_on, "broken");
}

#[test]
fn writes_to_a_crashed_process_fail_before_it_is_back() {
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 105, 4_000);
    assert_result(&simulate(echo, write_on, &[crash]), "broken");
}

#[test]
fn an_answer_that_came_before_a_reset_can_be_read() {
    let server = |listener: TcpListener| async move {
        let (mut client, _) = listener.accept().await?;
        // The second byte is not read, so the end of the socket is a reset.
        client.read_u8().await?;
        client.write_u8(7).await
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        server.write_u16(0).await?;
        sleep(ms(50)).await;
        Ok(format!("{}, {:?}", server.read_u8().await?, server.read_u8().await.unwrap_err().kind()))
    };
    assert_on_both(server, client, "7, ConnectionReset");
}

#[test]
fn a_port_with_open_connections_takes_a_new_listener() {
    let server = |listener: TcpListener| async move {
        let ((mut first, _), address) = (listener.accept().await?, listener.local_addr()?);
        drop(listener);
        let listener = TcpListener::bind(address).await?;
        first.write_u8(1).await?;
        echo(listener).await
    };
    let client = |address: String| async {
        let mut first = TcpStream::connect(&address).await?;
        first.read_u8().await?;
        ask(address).await
    };
    assert_on_both(server, client, "hello");
}

#[test]
fn a_receiver_that_does_not_read_stops_its_sender() {
    let server = |listener: TcpListener| async move {
        let _client = listener.accept().await?;
        pending().await
    };
    let client = |address| async {
        let (mut server, block) = (TcpStream::connect(address).await?, vec![0; 1 << 20]);
        for _ in 0..100 {
            let Ok(written) = timeout(ms(200), server.write_all(&block)).await else {
                return Ok("stopped".into());
            };
            written?;
        }
        Ok("all written".into())
    };
    assert_on_both(server, client, "stopped");
}

#[test]
fn a_handshake_that_the_client_gave_up_does_not_keep_the_port_after_a_crash() {
    let client = |address: String| async {
        timeout(ms(50), TcpStream::connect(&address)).await.expect_err("the link is cut");
        sleep(ms(500)).await;
        ask(address).await
    };
    let cut = fault(r#"{"partition": {}}"#, between("client", "server"), 0, 100);
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 200, 100);
    assert_result(&simulate(echo, client, &[cut, crash]), "hello");
}

#[test]
fn a_paused_client_connects_although_the_server_has_answered_and_closed() {
    let server =
        |listener: TcpListener| async move { listener.accept().await?.0.write_u8(7).await };
    let client =
        |address| async { Ok(TcpStream::connect(address).await?.read_u8().await?.to_string()) };
    let pause = fault(r#"{"pause": {}}"#, on("client"), 1, 100);
    assert_result(&simulate(server, client, &[pause]), "7");
}

#[test]
fn a_stream_goes_on_as_soon_as_a_long_partition_is_over() {
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        for _ in 0..1_700 {
            server.write_u8(1).await?;
            sleep(ms(1)).await;
        }
        timeout(ms(10), server.read_exact(&mut [0; 1_700])).await??;
        Ok("in time".into())
    };
    let cut = fault(r#"{"partition": {}}"#, between("client", "server"), 100, 1_500);
    assert_result(&simulate(echo, client, &[cut]), "in time");
}

#[test]
fn a_lost_machine_does_not_repeat_the_bytes_that_a_partition_has_dropped() {
    let server = |listener: TcpListener| async move {
        let (mut client, _) = listener.accept().await?;
        sleep(ms(150)).await;
        client.write_u8(7).await
    };
    let client = |address| async {
        let mut server = TcpStream::connect(address).await?;
        Ok(timeout(ms(1_000), server.read_u8()).await??.to_string())
    };
    let service = pair(server, client);
    for (link, end, expected) in [
        (r#"{"partition": {}}"#, r#"{"machine-loss": {}}"#, "TimedOut"),
        (r#"{"message-loss": {"probability": "100%"}}"#, r#"{"power-loss": {}}"#, "TimedOut"),
        // The kernel lives on, or the network has the bytes.
        (r#"{"partition": {}}"#, r#"{"process-crash": {}}"#, "7"),
        (r#"{"partition": {"in_flight": "held"}}"#, r#"{"machine-loss": {}}"#, "7"),
    ] {
        let link = fault(link, between("client", "server"), 100, 300);
        assert_result(&run(&service, &[link, fault(end, on("server"), 200, 100)]), expected);
    }
}

#[test]
fn a_machine_that_is_back_resets_old_connections_and_takes_new_ones() {
    let client = |address: String| async {
        let mut old = TcpStream::connect(&address).await?;
        sleep(ms(150)).await;
        old.write_u8(1).await?;
        let new = ask(address).await?;
        Ok(format!("{:?}, {new}", old.read_u8().await.unwrap_err().kind()))
    };
    let loss = fault(r#"{"machine-loss": {}}"#, on("server"), 100, 1_500);
    assert_result(&simulate(echo, client, &[loss]), "ConnectionReset, hello");
}

#[test]
fn a_client_gives_a_silent_machine_up_after_two_minutes() {
    let loss = fault(r#"{"machine-loss": {}}"#, on("server"), 0, 121_000);
    let seen = simulate(echo, ask, &[loss]);
    assert_result(&seen, "TimedOut");
    assert_eq!(seen.outputs[0].at / (1_000 * MS), 120);
}

#[test]
fn a_crash_closes_sockets_that_the_process_has_leaked() {
    let server = |listener: TcpListener| async move {
        std::mem::forget((listener.accept().await?, listener));
        Ok(())
    };
    let client = |address: String| async {
        let read = TcpStream::connect(&address).await?.read(&mut [0]).await?;
        sleep(ms(200)).await;
        TcpStream::connect(address).await.map(|_| format!("{read} bytes, connected"))
    };
    let crash = fault(r#"{"process-crash": {}}"#, on("server"), 100, 100);
    assert_result(&simulate(server, client, &[crash]), "0 bytes, connected");
}

#[test]
fn a_host_reaches_itself_and_binds_a_port_once() {
    let client = |_| async {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let address = listener.local_addr()?;
        let second = TcpListener::bind(address).await.unwrap_err().kind();
        tokio::spawn(echo(listener));
        Ok(format!("{second:?}, {}", ask(address.to_string()).await?))
    };
    assert_on_both(echo, client, "AddrInUse, hello");
}

#[test]
fn a_client_can_look_a_host_up_and_wait_for_readiness() {
    let client = |address| async {
        let server = TcpStream::connect(lookup_host(address).await?.next().unwrap()).await?;
        let early = server.try_read(&mut [0]).unwrap_err().kind();
        server.writable().await?;
        server.try_write(b"abc")?;
        server.readable().await?;
        let peeked = server.peek(&mut [0; 2]).await?;
        Ok(format!("{early:?}, {peeked}, {}", server.try_read(&mut [0; 8])?))
    };
    assert_on_both(echo, client, "WouldBlock, 2, 3");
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
fn every_byte_comes_once_and_in_order_under_faults_that_overlap() {
    let client = |address| async {
        let (mut read, mut write) = TcpStream::connect(address).await?.into_split();
        let bytes: Vec<u8> = (0..500_000_u32).flat_map(u32::to_le_bytes).collect();
        let (slowly, at_once) = bytes.split_at(40_000);
        let send = async {
            for part in slowly.chunks(100) {
                write.write_all(part).await?;
                sleep(ms(1)).await;
            }
            write.write_all(at_once).await?;
            write.shutdown().await
        };
        let mut back = Vec::new();
        tokio::try_join!(send, read.read_to_end(&mut back))?;
        Ok(if back == bytes { "the same" } else { "others" }.into())
    };
    let service = pair(echo, client);
    let kinds = ["partition", "partition", "slow-link", "message-loss", "reorder", "pause"];
    for seed in 0..30 {
        let mut draw = Seed(seed).stream("faults");
        let faults = kinds.map(|kind| {
            let place = if kind == "pause" { on("server") } else { between("client", "server") };
            fault(&format!(r#"{{"{kind}": {{}}}}"#), place, draw.below(500), 1 + draw.below(300))
        });
        assert_result(&run(&service, &faults), "the same");
    }
}
