//! What a loss of power leaves, for each way of writing a file.

use super::*;
use crate::os::guard::{new_folder, remove_folder};
use aftermath_core::seed::Seed;
use aftermath_core::survival::Survival;
use aftermath_interpose::trace::{Cut, Scope, SyncCall};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Write;
use std::ops::Range;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;

const MODELS: [Model; 2] = [Model::Ext4, Model::Harsh];
const WHOLE: Range<u64> = 0..u64::MAX;

/// What a kill leaves.
const EVERYTHING: Remains =
    Remains { names: Survival::All, data: Survival::All, ..Remains::SYNCED };
const ONLY_NAMES: Remains =
    Remains { names: Survival::All, data: Survival::Nothing, ..Remains::SYNCED };
const TORN_DATA: Remains =
    Remains { names: Survival::All, data: Survival::Part(50), ..Remains::SYNCED };
const SOME_NAMES: Remains =
    Remains { names: Survival::Part(50), data: Survival::Nothing, ..Remains::SYNCED };

struct Server {
    root: PathBuf,
    device: Device,
    model: Model,
}

impl Server {
    /// It has the durable file `a`.
    fn new(model: Model) -> Server {
        let root = new_folder().unwrap().join("data");
        fs::create_dir(&root).unwrap();
        fs::write(root.join("a"), "old").unwrap();
        let mut durable = Durable::open(vec![root.clone()], root.with_file_name("store")).unwrap();
        durable.flush().unwrap();
        Server { root, device: Device::new(durable), model }
    }

    fn open(&self, name: &str) -> File {
        File::options().write(true).open(self.root.join(name)).unwrap()
    }

    fn append(&self, name: &str, data: &[u8]) {
        let file = File::options().create(true).append(true).open(self.root.join(name));
        file.unwrap().write_all(data).unwrap();
    }

    fn write_at(&self, name: &str, offset: u64, data: &[u8]) {
        self.open(name).write_all_at(data, offset).unwrap();
    }

    fn cut(&mut self, name: &str, length: u64) {
        self.open(name).set_len(length).unwrap();
        self.device.note_cut(&Cut { path: self.root.join(name), length }).unwrap();
    }

    fn rename(&self, from: &str, to: &str) {
        fs::rename(self.root.join(from), self.root.join(to)).unwrap();
    }

    fn remove(&self, name: &str) {
        fs::remove_file(self.root.join(name)).unwrap();
    }

    fn create_folder(&self, name: &str) {
        fs::create_dir(self.root.join(name)).unwrap();
    }

    fn begin(&mut self, call: &SyncCall) -> u64 {
        self.device.begin_sync(call, self.model).unwrap().unwrap()
    }

    fn begin_fsync(&mut self, name: &str) -> u64 {
        let path = self.root.join(name);
        self.begin(&SyncCall::File { path, bytes: WHOLE, scope: Scope::Inode })
    }

    fn end(&mut self, ticket: u64) {
        self.device.end_sync(ticket).unwrap();
    }

    fn complete(&mut self, call: &SyncCall) {
        let ticket = self.begin(call);
        self.end(ticket);
    }

    fn fsync(&mut self, name: &str) {
        let ticket = self.begin_fsync(name);
        self.end(ticket);
    }

    fn sync_data(&mut self, name: &str, bytes: Range<u64>) {
        self.complete(&SyncCall::File { path: self.root.join(name), bytes, scope: Scope::Data });
    }

    /// The tracer dies with the server, so the store is read again.
    fn kill(&mut self) {
        let store = self.root.with_file_name("store");
        self.device = Device::new(Durable::open(vec![self.root.clone()], store).unwrap());
    }

    fn lose_power(&mut self, remains: Remains, seed: u64) -> Unsynced {
        self.kill();
        let mut draw = Seed(seed).stream("test");
        lose_power(&mut self.device.durable, self.model, remains, &mut draw).unwrap()
    }

    fn read(&self, name: &str) -> Option<String> {
        fs::read(self.root.join(name)).ok().map(|bytes| String::from_utf8(bytes).unwrap())
    }

    /// The files with data, as in "a=old d/b=new".
    fn files(&self) -> String {
        let names = data_files(&self.root, "*").unwrap();
        let names = names.iter().map(|name| name.to_str().unwrap());
        let files: Vec<String> =
            names.map(|name| format!("{name}={}", self.read(name).unwrap())).collect();
        files.join(" ")
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        remove_folder(self.root.parent().unwrap()).unwrap();
    }
}

