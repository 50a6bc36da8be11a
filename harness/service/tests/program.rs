//! A program, not a test of libtest: it is started again with its own arguments for each run.

use aftermath_core::hosts::{Hosts, HostsPlan, Input};
use aftermath_service::{Host, Service, Sink, System};

fn main() {
    let service = Service::new("program", |system: &mut System| {
        assert_eq!(system.variant(), "with a mark");
        system.host("a", |host: Host| async move {
            host.mark(host.name());
            std::future::pending::<Result<(), ()>>().await
        });
        system.source("client", |_| async { Ok::<_, ()>(()) });
        system.sink("sink", |sink: Sink| async move {
            sink.output(0, "seen");
            Ok::<_, ()>(())
        });
    });
    let plan = HostsPlan {
        variant: "with a mark".to_string(),
        seed: 1,
        inputs: vec![Input::default()],
        latency_ns: 1,
        faults: Vec::new(),
        patience_ns: 1,
        quiet_ns: 10_000_000,
        default_drain: false,
        longest_ns: 1_000_000_000,
    };
    let seen = service.run(&plan).expect("the run is made");
    assert_eq!((seen.outputs.len(), &*seen.marks[0].name), (1, "a"));
    assert_eq!(seen.hosts, ["a", "client", "sink"]);
}
