//! The syncs in flight. A sync covers what was written before it began, and counts only once it has
//! ended. So its start takes a snapshot of what differs from the store, and its end stores that:
//!
//! ```text
//!  write A ── begin ── write B ── end ── return
//!               │                  │
//!               snapshot of A      A is durable, and B is still at risk
//! ```
//!
//! Snapshots live in the tracer's memory, so a loss of power finds their data merely unsynced.
//!
//! When a sync ends, so do the earlier ones that cover the same file, or that also cover names. An
//! asynchronous `fsync` of Linux AIO counts from its submission. On ext4, a write to a page that
//! had only zeros counts as needing a new block.

use super::durable::{Durable, Model};
use super::entries::Changes;
use super::names::{Id, Tree, unless_gone};
use super::pages::{self, PAGE, differences};
use aftermath_interpose::trace::{Cut, Edit, Scope, SyncCall};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

const WHOLE_FILE: Range<u64> = 0..u64::MAX;

/// A store with the syncs that are on their way to it.
pub struct Device {
    pub durable: Durable,
    /// In the order of their starts.
    in_flight: Vec<Snapshot>,
    last_ticket: u64,
    /// The files whose length was set since the journal was last committed.
    resized: BTreeSet<Id>,
}

/// What one sync covers.
struct Snapshot {
    ticket: u64,
    files: Vec<Contents>,
    commit: Option<Commit>,
}

/// The state of a file, as far as it differs from its copy.
struct Contents {
    id: Id,
    /// By their offsets.
    pages: BTreeMap<u64, Vec<u8>>,
    length: u64,
}

/// The names that a sync covers.
struct Commit {
    tree: Tree,
    /// The only folder whose entries count; `None` if all do.
    folder: Option<Id>,
}

/// How a file differs from its durable state.
struct Dirty {
    id: Id,
    has_data: bool,
    /// Whether its length or its blocks have changed, so that even `fdatasync` needs the journal.
    has_new_layout: bool,
}

impl Device {
    pub fn new(durable: Durable) -> Device {
        Device { durable, in_flight: Vec::new(), last_ticket: 0, resized: BTreeSet::new() }
    }

    /// Makes everything durable at once.
    pub fn flush(&mut self) -> io::Result<()> {
        self.end_all_syncs()?;
        self.durable.flush()
    }

    fn end_all_syncs(&mut self) -> io::Result<()> {
        while let Some(oldest) = self.in_flight.first() {
            self.end_sync(oldest.ticket)?;
        }
        Ok(())
    }

    /// Takes a call that is about to change a file by its name. The server's files are under `root`.
    pub fn note_edit(&mut self, edit: &Edit, root: &Path) -> io::Result<()> {
        let Some(layer) = &mut self.durable.layer else { return Ok(()) };
        let taken = layer.claim(edit, root)?;
        if self.durable.knows_any(&taken) {
            // A sync in flight has the names without these, and would take them back at its end.
            self.end_all_syncs()?;
            self.durable.adopt(&taken)?;
        }
        Ok(())
    }

    /// Calls `replace`, which puts new folders with the same files at and below a path of the machine.
    pub fn replace_folders(
        &mut self,
        path: &Path,
        replace: impl FnOnce() -> io::Result<()>,
    ) -> io::Result<()> {
        self.end_all_syncs()?;
        let earlier = self.durable.folder_ids(path);
        replace()?;
        self.durable.replace_folders(path, &earlier)
    }

    /// Takes a call that has set the length of a file, which may be anywhere.
    pub fn note_cut(&mut self, cut: &Cut) -> io::Result<()> {
        // A file that has no identity has no copy either.
        match fs::metadata(&cut.path).and_then(|file| self.durable.identify(&cut.path, &file)) {
            Ok(id) => {
                self.resized.insert(id);
                self.note_length(id, cut.length)
            }
            Err(_) => Ok(()),
        }
    }

