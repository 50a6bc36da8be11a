//! A service on tokio under faults, as a test of one's own has it: in processes, with sockets, and
//! judged at its sink.

use aftermath::{Guarantee, Results, Scenario, ServiceEntry, Sink, Status, System, service};
use aftermath_net::net::{TcpListener, TcpStream};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::sleep;

/// Passes each number on to the printer. It answers before it has done so, or after.
async fn relay(answers_first: bool) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(number) = client.read_u64().await else { continue };
        if answers_first {
            client.write_u8(1).await?;
        }
        sleep(Duration::from_millis(10)).await;
        let mut printer = TcpStream::connect("printer:7000").await?;
        printer.write_u64(number).await?;
        printer.read_u8().await?;
        if !answers_first {
            let _ = client.write_u8(1).await;
        }
    }
}

async fn send(number: u64) -> io::Result<u8> {
    let mut relay = TcpStream::connect("relay:7000").await?;
    relay.write_u64(number).await?;
    relay.read_u8().await
}

/// Sends a number until the relay has answered.
async fn insist(number: u64) -> io::Result<u8> {
    loop {
        match send(number).await {
            Ok(answer) => return Ok(answer),
            Err(_) => sleep(Duration::from_millis(50)).await,
        }
    }
}

async fn print(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut relay, _) = listener.accept().await?;
        let Ok(number) = relay.read_u64().await else { continue };
        sink.output(number, "printed");
        let _ = relay.write_u8(1).await;
    }
}

fn relays() -> ServiceEntry {
    let system = |system: &mut System| {
        let answers_first = system.variant() == "answers-first";
        system
            .host("relay", move |_| relay(answers_first))
            .source("client", |input| insist(input.id))
            .sink("printer", print);
    };
    ServiceEntry { variants: &["answers-first", "answers-last"], ..service("relay", system) }
}

fn under_a_crash() -> Results {
    Scenario::of(relays())
        .claims(Guarantee::AtLeastOnce)
        .fault("process-crash", "relay", "1s..1500ms", "300ms")
        .inputs(50, 25)
        .seeds(0..6)
        .run()
}

#[test]
fn accepted_numbers_survive_a_crash() {
    let system = |system: &mut System| {
        system
            .host("relay", |_| relay(false))
            .source("client", |input| insist(input.id))
            .sink("printer", print);
    };
    Scenario::service("relay", system)
        .claims(Guarantee::AtLeastOnce)
        .fault("process-crash", "relay", "1s..1500ms", "300ms")
        .inputs(50, 25)
        .run()
        .assert_held();
}

#[test]
fn a_relay_that_answers_before_it_has_passed_a_number_on_loses_some() {
    let results = under_a_crash();
    let of = |variant: &str| {
        results.records().iter().filter(move |r| r.run.strategy == variant).collect::<Vec<_>>()
    };
    let (first, last) = (of("answers-first"), of("answers-last"));
    assert_eq!((first.len(), last.len()), (6, 6));
    let told: Vec<_> = last.iter().map(|r| (r.status, &r.reasons)).collect();
    assert!(last.iter().all(|r| r.status == Status::Held), "{told:?}");
    let broken = first.iter().filter(|r| r.status == Status::Broken && r.counts.lost == 1).count();
    assert!(broken > 0, "no seed hits the relay between its answer and the printer");
    let panic =
        catch_unwind(AssertUnwindSafe(|| results.assert_held())).expect_err("a promise is broken");
    let text = panic.downcast_ref::<String>().expect("the panic has a text");
    assert!(text.contains("relay: case base under answers-first is broken"), "{text}");
    assert!(text.contains("never arrived"), "{text}");
}

#[test]
fn heartbeat_loss_hits_its_port_and_no_other() {
    let relay = ServiceEntry { variants: &["answers-last"], ..relays() };
    let relay = Scenario::of(relay).claims(Guarantee::AtLeastOnce).inputs(20, 25).seeds(0..1);
    for (port, status) in [("port = 7000", Status::Held), ("port = 7001", Status::Inconclusive)] {
        let link = "client <-> relay";
        let results =
            relay.clone().fault_with("heartbeat-loss", link, "600ms", "200ms", port).run();
        assert_eq!(results.records()[0].status, status, "{port}");
    }
}
