//! What a loss of power leaves, for each way of writing a file.

use super::*;
use crate::os::guard::{new_folder, remove_folder};
use aftermath_core::seed::Seed;
use aftermath_interpose::trace::SyncCall;
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};

struct Server {
    root: PathBuf,
    disk: Durable,
    model: Model,
}

impl Server {
    /// It has the durable file `a`.
    fn new(model: Model) -> Server {
        let root = new_folder().unwrap().join("data");
        fs::create_dir(&root).unwrap();
        fs::write(root.join("a"), "old").unwrap();
        let mut disk = Durable::open(vec![root.clone()], root.with_file_name("store")).unwrap();
        disk.flush().unwrap();
        Server { root, disk, model }
    }

    fn append(&self, name: &str, data: &[u8]) {
        let file = File::options().create(true).append(true).open(self.root.join(name));
        file.unwrap().write_all(data).unwrap();
    }

    fn rename(&self, from: &str, to: &str) {
        fs::rename(self.root.join(from), self.root.join(to)).unwrap();
    }

    fn sync(&mut self, name: &str) {
        self.disk.sync(&SyncCall::File(self.root.join(name), 0..u64::MAX), self.model).unwrap();
    }

    /// The store is read again, as by the process that rebuilds.
    fn lose_power(&mut self, seed: u64) -> Vec<PathBuf> {
        let store = self.root.with_file_name("store");
        self.disk = Durable::open(vec![self.root.clone()], store).unwrap();
        lose_power(&mut self.disk, self.model, &mut Seed(seed).stream("test")).unwrap()
    }

    fn read(&self, name: &str) -> Option<String> {
        fs::read(self.root.join(name)).ok().map(|bytes| String::from_utf8(bytes).unwrap())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        remove_folder(self.root.parent().unwrap()).unwrap();
    }
}

/// The contents of `a` after these steps and a loss of power, over many seeds.
fn outcomes(model: Model, steps: impl Fn(&mut Server)) -> BTreeSet<Option<String>> {
    let outcome = |seed| {
        let mut server = Server::new(model);
        steps(&mut server);
        server.lose_power(seed);
        server.read("a")
    };
    (0..24).map(outcome).collect()
}

fn only(text: &str) -> BTreeSet<Option<String>> {
    [Some(text.to_string())].into()
}

#[test]
fn synced_data_survives_and_an_append_keeps_at_most_whole_pages() {
    let left = outcomes(Model::Ext4, |server| {
        server.append("a", b" synced");
        server.sync("a");
        server.append("a", &[b'x'; 9000]);
    });
    let whole = format!("old synced{}", "x".repeat(9000));
    assert_eq!(left, [10, 4096, 8192].map(|length| Some(whole[..length].to_string())).into());
}

#[test]
fn the_harsh_model_leaves_zeros_in_an_append() {
    let left = outcomes(Model::Harsh, |server| server.append("a", &[b'x'; 2000]));
    assert!(left.iter().flatten().all(|text| text.starts_with("old")));
    assert!(left.iter().flatten().any(|text| text.contains("\0x")));
}

#[test]
fn an_unsynced_overwrite_or_truncation_is_undone() {
    let overwrite = |server: &mut Server| {
        let file = File::options().write(true).open(server.root.join("a")).unwrap();
        file.write_all_at(b"new", 0).unwrap();
    };
    assert_eq!(outcomes(Model::Ext4, overwrite), only("old"));
    assert_eq!(outcomes(Model::Ext4, |it| fs::write(it.root.join("a"), "").unwrap()), only("old"));
}

#[test]
fn on_ext4_a_sync_of_another_file_makes_a_truncation_durable() {
    let cut = |server: &mut Server| {
        File::options().write(true).open(server.root.join("a")).unwrap().set_len(1).unwrap();
        server.append("b", b"new");
        server.sync("b");
    };
    assert_eq!(outcomes(Model::Ext4, cut), only("o"));
    assert!(outcomes(Model::Harsh, cut).contains(&Some("old".to_string())));
}

