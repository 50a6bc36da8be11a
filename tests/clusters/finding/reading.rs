//! What `replay` does with an archive before it runs anything.

use super::{files_in, sample};
use crate::support::{Ran, SMALL, Scratch, aftermath};
use std::fs;
use tar::{Builder, EntryType, Header};

fn replay(scratch: &Scratch, archive: &str) -> Ran {
    aftermath(&["replay", archive, "--out", &scratch.at("out")])
}

/// A tar file with one entry, whose name is not checked.
fn with_entry(name: &str, kind: EntryType, contents: &[u8]) -> Vec<u8> {
    let mut header = Header::new_gnu();
    header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
    header.set_entry_type(kind);
    header.set_size(contents.len() as u64);
    header.set_mode(0o644);
    header.set_link_name("../../outside").expect("it is short");
    header.set_cksum();
    let mut builder = Builder::new(Vec::new());
    builder.append(&header, contents).expect("it is in memory");
    builder.into_inner().expect("it is in memory")
}

#[test]
fn an_archive_is_unpacked_and_compared_but_not_run_without_trust() {
    let scratch = Scratch::new("finding-trust");
    let renamed = scratch.write("attachment", fs::read(sample()).unwrap());
    let ran = replay(&scratch, &renamed).exits(2);
    ran.complains("differs from the sender's:\n  aftermath: 0.1.4");
    ran.complains("runs the archive's scripts").complains("nothing was run");
    let client = fs::read(scratch.at("out/unpacked-archive/files/client.py")).unwrap();
    assert_eq!(client, files_in(&sample())["files/client.py"]);
    assert!(!scratch.path().join("out/runs").exists());
}

#[test]
fn a_damaged_archive_is_refused_and_leaves_nothing() {
    let scratch = Scratch::new("finding-damaged");
    let whole = fs::read(sample()).unwrap();
    let mut wrong_checksum = whole.clone();
    wrong_checksum[whole.len() - 6] ^= 1;
    let page = "<html>Sign in to download</html>".repeat(40);
    for bytes in
        [&whole[..whole.len() / 2], &whole[..whole.len() - 1], &wrong_checksum, page.as_bytes()]
    {
        let ran = replay(&scratch, &scratch.write("finding.tar.gz", bytes)).exits(2);
        ran.complains("it is damaged, cut off or no .tar.gz").complains("download it again");
        assert!(!scratch.path().join("out").exists());
    }
}

#[test]
fn links_and_paths_that_leave_the_folder_are_refused() {
    let scratch = Scratch::new("finding-unsafe");
    let absolute = "/finding/files/outside";
    let entries = [
        ("finding/files/../../../outside", EntryType::Regular, "leads out of the folder"),
        (absolute, EntryType::Regular, "leads out of the folder"),
        ("finding/files", EntryType::Symlink, "is a link"),
        ("finding/disks/log", EntryType::Link, "is a link"),
        ("finding/files/pipe", EntryType::Fifo, "special file"),
    ];
    for (name, kind, error) in entries {
        let archive = scratch.write("finding.tar", with_entry(name, kind, b""));
        replay(&scratch, &archive).exits(2).complains(name).complains(error);
        assert_eq!(fs::read_dir(scratch.path()).unwrap().count(), 1, "{name} has left a file");
    }
}

#[test]
fn a_newer_or_a_foreign_archive_says_what_to_do() {
    let scratch = Scratch::new("finding-newer");
    let entries = [
        ("finding/finding.json", r#"{"format_version": 2}"#, "install the release that its README"),
        ("finding/finding.json", r#"{"format_version": 1}"#, "its finding.json is damaged"),
        ("etcd/README.md", "", "name an archive that `--archive` has written"),
    ];
    for (name, text, error) in entries {
        let bytes = with_entry(name, EntryType::Regular, text.as_bytes());
        replay(&scratch, &scratch.write("finding.tar", bytes)).exits(2).complains(error);
    }
}

#[test]
fn options_that_do_not_apply_are_refused() {
    let scratch = Scratch::new("finding-options");
    let scenario = scratch.write("small.toml", SMALL);
    let archive = scratch.at("finding.tar.gz");
    aftermath(&["replay", &scenario, "--trust"]).exits(2).complains("are for the archive");
    aftermath(&["replay", &archive, "--case", "a"]).exits(2).complains("--case does not apply");
    let both = ["replay", &scenario, "--stop-at", "1s", "--archive", &archive];
    aftermath(&both).exits(2).complains("cannot be used with");
    let flights = ["replay", "scenarios/flights.toml", "--strategy", "upstream-backup"];
    let ran = aftermath(&[&flights[..], &["--archive", &archive]].concat());
    ran.exits(2).complains("--archive is for clusters");
}

#[test]
fn an_archive_that_claims_too_much_is_refused_before_it_is_read() {
    let scratch = Scratch::new("finding-large");
    for (name, size, error) in [
        ("finding/files/a", 3 << 30, "more than 2 GiB"),
        ("finding/disks/a", 65 << 30, "more than 64 GiB"),
    ] {
        let mut header = Header::new_gnu();
        header.set_path(name).unwrap();
        header.set_size(size);
        header.set_cksum();
        replay(&scratch, &scratch.write("finding.tar", header.as_bytes()))
            .exits(2)
            .complains(error);
    }
    let long_name = with_entry("name", EntryType::GNULongName, &vec![b'a'; 17 << 20]);
    let ran = replay(&scratch, &scratch.write("finding.tar", long_name)).exits(2);
    ran.complains("a header has more than 16 MiB");
}

#[test]
fn a_share_that_names_nothing_is_an_error() {
    for (share, error) in [("no-such-file", "name a file"), ("$NO_SUCH_NAME", "no such variable")] {
        let ran = aftermath(&["replay", "a.toml", "--archive", "a.tgz", "--share", share]);
        ran.exits(2).complains(error);
    }
}
