//! The runs, outputs and assertions that the tests of modelled applications share.

use super::model::{World, harm, row};
use aftermath_core::application::{Row, Sent};
use aftermath_core::workload::Recorded;
use aftermath_record::record::{Record, Status};
use std::collections::BTreeSet;

pub const ALL: [u64; 6] = [1, 2, 3, 4, 5, 6];
pub const LOSES_3: [u64; 5] = [1, 2, 4, 5, 6];
pub const REPEATS_3: [u64; 7] = [1, 2, 3, 3, 4, 5, 6];
pub const REORDERS_3: [u64; 6] = [1, 2, 4, 5, 3, 6];

pub fn inserts(world: &World) -> Vec<Row> {
    world.applied.iter().map(|input| row([("n", input.n)])).collect()
}

pub fn inserts_once(world: &World) -> Vec<Row> {
    inserts(world).into_iter().collect::<BTreeSet<Row>>().into_iter().collect()
}

#[track_caller]
pub fn assert_inconclusive(record: &Record, reason: &str) {
    assert_eq!(record.status, Status::Inconclusive, "{:?}", record.reasons);
    assert!(record.reasons.iter().any(|said| said.contains(reason)), "{:?}", record.reasons);
}

#[track_caller]
pub fn assert_held(record: &Record) {
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
}

#[track_caller]
pub fn assert_broken(record: &Record, rows: [u64; 4]) {
    assert_eq!((record.status, harm(record)), (Status::Broken, rows), "{:?}", record.reasons);
}

pub fn unknown_once(message: usize) -> impl FnOnce(&mut Recorded) {
    move |run| run.application.sent[message].unknown = 1
}

pub fn given_up(unknown: u32) -> Sent {
    Sent { unknown, error: Some("reset".to_string()), ..Sent::default() }
}
