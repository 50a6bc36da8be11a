//! The relay of the first test, with a buffer that it drains on SIGTERM.

use super::first_test::{printer, publish, send};
use aftermath::net::TcpListener;
use aftermath::{Guarantee, Host, Results, Scenario, System};
use std::io;
use std::pin::pin;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::interval;

// ANCHOR: relay
async fn batching_relay(host: Host) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    let mut terminated = pin!(host.terminated());
    let mut flush = interval(Duration::from_millis(400));
    let mut batch = Vec::new();
    loop {
        let is_last = tokio::select! {
            biased;
            () = &mut terminated => true,
            _ = flush.tick() => false,
            accepted = listener.accept() => {
                let (mut client, _) = accepted?;
                batch.push(client.read_u64().await?);
                client.write_u8(1).await?;
                continue;
            }
        };
        for number in batch.drain(..) {
            send("printer:7000", number).await?;
        }
        if is_last {
            return Ok(());
        }
    }
}
// ANCHOR_END: relay

fn under(fault: &str) -> Results {
    let system = |system: &mut System| {
        system
            .host("relay", batching_relay)
            .source("client", |input| publish(input.id))
            .sink("printer", printer);
    };
    let relay = Scenario::service("relay", system).claims(Guarantee::AtLeastOnce);
    relay.fault(fault, "relay", "1100ms", "300ms").inputs(50, 25).seeds(0..1).run()
}

#[test]
fn a_stop_drains_the_batch() {
    under("process-stop").assert_held();
}

#[test]
#[should_panic(expected = "never arrived")]
fn a_crash_loses_the_batch() {
    under("process-crash").assert_held();
}
