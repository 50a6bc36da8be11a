//! A first test of a service: a relay is crashed, and must not lose what it has acknowledged.

use aftermath::{Guarantee, Results, Scenario, Sink, System};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

/// The service: forwards each number to the printer, and acknowledges it before or after that.
pub async fn relay(answers_first: bool) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(number) = client.read_u64().await else { continue };
        if answers_first {
            client.write_u8(1).await?;
        }
        sleep(Duration::from_millis(10)).await;
        send("printer:7000", number).await?;
        if !answers_first {
            let _ = client.write_u8(1).await;
        }
    }
}

/// Sends a number, and waits for its acknowledgement.
pub async fn send(address: &str, number: u64) -> io::Result<u8> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_u64(number).await?;
    stream.read_u8().await
}

/// The client: retries until the relay has acknowledged the number.
pub async fn publish(number: u64) -> io::Result<()> {
    while send("relay:7000", number).await.is_err() {
        sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

/// The sink: reports each output with the id of its input.
pub async fn printer(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut relay, _) = listener.accept().await?;
        let Ok(number) = relay.read_u64().await else { continue };
        sink.output(number, "printed");
        let _ = relay.write_u8(1).await;
    }
}

fn crash_the_relay(answers_first: bool) -> Results {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .host("relay", move |_| relay(answers_first))
            .source("client", |input| publish(input.id))
            .sink("printer", printer);
    };
    Scenario::service("relay", system)
        .claims(Guarantee::AtLeastOnce)
        .fault("process-crash", "relay", "1s..1500ms", "300ms")
        .inputs(50, 25)
        .run()
}

#[test]
fn accepted_numbers_survive_a_crash() {
    crash_the_relay(false).assert_held();
}

#[test]
#[should_panic(expected = "never arrived")]
fn an_early_acknowledgement_loses_numbers() {
    crash_the_relay(true).assert_held();
}
