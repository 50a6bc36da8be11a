//! This package is built as a user's tests are, without the recovery strategies.

use aftermath::{Registry, Scenario};

#[test]
#[should_panic(expected = "`aftermath-sim` runs services only")]
fn a_scenario_about_strategies_names_the_package_that_runs_it() {
    Scenario::load("../../../scenarios/flights.toml").run();
}

#[test]
fn the_names_of_strategies_stay_valid_keys_of_expect() {
    let registry = Registry::built_in();
    assert_eq!(registry.iter().count(), 0);
    assert!(registry.labels().any(|label| label == "passive-standby"));
}
