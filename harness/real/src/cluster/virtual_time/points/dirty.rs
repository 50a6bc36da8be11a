//! Follows what the nodes have written and not synced, to tell at which points a power loss has
//! outcomes that are worth a run of their own.
//!
//! A power loss that keeps nothing unsynced, and a crash that keeps all of it, are tried anyway.
//! The outcomes in between differ from both only here:
//!
//! | point | if | outcome |
//! |---|---|---|
//! | a write, or a rename | the file has several unsynced pages | `torn` |
//! | a write | the file was overwritten, and anything else is unsynced too | `pages` |
//! | a change of a name or a length | some file has unsynced data | `names` |
//!
//! `torn` also lets a short append overtake the earlier writes to other files. Those points are told
//! apart, so that they do not take the place of the few at which a write can tear.
//!
//! This is an estimate: it sees no store into a mapped file, and does not know of `O_SYNC`.

use aftermath_core::faults::Keeps;
use aftermath_core::points::FileChange;
use aftermath_lockstep::Extent;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const PAGE: u64 = 4096;

/// The files of one node that have unsynced data.
#[derive(Default)]
pub struct DirtyFiles {
    files: BTreeMap<PathBuf, Dirty>,
    /// The files that the node has synced at some time.
    ever_synced: BTreeSet<PathBuf>,
}

#[derive(Clone, Copy)]
struct Dirty {
    first_page: u64,
    last_page: u64,
    has_grown: bool,
    is_overwritten: bool,
}

impl Dirty {
    fn can_tear(self) -> bool {
        self.first_page < self.last_page
    }
}

impl DirtyFiles {
    /// Takes a change of a file, and returns the outcomes that are worth trying right after it.
    pub fn pass(
        &mut self,
        change: FileChange,
        path: Option<&Path>,
        extent: Option<Extent>,
    ) -> Vec<Keeps> {
        let Some(path) = path else {
            // Only a sync of many files has no path.
            self.files.clear();
            return Vec::new();
        };
        match change {
            FileChange::Write => extent.map_or_else(Vec::new, |extent| self.write(path, extent)),
            FileChange::Rename | FileChange::Create | FileChange::Truncate | FileChange::Remove => {
                // The new name of a renamed file is not known, so the file is not followed further.
                let removed = self.files.remove(path);
                let renamed = if change == FileChange::Rename { removed } else { None };
                let mut outcomes = Vec::new();
                if renamed.is_some() || !self.files.is_empty() {
                    outcomes.push(Keeps::Names);
                }
                if renamed.is_some_and(Dirty::can_tear) {
                    outcomes.push(Keeps::Torn);
                }
                outcomes
            }
            FileChange::Sync => {
                self.files.remove(path);
                self.ever_synced.insert(path.to_path_buf());
                Vec::new()
            }
            FileChange::Lock => Vec::new(),
        }
    }

    /// Whether the append that was just made to a file could survive without an earlier write to
    /// another one. Only files that the node has ever synced count, which leaves out its own log.
    pub fn can_append_overtake(&self, path: &Path) -> bool {
        let is_short_append = |dirty: &Dirty| dirty.has_grown && !dirty.can_tear();
        self.files.get(path).is_some_and(is_short_append)
            && self.files.keys().any(|other| other != path && self.ever_synced.contains(other))
    }

    fn write(&mut self, path: &Path, extent: Extent) -> Vec<Keeps> {
        let first_page = extent.start / PAGE;
        let last_page = (extent.end - 1) / PAGE;
        let untouched = Dirty { first_page, last_page, has_grown: false, is_overwritten: false };
        let dirty = self.files.entry(path.to_path_buf()).or_insert(untouched);
        dirty.first_page = dirty.first_page.min(first_page);
        dirty.last_page = dirty.last_page.max(last_page);
        dirty.has_grown |= extent.end > extent.earlier_length;
        dirty.is_overwritten |= extent.start < extent.earlier_length;
        let dirty = *dirty;

        let are_others_dirty = self.files.keys().any(|other| other != path);
        let mut outcomes = Vec::new();
        if dirty.can_tear() {
            outcomes.push(Keeps::Torn);
        }
        if dirty.is_overwritten && (dirty.can_tear() || dirty.has_grown || are_others_dirty) {
            outcomes.push(Keeps::Pages);
        }
        outcomes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::ops::Range;

    fn write(files: &mut DirtyFiles, path: &str, bytes: Range<u64>, length: u64) -> Vec<Keeps> {
        let extent = Extent { start: bytes.start, end: bytes.end, earlier_length: length };
        files.pass(FileChange::Write, Some(Path::new(path)), Some(extent))
    }

    fn append(files: &mut DirtyFiles, path: &str, bytes: Range<u64>) -> Vec<Keeps> {
        write(files, path, bytes.clone(), bytes.start)
    }

    fn change(files: &mut DirtyFiles, change: FileChange, path: &str) -> Vec<Keeps> {
        files.pass(change, Some(Path::new(path)), None)
    }

    #[test]
    fn of_records_that_are_synced_one_by_one_only_that_across_a_page_can_tear() {
        let files = &mut DirtyFiles::default();
        let mut torn = Vec::new();
        for record in 0..200 {
            if append(files, "log", 25 * record..25 * record + 25) == [Keeps::Torn] {
                torn.push(record);
            }
            change(files, FileChange::Sync, "log");
        }
        assert_eq!(torn, [163]);
    }

    #[test]
    fn a_header_can_survive_without_the_record_that_it_counts() {
        let files = &mut DirtyFiles::default();
        assert_eq!(append(files, "log", 9_000..9_100), []);
        assert_eq!(write(files, "log", 0..8, 9_100), [Keeps::Torn, Keeps::Pages]);
    }

    #[test]
    fn a_small_file_that_is_overwritten_whole_can_survive_without_another_one() {
        let files = &mut DirtyFiles::default();
        assert_eq!(write(files, "log", 0..8, 4_096), []);
        assert_eq!(write(files, "count", 0..8, 8), [Keeps::Pages]);
    }

    #[test]
    fn an_append_can_overtake_only_a_file_that_the_node_cares_to_sync() {
        let files = &mut DirtyFiles::default();
        change(files, FileChange::Sync, "log");
        append(files, "messages", 0..10);
        append(files, "log", 0..10);
        assert!(!files.can_append_overtake(Path::new("log")));
        assert_eq!(append(files, "index", 0..10), []);
        assert!(files.can_append_overtake(Path::new("index")));
    }

    #[test]
    fn a_name_can_survive_without_its_data_unless_that_is_synced() {
        let files = &mut DirtyFiles::default();
        append(files, "log", 0..10);
        assert_eq!(change(files, FileChange::Remove, "older"), [Keeps::Names]);
        assert_eq!(change(files, FileChange::Rename, "log"), [Keeps::Names]);
        append(files, "log", 0..10);
        change(files, FileChange::Sync, "log");
        assert_eq!(change(files, FileChange::Rename, "log"), []);
    }
}
