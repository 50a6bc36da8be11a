//! What a power loss must keep, what it must never produce, and the bugs that it must expose.

use super::{create, fsync, open, read, save, seeds};
use crate::disk::cache::SECTOR;
use crate::disk::{Disk, Kind, Target};
use aftermath_core::seed::{Draw, Seed};
use std::collections::{BTreeMap, BTreeSet};

/// The contents of the file `f` after `work` and a power loss, over many seeds.
fn outcomes(work: impl Fn(&Disk)) -> BTreeSet<Option<Vec<u8>>> {
    let outcomes = (0..300).map(|seed| {
        let disk = Disk::new(seed, "a");
        work(&disk);
        disk.lose_power();
        read(&disk, "f").ok()
    });
    outcomes.collect()
}

fn contents<const N: usize>(contents: [&[u8]; N]) -> BTreeSet<Option<Vec<u8>>> {
    contents.map(|bytes| Some(bytes.to_vec())).into()
}

/// Replaces `f` through a temporary file.
fn replace(disk: &Disk, syncs_file: bool, syncs_dir: bool) {
    save(disk, "f", b"old");
    disk.write(create(disk, "tmp"), b"new").unwrap();
    if syncs_file {
        fsync(disk, "tmp");
    }
    disk.rename("tmp".into(), "f".into(), true).unwrap();
    if syncs_dir {
        fsync(disk, "/");
    }
}

#[test]
fn write_and_rename_needs_both_fsyncs() {
    assert_eq!(outcomes(|disk| replace(disk, true, true)), contents([b"new"]));
    assert_eq!(outcomes(|disk| replace(disk, true, false)), contents([b"old", b"new"]));
    assert_eq!(outcomes(|disk| replace(disk, false, true)), contents([b"", b"\0\0\0", b"new"]));
}

#[test]
fn a_new_file_needs_the_fsync_of_its_directory() {
    let found = outcomes(|disk| {
        disk.write(create(disk, "f"), b"x").unwrap();
        fsync(disk, "f");
    });
    assert_eq!(found, [None, Some(b"x".to_vec())].into());
}

#[test]
fn a_truncated_file_never_mixes_old_and_new_bytes() {
    let found = outcomes(|disk| {
        let file = save(disk, "f", b"older");
        disk.set_len(file, 0).unwrap();
        disk.write_at(file, b"new", 0).unwrap();
    });
    assert_eq!(found, contents([b"older", b"", b"\0\0\0", b"new"]));
}

#[test]
fn an_fsync_covers_only_what_was_written_before_it_began() {
    let found = outcomes(|disk| {
        let file = save(disk, "f", b"1");
        disk.write_at(file, b"2", 0).unwrap();
        let fsync = disk.begin_sync(file).unwrap();
        disk.write_at(file, b"3", 0).unwrap();
        disk.finish_sync(fsync);
    });
    assert_eq!(found, contents([b"2", b"3"]));
}

#[test]
fn a_sync_of_a_range_leaves_the_other_pages_at_risk() {
    let found = outcomes(|disk| {
        let file = save(disk, "f", b"");
        disk.write_at(file, &[1; 4100], 4095).unwrap();
        disk.set_len(file, 8193).unwrap();
        disk.finish_sync(disk.begin_sync_range(file, 4096..8192).unwrap());
    });
    let file = |(before, after)| Some([&[0; 4095][..], &[before], &[1; 4096], &[after]].concat());
    assert_eq!(found, [(0, 0), (0, 1), (1, 0), (1, 1)].map(file).into());
}

#[test]
fn syncfs_covers_every_file_and_directory() {
    let found = outcomes(|disk| {
        disk.write(create(disk, "f"), b"x").unwrap();
        disk.finish_sync(disk.begin_sync_all());
    });
    assert_eq!(found, contents([b"x"]));
}

#[test]
fn the_last_record_of_a_log_is_lost_whole_torn_or_has_holes() {
    let found = outcomes(|disk| {
        disk.write(save(disk, "f", &[1; 2000]), &[2; 2000]).unwrap();
    });
    let tails: Vec<&[u8]> =
        found.iter().map(|log| log.as_ref().unwrap().strip_prefix(&[1; 2000]).unwrap()).collect();
    assert!(tails.contains(&&[][..]) && tails.contains(&&[2; 2000][..]));
    assert!(tails.iter().any(|tail| (1..2000).contains(&tail.len()) && !tail.contains(&0)));
    assert!(tails.iter().any(|tail| tail.contains(&0) && tail.ends_with(&[2])));
}

#[test]
fn most_power_losses_expose_a_missing_fsync() {
    let lost = (0..300).filter(|seed| {
        let disk = Disk::new(*seed, "a");
        disk.write(save(&disk, "f", b""), b"x").unwrap();
        disk.lose_power();
        read(&disk, "f").unwrap() != b"x"
    });
    assert!((150..280).contains(&lost.count()));
}

#[test]
fn a_file_that_is_rewritten_for_ever_keeps_what_an_fsync_covered() {
    for seed in 0..4 {
        let disk = Disk::new(seed, "a");
        let file = save(&disk, "f", b"");
        disk.write(file, &[1; 1 << 18]).unwrap();
        let fsync = disk.begin_sync(file).unwrap();
        for _ in 0..70 {
            disk.write_at(file, &[2; 1 << 18], 1).unwrap();
        }
        disk.finish_sync(fsync);
        disk.lose_power();
        let found = read(&disk, "f").unwrap();
        assert!(found.len() >= 1 << 18 && !found.contains(&0));
    }
}