    /// Notes a truncation, if a file has become shorter than the syncs so far make it.
    fn note_length(&mut self, id: Id, length: u64) -> io::Result<()> {
        if length < self.synced_length(id)? { self.durable.add_cut(id, length) } else { Ok(()) }
    }

    /// The length that the copy of a file will have when the syncs in flight have ended.
    fn synced_length(&self, id: Id) -> io::Result<u64> {
        Ok(match self.contents_in_flight(id).last() {
            Some(contents) => contents.length,
            None => unless_gone(fs::metadata(self.durable.copy(id)))?.map_or(0, |copy| copy.len()),
        })
    }

    /// Takes the start of a sync within the folders. Returns the ticket for [`Device::end_sync`],
    /// unless no copies are kept yet.
    pub fn begin_sync(&mut self, call: &SyncCall, model: Model) -> io::Result<Option<u64>> {
        if self.durable.names.is_none() {
            return Ok(None);
        }
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        let mut snapshot = Snapshot { ticket, files: Vec::new(), commit: None };
        self.cover(&mut snapshot, call, model)?;
        for cut in self.durable.cuts.iter_mut().filter(|cut| snapshot.has(cut.file)) {
            cut.ticket.get_or_insert(ticket);
        }
        self.in_flight.push(snapshot);
        Ok(Some(ticket))
    }

    fn cover(&mut self, snapshot: &mut Snapshot, call: &SyncCall, model: Model) -> io::Result<()> {
        match call {
            SyncCall::File { path, bytes, scope } => {
                let about = fs::metadata(path)?;
                if about.is_file() {
                    let dirty = self.cover_file(snapshot, path, bytes)?;
                    if model == Model::Ext4 && self.needs_journal(&dirty, *scope)? {
                        self.cover_journal(snapshot)?;
                    }
                } else if about.is_dir() && model == Model::Ext4 {
                    self.cover_journal(snapshot)?;
                } else if about.is_dir() {
                    let tree = self.durable.settled_tree()?;
                    snapshot.commit =
                        Some(Commit { tree, folder: Some(self.durable.identify(path, &about)?) });
                }
            }
            SyncCall::Unlinked { inode, bytes, .. } => {
                let mut files = self.durable.settled_tree()?.files().into_iter();
                if let Some((_, path)) = files.find(|(id, _)| id.inode() == *inode) {
                    let call = SyncCall::File { path, bytes: bytes.clone(), scope: Scope::Data };
                    self.cover(snapshot, &call, model)?;
                }
            }
            SyncCall::AsyncWrite(path) => {
                let id = self.durable.identify(path, &fs::metadata(path)?)?;
                self.durable.keep_writes(id)?;
                if model == Model::Ext4 {
                    self.cover_journal(snapshot)?;
                }
            }
            SyncCall::FileSystem(_) | SyncCall::Everything => {
                let tree = self.durable.settled_tree()?;
                for path in tree.files().values() {
                    unless_gone(self.cover_file(snapshot, path, &WHOLE_FILE))?;
                }
                snapshot.commit = Some(Commit { tree, folder: None });
            }
        }
        Ok(())
    }

    /// Whether ext4 commits its journal for the sync of a file. It waits only for the transaction
    /// that last changed the inode (`ext4_fsync_journal`), and for `fdatasync` a change of dates or
    /// names does not count.
    fn needs_journal(&mut self, dirty: &Dirty, scope: Scope) -> io::Result<bool> {
        if dirty.has_new_layout || !self.durable.has_name(dirty.id) {
            return Ok(true);
        }
        if scope == Scope::Data || dirty.has_data {
            return Ok(scope == Scope::Inode);
        }
        let tree = self.durable.settled_tree()?;
        let names = self.durable.names.as_ref();
        Ok(names.is_some_and(|names| Changes::between(names, &tree).renames(dirty.id)))
    }

