//! Memory mappings of simulated files.

mod faults;
mod linux;

use super::{program, result};
use aftermath_interpose::files::probe::Mapping;
use aftermath_interpose::unsimulated;
use libc::{MS_SYNC, PROT_READ, PROT_WRITE};
use std::fs::{self, File};
use std::io::Result;
use std::os::unix::fs::FileExt;

/// Creates a durable file of zeros, and maps all of it for stores.
fn mapped(path: &str, len: usize) -> Result<(File, Mapping)> {
    let file = File::create_new(path)?;
    file.set_len(len as u64)?;
    file.sync_all()?;
    File::open("/")?.sync_all()?;
    Mapping::new(&file, 0..len, PROT_READ | PROT_WRITE, true).map(|mapping| (file, mapping))
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_holes_of_a_large_mapping_cost_nothing() {
    const LEN: usize = 1 << 37;
    let service = program(|| async {
        let (file, mut mapping) = mapped("/f", LEN)?;
        mapping.store(LEN / 2, &[1]);
        file.write_at(&[2], LEN as u64 - 1)?;
        mapping.sync(0..LEN, MS_SYNC)?;
        let mut stored = [0];
        file.read_at(&mut stored, LEN as u64 / 2)?;
        Ok(format!("{stored:?} {:?}", mapping.load(LEN - 1..LEN)))
    });
    assert_eq!(result(&service), "[1] [2]");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn unmapped_files_keep_their_stores_and_free_their_memory() {
    let service = program(|| async {
        let (_, mut kept) = mapped("/kept", 1)?;
        let descriptors = || unsimulated(|| fs::read_dir("/proc/self/fd").map(Iterator::count));
        let before = descriptors()?;
        for number in 1..=100 {
            mapped(&format!("/f{number}"), 1)?.1.store(0, &[number]);
        }
        assert!(descriptors()? < before + 40);
        kept.store(0, &[7]);
        Ok(format!("{:?}", [fs::read("/f1")?, fs::read("/f100")?, fs::read("/kept")?]))
    });
    assert_eq!(result(&service), "[[1], [100], [7]]");
}
