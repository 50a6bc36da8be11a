//! Exploration of a relay that withstands every default fault, and of one that does not.

use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Exploration, Explored, Guarantee, Scenario, Sink, System};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

/// Sends a number until it is acknowledged. Links fail too, so each attempt has a timeout.
async fn send(host: &str, number: u64) -> io::Result<()> {
    let attempt = async || {
        let mut stream = TcpStream::connect((host, 7000)).await?;
        stream.write_u64(number).await?;
        stream.read_u8().await
    };
    while !matches!(timeout(Duration::from_millis(200), attempt()).await, Ok(Ok(_))) {
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}

async fn relay(answers_first: bool) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        spawn_local(async move {
            let number = client.read_u64().await?;
            if answers_first {
                client.write_u8(1).await?;
                return send("printer", number).await;
            }
            send("printer", number).await?;
            client.write_u8(1).await
        });
    }
}

async fn printer(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut relay, _) = listener.accept().await?;
        let sink = sink.clone();
        spawn_local(async move {
            sink.output(relay.read_u64().await?, "printed");
            relay.write_u8(1).await
        });
    }
}

fn explore_the_relay(answers_first: bool) -> Explored {
    let system = move |system: &mut System| {
        #[cfg(all(target_os = "linux", target_env = "gnu"))]
        system.fresh_globals();
        system
            .host("relay", move |_| relay(answers_first))
            .source("client", |input| send("relay", input.id))
            .sink("printer", printer);
    };
    Scenario::service("relay", system)
        .claims(Guarantee::AtLeastOnce)
        .inputs(20, 25)
        .explore(Exploration::runs(40).aimed())
}

#[test]
fn no_schedule_loses_an_accepted_number() {
    explore_the_relay(false).assert_held();
}

#[test]
#[should_panic(expected = "never arrived")]
fn an_early_acknowledgement_is_found() {
    explore_the_relay(true).assert_held();
}
