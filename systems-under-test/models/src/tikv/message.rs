//! The datagrams between clients and stores, and the contents of a log entry.

use serde::{Deserialize, Serialize};
use std::net::SocketAddr;

/// The size of a buffer that holds any datagram, in bytes.
pub const DATAGRAM: usize = 1 << 16;

/// What a store receives.
#[derive(Serialize, Deserialize)]
pub enum ToStore {
    /// Messages of the Raft library in its own encoding, each with its region.
    Raft(Vec<(u64, Vec<u8>)>),
    Request(Request),
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Request {
    /// The same in all attempts. Commands are idempotent, so stores do not deduplicate.
    pub id: u64,
    pub region: u64,
    pub command: Command,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Command {
    Put(i64),
    Get(i64),
    Scan,
}

#[derive(Serialize, Deserialize)]
pub struct Response {
    pub id: u64,
    pub store: u64,
    /// The values that the command found; `None` is TiKV's `NotLeader`.
    pub values: Option<Vec<i64>>,
}

/// A log entry. The store that proposed it responds when it applies it.
#[derive(Serialize, Deserialize)]
pub struct Proposal {
    pub store: u64,
    pub client: SocketAddr,
    pub request: Request,
}
