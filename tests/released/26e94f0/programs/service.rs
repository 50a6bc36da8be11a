// A user's service tests, written against the library of 26e94f0.

use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Answers, Guarantee, Host, Input, Inputs, Registry, Scenario, ServiceEntry};
use aftermath::{ServiceScenario, Sink, Status, System, fs, service};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// Forwards ids to the printer. It acknowledges each after forwarding it, or wrongly before.
async fn relay(host: Host, acks_early: bool) -> io::Result<()> {
    let starts: Arc<AtomicU64> = host.kept();
    fs::write("/name", host.name()).await?;
    fs::File::open("/name").await?.sync_all().await?;
    assert_eq!(fs::read_to_string("/name").await?, "relay");
    let is_first_start = starts.fetch_add(1, Ordering::Relaxed) == 0;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(id) = client.read_u64().await else { continue };
        if acks_early {
            let _ = client.write_u8(1).await;
        }
        sleep(Duration::from_millis(5)).await;
        if id == 10 && is_first_start {
            host.mark("forwarding");
        }
        sleep(Duration::from_millis(5)).await;
        send("printer:7000", id).await?;
        if !acks_early {
            let _ = client.write_u8(1).await;
        }
    }
}

/// Retries until the id is acknowledged.
async fn send(address: &str, id: u64) -> io::Result<()> {
    for _ in 0..50 {
        let attempt = async {
            let mut stream = TcpStream::connect(address).await?;
            stream.write_u64(id).await?;
            stream.read_u8().await
        };
        if let Ok(Ok(_)) = timeout(Duration::from_secs(1), attempt).await {
            return Ok(());
        }
        sleep(Duration::from_millis(50)).await;
    }
    Err(io::ErrorKind::TimedOut.into())
}

async fn client(mut inputs: Inputs) -> io::Result<()> {
    let answers: Answers = inputs.answers.clone();
    while let Some(Input { id, due: _, key: _, value: _ }) = inputs.next().await {
        match send("relay:7000", id).await {
            Ok(()) => answers.accepted(id),
            Err(error) => answers.refused(id, error),
        }
    }
    Ok(())
}

async fn printer(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind(("0.0.0.0", 7000)).await?;
    loop {
        let (mut relay, _) = listener.accept().await?;
        let Ok(id) = relay.read_u64().await else { continue };
        sink.output(id, "printed");
        sink.output_as(id, "receipt", id * 2);
        let _ = relay.write_u8(1).await;
    }
}

fn relays() -> ServiceEntry {
    let system = |system: &mut System| {
        let acks_early = system.variant() == "acks-early";
        system
            .host("relay", move |host| relay(host, acks_early))
            .source("client", |input: Input| send("relay:7000", input.id))
            .sink("printer", printer);
    };
    let variants = &["acks-early", "acks-late"];
    ServiceEntry { summary: "a relay", variants, ..service("relay", system) }
}

fn from_a_file_or_a_command_line() -> (Scenario, Registry) {
    (Scenario::load("relay.toml").with_service(relays()), Registry::built_in().with_service(relays()))
}

fn may_lose(guarantee: Guarantee) -> bool {
    match guarantee {
        Guarantee::AtMostOnce => true,
        Guarantee::AtLeastOnce | Guarantee::ExactlyOnce => false,
    }
}

#[test]
fn a_crash_at_a_mark_breaks_only_the_variant_that_acknowledges_early() {
    let scenario: ServiceScenario = Scenario::of(relays())
        .claims(Guarantee::AtLeastOnce)
        .inputs(40, 20)
        .fault("process-crash", "relay", "forwarding", "200ms")
        .seeds(0..1);
    assert!(scenario.text().contains("process-crash"));
    let results = scenario.run();
    let found: Vec<_> =
        results.records().iter().map(|r| (&*r.run.strategy, r.status, r.counts.lost, r.refused)).collect();
    assert_eq!(
        found,
        [("acks-early", Status::Broken, 2, Some(0)), ("acks-late", Status::Held, 0, Some(0))]
    );
}

#[test]
fn a_streaming_client_survives_faults_of_links() {
    let system = |system: &mut System| {
        system
            .host("relay", |host| relay(host, false))
            .source_stream("client", client)
            .sink("printer", printer);
    };
    Scenario::service("streamed-relay", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(60, 20)
        .fault("partition", "client <-> relay", "700ms..900ms", "200ms")
        .fault_with("slow-link", "relay -> printer", "2s", "300ms", "by = '20ms'")
        .seeds(0..2)
        .run()
        .assert_held();
}
