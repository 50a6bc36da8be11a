//! surrealkv 0.21.2 names a table in its manifest before the table is durable, and does not open
//! after a power loss: <https://github.com/surrealdb/surrealkv/pull/391>.
//!
//! The benchmark does not count this bug as found. Exploration stops at the first failure, which in
//! both versions is a lost commit.

use crate::{BUDGET, assert_broken, ms, runs, store};
use set_server::{Result, Store, decode, encode};
use std::fs;
use std::mem::ManuallyDrop;
use std::path::Path;
use surrealkv::{Durability, LSMIterator, Tree, TreeBuilder};
use tempfile::tempdir;
use tokio::runtime::{Handle, Runtime};
use tokio::time::timeout;

/// A dropped tree would close in the background, while the server renames its directory.
struct Surrealkv(ManuallyDrop<Tree>);

impl Drop for Surrealkv {
    fn drop(&mut self) {
        let _ = Handle::current().block_on(timeout(ms(200), self.0.close()));
    }
}

impl Store for Surrealkv {
    const NAME: &str = "surrealkv";

    fn open(directory: &Path) -> Result<Self> {
        // With a small memtable, a short run has flushes and a compaction.
        let builder = TreeBuilder::new().with_path(directory.into()).with_max_memtable_size(6_000);
        Ok(Surrealkv(ManuallyDrop::new(builder.build()?)))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let mut transaction = self.0.begin()?.with_durability(Durability::Immediate);
        transaction.set(number.to_be_bytes().to_vec(), encode(number))?;
        Ok(Handle::current().block_on(transaction.commit())?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        let transaction = self.0.begin()?;
        let mut cursor = transaction.range(b"\x00", b"\xff")?;
        let mut numbers = Vec::new();
        cursor.seek_first()?;
        while cursor.valid() {
            numbers.push(decode(&cursor.value()?)?);
            cursor.next()?;
        }
        Ok(numbers)
    }
}

#[test]
fn benchmark() {
    assert_broken(
        &store::<Surrealkv>().explore(runs(BUDGET)),
        &["the final read does not have it"],
    );
}

/// The commit that overflows a memtable goes to the old log and the new memtable. The flush of the
/// old memtable then retires that log. A copy of the files is what a killed process leaves.
#[test]
#[expect(clippy::disallowed_methods, reason = "the flush runs in real time")]
fn loses_the_commit_that_overflows_a_memtable_on_the_real_disk() -> Result<()> {
    let runtime = Runtime::new()?;
    let directory = tempdir()?;
    let image = tempdir()?;
    let _context = runtime.enter();
    let mut store = Surrealkv::open(directory.path())?;
    (1..=6).try_for_each(|number| store.add(number, true))?;
    assert_eq!(store.numbers()?, [1, 2, 3, 4, 5, 6]);
    for _ in 0..600 {
        if fs::read_dir(directory.path().join("wal"))?.count() == 1 {
            break;
        }
        std::thread::sleep(ms(50));
    }
    copy_tree(directory.path(), image.path())?;
    assert_eq!(Surrealkv::open(image.path())?.numbers()?, [1, 2, 3, 4, 6]);
    Ok(())
}

fn copy_tree(from: &Path, to: &Path) -> std::io::Result<()> {
    if from.is_file() {
        return fs::copy(from, to).map(drop);
    }
    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy_tree(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}
