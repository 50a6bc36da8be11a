//! What a power loss leaves of the files of a small store, through the command. These cases test
//! that both tracers report the calls. The rules of the disk have unit tests of their own.

use crate::linux::Place;
use std::path::Path;

const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/linux/clusters/cases/power");

/// Runs a scenario, all of whose cases must give their expected results. Returns the records.
fn run_cases(test: &str, scenario: &str, arguments: &[&str]) -> String {
    let place = Place::new(&format!("power-{test}"));
    let [scenario, ..] = [scenario, "store.py", "client.py"].map(|name| {
        let text = std::fs::read_to_string(Path::new(CASES).join(name)).expect("a case");
        place.write(name, &text)
    });
    let arguments = [arguments, &["--format", "json"]].concat();
    let output = place.command(&scenario, &arguments).output().expect("it can be started");
    let records = String::from_utf8_lossy(&output.stdout).into_owned();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{errors}\n{records}");
    records
}

fn check_ways_to_sync(test: &str, arguments: &[&str]) {
    let records = run_cases(test, "power.toml", arguments);
    assert!(records.contains("n1 lost the synced /tmp/log with its memory"), "{records}");
    assert!(records.contains("n1 synced /tmp/log, but a power loss empties /tmp"), "{records}");
}

pub fn only_what_an_ended_sync_covers_is_safe_in_real_time() {
    check_ways_to_sync("real", &[]);
}

pub fn only_what_an_ended_sync_covers_is_safe_in_virtual_time() {
    check_ways_to_sync("virtual", &["--deterministic"]);
}

pub fn a_power_loss_during_a_sync_can_keep_a_cut_without_its_data() {
    let records = run_cases("rewrite", "rewrite.toml", &[]);
    assert!(records.contains("lost unsynced changes to log, and kept some to log"), "{records}");
}
