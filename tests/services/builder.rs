//! The typed methods of the service builder mean the same as the keys of a scenario file.

use aftermath::builder::{At, Delivery, Expect, Fault, Link, Quantity, ValueClass};
use aftermath::{Guarantee, Registry, Scenario, ServiceEntry, ServiceScenario, Status, service};
use aftermath_core::faults;
use aftermath_scenario::config::ServiceCase;
use aftermath_scenario::parse;
use std::time::Duration;

fn entry() -> ServiceEntry {
    ServiceEntry { variants: &["safe", "fast"], ..service("queue", |_| ()) }
}

fn read(text: &str) -> Vec<ServiceCase> {
    let registry = Registry::built_in().with_service(entry());
    let scenario = parse(text, "queue", crate::support::root(), &registry);
    scenario.unwrap_or_else(|errors| panic!("{errors}\n{text}")).services
}

#[track_caller]
fn assert_same(built: &ServiceScenario, file: &str) {
    assert_eq!(format!("{:?}", read(&built.text())), format!("{:?}", read(file)));
}

// ANCHOR: builder
fn with_faults(queue: ServiceScenario) -> ServiceScenario {
    let ms = Duration::from_millis;
    queue
        .inject(Fault::process_crash("a").lasting(ms(300)), ms(1000)..ms(1500))
        .inject(Fault::message_loss(Link::between("a", "b"), 0.2), At::mark("leads", 2))
        .drain_within(Duration::from_secs(300))
        .expect(Expect::default().each(Quantity::Refused, 0..=0))
        .matrix("latency", [ms(1), ms(20)], ServiceScenario::latency)
}
// ANCHOR_END: builder

#[test]
fn the_documented_example() {
    let queue = with_faults(Scenario::of(entry()));
    let file = r#"
        drain_within = "300s"
        expect.refused = { min = 0, max = 0 }
        service.name = "queue"
        input = { generated = { tuples = 1000, keys = 1 }, rate_per_s = 500 }
        case = [{ name = "latency 1ms" }, { name = "latency 20ms", set."network.latency" = "20ms" }]
        [[fault]]
        process-crash.node = "a"
        at.between = ["1s", "1.5s"]
        for = "300ms"
        [[fault]]
        message-loss = { between = ["a", "b"], probability = "20%" }
        at = { mark = "leads", nth = 2 }
    "#;
    assert_same(&queue, file);
}

#[test]
fn settings_and_expectations() {
    let ms = Duration::from_millis;
    let fast = Expect::default().status(Status::Broken).delivery(Delivery::Gap).observed_exactly();
    let expect = Expect::default().value(ValueClass::Same).under("fast", fast);
    let expect = expect.mean(Quantity::Stopped, ms(1)..=ms(9)).min(Quantity::Lost, 1..=2);
    let built = Scenario::of(entry()).name("a \"name\"").about("two\nlines").variants(&["fast"]);
    let built = built.claims(Guarantee::AtMostOnce).warm_up(ms(7)).patience(ms(8));
    let built = built.filters().aggregates().keys(3).inputs(9, 1).every(ms(2_000));
    let built = built
        .only([0..2, 5..7])
        .expect(expect)
        .expect(Expect::default().max(Quantity::Pending, 0..=4));
    let built = built.inject(Fault::pause(["a", "b"]).draws(4), At::mark_of("a", "up", 1));
    let built = built.inject(Fault::pause("c"), At::after_previous(ms(5)));
    let file = r#"
        input = { generated = { tuples = 9, keys = 3 }, every = "2s", only = ["0..2", "5..7"] }
        fault = [
            { pause.node = ["a", "b"], draws = 4, at = { mark = "up", node = "a", nth = 1 } },
            { pause.node = "c", at.after = "5ms" },
        ]
        [service]
        name = "queue"
        variants = ["fast"]
        guarantee = "at-most-once"
        warm_up = "7ms"
        patience = "8ms"
        filters = true
        aggregates = true
        [expect]
        value = "same"
        mean.output.stopped = { min = "1ms", max = "9ms" }
        min.lost = { min = 1, max = 2 }
        max.pending = { min = 0, max = 4 }
        fast = { status = "broken", delivery = "gap", observed = "exactly" }
    "#;
    assert_same(&built, file);
}

