//! Explores crates in the aimed order, with every default kind of fault.

use super::{assert_broken, exploration};
use crate::stores::{Jammdb, Persy, WalDb};
use aftermath::Explored;
use set_server::{Store, scenario};
use wal_db::{FileStore, SegmentedStore};

fn explore<S: Store>(variant: &str) -> Explored {
    scenario::<S>().variants(&[variant]).explore(exploration().aimed())
}

#[test]
fn wal_db_keeps_acknowledged_writes_in_one_file() {
    explore::<WalDb<FileStore>>("durable").assert_held();
}

#[test]
fn wal_db_loses_writes_without_its_durable_call() {
    assert_broken(explore::<WalDb<FileStore>>("control"), "the final read does not have it");
}

#[test]
fn wal_db_loses_a_new_segment() {
    assert_broken(explore::<WalDb<SegmentedStore>>("durable"), "the final read does not have it");
}

#[test]
fn jammdb_is_corrupted_by_a_power_loss_during_a_commit() {
    assert_broken(explore::<Jammdb>("durable"), "failed to recover");
}

#[test]
fn persy_does_not_open_after_a_power_loss_during_a_commit() {
    assert_broken(explore::<Persy>("durable"), "failed to fill whole buffer");
}
