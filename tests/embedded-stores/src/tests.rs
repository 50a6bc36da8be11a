//! Each store under a process crash and a power loss, at instants that the seed chooses.

use crate::scenario;
use crate::stores::{Lmdb, Sled, Sqlite, Store};
use aftermath::{Results, ServiceScenario, Status};

fn seeded<S: Store>(variant: &str) -> ServiceScenario {
    scenario::<S>().variants(&[variant]).seeds(0..30)
}

fn crashed<S: Store>(variant: &str) -> ServiceScenario {
    seeded::<S>(variant).fault("process-crash", "store", "150ms..250ms", "20ms")
}

fn refused<S: Store>() -> ServiceScenario {
    let options = "probability = '20%', partial_writes = true, drops_pages = true";
    seeded::<S>("durable").fault_with("storage-refuse", "store", "150ms..200ms", "150ms", options)
}

fn then_power_loss(scenario: ServiceScenario) -> ServiceScenario {
    scenario.fault_with("power-loss", "store", "380ms..480ms", "20ms", "independent_size = true")
}

#[track_caller]
fn assert_held_twice_alike(scenario: ServiceScenario) {
    let scenario = scenario.seeds(0..100);
    let traces = |results: Results| -> Vec<String> {
        results.assert_held();
        results.records().iter().map(|record| record.trace_hash.clone()).collect()
    };
    assert_eq!(traces(scenario.run()), traces(scenario.run()));
}

#[track_caller]
fn assert_loses_writes(scenario: ServiceScenario) {
    let results = scenario.run();
    let broken = results.records().iter().filter(|record| record.status == Status::Broken);
    let lossy =
        broken.clone().filter(|record| record.reasons.concat().contains("acknowledged write"));
    let runs = results.records().len();
    let broken = broken.count();
    let lossy = lossy.count();
    println!("of {runs} runs, {broken} are broken, and {lossy} of those lost writes");
    assert!(lossy > runs / 4);
}

macro_rules! tests {
    ($name:ident, $Store:ty) => {
        mod $name {
            use super::*;

            #[test]
            fn keeps_acknowledged_writes_with_identical_traces() {
                assert_held_twice_alike(then_power_loss(crashed::<$Store>("durable")));
            }

            #[test]
            fn keeps_acknowledged_writes_on_a_failing_disk() {
                then_power_loss(refused::<$Store>()).run().assert_held();
            }

            #[test]
            fn loses_writes_without_its_durable_setting() {
                assert_loses_writes(then_power_loss(crashed::<$Store>("control")));
            }
        }
    };
}

tests!(sqlite, Sqlite);
tests!(lmdb, Lmdb<false>);
tests!(lmdb_write_map, Lmdb<true>);
tests!(sled_with_workarounds, Sled<true>);

mod sled {
    use super::*;

    #[test]
    fn keeps_acknowledged_writes_in_a_crash_with_identical_traces() {
        assert_held_twice_alike(crashed::<Sled<false>>("durable"));
    }

    #[test]
    fn loses_writes_in_a_crash_without_flush() {
        assert_loses_writes(crashed::<Sled<false>>("control"));
    }

    #[test]
    #[should_panic(expected = "Corruption")]
    fn does_not_open_after_a_full_disk_during_recovery() {
        refused::<Sled<false>>().run().assert_held();
    }

    #[test]
    fn loses_flushed_writes_in_a_power_loss() {
        assert_loses_writes(then_power_loss(crashed::<Sled<false>>("durable")));
    }
}
