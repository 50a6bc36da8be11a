//! Layers as they come from Docker, and as an attacker would write them.

use super::layer::{Limits, Unpacker};
use super::source::full_name;
use crate::os::guard::{new_folder, remove_folder};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use tar::{Builder, EntryType, Header};

/// A folder with an empty `root` and a folder `outside` that has one file.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Scratch {
        let folder = new_folder().unwrap();
        fs::create_dir(folder.join("root")).unwrap();
        fs::create_dir(folder.join("outside")).unwrap();
        fs::write(folder.join("outside/kept"), "kept").unwrap();
        Scratch(folder)
    }

    fn unpack(&self, layers: &[&[(EntryType, &str, &str)]], limits: Limits) -> io::Result<()> {
        let root = self.0.join("root");
        let mut unpacker = Unpacker::new(&root, limits);
        layers.iter().try_for_each(|entries| unpacker.apply(&mut &layer(entries)[..]))
    }

    /// The regular files below a folder, each with its text.
    fn files(&self, folder: &str) -> Vec<String> {
        let mut files = Vec::new();
        list(&self.0.join(folder), Path::new(""), &mut files);
        files.sort();
        files
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        remove_folder(&self.0).unwrap();
    }
}

fn list(top: &Path, folder: &Path, files: &mut Vec<String>) {
    for entry in fs::read_dir(top.join(folder)).unwrap().map(Result::unwrap) {
        let path = folder.join(entry.file_name());
        if entry.file_type().unwrap().is_dir() {
            list(top, &path, files);
        } else if entry.file_type().unwrap().is_file() {
            files.push(format!("{}={}", path.display(), fs::read_to_string(entry.path()).unwrap()));
        }
    }
}

/// Each entry has its kind, its path, and its text or its target.
fn layer(entries: &[(EntryType, &str, &str)]) -> Vec<u8> {
    let mut builder = Builder::new(Vec::new());
    for (kind, path, text) in entries {
        let mut header = Header::new_gnu();
        // The builder itself would refuse some of these paths.
        header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
        let content = if kind.is_file() { text.as_bytes() } else { &[] };
        if !kind.is_file() {
            header.as_old_mut().linkname[..text.len()].copy_from_slice(text.as_bytes());
        }
        header.set_entry_type(*kind);
        header.set_mode(0o444);
        header.set_size(content.len() as u64);
        header.set_cksum();
        builder.append(&header, content).unwrap();
    }
    builder.into_inner().unwrap()
}

const FILE: EntryType = EntryType::Regular;
const LINK: EntryType = EntryType::Symlink;
const HARD_LINK: EntryType = EntryType::Link;

#[test]
fn later_layers_replace_and_remove_files() {
    let scratch = Scratch::new();
    let first = [
        (FILE, "usr/lib/a", "old"),
        (FILE, "usr/lib/b", "old"),
        (LINK, "lib", "/usr/lib"),
        (FILE, "opt/app/old", "old"),
        (FILE, "opt/app/deep/old", "old"),
    ];
    let second = [
        (FILE, "./lib/a", "new"),
        (FILE, "usr/lib/.wh.b", ""),
        (FILE, "opt/app/deep/new", "new"),
        (FILE, "opt/app/.wh..wh..opq", ""),
        (HARD_LINK, "same", "lib/a"),
    ];
    scratch.unpack(&[&first, &second], Limits::USUAL).unwrap();
    assert_eq!(scratch.files("root"), ["opt/app/deep/new=new", "same=new", "usr/lib/a=new"]);
}

#[test]
fn a_layer_may_end_right_after_its_last_file() {
    let scratch = Scratch::new();
    let unpadded = &layer(&[(FILE, "a", "text")])[..512 + "text".len()];
    Unpacker::new(&scratch.0.join("root"), Limits::USUAL).apply(&mut &*unpadded).unwrap();
    assert_eq!(scratch.files("root"), ["a=text"]);
}

#[test]
fn no_archive_reads_or_changes_a_file_outside_its_folder() {
    let scratch = Scratch::new();
    let outside = scratch.0.join("outside").display().to_string();
    let kept = format!("{outside}/kept");
    let layers: [&[(EntryType, &str, &str)]; 10] = [
        &[(FILE, "../outside/kept", "changed")],
        &[(FILE, &kept, "changed")],
        &[(LINK, "up", "../outside"), (FILE, "up/kept", "changed")],
        &[(LINK, "up", &outside), (FILE, "up/new", "changed")],
        &[(LINK, "file", &kept), (FILE, "file", "changed")],
        &[(LINK, "up", &outside), (FILE, "up/.wh.kept", ""), (FILE, "up/.wh..wh..opq", "")],
        &[(FILE, ".wh...", "")],
        &[(HARD_LINK, "stolen", "../outside/kept")],
        &[(LINK, "up", "../outside"), (HARD_LINK, "stolen", "up/kept")],
        &[(LINK, "loop", "loop"), (FILE, "loop/file", "changed")],
    ];
    for entries in layers {
        let _ = scratch.unpack(&[entries], Limits::USUAL);
        assert_eq!(scratch.files("outside"), ["kept=kept"], "{entries:?}");
        assert!(!scratch.files("root").contains(&"stolen=kept".to_string()), "{entries:?}");
    }
}

#[test]
fn an_image_beyond_a_limit_is_refused_before_that_file_is_written() {
    let scratch = Scratch::new();
    let entries = [(FILE, "a", "12345"), (FILE, "b", "678")];
    for limits in [Limits { bytes: 7, files: 2 }, Limits { bytes: 8, files: 1 }] {
        let error = scratch.unpack(&[&entries], limits).unwrap_err();
        assert!(error.to_string().contains("which is the limit"), "{error}");
        assert_eq!(scratch.files("root"), ["a=12345"]);
    }
    scratch.unpack(&[&entries], Limits { bytes: 8, files: 2 }).unwrap();
}

#[test]
fn a_name_matches_with_or_without_its_registry_and_its_default_tag() {
    for name in ["redis", "docker.io/library/redis:latest", "localhost/redis", "redis@sha256:1"] {
        assert_eq!(full_name(name), "redis:latest");
    }
    assert_eq!(full_name("registry:5000/shop"), "registry:5000/shop:latest");
}
