//! This package is built as a user's tests are, without the recovery strategies.

use aftermath::Scenario;

#[test]
#[should_panic(expected = "`aftermath-sim` runs services only")]
fn a_scenario_about_strategies_names_the_package_that_runs_it() {
    Scenario::load("../../../scenarios/flights.toml").run();
}