/// The files after these steps and a loss of power.
fn left(model: Model, remains: Remains, steps: impl Fn(&mut Server)) -> String {
    left_by_seed(model, remains, 0, &steps)
}

fn left_by_seed(model: Model, remains: Remains, seed: u64, steps: &dyn Fn(&mut Server)) -> String {
    let mut server = Server::new(model);
    steps(&mut server);
    server.lose_power(remains, seed);
    server.files()
}

/// The files that these steps have made durable.
fn synced(model: Model, steps: impl Fn(&mut Server)) -> String {
    left(model, Remains::SYNCED, steps)
}

/// The same as [`left`], over many seeds.
fn outcomes(model: Model, remains: Remains, steps: impl Fn(&mut Server)) -> Vec<String> {
    let all: BTreeSet<String> =
        (0..24).map(|seed| left_by_seed(model, remains, seed, &steps)).collect();
    all.into_iter().collect()
}

#[test]
fn data_is_at_risk_until_its_sync_ends() {
    let start = |server: &mut Server| {
        server.append("a", b" new");
        server.begin_fsync("a");
    };
    for model in MODELS {
        assert_eq!(synced(model, start), "a=old");
        assert_eq!(left(model, EVERYTHING, start), "a=old new");
    }
}

#[test]
fn a_sync_covers_no_data_name_or_cut_that_follows_its_start() {
    let steps = |server: &mut Server| {
        server.append("a", b" early");
        let tickets = [server.begin_fsync("a"), server.begin_fsync(".")];
        server.cut("a", 1);
        server.append("a", b" late and longer");
        server.rename("a", "b");
        for ticket in tickets {
            server.end(ticket);
        }
    };
    for model in MODELS {
        assert_eq!(synced(model, steps), "a=old early");
        assert_eq!(left(model, ONLY_NAMES, steps), "b=o");
    }
}

#[test]
fn overlapping_syncs_leave_the_newer_state_in_whichever_order_they_end() {
    for order in [[0, 1], [1, 0]] {
        let steps = |server: &mut Server| {
            server.write_at("a", 0, b"new");
            server.rename("a", "b");
            let first = server.begin_fsync("b");
            // The file equals its copy again, until the first sync changes that copy.
            server.write_at("b", 0, b"old");
            server.rename("b", "c");
            let tickets = [first, server.begin_fsync("c")];
            for index in order {
                server.end(tickets[index]);
            }
        };
        assert_eq!(synced(Model::Ext4, steps), "c=old");
        assert_eq!(synced(Model::Harsh, steps), "a=old");
    }
}

#[test]
fn a_torn_append_keeps_whole_pages_on_ext4() {
    let left = outcomes(Model::Ext4, TORN_DATA, |server| {
        server.append("a", b" synced");
        server.fsync("a");
        server.append("a", &[b'x'; 12_000]);
        server.begin_fsync("a");
    });
    let whole = format!("old synced{}", "x".repeat(12_000));
    assert_eq!(left, [10, 4096, 8192].map(|length| format!("a={}", &whole[..length])));
}

#[test]
fn an_outcome_that_is_named_torn_tears_with_every_seed() {
    let torn = Remains::chosen(aftermath_core::faults::Keeps::Torn);
    let appended = outcomes(Model::Ext4, torn, |server| {
        server.append("a", &[b'x'; 4_090]);
        server.fsync("a");
        server.append("a", b"record");
    });
    assert_eq!(appended, [format!("a=old{}rec", "x".repeat(4_090))]);

    let pages = Remains::chosen(aftermath_core::faults::Keeps::Pages);
    for (remains, left) in [(torn, "1x"), (pages, "x2")] {
        let overwritten = outcomes(Model::Ext4, remains, |server| {
            server.write_at("a", 0, &[b'x'; 8_192]);
            server.fsync("a");
            server.write_at("a", 4_095, b"12");
        });
        let around_the_boundary = overwritten.iter().map(|file| &file["a=".len() + 4_095..][..2]);
        assert_eq!(Vec::from_iter(around_the_boundary), [left]);
    }
}

