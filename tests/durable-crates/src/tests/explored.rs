//! Explores crates in the default order, with no written fault.

use super::{assert_broken, exploration};
use crate::stores::{Fjall, Okaywal, Redb};
use aftermath::Explored;
use set_server::{Store, scenario};

/// The stores have no network of their own, so only faults that reach the disk are drawn.
fn explore<S: Store>(variant: &str) -> Explored {
    let exploration = exploration().only(&["process-crash", "power-loss", "storage-refuse"]);
    scenario::<S>().variants(&[variant]).explore(exploration)
}

#[test]
fn redb_keeps_acknowledged_writes() {
    explore::<Redb>("durable").assert_held();
}

#[test]
fn fjall_keeps_acknowledged_writes() {
    explore::<Fjall>("durable").assert_held();
}

#[test]
fn okaywal_keeps_acknowledged_writes_in_one_segment() {
    explore::<Okaywal<false>>("durable").assert_held();
}

#[test]
fn redb_loses_writes_without_its_durable_call() {
    assert_broken(explore::<Redb>("control"), "the final read does not have it");
}

#[test]
fn redb_does_not_open_after_a_crash_during_creation() {
    assert_broken(explore::<Redb>("in-place"), "magic number mismatch");
}

#[test]
fn fjall_loses_writes_without_its_durable_call() {
    assert_broken(explore::<Fjall>("control"), "the final read does not have it");
}

#[test]
fn fjall_does_not_open_after_a_crash_during_creation() {
    assert_broken(explore::<Fjall>("in-place"), "AlreadyExists");
}

#[test]
fn okaywal_loses_writes_without_its_durable_call() {
    assert_broken(explore::<Okaywal<false>>("control"), "the final read does not have it");
}

#[test]
fn okaywal_does_not_open_after_a_crash_during_creation() {
    assert_broken(explore::<Okaywal<false>>("in-place"), "UnexpectedEof");
}

/// Exploration of `power-loss` and `storage-slow` found this schedule.
#[test]
#[should_panic(expected = "1 acknowledged write was lost")]
fn okaywal_loses_a_commit_in_a_recycled_segment() {
    scenario::<Okaywal<true>>()
        .variants(&["durable"])
        .seeds(3..4)
        .fault_with("storage-slow", "store", "408ms", "596ms", "by = '10ms'")
        .fault("power-loss", "store", "583ms", "614ms")
        .run()
        .assert_held();
}
