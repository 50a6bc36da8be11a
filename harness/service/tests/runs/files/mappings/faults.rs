//! Which stores survive a fault.

use super::mapped;
use crate::{MS, alone, fault, on, plan};
use aftermath_core::hosts::{HostAt, HostFault, Hosts, HostsPlan, PointKind};
use aftermath_interpose::files::probe::Mapping;
use libc::{MS_ASYNC, MS_SYNC, PROT_READ, PROT_WRITE};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{Error, Result};
use std::os::unix::fs::FileExt;
use std::sync::Mutex;

/// A multiple of every page size.
const HALF: usize = 1 << 16;

fn crash() -> HostFault {
    fault(r#"{"process-crash": {}}"#, on("a"), 50, 10)
}

fn power_loss() -> HostFault {
    fault(r#"{"power-loss": {}}"#, on("a"), 50, 10)
}

/// A host stores a 1 at the start of each half of a file, and calls `then`. Asserts which pairs of
/// bytes it finds there after the faults, over several seeds.
#[track_caller]
fn assert_found(
    faults: &[HostFault],
    expected: &[&str],
    then: fn(File, &mut Mapping) -> Result<()>,
) {
    let service = alone(move || async move {
        if let Ok(found) = fs::read("/f") {
            return Err(Error::other(format!("<{}{}>", found[0], found[HALF])));
        }
        let (file, mut mapping) = mapped("/f", 2 * HALF)?;
        mapping.store(0, &[1]);
        mapping.store(HALF, &[1]);
        then(file, &mut mapping).unwrap();
        std::future::pending().await
    });
    let found = (0..if expected.len() > 2 { 60 } else { 12 }).map(|seed| {
        let plan = HostsPlan { seed, faults: faults.to_vec(), longest_ns: 300 * MS, ..plan(1) };
        let why = service.run(&plan).unwrap().ended.remove(0).why;
        why.split(['<', '>']).nth(1).unwrap_or(&why).to_string()
    });
    assert_eq!(Vec::from_iter(found.collect::<BTreeSet<_>>()), expected);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_process_crash_keeps_every_store() {
    assert_found(&[crash()], &["11"], |_, _| Ok(()));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_power_loss_keeps_any_of_the_stores_that_no_msync_covers() {
    assert_found(&[power_loss()], &["00", "01", "10", "11"], |file, mapping| {
        mapping.sync(0..2 * HALF, MS_ASYNC)?;
        Mapping::new(&file, 0..HALF, PROT_READ, false)?.sync(0..HALF, MS_SYNC)?;
        Mapping::new(&File::open("/f")?, 0..HALF, PROT_READ, true)?.sync(0..HALF, MS_SYNC)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn msync_covers_only_its_pages() {
    assert_found(&[power_loss()], &["01", "11"], |file, _| {
        fs::read("/f")?;
        Mapping::new(&file, HALF..2 * HALF, PROT_READ, true)?.sync(0..1, MS_SYNC)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn msync_works_after_close_and_mremap() {
    assert_found(&[power_loss()], &["11"], |file, mapping| {
        drop(file);
        mapping.remap(1 << 30)?;
        mapping.sync(0..1 << 30, MS_SYNC)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn fsync_covers_stores_also_after_munmap() {
    assert_found(&[power_loss()], &["21"], |file, _| {
        Mapping::new(&file, 0..1, PROT_WRITE, true)?.store(0, &[2]);
        file.sync_data()
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn syncfs_covers_stores() {
    assert_found(&[power_loss()], &["11"], |file, _| Ok(rustix::fs::syncfs(file)?));
}

/// Reads take 0.1 ms each.
fn spend_ms(file: &File, ms: u64) -> Result<()> {
    (0..10 * ms).try_for_each(|_| file.read_at(&mut [0], 1 << 30).map(drop))
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_dead_process_stores_in_vain() {
    assert_found(&[crash()], &["11"], |file, mapping| {
        spend_ms(&file, 60)?;
        mapping.store(0, &[2]);
        // If its mapping did not follow its writes, this would end the run with SIGBUS.
        mapping.remap(3 * HALF)?;
        file.write_at(&[3], 2 * HALF as u64)?;
        mapping.store(2 * HALF, &[4]);
        mapping.sync(0..HALF, MS_SYNC)
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_retried_msync_outlasts_the_fault_and_succeeds_without_the_stores() {
    let refuse = fault(r#"{"storage-refuse": {"drops_pages": true}}"#, on("a"), 10, 20);
    // The file is created, resized and synced, and so is its directory.
    let refuse = HostFault { at: HostAt::Point { kind: PointKind::File, nth: 4 }, ..refuse };
    assert_found(&[refuse, crash()], &["20"], |_, mapping| {
        while mapping.sync(0..2 * HALF, MS_SYNC).is_err() {}
        mapping.store(0, &[2]);
        Ok(())
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn msync_on_the_mapping_of_an_earlier_process_is_refused() {
    static KEPT: Mutex<Option<Mapping>> = Mutex::new(None);
    let service = alone(|| async {
        let create = || mapped("/f", 1).unwrap().1;
        KEPT.lock().unwrap().get_or_insert_with(create).sync(0..1, MS_SYNC)?;
        std::future::pending().await
    });
    let error = service.run(&HostsPlan { faults: vec![crash()], ..plan(1) }).unwrap_err();
    assert!(error.to_string().contains("msync on a mapping that another process"), "{error}");
}