#[test]
fn torn_and_pages_separate_a_header_from_a_record_in_another_file() {
    use aftermath_core::faults::Keeps;
    for (keeps, left) in [(Keeps::Torn, "a=old b=new"), (Keeps::Pages, "a=new b=old")] {
        let outcomes = outcomes(Model::Ext4, Remains::chosen(keeps), |server| {
            server.append("b", b"old");
            server.fsync("b");
            server.write_at("a", 0, b"new");
            server.write_at("b", 0, b"new");
        });
        assert_eq!(outcomes, [left]);
    }
}

#[test]
fn some_seeds_tear_a_hole_into_a_record_whose_ends_survive() {
    let torn = Remains::chosen(aftermath_core::faults::Keeps::Torn).with_seed(3);
    let left = outcomes(Model::Ext4, torn, |server| {
        server.write_at("a", 0, &[b'x'; 3 * 4_096]);
        server.fsync("a");
        server.write_at("a", 0, &[b'y'; 3 * 4_096]);
    });
    let pages = ["y", "x", "y"].map(|byte| byte.repeat(4_096));
    assert_eq!(left, [format!("a={}", pages.concat())]);
}

#[test]
fn the_outcome_pages_keeps_a_header_without_its_record_with_every_seed() {
    let pages = Remains::chosen(aftermath_core::faults::Keeps::Pages);
    let left = outcomes(Model::Ext4, pages, |server| {
        server.append("a", b" record");
        server.write_at("a", 0, b"new");
    });
    assert_eq!(left, ["a=new"]);
}

#[test]
fn the_harsh_model_leaves_zeros_in_an_append() {
    let left = outcomes(Model::Harsh, TORN_DATA, |server| server.append("a", &[b'x'; 2000]));
    assert!(left.iter().all(|text| text.starts_with("a=old")));
    assert!(left.iter().any(|text| text.contains("\0x")));
}

#[test]
fn an_unsynced_overwrite_survives_only_with_all_data() {
    let overwrite = |server: &mut Server| server.write_at("a", 0, b"new");
    assert_eq!(outcomes(Model::Ext4, TORN_DATA, overwrite), ["a=old"]);
    assert_eq!(left(Model::Ext4, EVERYTHING, overwrite), "a=new");
}

#[test]
fn an_unsynced_cut_may_survive_without_the_data_that_follows_it() {
    let rewrite = |server: &mut Server| {
        server.cut("a", 0);
        server.append("a", b"old and new");
        // The cut is still known to the next tracer.
        server.kill();
    };
    for model in MODELS {
        assert_eq!(synced(model, rewrite), "a=old");
        assert_eq!(left(model, ONLY_NAMES, rewrite), "");
        assert_eq!(left(model, EVERYTHING, rewrite), "a=old and new");
    }
}

#[test]
fn a_synced_rewrite_keeps_the_bytes_that_it_has_written_again() {
    let rewrite = |server: &mut Server| {
        server.cut("a", 0);
        server.append("a", b"old");
        server.fsync("a");
    };
    for model in MODELS {
        assert_eq!(left(model, ONLY_NAMES, rewrite), "a=old");
    }
}

#[test]
fn on_ext4_a_commit_for_another_file_makes_a_cut_durable() {
    let cut = |server: &mut Server| {
        server.cut("a", 1);
        server.append("b", b"new");
        server.fsync("b");
        server.append("a", b"later");
    };
    assert_eq!(synced(Model::Ext4, cut), "a=o b=new");
    assert_eq!(synced(Model::Harsh, cut), "a=old");
}

#[test]
fn on_ext4_a_commit_has_the_data_of_a_file_that_was_emptied_and_written() {
    let rewrite = |server: &mut Server| {
        server.cut("a", 0);
        server.append("a", b"rewritten");
        server.fsync(".");
    };
    assert_eq!(synced(Model::Ext4, rewrite), "a=rewritten");
}

#[test]
fn a_replacement_needs_a_sync_of_the_folder_and_in_the_harsh_model_one_of_the_file() {
    let replace = |syncs_file: bool, syncs_folder: bool| {
        move |server: &mut Server| {
            server.append("b", b"new");
            if syncs_file {
                server.fsync("b");
            }
            server.rename("b", "a");
            if syncs_folder {
                server.fsync(".");
            }
        }
    };
    for model in MODELS {
        assert_eq!(synced(model, replace(true, true)), "a=new");
        assert!(synced(model, replace(true, false)).starts_with("a=old"));
        assert_eq!(left(model, ONLY_NAMES, replace(true, false)), "a=new");
    }
    assert_eq!(synced(Model::Ext4, replace(false, true)), "a=new");
    assert_eq!(left(Model::Ext4, ONLY_NAMES, replace(false, false)), "a=new");
    assert_eq!(synced(Model::Harsh, replace(false, true)), "");
}

