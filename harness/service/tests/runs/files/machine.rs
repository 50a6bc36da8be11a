//! A node reads the real machine and never changes it.

use super::{program, real_dir, result};
use crate::plan;
use aftermath_core::hosts::Hosts;
use aftermath_service::{Service, System};
use std::fs::{self, File};
use std::io::{Read, Result, Write};

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn real_files_are_read_and_changes_to_them_stay_in_the_run() {
    let service = program(|| async {
        let dir = real_dir("overlay");
        let config = fs::read_to_string(dir.join("config"))?;
        File::options().append(true).open(dir.join("config"))?.write_all(b" changed")?;
        fs::remove_file(dir.join("removed"))?;
        fs::write(dir.join("new"), "")?;
        File::open(&dir)?.sync_all()?;
        let names = fs::read_dir(&dir)?.map(|entry| Ok(entry?.file_name().display().to_string()));
        let names = names.collect::<Result<Vec<_>>>()?.join(" ");
        let full = fs::remove_dir(dir.join("sub")).unwrap_err().kind();
        fs::remove_dir_all(dir.join("sub"))?;
        let changed = fs::read_to_string(dir.join("config"))?;
        Ok(format!("{config}, {changed}, {names}, {full}, {}", dir.join("sub/f").exists()))
    });
    let dir = real_dir("overlay");
    fs::create_dir_all(dir.join("sub")).unwrap();
    let files = ["config", "removed", "sub/f"].map(|name| dir.join(name));
    files.iter().for_each(|file| fs::write(file, "real").unwrap());
    assert_eq!(result(&service), "real, real changed, config new sub, directory not empty, false");
    assert_eq!(files.map(|file| fs::read_to_string(file).unwrap()), ["real"; 3]);
    assert!(!dir.join("new").exists());
    fs::remove_dir_all(dir).unwrap();
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_working_directory_is_the_root_and_falls_back_to_the_real_one() {
    let service = program(|| async {
        let here = std::env::current_dir()?;
        let before = fs::read_dir(".")?.count();
        let manifest = fs::read_to_string("Cargo.toml")?;
        let same = manifest == fs::read_to_string(here.join("Cargo.toml"))?;
        let above = fs::exists("../../interpose/Cargo.toml")?;
        Ok(format!("{} {before} {} {same} {above}", here.display(), &manifest[..9]))
    });
    assert_eq!(result(&service), "/ 0 [package] true true");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_facade_and_std_fs_see_the_same_files() {
    let service = program(|| async {
        aftermath_service::fs::write("first", "facade").await?;
        fs::write("/second", fs::read_to_string("first")? + " std")?;
        aftermath_service::fs::read_to_string("second").await
    });
    assert_eq!(result(&service), "facade std");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn devices_work_and_random_bytes_come_from_the_seed() {
    let service = program(|| async {
        fs::write("/dev/null", "nothing")?;
        assert!(fs::read_to_string("/proc/self/status")?.contains("Name:"));
        let mut bytes = [0; 16];
        File::open("/dev/urandom")?.read_exact(&mut bytes)?;
        Ok(format!("{:x}", u128::from_le_bytes(bytes)))
    });
    let first = result(&service);
    assert!(first.len() > 20, "{first}");
    assert_eq!(first, result(&service));
}

#[test]
fn a_backtrace_has_symbols() {
    // Without debug information, an inlined function has no frame.
    #[inline(never)]
    fn names_itself() -> bool {
        std::backtrace::Backtrace::force_capture().to_string().contains("names_itself")
    }
    let service = program(|| async { Ok(names_itself().to_string()) });
    assert_eq!(result(&service), "true");
}

#[test]
fn a_source_keeps_the_real_disk() {
    let service = Service::new("source", |system: &mut System| {
        system
            .host("a", |_| std::future::pending::<Result<()>>())
            .source("client", |_| async { fs::write(real_dir("source"), "real") })
            .sink("sink", |_| std::future::pending::<Result<()>>());
    });
    service.run(&plan(1)).unwrap();
    assert_eq!(fs::read_to_string(real_dir("source")).unwrap(), "real");
    fs::remove_file(real_dir("source")).unwrap();
}
