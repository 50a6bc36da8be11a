use super::first_test::{printer, publish, relay};
use aftermath::{Guarantee, Results, Scenario, ServiceEntry, System, service};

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

pub fn under_a_crash() -> Results {
    Scenario::of(relays())
        .claims(Guarantee::AtLeastOnce)
        .fault("process-crash", "relay", "1s..1500ms", "300ms")
        .inputs(50, 25)
        .seeds(0..6)
        .run()
}