/// One sector of a file, filled up with zeros.
fn sector(bytes: &[u8], index: usize, len: usize) -> Vec<u8> {
    let mut sector = bytes.chunks(SECTOR as usize).nth(index).unwrap_or_default().to_vec();
    sector.resize(len, 0);
    sector
}

#[test]
fn each_sector_survives_in_a_version_since_the_last_fsync() {
    for (seed, independent_size) in seeds(1000).flat_map(|seed| [(seed, false), (seed, true)]) {
        let disk = Disk::new(seed, "a");
        let mut draw = Seed(seed).stream("test");
        let file = save(&disk, "f", b"");
        let mut versions = vec![Vec::new()];
        for step in 1..=draw.below(12) as u8 {
            match draw.below(6) {
                0 => disk.set_len(file, draw.below(3000)).unwrap(),
                1 => {
                    fsync(&disk, "f");
                    versions.clear();
                }
                _ => {
                    let bytes = vec![step; draw.below(1500) as usize];
                    disk.write_at(file, &bytes, draw.below(4000)).unwrap();
                }
            }
            versions.push(read(&disk, "f").unwrap());
        }
        disk.lose_power_with(independent_size);
        let found = read(&disk, "f").unwrap();
        let lens: BTreeSet<usize> = versions.iter().map(Vec::len).collect();
        assert!((lens.first()..=lens.last()).contains(&Some(&found.len())), "seed {seed}");
        for (index, bytes) in found.chunks(SECTOR as usize).enumerate() {
            // A truncation zeroes the end of a sector even if the sector's last write is lost.
            let end = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
            let shortest = lens.first().unwrap().saturating_sub(index * SECTOR as usize);
            let len = end.max(shortest.min(bytes.len()));
            let existed =
                versions.iter().any(|version| sector(version, index, len) == bytes[..len]);
            assert!(existed, "seed {seed}, sector {index}");
        }
        disk.lose_power();
        assert_eq!(read(&disk, "f").unwrap(), found, "seed {seed}: what survived is durable");
    }
}

/// The inode and kind of every path below `dir`.
fn walk(disk: &Disk, dir: &str, found: &mut BTreeMap<String, (u64, Kind)>) {
    let handle = open(disk, dir).unwrap();
    for entry in disk.list(handle).unwrap() {
        let path = format!("{dir}{}", entry.name.display());
        if entry.kind == Kind::Directory {
            walk(disk, &format!("{path}/"), found);
        }
        found.insert(path, (entry.inode, entry.kind));
    }
    disk.close(handle);
}

fn paths(disk: &Disk) -> BTreeMap<String, (u64, Kind)> {
    let mut found = BTreeMap::new();
    walk(disk, "/", &mut found);
    found
}

fn inodes(disk: &Disk) -> BTreeSet<u64> {
    paths(disk).into_values().map(|(inode, _)| inode).collect()
}

/// A name in a directory that exists, and that directory.
fn place(disk: &Disk, draw: &mut Draw) -> (String, String) {
    let dirs = paths(disk).into_iter().filter(|(_, (_, kind))| *kind == Kind::Directory);
    let dirs: Vec<String> = dirs.map(|(path, _)| path + "/").chain(["/".into()]).collect();
    let dir = &dirs[draw.below(dirs.len() as u64) as usize];
    (format!("{dir}{}", draw.below(3)), dir.clone())
}

#[test]
fn no_order_of_directory_changes_loses_a_file_that_was_durable_and_never_removed() {
    for seed in seeds(500) {
        let disk = Disk::new(seed, "a");
        let mut draw = Seed(seed).stream("test");
        let mut durable = BTreeSet::new();
        for _ in 0..draw.below(50) {
            let (from, dir) = place(&disk, &mut draw);
            let (to, _) = place(&disk, &mut draw);
            let at = (&from).into();
            let to = (&to).into();
            // Many of these calls fail, which changes nothing.
            let _ = match draw.below(12) {
                0 | 1 => disk.create_dir(at, 0o777),
                2 if open(&disk, &from).is_err() => disk.write(create(&disk, &from), b"").map(drop),
                3 => disk.link(Target::Link(at), to),
                4 => disk.remove_file(at),
                5 => disk.remove_dir(at),
                6 => {
                    fsync(&disk, &dir);
                    let entries = disk.list(open(&disk, &dir).unwrap());
                    entries.map(|entries| durable.extend(entries.iter().map(|entry| entry.inode)))
                }
                _ => disk.rename(at, to, true),
            };
        }
        let before = inodes(&disk);
        disk.lose_power();
        let after = inodes(&disk);
        assert!(durable.intersection(&before).all(|inode| after.contains(inode)), "seed {seed}");
        let paths = paths(&disk);
        for (path, (inode, kind)) in &paths {
            let names = paths.values().filter(|(other, _)| other == inode).count() as u64;
            let links = disk.stat(Target::Link(path.into())).unwrap().links;
            assert!(*kind == Kind::Directory || links == names, "seed {seed}");
        }
    }
}

#[test]
fn a_rename_between_directories_is_atomic() {
    let places = (0..100).map(|seed| {
        let disk = Disk::new(seed, "a");
        save(&disk, "f", b"x");
        disk.create_dir("d".into(), 0o777).unwrap();
        disk.rename("f".into(), "d/f".into(), true).unwrap();
        disk.lose_power();
        (read(&disk, "f").is_ok(), read(&disk, "d/f").is_ok())
    });
    assert_eq!(places.collect::<BTreeSet<_>>(), [(true, false), (false, true)].into());
}