#[test]
fn recorded_input_in_a_nested_case() {
    let built = Scenario::of(entry()).case("orders", |case| {
        let case = case.recorded("scenarios/data/orders.csv", "dish").value_column("price");
        let case = case.time_column("ordered_at").skip_malformed().take(5);
        case.matrix("speed", [720], ServiceScenario::speed)
    });
    let file = r#"
        service.name = "queue"
        case = [{ name = "orders, speed 720" }]
        [input]
        recorded = "scenarios/data/orders.csv"
        key = "dish"
        value = "price"
        time = "ordered_at"
        malformed = "skip"
        take = 5
        speed = 720
    "#;
    assert_same(&built, file);
}

#[test]
fn every_fault_has_a_constructor() {
    let link = || Link::one_way("a", "b");
    let t = Duration::from_millis(7);
    let all = [
        (Fault::process_crash("a"), "process-crash", ""),
        (Fault::machine_loss("a").losing_packets(), "machine-loss", "wire = 'die'"),
        (Fault::power_loss("a"), "power-loss", ""),
        (Fault::process_stop("a", t), "process-stop", "grace = '7ms'"),
        (Fault::clock_offset("a", t), "clock-offset", "by = '7ms'"),
        (Fault::clock_jump("a", t).backwards(), "clock-jump", "by = '-7ms'"),
        (Fault::clock_drift("a", -0.07), "clock-drift", "rate = '-7%'"),
        (Fault::pause("a"), "pause", ""),
        (Fault::slow_node("a", 9), "slow-node", "times = 9"),
        (Fault::preemption("a", 0.1, t), "preemption", "probability = '10%', up_to = '7ms'"),
        (Fault::storage_slow("a", t), "storage-slow", "by = '7ms'"),
        (Fault::storage_refuse("a", 0.07), "storage-refuse", "probability = '7%'"),
        (Fault::storage_lose("a", 0.000_001), "storage-lose", "probability = '0.0001%'"),
        (Fault::storage_tear("a"), "storage-tear", ""),
        (Fault::partition(link()).holding_packets(), "partition", "in_flight = 'held'"),
        (Fault::connection_reset(link()).silently(), "connection-reset", "told = 'nobody'"),
        (Fault::client_vanish(link()), "client-vanish", ""),
        (Fault::slow_link(link(), t, 2 * t), "slow-link", "by = '7ms', jitter = '14ms'"),
        (Fault::message_loss(link(), 1.0), "message-loss", "probability = '100%'"),
        (Fault::heartbeat_loss(link(), 9, 0.1), "heartbeat-loss", "port = 9, probability = '10%'"),
        (Fault::duplicate(link(), 0.1, t), "duplicate", "probability = '10%', after = '7ms'"),
        (Fault::reorder(link(), 0.1, t), "reorder", "probability = '10%', by = '7ms'"),
        (Fault::redelivery(link(), 0.1, t), "redelivery", "probability = '10%', within = '7ms'"),
    ];
    for known in aftermath_core::hosts::Capabilities::SERVICES.faults() {
        let (fault, kind, settings) =
            all.iter().find(|entry| entry.1 == known.name).expect(known.name);
        let place = if known.place == faults::Place::Link { "a -> b" } else { "a" };
        let (at, start) = if *kind == "clock-offset" { ("0s", Duration::ZERO) } else { ("7ms", t) };
        let untyped = Scenario::of(entry()).fault_with(kind, place, at, "7ms", settings);
        let typed = Scenario::of(entry()).inject(fault.clone().lasting(t), start);
        assert_same(&typed, &untyped.text());
    }
}

#[test]
#[should_panic(expected = "matrix `latency` has no values")]
fn an_empty_matrix_is_rejected() {
    let _ = Scenario::of(entry()).matrix("latency", [], ServiceScenario::latency);
}
