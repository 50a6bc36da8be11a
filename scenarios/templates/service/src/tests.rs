//! Runs the relay on a simulated network, crashes it, and checks that no accepted number is lost.

use super::{ACK, publish, relay};
use aftermath::{Guarantee, Scenario, Sink, System};
use aftermath_net::net::TcpListener;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Stands in for the downstream service, and reports each output with the id of its input.
async fn printer(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        let Ok(number) = stream.read_u64().await else { continue };
        sink.output(number, "printed");
        let _ = stream.write_u8(ACK).await;
    }
}

#[test]
fn accepted_numbers_survive_a_crash() {
    // Hosts reach each other by name.
    let system = |system: &mut System| {
        system
            .host("relay", |_| relay("0.0.0.0:7000", "printer:7000"))
            .source("client", |input| publish("relay:7000", input.id))
            .sink("printer", printer);
    };
    Scenario::service("relay", system)
        .claims(Guarantee::AtLeastOnce)
        // Each seed picks a time in this range. The relay is down for 300 ms.
        .fault("process-crash", "relay", "1s..1500ms", "300ms")
        // 50 inputs, 25 per second.
        .inputs(50, 25)
        .seeds(0..10)
        .run()
        .assert_held();
}
