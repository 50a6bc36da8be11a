//! atomic-write-file 0.1.4 does not fsync the directory after its rename, so a power loss can undo
//! a commit: <https://github.com/andreacorbellini/rust-atomic-write-file/issues/8>.

use crate::{BUDGET, assert_found, runs, store};
use atomic_write_file::AtomicWriteFile;
use set_server::{Result, Store};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

/// A file with one number a line, which each add replaces.
struct Lines(PathBuf);

impl Store for Lines {
    const NAME: &str = "atomic-write-file";

    fn open(directory: &Path) -> Result<Self> {
        let path = directory.join("numbers");
        if !fs::exists(&path)? {
            AtomicWriteFile::open(&path)?.commit()?;
        }
        Ok(Lines(path))
    }

    fn add(&mut self, number: i64, _: bool) -> Result<()> {
        let text = format!("{}{number}\n", fs::read_to_string(&self.0)?);
        let mut file = AtomicWriteFile::open(&self.0)?;
        file.write_all(text.as_bytes())?;
        Ok(file.commit()?)
    }

    fn numbers(&self) -> Result<Vec<i64>> {
        fs::read_to_string(&self.0)?.lines().map(|line| Ok(line.parse()?)).collect()
    }
}

#[test]
fn benchmark() {
    assert_found(
        store::<Lines>(),
        runs(BUDGET),
        &["power-loss of", "the final read does not have it"],
    );
}
