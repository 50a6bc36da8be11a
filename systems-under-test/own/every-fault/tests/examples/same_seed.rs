//! Each run has its own process, and two runs of a seed are identical down to the last packet.

use super::examples;

/// Number of seeds of each example; AFTERMATH_SEEDS overrides it.
const SEEDS: u64 = 30;

#[test]
fn the_same_seed_gives_the_same_run_in_another_process() {
    let given = std::env::var("AFTERMATH_SEEDS");
    let seeds = given.map_or(SEEDS, |text| text.parse().expect("AFTERMATH_SEEDS is a number"));
    for example in examples() {
        let scenario = example
            .scenario()
            .fault("message-loss", example.link, "600ms", "500ms")
            .fault("process-crash", example.host, "700ms..1200ms", "300ms")
            // The wait for late outputs does not affect any hash, and would take most of the time.
            .drain_within(std::time::Duration::from_secs(1))
            .seeds(0..seeds);
        let first = scenario.run();
        let second = scenario.run();
        assert_eq!(first.records().len() as u64, seeds);
        for (first, second) in first.records().iter().zip(second.records()) {
            let hashes = [first, second].map(|record| (&record.trace_hash, &record.twin_hash));
            let name = example.service.name;
            let seed = first.run.seed;
            assert_eq!(hashes[0], hashes[1], "{name}, seed {seed}: with and without faults");
        }
    }
}
