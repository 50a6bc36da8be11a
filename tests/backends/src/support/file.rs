//! A JSON file in the working directory that a crash leaves with its old or its new content.

use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};

/// Reads the file, or returns the default if there is none.
pub fn load<T: DeserializeOwned + Default>(name: &str) -> io::Result<T> {
    // An earlier process may have crashed between its rename and its sync.
    sync_directory()?;
    match fs::read(name) {
        Ok(bytes) => Ok(serde_json::from_slice(&bytes)?),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(error),
    }
}

/// Replaces the file durably. Two calls for one name must not overlap.
pub fn save(name: &str, value: &impl Serialize) -> io::Result<()> {
    let temporary = format!("{name}.new");
    let mut file = File::create(&temporary)?;
    file.write_all(&serde_json::to_vec(value)?)?;
    file.sync_all()?;
    fs::rename(temporary, name)?;
    sync_directory()
}

pub fn sync_directory() -> io::Result<()> {
    File::open(".")?.sync_all()
}
