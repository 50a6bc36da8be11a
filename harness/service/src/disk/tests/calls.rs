//! What the comparison with Linux cannot cover: locks, times, copies, imports and device faults.

use super::{create, fsync, open, read, save};
use crate::disk::{At, Disk, Lock, Open, Target};
use aftermath_core::faults::StorageEffect;
use std::io::Result;
use std::path::Path;
use std::time::Duration;

fn errno<T>(result: Result<T>) -> Option<i32> {
    result.err()?.raw_os_error()
}

#[test]
fn range_locks_split_merge_and_conflict_only_where_they_overlap() {
    let disk = Disk::new(0, "host");
    let first = create(&disk, "f");
    let second = create(&disk, "f");
    let conflict = |range, lock| disk.conflicting_lock(second, range, lock).unwrap();
    disk.lock_range(first, 10..20, Some(Lock::Exclusive)).unwrap();
    disk.lock_range(first, 20..30, Some(Lock::Exclusive)).unwrap();
    assert_eq!(conflict(29..40, Lock::Shared), Some((10..30, Lock::Exclusive)));
    disk.lock(second, Some(Lock::Exclusive)).expect("flock is independent");

    disk.lock_range(first, 14..16, Some(Lock::Shared)).unwrap();
    disk.lock_range(first, 16..18, None).unwrap();
    assert_eq!(conflict(14..40, Lock::Shared), Some((18..30, Lock::Exclusive)));
    assert_eq!(conflict(14..40, Lock::Exclusive), Some((14..16, Lock::Shared)));
    disk.lock_range(second, 14..18, Some(Lock::Shared)).unwrap();
    let error = disk.lock_range(second, 14..18, Some(Lock::Exclusive)).unwrap_err();
    assert_eq!(error.raw_os_error(), Some(libc::EAGAIN));
    let kept = disk.conflicting_lock(first, 0..40, Lock::Exclusive).unwrap();
    assert_eq!(kept, Some((14..18, Lock::Shared)));

    disk.close(first);
    assert_eq!(conflict(0..40, Lock::Exclusive), None);
}

#[test]
fn a_lock_belongs_to_its_handle_and_ends_with_it() {
    let disk = Disk::new(0, "a");
    let first = create(&disk, "f");
    let second = create(&disk, "f");
    disk.lock(first, Some(Lock::Shared)).unwrap();
    disk.lock(second, Some(Lock::Shared)).unwrap();
    assert_eq!(errno(disk.lock(second, Some(Lock::Exclusive))), Some(libc::EWOULDBLOCK));
    disk.close(first);
    disk.lock(second, Some(Lock::Exclusive)).unwrap();
    assert_eq!(errno(disk.lock(create(&disk, "f"), Some(Lock::Shared))), Some(libc::EWOULDBLOCK));
    disk.lock(create(&disk, "other"), Some(Lock::Exclusive)).unwrap();
    disk.kill();
    assert_eq!(errno(disk.write(second, b"x")), Some(libc::EBADF));
    disk.lock(create(&disk, "f"), Some(Lock::Exclusive)).unwrap();
}

#[test]
fn a_write_sets_the_modification_time() {
    let disk = Disk::new(0, "a");
    let seconds = Duration::from_secs;
    disk.set_now(seconds(1));
    let file = create(&disk, "f");
    disk.set_now(seconds(2));
    disk.write(file, b"x").unwrap();
    disk.set_times(Target::Handle(file), Some(seconds(9)), None).unwrap();
    let found = disk.stat(Target::Handle(file)).unwrap();
    assert_eq!([found.created, found.modified, found.accessed], [1, 2, 9].map(seconds));
    assert_eq!(disk.stat(Target::Path("/".into())).unwrap().modified, seconds(1));
}

#[test]
fn a_relative_path_starts_at_its_directory_wherever_that_moves() {
    let disk = Disk::new(0, "a");
    disk.create_dir("d".into(), 0o777).unwrap();
    let dir = Some(open(&disk, "d").unwrap());
    disk.rename("d".into(), "e".into(), true).unwrap();
    let file = disk.open("e".into(), Open { write: true, unnamed: true, ..Open::default() });
    let file = file.unwrap();
    disk.write(file, b"x").unwrap();
    disk.link(Target::Handle(file), At { dir, path: Path::new("f") }).unwrap();
    assert_eq!(read(&disk, "e/f").unwrap(), b"x");
    assert_eq!(errno(disk.rename("e/f".into(), "e".into(), false)), Some(libc::EEXIST));
}

