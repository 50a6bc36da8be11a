//! Builds each state that exploration found on the real disk, and opens it with the crate.

use crate::stores::{Fjall, Jammdb, Okaywal, Persy, Redb, WalDb};
use okaywal::{Entry, EntryId, LogManager, SegmentReader, WriteAheadLog};
use set_server::{Result, Store, encode};
use std::fs::{self, File};
use std::io;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::{Arc, Mutex};
use tempfile::tempdir;
use wal_db::SegmentedStore;

#[track_caller]
fn assert_does_not_open<S: Store>(directory: &Path, evidence: &str) {
    let error = format!("{:?}", S::open(directory).err());
    assert!(error.contains(evidence), "{error}");
}

/// redb writes the magic number last, after it has extended the file and fsynced the header.
#[test]
fn redb_does_not_open_its_file_without_the_magic_number() -> Result<()> {
    let directory = tempdir()?;
    File::create(directory.path().join("redb"))?.set_len(1 << 16)?;
    assert_does_not_open::<Redb>(directory.path(), "magic number mismatch");
    Ok(())
}

/// Without the file `version`, fjall creates the database again, and fails at its own journal.
#[test]
fn fjall_does_not_open_a_journal_without_the_version_file() -> Result<()> {
    let directory = tempdir()?;
    File::create(directory.path().join("lock"))?;
    fs::create_dir(directory.path().join("keyspaces"))?;
    File::create(directory.path().join("0.jnl"))?;
    assert_does_not_open::<Fjall>(directory.path(), "AlreadyExists");
    Ok(())
}

#[test]
fn okaywal_does_not_open_an_empty_segment() -> Result<()> {
    let directory = tempdir()?;
    File::create(directory.path().join("wal-1"))?;
    assert_does_not_open::<Okaywal<false>>(directory.path(), "UnexpectedEof");
    Ok(())
}

/// Later segments are created in the same way, so the log may have committed entries by then.
#[test]
fn okaywal_does_not_open_an_empty_segment_after_a_used_one() -> Result<()> {
    let directory = tempdir()?;
    Okaywal::<false>::open(directory.path())?.add(7, true)?;
    assert_eq!(Okaywal::<false>::open(directory.path())?.numbers()?, [7]);
    File::create(directory.path().join("wal-2"))?;
    assert_does_not_open::<Okaywal<false>>(directory.path(), "UnexpectedEof");
    Ok(())
}

/// A checkpoint that waits for a lock.
#[derive(Debug)]
struct SlowCheckpoint(Arc<Mutex<()>>);

impl LogManager for SlowCheckpoint {
    fn recover(&mut self, _: &mut Entry<'_>) -> io::Result<()> {
        Ok(())
    }

    fn checkpoint_to(
        &mut self,
        _: EntryId,
        _: &mut SegmentReader,
        _: &WriteAheadLog,
    ) -> io::Result<()> {
        drop(self.0.lock());
        Ok(())
    }
}

/// okaywal renames a checkpointed segment to reuse it, and fsyncs the directory only after the next
/// checkpoint, as `strace` of this test shows. Until then, a power loss may restore the old name.
#[test]
fn okaywal_ignores_commits_in_a_recycled_segment_that_has_its_old_name() -> Result<()> {
    let directory = tempdir()?;
    let gate = Arc::new(Mutex::new(()));
    let open = || WriteAheadLog::recover(directory.path(), SlowCheckpoint(gate.clone()));
    let log = open()?;
    commit(&log, 1)?;
    log.checkpoint_active()?;
    log.shutdown()?;

    let log = open()?;
    let _closed = gate.lock();
    commit(&log, 2)?;
    log.checkpoint_active()?;
    commit(&log, 3)?;

    for (name, expected) in [("wal-3", &[2, 3][..]), ("wal-1-cp", &[2])] {
        let image = tempdir()?;
        fs::copy(directory.path().join("wal-2"), image.path().join("wal-2"))?;
        fs::copy(directory.path().join("wal-3"), image.path().join(name))?;
        assert_eq!(Okaywal::<false>::open(image.path())?.numbers()?, expected);
    }
    Ok(())
}

fn commit(log: &WriteAheadLog, number: i64) -> io::Result<EntryId> {
    let mut entry = log.begin_entry()?;
    entry.write_chunk(&encode(number))?;
    entry.commit()
}

/// wal-db never fsyncs the directory of its segments, as `strace` of this test shows. A power loss
/// may therefore remove a segment after `sync` has returned.
#[test]
fn wal_db_opens_without_the_records_of_a_lost_segment() -> Result<()> {
    let directory = tempdir()?;
    let open = || WalDb::<SegmentedStore>::open(directory.path());
    let mut log = open()?;
    (1..=8).try_for_each(|number| log.add(number, true))?;
    drop(log);
    assert_eq!(open()?.numbers()?, [1, 2, 3, 4, 5, 6, 7, 8]);

    let segments = fs::read_dir(directory.path())?.flatten().map(|entry| entry.path());
    fs::remove_file(segments.max().ok_or("there is no segment")?)?;
    assert_eq!(open()?.numbers()?, [1, 2, 3, 4, 5, 6]);
    Ok(())
}

/// jammdb has no fsync between the data pages of a commit and its meta page, as `strace` of this
/// test shows. A power loss may therefore keep either without the other.
#[test]
fn jammdb_cannot_read_earlier_commits_if_only_the_meta_page_survives() -> Result<()> {
    const META_BYTES: usize = 2 * 4096;
    let directory = tempdir()?;
    let file = directory.path().join("jammdb");
    let mut store = Jammdb::open(directory.path())?;
    store.add(1, true)?;
    let before = fs::read(&file)?;
    store.add(2, true)?;
    let after = fs::read(&file)?;
    drop(store);

    let read = || Jammdb::open(directory.path())?.numbers();
    fs::write(&file, [&before[..META_BYTES], &after[META_BYTES..]].concat())?;
    assert_eq!(read()?, [1]);
    fs::write(&file, [&after[..META_BYTES], &before[META_BYTES..]].concat())?;
    assert!(catch_unwind(read).is_err());
    Ok(())
}

/// `prepare` appends a record and commits it in the journal with one fsync for both, as `strace` of
/// this test shows. A power loss may keep the journal without the growth of the file.
#[test]
fn persy_does_not_open_if_its_journal_survives_and_the_record_does_not() -> Result<()> {
    let directory = tempdir()?;
    let image = tempdir()?;
    let file = directory.path().join("persy");
    let copy = image.path().join("persy");
    Persy::open(directory.path())?.add(1, true)?;
    let store = persy::Persy::open(&file, persy::Config::new())?;
    let durable_size = fs::read(&file)?.len();
    let mut transaction = store.begin()?;
    transaction.insert("numbers", &encode(2))?;
    let _prepared = transaction.prepare()?;
    let written = fs::read(&file)?;

    fs::write(&copy, &written)?;
    assert_eq!(Persy::open(image.path())?.numbers()?, [1, 2]);
    fs::write(&copy, &written[..durable_size])?;
    assert_does_not_open::<Persy>(image.path(), "failed to fill whole buffer");
    Ok(())
}