#[test]
fn an_unsynced_removal_may_survive_without_the_rename_that_was_to_follow() {
    let remove = |server: &mut Server| {
        server.append("b", b"new");
        server.fsync("b");
        server.remove("a");
    };
    assert_eq!(synced(Model::Ext4, remove), "a=old b=new");
    assert_eq!(left(Model::Ext4, ONLY_NAMES, remove), "b=new");
    // POSIX does not even order the removal after the creation.
    assert_eq!(outcomes(Model::Harsh, SOME_NAMES, remove), ["", "a=old", "a=old b=new", "b=new"]);
}

#[test]
fn a_renamed_file_has_exactly_one_of_its_names() {
    let move_between_folders = |server: &mut Server| {
        server.create_folder("d");
        server.rename("a", "d/a");
        server.device.flush().unwrap();
        server.create_folder("e");
        server.rename("d/a", "e/a");
    };
    let then_remove_folder = |server: &mut Server| {
        move_between_folders(server);
        fs::remove_dir(server.root.join("d")).unwrap();
    };
    assert_eq!(outcomes(Model::Harsh, SOME_NAMES, then_remove_folder), ["d/a=old", "e/a=old"]);
    for folder in ["d", "e"] {
        let then_sync = |server: &mut Server| {
            move_between_folders(server);
            server.fsync(folder);
        };
        assert_eq!(synced(Model::Harsh, then_sync), "e/a=old", "after a sync of {folder}");
    }
}

#[test]
fn a_synced_file_has_its_name_only_on_ext4() {
    let create = |server: &mut Server| {
        server.create_folder("d");
        server.append("d/b", b"new");
        server.fsync("d/b");
    };
    assert_eq!(synced(Model::Ext4, create), "a=old d/b=new");
    let then_sync_parent = |server: &mut Server| {
        create(server);
        server.fsync(".");
    };
    assert_eq!(synced(Model::Harsh, then_sync_parent), "a=old");
}

#[test]
fn on_ext4_a_sync_commits_a_rename_only_if_it_needs_the_journal() {
    let commits = |sync: fn(&mut Server)| {
        let files = synced(Model::Ext4, |server| {
            server.append("log", &[&b"12"[..], &[0; 5000]].concat());
            server.fsync("log");
            server.rename("a", "b");
            sync(server);
        });
        files.starts_with("b=old")
    };
    assert!(!commits(|server| server.fsync("log")));
    assert!(commits(|server| server.fsync("b")));
    assert!(!commits(|server| server.sync_data("b", WHOLE)));
    assert!(!commits(|server| {
        server.write_at("log", 2, b"3");
        server.sync_data("log", WHOLE);
    }));
    assert!(commits(|server| {
        server.write_at("log", 2, b"3");
        server.fsync("log");
    }));
    assert!(commits(|server| {
        server.write_at("log", 4096, b"a new block");
        server.sync_data("log", WHOLE);
    }));
    assert!(commits(|server| {
        server.append("log", b"3");
        server.sync_data("log", 5002..5003);
    }));
}

#[test]
fn a_removed_file_comes_back_and_its_successor_gets_none_of_its_data() {
    let mut server = Server::new(Model::Ext4);
    server.remove("a");
    server.append("a", b"first");
    server.fsync("a");
    server.remove("a");
    server.append("a", b"second");
    server.append("b", b"unsynced");
    let lost = ["a", "b"].map(PathBuf::from).into();
    let unsynced = server.lose_power(Remains::SYNCED, 0);
    assert_eq!((unsynced.lost, unsynced.kept), (lost, BTreeSet::new()));
    assert_eq!(server.files(), "a=first");
    assert_eq!(server.lose_power(Remains::SYNCED, 0), Unsynced::default());
}

