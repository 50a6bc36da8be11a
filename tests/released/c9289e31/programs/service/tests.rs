//! Runs the relay on a simulated network, and searches for faults that lose an accepted number.

use super::{ACK, TcpListener, publish, relay};
use aftermath::{Exploration, Guarantee, Scenario, Sink, System};
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// Stands in for the downstream service, and reports each output with the id of its input.
async fn printer(sink: Sink) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut stream, _) = listener.accept().await?;
        let sink = sink.clone();
        tokio::spawn(async move {
            sink.output(stream.read_u64().await?, "printed");
            stream.write_u8(ACK).await
        });
    }
}

#[test]
fn accepted_numbers_survive_faults() {
    let system = |system: &mut System| {
        // Each start of a host gets its own statics, as a new process does.
        #[cfg(all(target_os = "linux", target_env = "gnu"))]
        system.fresh_globals();
        // Hosts reach each other by name.
        system
            .host("relay", |_| relay("0.0.0.0:7000", "printer:7000"))
            .source("client", |input| publish("relay:7000", input.id))
            .sink("printer", printer);
    };
    Scenario::service("relay", system)
        .claims(Guarantee::AtLeastOnce)
        // 20 inputs, 25 per second.
        .inputs(20, 25)
        // Crashes, power losses and broken links, the likeliest first. A host that writes files also
        // gets partial writes and failed fsyncs. Raise the number for a longer search.
        .explore(Exploration::runs(50).aimed())
        .assert_held();
}
