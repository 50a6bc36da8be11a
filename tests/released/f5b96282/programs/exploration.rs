// The search for a failing schedule.

use super::store::{scenario, store};
use aftermath::{Exploration, Explored, ExploredCase, Scenario, Status};

#[test]
#[ignore = "gate"]
fn the_missing_fsync_is_found_shrunk_and_reproduced() {
    let exploration = Exploration::runs(200)
        .only(&["power-loss"])
        .targets(&["store"])
        .at_most_down(1)
        .at_most_faults(2)
        .shrink_runs(20)
        .threads(2);
    // Both services are described before the first of them runs.
    let (scenario, store) = (scenario(), store());
    let explored: Explored = scenario.variants(&["no-fsync"]).explore(exploration);
    let [case]: &[ExploredCase; 1] = explored.cases().try_into().unwrap();
    assert_eq!(case.status(), Status::Broken, "{explored}");
    assert!((1..=200).contains(&case.runs()) && case.example().counts.lost > 0, "{case}");
    assert!(case.reproduction().contains("power-loss"), "{case}");
    assert_eq!(explored.examples().records()[0].trace_hash, case.example().trace_hash);

    let file = format!("{}/released-{}.toml", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    std::fs::write(&file, case.scenario_file()).unwrap();
    let again = Scenario::load(&file).with_service(store).run();
    std::fs::remove_file(file).unwrap();
    assert_eq!(again.records()[0].status, Status::Broken);
    assert_eq!(again.records()[0].counts.lost, case.example().counts.lost);
}

#[test]
#[ignore = "gate"]
fn the_store_that_syncs_holds() {
    let exploration = Exploration::runs(20).with(&["clock-drift"]).without(&["storage-refuse"]);
    let explored = scenario().variants(&["fsync"]).explore(exploration);
    explored.assert_held();
    assert_eq!(explored.cases()[0].example().status, Status::Held);
}