#[test]
fn a_loss_says_what_it_has_done_to_each_file() {
    let told = |remains, steps: fn(&mut Server)| {
        let mut server = Server::new(Model::Ext4);
        steps(&mut server);
        let setbacks = server.lose_power(remains, 0).setbacks;
        Vec::from_iter(setbacks.iter().map(ToString::to_string)).join("; ")
    };
    let replace: fn(&mut Server) = |server| {
        server.append("new", b"new");
        server.fsync("new");
        server.rename("new", "a");
    };
    assert_eq!(told(Remains::SYNCED, replace), "the rename of new to a was undone");
    assert_eq!(told(EVERYTHING, replace), "");
    let replace_without_sync: fn(&mut Server) = |server| {
        server.append("new", b"new");
        server.rename("new", "a");
    };
    assert_eq!(told(Remains::SYNCED, replace_without_sync), "the replacement of a was undone");
    assert_eq!(told(ONLY_NAMES, |server| server.append("b", b"new")), "b was left empty");
    assert_eq!(told(Remains::SYNCED, |it| it.append("b", b"new")), "the creation of b was undone");
    assert_eq!(told(Remains::SYNCED, |server| server.remove("a")), "the removal of a was undone");
    assert_eq!(told(Remains::SYNCED, |server| server.append("a", &[b'x'; 5_000])), "");
    let torn = Remains::chosen(aftermath_core::faults::Keeps::Torn);
    assert_eq!(told(torn, |server| server.append("a", &[b'x'; 5_000])), "a write to a was torn");
}

#[test]
fn changes_that_survive_are_still_reported_as_unsynced() {
    let mut server = Server::new(Model::Ext4);
    server.append("a", b" new");
    server.append("b", b"new");
    let kept = ["a", "b"].map(PathBuf::from).into();
    assert_eq!(server.lose_power(EVERYTHING, 0), Unsynced { kept, ..Unsynced::default() });
}

#[test]
fn asynchronous_writes_that_sync_and_links_survive() {
    let mut server = Server::new(Model::Ext4);
    fs::hard_link(server.root.join("a"), server.root.join("b")).unwrap();
    std::os::unix::fs::symlink("a", server.root.join("c")).unwrap();
    server.complete(&SyncCall::AsyncWrite(server.root.join("a")));
    server.append("a", b" and new");
    server.lose_power(Remains::SYNCED, 0);
    assert_eq!(server.read("c").as_deref(), Some("old and new"));
    assert_eq!(fs::metadata(server.root.join("b")).unwrap().nlink(), 2);
}

#[test]
fn a_sync_of_a_range_covers_the_whole_pages_that_it_touches_and_no_other() {
    let left = synced(Model::Ext4, |server| {
        server.append("a", &[b'x'; 8189]);
        server.sync_data("a", 8..12);
    });
    assert_eq!(left, format!("a=old{}", "x".repeat(4093)));
}

#[test]
fn a_reserved_length_survives_with_the_names() {
    for (remains, syncs_folder) in [(ONLY_NAMES, false), (Remains::SYNCED, true)] {
        let mut server = Server::new(Model::Ext4);
        server.append("new", b"");
        server.cut("new", 8192);
        server.rename("new", "b");
        if syncs_folder {
            server.fsync(".");
        }
        server.lose_power(remains, 0);
        assert_eq!(server.read("b"), Some("\0".repeat(8192)), "{syncs_folder}");
    }
}

#[test]
fn a_mapped_file_is_synced_under_the_name_that_it_still_has() {
    let left = synced(Model::Ext4, |server| {
        let path = server.root.join("a");
        let inode = fs::metadata(&path).unwrap().ino();
        fs::hard_link(&path, server.root.join("b")).unwrap();
        server.remove("a");
        server.fsync(".");
        server.write_at("b", 0, b"new");
        server.complete(&SyncCall::Unlinked { path, inode, bytes: 0..4096 });
    });
    assert_eq!(left, "b=new");
}

#[test]
fn the_first_seeds_all_lose_data_and_a_later_one_leaves_what_a_kill_leaves() {
    let outcomes: Vec<Remains> =
        (0..20).map(|seed| Remains::of_seed(seed, 0, Model::Ext4)).collect();
    assert_eq!(outcomes[..4], [Remains::SYNCED, TORN_DATA, Remains::SYNCED, ONLY_NAMES]);
    assert!(outcomes[..19].iter().all(|remains| remains.data != Survival::All));
    assert_eq!(outcomes[19], EVERYTHING);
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
