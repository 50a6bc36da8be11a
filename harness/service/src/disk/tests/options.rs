//! The options of faults: `partial_writes`, `drops_pages` and `independent_size`.

use super::{create, fsync, read, save};
use crate::disk::{Disk, Handle};
use aftermath_core::faults::StorageEffect;
use std::collections::BTreeSet;

fn refuse(disk: &Disk, partial_writes: bool, drops_pages: bool) {
    disk.begin(0, StorageEffect::FailMidway { millionths: 1_000_000, partial_writes, drops_pages });
}

fn fail_fsync(disk: &Disk, file: Handle) {
    refuse(disk, false, true);
    assert!(disk.begin_sync(file).is_err());
    disk.end(0);
}

/// How many of `len` bytes a full disk appends to a file of `before` bytes, over many seeds.
fn appended(before: usize, len: usize) -> Vec<usize> {
    let counts = (0..30).map(|seed| {
        let disk = Disk::new(seed, "a");
        let file = save(&disk, "f", &vec![1; before]);
        refuse(&disk, true, false);
        let written = disk.write(file, &vec![2; len]).unwrap_or(0);
        let error = disk.write(file, &vec![2; len - written]).unwrap_err();
        assert_eq!(error.raw_os_error(), Some(libc::ENOSPC));
        disk.end(0);
        disk.write(file, &[3]).unwrap();
        assert_eq!(
            read(&disk, "f").unwrap(),
            [vec![1; before], vec![2; written], vec![3]].concat()
        );
        written
    });
    counts.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
fn a_full_disk_takes_the_first_blocks_of_a_write() {
    assert_eq!(appended(500, 600), [12, 524]);
    assert_eq!(appended(4096, 3 * 4096), [4096, 8192]);
    assert_eq!(appended(496, 16), [0]);
    assert_eq!(appended(4096, 4096), [0]);
}

#[test]
fn each_option_works_alone() {
    let disk = Disk::new(0, "a");
    let file = create(&disk, "f");
    refuse(&disk, false, true);
    assert!(disk.write(file, &[1; 600]).is_err());
    disk.end(0);
    refuse(&disk, true, false);
    assert_eq!(disk.write(file, &[1; 600]).unwrap(), 512);
    assert!(disk.begin_sync(file).is_err());
    disk.end(0);
    assert_eq!(disk.write(file, &[1; 88]).unwrap(), 88);
    assert_eq!(read(&disk, "f").unwrap(), [1; 600]);
}

#[test]
fn a_retried_fsync_succeeds_without_the_dropped_pages() {
    let disk = Disk::new(0, "a");
    let file = save(&disk, "f", b"older");
    disk.set_len(file, 3).unwrap();
    disk.write_at(file, b"newer", 0).unwrap();
    fail_fsync(&disk, file);
    assert_eq!(read(&disk, "f").unwrap(), b"old\0\0");
    disk.write(file, b"!").unwrap();
    disk.finish_sync(disk.begin_sync(file).unwrap());
    disk.lose_power();
    assert_eq!(read(&disk, "f").unwrap(), b"old\0\0!");
}

#[test]
fn every_open_handle_learns_of_dropped_pages_once() {
    let disk = Disk::new(0, "a");
    let writer = create(&disk, "f");
    let unrelated = create(&disk, "g");
    disk.write(writer, b"x").unwrap();
    fail_fsync(&disk, create(&disk, "f"));
    let handles = [create(&disk, "f"), unrelated, writer, writer];
    assert_eq!(handles.map(|file| disk.begin_sync(file).is_ok()), [true, true, false, true]);
}

#[test]
fn a_failed_fsync_spares_an_fsync_in_flight_and_an_earlier_process() {
    let disk = Disk::new(0, "a");
    disk.write(save(&disk, "f", b""), b"1").unwrap();
    disk.kill();
    let file = create(&disk, "f");
    fail_fsync(&disk, file);
    disk.write_at(file, b"2", 1).unwrap();
    let in_flight = disk.begin_sync(file).unwrap();
    disk.write_at(file, b"3", 2).unwrap();
    fail_fsync(&disk, file);
    disk.finish_sync(in_flight);
    fsync(&disk, "f");
    disk.lose_power();
    assert_eq!(read(&disk, "f").unwrap(), b"12\0");
}

/// In how many of 200 power losses a new header survives, and the earlier resize does not.
fn headers_without_size(new_len: u64, independent_size: bool) -> usize {
    let seeds = (0..200).filter(|seed| {
        let disk = Disk::new(*seed, "a");
        let file = save(&disk, "f", &[1; 40_000]);
        disk.set_len(file, new_len).unwrap();
        disk.write_at(file, &[2; 20_000], new_len - 20_000).unwrap();
        disk.write_at(file, &[3], 0).unwrap();
        disk.lose_power_with(independent_size);
        let found = read(&disk, "f").unwrap();
        found[0] == 3 && found.len() == 40_000
    });
    seeds.count()
}

#[test]
fn a_quarter_of_the_power_losses_keep_a_header_without_its_size() {
    for new_len in [30_000, 80_000] {
        assert_eq!(headers_without_size(new_len, false), 0);
        assert!((35..70).contains(&headers_without_size(new_len, true)));
    }
}
