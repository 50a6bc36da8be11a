use aftermath::{Guarantee, Scenario, Sink, System};
use queue::{Settings, consume, publish, serve};

#[test]
fn accepted_messages_survive_a_crash() {
    let system = |system: &mut System| {
        let settings = Settings { waits_for_follower: true, steps_down: true };
        system
            .fresh_globals()
            .host("a", move |_| serve("b", true, settings))
            .host("b", move |_| serve("a", false, settings))
            .source("client", |input| publish(&["a", "b"], input.id))
            .sink("consumer", |sink: Sink| {
                consume(&["a", "b"], move |text| sink.output(text.parse().unwrap(), text))
            });
    };
    let queue = Scenario::service("queue", system).claims(Guarantee::AtLeastOnce);
    queue.fault("process-crash", "a", "1s..2s", "1s").run().assert_held();
}
