//! A set of numbers in each store.

mod lmdb;
mod sled;
mod sqlite;

pub use self::{lmdb::Lmdb, sled::Sled, sqlite::Sqlite};
use std::path::Path;

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

#[allow(async_fn_in_trait, reason = "a host's future need not be `Send`")]
pub trait Store: Sized + 'static {
    const NAME: &str;

    /// Creates or recovers the store in a directory that exists.
    async fn open(directory: &Path, is_durable: bool) -> Result<Self>;

    async fn add(&self, number: i64) -> Result<()>;

    async fn numbers(&self) -> Result<Vec<i64>>;
}
