//! Finds the commits of SQLite among the changes of files, and the tables that each has written.
//!
//! With a write-ahead log, a commit appends one frame for each page, and marks the last frame. With a
//! rollback journal, it writes the pages into the database, and then removes or empties the journal.
//! SQLite itself tells the table of each page, from a copy of the files.

use aftermath_core::points::{FileChange, SqliteCommit};
use aftermath_lockstep::Extent;
use rusqlite::Connection;
use rusqlite::config::DbConfig;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;

const LOG_HEADER_BYTES: u64 = 32;
const FRAME_HEADER_BYTES: u64 = 24;
const PAGE_SIZE_AT: u64 = 8;

/// A later sync belongs to no commit, but for example to a checkpoint, ns.
const SYNC_WITHIN_NS: u64 = 5_000_000;

/// After a run has copied so many bytes, its further commits get no description.
const COPIED_BYTES_MAX: u64 = 2 << 30;

/// The copy of a database, in the sandbox's own memory. SQLite needs an absolute path, and the folder of
/// the run has none below the cover.
const COPY: &str = "/dev/shm/sqlite-copy";

/// The page of an index counts for its table. A trigger may have the name of another table.
const TABLES_OF_PAGES: &str = "
    select pageno, tbl_name from dbstat cross join sqlite_schema using (name)
    where type in ('table', 'index') and tbl_name not glob 'sqlite_*'";

#[derive(Default)]
pub struct SqliteCommits {
    /// By the node and the path of the database.
    open: BTreeMap<(usize, String), Transaction>,
    /// The index of the last commit of each.
    last: BTreeMap<(usize, String), usize>,
    pub done: Vec<SqliteCommit>,
    copied_bytes: u64,
}

#[derive(Default)]
struct Transaction {
    has_journal: bool,
    pages: BTreeSet<u64>,
    points_ns: Vec<u64>,
}

/// A point that has just changed a file.
pub struct FilePoint<'a> {
    pub node: usize,
    pub thread: i32,
    pub at_ns: u64,
    pub change: FileChange,
    pub path: &'a str,
    pub extent: Option<Extent>,
}

impl SqliteCommits {
    pub fn pass(&mut self, point: &FilePoint) {
        if let Some(database) = point.path.strip_suffix("-wal") {
            self.pass_log(point, (point.node, database.to_string()));
        } else if let Some(database) = point.path.strip_suffix("-journal") {
            self.pass_journal(point, (point.node, database.to_string()));
        } else {
            self.pass_other(point);
        }
    }

    fn pass_log(&mut self, point: &FilePoint, key: (usize, String)) {
        match (point.change, point.extent) {
            (FileChange::Write, Some(Extent { end, .. })) => {
                let open = self.open.entry(key.clone()).or_default();
                open.points_ns.push(point.at_ns);
                let Some((page, is_last)) = frame_before(point, end) else { return };
                open.pages.insert(page);
                if is_last {
                    self.finish(point, key);
                }
            }
            (FileChange::Sync, _) => {
                if let Some(open) = self.open.get_mut(&key) {
                    open.points_ns.push(point.at_ns);
                } else {
                    self.add_final_sync(point, &key);
                }
            }
            _ => _ = self.open.remove(&key),
        }
    }

    /// Adds the sync that makes the last commit durable to that commit.
    fn add_final_sync(&mut self, point: &FilePoint, key: &(usize, String)) {
        if let Some(last) = self.last.remove(key)
            && point.at_ns - self.done[last].decided_ns < SYNC_WITHIN_NS
        {
            self.done[last].points_ns.push(point.at_ns);
        }
    }

