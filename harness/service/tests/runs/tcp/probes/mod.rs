//! What a client observes when its server is partitioned, killed or lost. Each probe of the table
//! is a test of the simulation, and `.ci/wide tcp` runs the same scripts on Linux.

mod cluster;
mod script;
mod table;

use crate::{MS, between, fault, on, plan};
use aftermath_core::hosts::{HostPlace, Hosts};
use aftermath_service::{Service, Sink, System};
use script::{Peer, listen};
use std::future::pending;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use tokio::time::Instant;

/// A client on the host `near1`, and a server on `far1`.
struct Probe {
    /// Each with the seconds at which it starts and heals.
    faults: &'static [(Fault, u32, u32)],
    /// After a restart, the server only listens.
    server: &'static str,
    client: &'static str,
    seconds: u32,
    /// The results of the client's calls on Linux, and then in a simulation if they differ.
    results: &'static [&'static str],
}

impl Probe {
    /// The seconds that a simulation needs: one more than the last that the client mentions.
    fn simulated_seconds(&self) -> u32 {
        let results = self.results[self.results.len() - 1];
        if results.ends_with("waits") {
            return self.seconds;
        }
        let words = self.client.split(' ').chain(results.split(' '));
        words.filter_map(|word| word.split_once('@')?.1.parse().ok()).max().unwrap_or(0) + 1
    }
}

#[derive(Clone, Copy)]
enum Fault {
    Partition,
    /// Drops only the packets of the client.
    CutToServer,
    /// Drops only the packets of the server.
    CutToClient,
    Crash,
    MachineLoss,
}

impl Fault {
    fn name(self) -> &'static str {
        match self {
            Fault::Partition | Fault::CutToServer | Fault::CutToClient => "partition",
            Fault::Crash => "process-crash",
            Fault::MachineLoss => "machine-loss",
        }
    }

    fn place(self) -> HostPlace {
        let one_way = |from: &str, to: &str| HostPlace::Link {
            from: vec![from.into()],
            to: vec![to.into()],
            both_ways: false,
        };
        match self {
            Fault::Partition => between("near1", "far1"),
            Fault::CutToServer => one_way("near1", "far1"),
            Fault::CutToClient => one_way("far1", "near1"),
            Fault::Crash | Fault::MachineLoss => on("far1"),
        }
    }
}

fn assert_simulated(probe: &'static Probe) {
    static HAS_STARTED: AtomicBool = AtomicBool::new(false);
    let seconds = probe.simulated_seconds();
    let service = Service::new("probe", move |system: &mut System| {
        system.host("far1", move |_| async move {
            let mut server = Peer::new(Instant::now(), Some(listen()?));
            if !HAS_STARTED.swap(true, Relaxed) {
                server.run(probe.server, seconds).await;
            }
            pending::<io::Result<()>>().await
        });
        system.source("idle", |_| pending::<io::Result<()>>());
        system.sink("near1", move |sink: Sink| async move {
            let mut client = Peer::new(Instant::now(), None);
            sink.output(0, client.run(probe.client, seconds).await);
            pending::<io::Result<()>>().await
        });
    });
    let mut plan = plan(1);
    let end_ms = 1_000 * u64::from(seconds) + 10;
    for &(kind, from, until) in probe.faults {
        let [from, until] = [from, until].map(|at| 1_000 * u64::from(at));
        let until = until.min(end_ms);
        let settings = format!(r#"{{"{}": {{}}}}"#, kind.name());
        plan.faults.push(fault(&settings, kind.place(), from, until - from));
    }
    // The run lasts until its input, which nothing answers, times out.
    plan.patience_ns = end_ms * MS;
    plan.longest_ns = end_ms * MS;
    plan.quiet_ns = MS;
    let seen = service.run(&plan).unwrap();
    let results = seen.outputs.first().map(|output| &*output.value);
    assert_eq!(results, probe.results.last().copied(), "{:?}", seen.ended);
}
