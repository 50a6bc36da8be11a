//! The file in which a stand-in keeps what has had an effect, with one entry of JSON on each line.

use crate::files;
use crate::limits::DATABASE;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

/// The stand-in's end of the file.
pub struct Journal {
    /// It is `None` after a write has failed, since that may have left half a line.
    file: Option<File>,
}

impl Journal {
    /// Opens the file in a folder, and returns the entries that it has from before a restart.
    pub fn open<T: DeserializeOwned>(folder: &Path, name: &str) -> io::Result<(Journal, Vec<T>)> {
        let path = folder.join(name);
        let file = File::options().create(true).append(true).open(&path)?;
        let bytes = DATABASE.read_file(&path)?;
        let whole = whole_lines(&bytes);
        if whole.len() < bytes.len() {
            file.set_len(whole.len() as u64)?;
        }
        File::open(folder)?.sync_all()?;
        Ok((Journal { file: Some(file) }, parse(whole)?))
    }

    /// Stores an entry. It is synced, because a third party does not forget what it has acknowledged.
    pub fn append(&mut self, entry: &impl Serialize) -> io::Result<()> {
        let mut file = self.file.take().ok_or_else(|| io::Error::other("a write has failed"))?;
        let mut line = serde_json::to_vec(entry)?;
        line.push(b'\n');
        file.write_all(&line)?;
        file.sync_data()?;
        self.file = Some(file);
        Ok(())
    }
}

/// The entries of such a file, for an output.
pub fn read<T: DeserializeOwned>(path: &Path) -> io::Result<Vec<T>> {
    let entries = DATABASE.read_file(path).and_then(|bytes| parse(whole_lines(&bytes)));
    entries.map_err(|error| files::unreadable(path, error))
}

/// Leaves out a last line without its end. That entry was not answered, and has had no effect.
fn whole_lines(bytes: &[u8]) -> &[u8] {
    let length = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
    &bytes[..length]
}

fn parse<T: DeserializeOwned>(lines: &[u8]) -> io::Result<Vec<T>> {
    Ok(serde_json::Deserializer::from_slice(lines).into_iter().collect::<Result<_, _>>()?)
}