    /// Adds what a commit of ext4's journal makes durable: all names and truncations. The option
    /// `auto_da_alloc` adds the data of a file that replaces another, or that was emptied.
    fn cover_journal(&mut self, snapshot: &mut Snapshot) -> io::Result<()> {
        let tree = self.durable.settled_tree()?;
        let replacing = self.durable.names.as_ref().map(|names| tree.replacing(names));
        for path in replacing.unwrap_or_default() {
            unless_gone(self.cover_file(snapshot, &path, &WHOLE_FILE))?;
        }
        for cut in self.durable.cuts.clone() {
            if cut.ticket.is_some() || snapshot.has(cut.file) {
                continue;
            }
            if cut.length > 0 {
                let pages = BTreeMap::new();
                snapshot.files.push(Contents { id: cut.file, pages, length: cut.length });
            } else if let Some(path) = tree.files().get(&cut.file) {
                unless_gone(self.cover_file(snapshot, path, &WHOLE_FILE))?;
            }
        }
        self.cover_reserved_lengths(snapshot, &tree)?;
        snapshot.commit = Some(Commit { tree, folder: None });
        Ok(())
    }

    /// Adds the lengths of the new and resized files that have space reserved at their end. Such a
    /// length is in the journal, and waits for no data.
    fn cover_reserved_lengths(&mut self, snapshot: &mut Snapshot, tree: &Tree) -> io::Result<()> {
        let resized = std::mem::take(&mut self.resized);
        let Some(names) = &self.durable.names else { return Ok(()) };
        if resized.is_empty() && *names == tree.names {
            return Ok(());
        }
        let entries = names.values().flat_map(|folder| folder.values());
        let named: BTreeSet<Id> = entries.map(|entry| entry.id).collect();
        for (id, path) in tree.files() {
            if named.contains(&id) && !resized.contains(&id) {
                continue;
            }
            let Some(length) = pages::reserved_length(&path) else { continue };
            if let Some(contents) = snapshot.files.iter_mut().rfind(|contents| contents.id == id) {
                contents.length = length;
            } else if length > self.synced_length(id)? {
                snapshot.files.push(Contents { id, pages: BTreeMap::new(), length });
            }
        }
        Ok(())
    }

    /// The length of a file that a sync of its bytes up to `end` makes durable. The length on the
    /// disk follows the data, so it stops where appended data beyond the range begins.
    fn covered_length(&self, id: Id, files: [&File; 2], end: u64, length: u64) -> io::Result<u64> {
        let synced = self.synced_length(id)?;
        if end >= length || synced >= length || self.durable.shortest_cut(id).is_some() {
            return Ok(length);
        }
        let mut covered = length;
        differences(files, end.max(synced) / PAGE * PAGE..length, PAGE, |at, _| {
            covered = covered.min(at.max(synced));
            Ok(())
        })?;
        Ok(covered)
    }

    /// Adds the length of a file, and the pages that these bytes touch.
    fn cover_file(
        &mut self,
        snapshot: &mut Snapshot,
        path: &Path,
        bytes: &Range<u64>,
    ) -> io::Result<Dirty> {
        let file = File::open(path)?;
        let about = file.metadata()?;
        let length = about.len();
        let id = self.durable.identify(path, &about)?;
        // Not every call that shortens a file is traced.
        self.note_length(id, length)?;
        let copy = self.durable.open_copy(id)?;
        let end = bytes.end.min(length).next_multiple_of(PAGE).min(length);
        let within = bytes.start / PAGE * PAGE..end;
        let length = self.covered_length(id, [&file, &copy], end, length)?;
        let mut has_new_layout =
            length != copy.metadata()?.len() || self.durable.shortest_cut(id).is_some();
        let mut pages = BTreeMap::new();
        for at in self.dirty_pages(id, [&file, &copy], &within)? {
            // A page that had only zeros is taken for a hole, which needs a new block.
            has_new_layout =
                has_new_layout || read_page(&copy, at, length)?.iter().all(|byte| *byte == 0);
            pages.insert(at, read_page(&file, at, length)?);
        }
        let has_data = !pages.is_empty();
        snapshot.files.push(Contents { id, pages, length });
        Ok(Dirty { id, has_data, has_new_layout })
    }

