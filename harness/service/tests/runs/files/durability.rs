//! What survives a fault, for each way of making a write durable.

use crate::{MS, alone, fault, on, plan};
use aftermath_core::hosts::{HostAt, HostFault, Hosts, HostsPlan, PointKind};
use rustix::fs::OFlags;
use std::fs::{self, File};
use std::io::{Error, Result, Write};
use std::os::unix::fs::OpenOptionsExt;

const SEEDS: u64 = 12;

/// In how many runs a record is missing after the fault. `write` appends it to `log`, which exists.
fn losses(settings: &str, write: fn(&[u8]) -> Result<()>) -> u64 {
    let service = alone(move || async move {
        if let Ok(found) = fs::read("log") {
            return Err(Error::other(if found == b"record" { "kept" } else { "lost" }));
        }
        File::create("log")?.sync_all()?;
        File::open(".")?.sync_all()?;
        write(b"record")?;
        std::future::pending().await
    });
    let lost = (0..SEEDS).filter(|&seed| {
        let faults = vec![fault(settings, on("a"), 50, 10)];
        let seen =
            service.run(&HostsPlan { seed, faults, longest_ns: 300 * MS, ..plan(1) }).unwrap();
        let why = &seen.ended[0].why;
        assert!(why.contains("kept") || why.contains("lost"), "{why}");
        why.contains("lost")
    });
    lost.count() as u64
}

const POWER_LOSS: &str = r#"{"power-loss": {}}"#;

fn append(flags: OFlags, record: &[u8]) -> Result<File> {
    let mut log = File::options().append(true).custom_flags(flags.bits() as i32).open("log")?;
    log.write_all(record).map(|()| log)
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_power_loss_can_take_an_unsynced_write() {
    assert!(losses(POWER_LOSS, |record| append(OFlags::empty(), record).map(drop)) > 0);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_process_crash_keeps_an_unsynced_write() {
    let crash = r#"{"process-crash": {}}"#;
    assert_eq!(losses(crash, |record| append(OFlags::empty(), record).map(drop)), 0);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn fdatasync_makes_a_write_durable() {
    assert_eq!(losses(POWER_LOSS, |record| append(OFlags::empty(), record)?.sync_data()), 0);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn o_dsync_makes_a_write_durable() {
    assert_eq!(losses(POWER_LOSS, |record| append(OFlags::DSYNC, record).map(drop)), 0);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn syncfs_makes_a_write_durable() {
    let write = |record: &[u8]| Ok(rustix::fs::syncfs(append(OFlags::empty(), record)?)?);
    assert_eq!(losses(POWER_LOSS, write), 0);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_crash_releases_the_lock_of_a_leaked_file() {
    let service = alone(|| async {
        let is_restarted = fs::exists("lock")?;
        let lock = File::create("lock")?;
        rustix::fs::flock(&lock, rustix::fs::FlockOperation::NonBlockingLockExclusive)?;
        std::mem::forget(lock);
        if is_restarted { Ok(()) } else { std::future::pending().await }
    });
    let faults = vec![fault(r#"{"process-crash": {}}"#, on("a"), 50, 10)];
    let seen = service.run(&HostsPlan { faults, longest_ns: 300 * MS, ..plan(1) }).unwrap();
    assert_eq!(seen.ended[0].why, "returned");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_fault_with_options_fails_the_call_after_its_point_and_excuses_the_exit() {
    let service = alone(|| async {
        if let Ok(found) = fs::read("log") {
            return Err(Error::other(format!("found {} bytes", found.len())));
        }
        fs::write("log", [1; 600])
    });
    let refuse = fault(r#"{"storage-refuse": {"partial_writes": true}}"#, on("a"), 0, 1);
    let faults = vec![HostFault { at: HostAt::Point { kind: PointKind::File, nth: 1 }, ..refuse }];
    let seen = service.run(&HostsPlan { faults, longest_ns: 300 * MS, ..plan(1) }).unwrap();
    assert!(seen.ended[0].why.contains("found 512 bytes"), "{:?}", seen.ended);
}
