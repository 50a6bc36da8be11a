//! What the server needs from a storage crate.

use std::path::Path;

pub type Error = Box<dyn std::error::Error + Send + Sync>;
pub type Result<T> = std::result::Result<T, Error>;

pub trait Store: Sized + 'static {
    const NAME: &str;

    /// Creates or recovers the store in a directory that exists.
    fn open(directory: &Path) -> Result<Self>;

    /// Adds a number. If `is_durable`, this ends with the call that the crate documents as durable.
    fn add(&mut self, number: i64, is_durable: bool) -> Result<()>;

    fn numbers(&self) -> Result<Vec<i64>>;

    /// Whether the server exits after this error of `add`. Otherwise only the request fails.
    fn is_fatal(_error: &Error) -> bool {
        true
    }
}

/// The stored form of a number. It spans three or four sectors, so that a write can tear.
pub fn encode(number: i64) -> Vec<u8> {
    let words = (0..150).map(|index| number ^ (index * 0x0001_0203_0405_0607));
    words.flat_map(i64::to_be_bytes).collect()
}

pub fn decode(bytes: &[u8]) -> Result<i64> {
    let number = bytes.first_chunk().copied().map(i64::from_be_bytes);
    Ok(number
        .filter(|&number| bytes == encode(number))
        .ok_or("the store returned a wrong value")?)
}