#[test]
fn a_hole_takes_no_memory() {
    let disk = Disk::new(0, "a");
    let file = create(&disk, "f");
    disk.write_at(file, b"x", 1 << 40).unwrap();
    disk.allocate(file, 5).unwrap();
    let mut bytes = [9; 3];
    assert_eq!(disk.read_at(file, &mut bytes, (1 << 40) - 1).unwrap(), 2);
    assert_eq!(bytes, [0, b'x', 9]);
    assert_eq!(errno(disk.write_at(file, b"x", 1 << 60)), Some(libc::EFBIG));
}

#[test]
fn removed_files_are_freed() {
    let disk = Disk::new(0, "a");
    for _ in 0..100 {
        disk.close(save(&disk, "f", b"x"));
        disk.remove_file("f".into()).unwrap();
    }
    assert!(disk.state().tree.inodes.len() < 10);
}

#[test]
fn a_fork_has_the_handles_and_changes_nothing() {
    let disk = Disk::new(0, "a");
    let file = save(&disk, "f", b"old");
    let fork = disk.fork();
    disk.kill();
    fork.write_at(file, b"new", 0).unwrap();
    fork.rename("f".into(), "g".into(), true).unwrap();
    assert_eq!(read(&fork, "g").unwrap(), b"new");
    assert_eq!(read(&disk, "f").unwrap(), b"old");
}

#[test]
fn a_path_is_unknown_until_the_disk_has_had_it() {
    let disk = Disk::new(0, "a");
    let unknown = |path: &str| disk.unknown(path.into());
    assert_eq!(unknown("etc/app/conf"), Some("/etc/app/conf".into()));
    disk.import_file(Path::new("/etc/app/conf"), b"x", 0o644).unwrap();
    disk.lose_power();
    assert_eq!(read(&disk, "/etc/app/conf").unwrap(), b"x");
    disk.remove_file("/etc/app/conf".into()).unwrap();
    disk.create_dir("/etc/own".into(), 0o777).unwrap();
    assert_eq!(["/etc", "/etc/app/conf", "/etc/own/f"].map(unknown), [None, None, None]);
    assert_eq!(unknown("/etc/own/../hosts"), Some("/etc/hosts".into()));
}

#[test]
fn a_rejected_call_changes_nothing() {
    let disk = Disk::new(0, "a");
    let file = save(&disk, "f", b"old");
    disk.begin(3, StorageEffect::Refuse { millionths: 1_000_000 });
    let errors = [
        errno(disk.write(file, b"new")),
        errno(disk.set_len(file, 0)),
        errno(disk.begin_sync(file)),
        errno(disk.rename("f".into(), "g".into(), true)),
        errno(disk.open("g".into(), Open { write: true, create: true, ..Open::default() })),
    ];
    assert_eq!(errors, [Some(libc::ENOSPC); 5]);
    assert_eq!(disk.take_effects(3), [("writes failed", 5)]);
    assert_eq!(read(&disk, "f").unwrap(), b"old");
    assert_eq!(errno(read(&disk, "g")), Some(libc::ENOENT));
}

#[test]
fn a_slow_device_delays_fsync() {
    let disk = Disk::new(0, "a");
    disk.begin(0, StorageEffect::Slow { by_ns: 20_000_000 });
    assert_eq!(disk.begin_sync(create(&disk, "f")).unwrap().takes, Duration::from_millis(21));
}

#[test]
fn a_skipped_fsync_loses_its_data_at_the_next_kill() {
    for seed in 0..20 {
        let disk = Disk::new(seed, "a");
        let file = save(&disk, "f", b"old");
        disk.begin(0, StorageEffect::Lose { millionths: 1_000_000 });
        disk.write(file, b"new").unwrap();
        fsync(&disk, "f");
        disk.end(0);
        disk.kill();
        assert_eq!(read(&disk, "f").unwrap(), b"old");
    }
}