#[test]
fn a_durable_truncation_stays_whatever_date_the_server_gives_the_file() {
    for years in [10, 130] {
        let cut = |server: &mut Server| {
            let file = File::options().write(true).open(server.root.join("a")).unwrap();
            file.set_len(1).unwrap();
            file.set_modified(UNIX_EPOCH + Duration::from_secs(years * 365 * 86_400)).unwrap();
            server.append("b", b"new");
            server.sync("b");
        };
        assert_eq!(outcomes(Model::Ext4, cut), only("o"), "{years} years after 1970");
    }
}

#[test]
fn a_replacement_needs_a_sync_of_the_folder_and_in_the_harsh_model_one_of_the_file() {
    let replace = |syncs_file: bool, syncs_folder: bool| {
        move |server: &mut Server| {
            server.append("b", b"new");
            syncs_file.then(|| server.sync("b"));
            server.rename("b", "a");
            syncs_folder.then(|| server.sync("."));
        }
    };
    for model in [Model::Ext4, Model::Harsh] {
        assert_eq!(outcomes(model, replace(true, true)), only("new"));
        assert_eq!(outcomes(model, replace(true, false)), only("old"));
    }
    assert_eq!(outcomes(Model::Ext4, replace(false, true)), only("new"));
    assert_eq!(outcomes(Model::Harsh, replace(false, true)), &only("") | &only("\0\0\0"));
}

#[test]
fn a_synced_file_has_its_name_only_on_ext4() {
    for (model, expected) in [(Model::Ext4, Some("new".to_string())), (Model::Harsh, None)] {
        let mut server = Server::new(model);
        fs::create_dir(server.root.join("d")).unwrap();
        server.append("d/b", b"new");
        server.sync("d/b");
        server.lose_power(0);
        assert_eq!(server.read("d/b"), expected);
    }
}

#[test]
fn a_removed_file_comes_back_and_its_successor_gets_none_of_its_data() {
    let mut server = Server::new(Model::Ext4);
    for text in ["first", "second"] {
        fs::remove_file(server.root.join("a")).unwrap();
        server.append("a", text.as_bytes());
        (text == "first").then(|| server.sync("a"));
    }
    server.append("b", b"unsynced");
    assert_eq!(server.lose_power(0), ["a", "b"].map(PathBuf::from));
    assert_eq!((server.read("a").as_deref(), server.read("b")), (Some("first"), None));
    assert_eq!(server.lose_power(1), Vec::<PathBuf>::new());
}

#[test]
fn synchronous_writes_and_links_survive() {
    let mut server = Server::new(Model::Ext4);
    fs::hard_link(server.root.join("a"), server.root.join("b")).unwrap();
    std::os::unix::fs::symlink("a", server.root.join("c")).unwrap();
    server.disk.sync(&SyncCall::Writes(server.root.join("a")), Model::Ext4).unwrap();
    server.append("a", b" and new");
    server.lose_power(0);
    assert_eq!(server.read("c").as_deref(), Some("old and new"));
    assert_eq!(fs::metadata(server.root.join("b")).unwrap().nlink(), 2);
}

#[test]
fn a_sync_of_a_range_covers_no_other_page() {
    let mut server = Server::new(Model::Ext4);
    server.append("a", &[b'x'; 8189]);
    server.disk.sync(&SyncCall::File(server.root.join("a"), 0..4096), Model::Ext4).unwrap();
    server.lose_power(0);
    assert_eq!(server.read("a"), Some(format!("old{}{}", "x".repeat(4093), "\0".repeat(4096))));
}

#[test]
fn damage_stays_within_the_data_of_a_file_that_matches() {
    let server = Server::new(Model::Ext4);
    fs::create_dir(server.root.join("wal")).unwrap();
    server.append("wal/1.log", &[&b"abcd"[..], &[0; 9000]].concat());
    server.append("wal/2.log", &[0; 10]);
    let found = |pattern| data_files(&server.root, pattern).unwrap().len();
    assert_eq!(["*", "*.log", "1.log", "wal/*", "log", "al/1.log"].map(found), [2, 1, 1, 1, 0, 0]);
    let path = server.root.join("wal/1.log");
    assert_eq!(truncate(&path, 1).unwrap(), (1, 3));
    assert_eq!(corrupt(&path, 9, &mut Seed(0).stream("test")).unwrap(), (3, 0));
    let flipped =
        fs::read(path).unwrap().into_iter().zip(*b"abc").map(|(a, b)| (a ^ b).count_ones());
    assert!(flipped.eq([1; 3]));
}
