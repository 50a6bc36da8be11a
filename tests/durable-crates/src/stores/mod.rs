//! A set of numbers on each crate.

mod fjall;
mod jammdb;
mod okaywal;
mod persy;
mod redb;
mod wal_db;

pub use self::{
    fjall::Fjall, jammdb::Jammdb, okaywal::Okaywal, persy::Persy, redb::Redb, wal_db::WalDb,
};
