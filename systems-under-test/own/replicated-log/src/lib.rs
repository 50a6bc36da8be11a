//! A log that three nodes agree on, with openraft. A client writes numbers to any node and reads
//! them back; what was committed survives the loss of one node.

mod client;
mod network;
mod node;

pub use client::{Consistency, read, watch, write};
pub use node::{Store, serve};

use openraft::raft::{AppendEntriesRequest, InstallSnapshotRequest, VoteRequest};
use openraft_memstore::TypeConfig;
use serde::{Deserialize, Serialize};

type Error = Box<dyn std::error::Error + Send + Sync>;

const NODES: [u64; 3] = [1, 2, 3];
const PORT: u16 = 9000;

/// A request to a node, as a line of JSON. The answer is a line of JSON too.
#[derive(Serialize, Deserialize)]
enum Ask {
    Append(AppendEntriesRequest<TypeConfig>),
    Vote(VoteRequest<u64>),
    Install(InstallSnapshotRequest<TypeConfig>),
    /// From a client: commit this number.
    Write(u64),
    /// From a client: return all committed numbers.
    Read,
    /// From a client: return the numbers that this node has applied, which may be stale.
    ReadLocal,
}
