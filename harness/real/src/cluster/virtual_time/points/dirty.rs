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
//! This is an estimate: it sees no store into a mapped file, and does not know of `O_SYNC`.

use aftermath_core::faults::Keeps;
use aftermath_core::points::FileChange;
use aftermath_lockstep::Extent;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const PAGE: u64 = 4096;

/// The files of one node that have unsynced data.
#[derive(Default)]
pub struct DirtyFiles(BTreeMap<PathBuf, Dirty>);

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
            self.0.clear();
            return Vec::new();
        };
        match change {
            FileChange::Write => extent.map_or_else(Vec::new, |extent| self.write(path, extent)),
            FileChange::Rename | FileChange::Create | FileChange::Truncate | FileChange::Remove => {
                // The new name of a renamed file is not known, so the file is not followed further.
                let removed = self.0.remove(path);
                let renamed = if change == FileChange::Rename { removed } else { None };
                let mut outcomes = Vec::new();
                if renamed.is_some() || !self.0.is_empty() {
                    outcomes.push(Keeps::Names);
                }
                if renamed.is_some_and(Dirty::can_tear) {
                    outcomes.push(Keeps::Torn);
                }
                outcomes
            }
            FileChange::Sync => {
                self.0.remove(path);
                Vec::new()
            }
            FileChange::Lock => Vec::new(),
        }
    }

    fn write(&mut self, path: &Path, extent: Extent) -> Vec<Keeps> {
        let first_page = extent.start / PAGE;
        let last_page = (extent.end - 1) / PAGE;
        let untouched = Dirty { first_page, last_page, has_grown: false, is_overwritten: false };
        let are_others_dirty = self.0.keys().any(|other| other != path);
        let dirty = self.0.entry(path.to_path_buf()).or_insert(untouched);
        dirty.first_page = dirty.first_page.min(first_page);
        dirty.last_page = dirty.last_page.max(last_page);
        dirty.has_grown |= extent.is_last;
        dirty.is_overwritten |= !extent.is_last;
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

    fn write(files: &mut DirtyFiles, start: u64, end: u64, is_last: bool) -> Vec<Keeps> {
        files.pass(FileChange::Write, Some(Path::new("log")), Some(Extent { start, end, is_last }))
    }

    fn change(files: &mut DirtyFiles, change: FileChange, path: &str) -> Vec<Keeps> {
        files.pass(change, Some(Path::new(path)), None)
    }

    #[test]
    fn of_records_that_are_synced_one_by_one_only_that_across_a_page_can_tear() {
        let files = &mut DirtyFiles::default();
        let mut torn = Vec::new();
        for record in 0..200 {
            if write(files, 25 * record, 25 * record + 25, true) == [Keeps::Torn] {
                torn.push(record);
            }
            change(files, FileChange::Sync, "log");
        }
        assert_eq!(torn, [163]);
    }

    #[test]
    fn a_header_can_survive_without_the_record_that_it_counts() {
        let files = &mut DirtyFiles::default();
        assert_eq!(write(files, 9_000, 9_100, true), []);
        assert_eq!(write(files, 0, 8, false), [Keeps::Torn, Keeps::Pages]);
    }

    #[test]
    fn a_name_can_survive_without_its_data_unless_that_is_synced() {
        let files = &mut DirtyFiles::default();
        write(files, 0, 10, true);
        assert_eq!(change(files, FileChange::Remove, "older"), [Keeps::Names]);
        assert_eq!(change(files, FileChange::Rename, "log"), [Keeps::Names]);
        write(files, 0, 10, true);
        change(files, FileChange::Sync, "log");
        assert_eq!(change(files, FileChange::Rename, "log"), []);
    }
}