    fn pass_journal(&mut self, point: &FilePoint, key: (usize, String)) {
        // With `journal_mode` truncate or persist, the emptied journal is synced.
        if point.change == FileChange::Sync && !self.open.contains_key(&key) {
            return self.add_final_sync(point, &key);
        }
        let open = self.open.entry(key.clone()).or_default();
        open.has_journal = true;
        open.points_ns.push(point.at_ns);
        let clears_header = !open.pages.is_empty() && point.extent.is_some_and(|it| it.start == 0);
        if clears_header || matches!(point.change, FileChange::Remove | FileChange::Truncate) {
            self.finish(point, key);
        }
    }

    /// A transaction also syncs the folder of a new journal or log. With `synchronous = extra`, it does
    /// so again after it has removed the journal.
    fn pass_other(&mut self, point: &FilePoint) {
        let is_finished_in_folder = |key: &&(usize, String)| {
            (key.0, Path::new(&key.1).parent()) == (point.node, Some(point.path.as_ref()))
                && !self.open.contains_key(key)
        };
        let finished = self.last.iter().filter(|(key, _)| is_finished_in_folder(key));
        if let Some(key) = finished.max_by_key(|(_, index)| **index).map(|(key, _)| key.clone()) {
            self.add_final_sync(point, &key);
        }
        for ((node, database), open) in &mut self.open {
            let is_database = open.has_journal && database == point.path;
            let is_folder = Path::new(database).parent() == Some(point.path.as_ref());
            if *node == point.node && (is_database || is_folder) {
                open.points_ns.push(point.at_ns);
                open.pages.extend(point.extent.map(|page| page.end / (page.end - page.start)));
            }
        }
    }

    fn finish(&mut self, point: &FilePoint, key: (usize, String)) {
        let Transaction { pages, points_ns, .. } = self.open.remove(&key).unwrap_or_default();
        self.last.remove(&key);
        if pages.is_empty() || !self.copy(point, &key.1) {
            return;
        }
        let tables = tables_of(&pages).unwrap_or_default();
        if !tables.is_empty() {
            self.last.insert(key, self.done.len());
            self.done.push(SqliteCommit { tables, points_ns, decided_ns: point.at_ns });
        }
    }

    /// Returns whether the database has been copied, with its log if it has one.
    fn copy(&mut self, point: &FilePoint, database: &str) -> bool {
        ["", "-wal"].into_iter().all(|ending| {
            let target = format!("{COPY}{ending}");
            let _ = fs::remove_file(&target);
            let source = outside(point, database) + ending;
            let Ok(about) = fs::metadata(&source) else { return !ending.is_empty() };
            self.copied_bytes += about.len();
            self.copied_bytes <= COPIED_BYTES_MAX && fs::copy(source, target).is_ok()
        })
    }
}

fn outside(point: &FilePoint, path: &str) -> String {
    format!("/proc/{}/root{path}", point.thread)
}

/// The page of the frame that ends at this offset of a log, and whether it is the last of a commit.
fn frame_before(point: &FilePoint, end: u64) -> Option<(u64, bool)> {
    let log = File::open(outside(point, point.path)).ok()?;
    let number_at = |offset| {
        let mut bytes = [0; 4];
        log.read_exact_at(&mut bytes, offset).ok().map(|()| u64::from(u32::from_be_bytes(bytes)))
    };
    let frame_bytes = FRAME_HEADER_BYTES + number_at(PAGE_SIZE_AT)?;
    let start = end.checked_sub(frame_bytes)?;
    if start.checked_sub(LOG_HEADER_BYTES)? % frame_bytes != 0 {
        return None;
    }
    Some((number_at(start)?, number_at(start + 4)? != 0))
}

fn tables_of(pages: &BTreeSet<u64>) -> rusqlite::Result<BTreeSet<String>> {
    let connection = Connection::open(COPY)?;
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)?;
    connection.execute_batch("pragma locking_mode = exclusive")?;
    let numbers = Vec::from_iter(pages.iter().map(u64::to_string)).join(",");
    let mut query = connection.prepare(&format!("{TABLES_OF_PAGES} and pageno in ({numbers})"))?;
    query.query_map([], |row| row.get(1))?.collect()
}