    /// The offsets of the pages in which a file may differ from what its copy will be when the syncs
    /// in flight have ended.
    fn dirty_pages(
        &self,
        id: Id,
        [file, copy]: [&File; 2],
        within: &Range<u64>,
    ) -> io::Result<BTreeSet<u64>> {
        let mut offsets = BTreeSet::new();
        differences([file, copy], within.clone(), PAGE, |at, _| {
            offsets.insert(at);
            Ok(())
        })?;
        for earlier in self.contents_in_flight(id) {
            offsets.extend(earlier.pages.keys().filter(|at| within.contains(at)));
        }
        // The copy will lose what lies beyond a cut, even where the file has the same bytes again.
        if let Some(cut) = self.durable.shortest_cut(id) {
            let beyond = within.start.max(cut / PAGE * PAGE)..within.end;
            offsets.extend(pages::allocated(copy, &beyond).iter().filter(|at| beyond.contains(at)));
        }
        Ok(offsets)
    }

    fn contents_in_flight(&self, id: Id) -> impl Iterator<Item = &Contents> {
        let all = self.in_flight.iter().flat_map(|snapshot| &snapshot.files);
        all.filter(move |contents| contents.id == id)
    }

    /// Makes durable what a sync covers. An older state must never overwrite a newer one, so earlier
    /// syncs of the same files or names end first.
    pub fn end_sync(&mut self, ticket: u64) -> io::Result<()> {
        let Some(index) = self.in_flight.iter().position(|other| other.ticket == ticket) else {
            return Ok(());
        };
        let snapshot = self.in_flight.remove(index);
        let earlier = self.in_flight[..index].iter().filter(|earlier| earlier.overlaps(&snapshot));
        let earlier: Vec<u64> = earlier.map(|earlier| earlier.ticket).collect();
        for ticket in earlier {
            self.end_sync(ticket)?;
        }
        self.store(snapshot)
    }

    fn store(&mut self, Snapshot { ticket, files, commit }: Snapshot) -> io::Result<()> {
        for cut in self.durable.cuts.iter().filter(|cut| cut.ticket == Some(ticket)) {
            let copy = self.durable.open_copy(cut.file)?;
            copy.set_len(cut.length.min(copy.metadata()?.len()))?;
        }
        self.durable.remove_cuts(|cut| cut.ticket == Some(ticket))?;
        for Contents { id, pages, length } in files {
            let copy = self.durable.open_copy(id)?;
            for (at, page) in pages {
                copy.write_all_at(&page, at)?;
            }
            copy.set_len(length)?;
        }
        let (Some(Commit { tree, folder }), Some(durable)) = (commit, &self.durable.names) else {
            return Ok(());
        };
        match folder {
            _ if *durable == tree.names => Ok(()),
            None => self.durable.record(tree.names),
            Some(folder) => {
                let is_new = !durable.contains_key(&folder);
                let changes = Changes::between(durable, &tree).of_folder(folder, is_new);
                self.durable.record(changes.apply_to(durable.clone()))
            }
        }
    }
}

impl Snapshot {
    fn has(&self, file: Id) -> bool {
        self.files.iter().any(|contents| contents.id == file)
    }

    fn overlaps(&self, other: &Snapshot) -> bool {
        self.commit.is_some() && other.commit.is_some()
            || self.files.iter().any(|contents| other.has(contents.id))
    }
}

/// The page at this offset of a file that has this length.
fn read_page(file: &File, at: u64, length: u64) -> io::Result<Vec<u8>> {
    let mut page = vec![0; PAGE.min(length - at) as usize];
    pages::read(file, at, &mut page)?;
    Ok(page)
}
