//! The shop under a partition from its clients and under a process crash. Of six ways to handle
//! retries, one charges each order exactly once in both cases.

mod system;

use aftermath::{Guarantee, Scenario, ServiceScenario, Status};
use system::shop;

fn shop_that_charges_once() -> ServiceScenario {
    Scenario::of(shop()).claims(Guarantee::ExactlyOnce).seeds(0..5)
}

/// The variants that break the guarantee for some seed.
fn broken(scenario: &ServiceScenario) -> Vec<String> {
    let results = scenario.run();
    let broken = results.records().iter().filter(|record| record.status != Status::Held);
    let mut variants: Vec<String> = broken.map(|record| record.run.strategy.clone()).collect();
    variants.dedup();
    variants
}

#[test]
fn while_clients_cannot_reach_it_the_first_charge_must_be_awaited_and_finished() {
    let shop = shop_that_charges_once();
    let broken = broken(&shop.fault("partition", "client <-> shop", "1s..2s", "800ms"));
    assert_eq!(broken, ["forgotten", "looked-up", "awaited", "looked-up-and-finished"]);
}

#[test]
fn after_a_crash_the_bank_must_be_asked_first() {
    let shop = shop_that_charges_once();
    let broken = broken(&shop.fault("process-crash", "shop", "1s..2s", "800ms"));
    let others =
        ["forgotten", "looked-up", "awaited", "looked-up-and-finished", "awaited-and-finished"];
    assert_eq!(broken, others);
}
