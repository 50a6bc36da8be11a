//! Clients add numbers and read them back, while a node is cut off and then the leader crashes.

use aftermath::builder::{Expect, Quantity, Workload};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Host, Scenario, ServiceScenario, Status, System};
use replicated_log::{Consistency, read, serve, write};
use std::time::Duration;

async fn perform(call: Call, node: usize, reads: Consistency) -> Result<Value, ClientError> {
    match (call.f.as_str(), call.value.as_int().map(i64::unsigned_abs)) {
        ("add", Some(number)) => Ok(write(number).await?.into()),
        (_, Some(number)) => Ok(read(node, reads).await?.contains(&number).into()),
        _ => Ok(read(node, reads).await?.into()),
    }
}

fn scenario(reads: Consistency) -> ServiceScenario {
    let system = move |system: &mut System| {
        for id in 1..=3 {
            system.host(&format!("node-{id}"), move |host: Host| {
                let store = host.kept();
                serve(id, store, move || host.mark("leads"))
            });
        }
        system.clients("client", 3, move |node| move |call| perform(call, node, reads));
    };
    let second = Duration::from_secs(1);
    Scenario::service("replicated-log", system)
        .workload(Workload::of(Model::Set).reads().length(3 * second).after(second))
        .fault("partition", "node-3 <-> others", "1s", "800ms")
        .fault("process-crash", "leads", "2500ms..3s", "500ms")
        .drain_within(3 * second)
        .seeds(0..3)
}

#[test]
fn linearizable_reads_see_every_acknowledged_write() {
    scenario(Consistency::Linearizable).run().assert_held();
}

#[test]
fn local_reads_are_stale_but_nothing_is_lost() {
    let broken = Expect::default().status(Status::Broken);
    let expect = broken.each(Quantity::Stale, 1..=u64::MAX).each(Quantity::Lost, 0..=0);
    scenario(Consistency::Local).expect(expect).run().assert_held();
}
