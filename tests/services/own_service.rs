//! A service on tokio under faults, as a test of one's own has it: in processes, with sockets, and
//! judged at its sink.

use crate::docs::examples::first_test::{printer, publish, relay};
use aftermath::{Guarantee, Results, Scenario, ServiceEntry, Status, System, service};
use std::panic::{AssertUnwindSafe, catch_unwind};

// ANCHOR: variants
fn relays() -> ServiceEntry {
    let system = |system: &mut System| {
        let answers_first = system.variant() == "answers-first";
        system
            .host("relay", move |_| relay(answers_first))
            .source("client", |input| publish(input.id))
            .sink("printer", printer);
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
// ANCHOR_END: variants

#[test]
#[ignore = "gate"]
fn a_relay_that_answers_before_it_has_passed_a_number_on_loses_some() {
    let results = under_a_crash();
    let of = |variant: &str| {
        results.records().iter().filter(move |r| r.run.strategy == variant).collect::<Vec<_>>()
    };
    let first = of("answers-first");
    let last = of("answers-last");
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
