//! A replicated set of numbers on multi-threaded tokio, and its client.
//!
//! The node that receives a write is the head of a chain through all peers whose heartbeats it
//! hears. Each logs the value and passes it on, and the acknowledgement comes back from the tail.
//! A chain must span a majority. Nodes that were left out copy the value later.

mod client;
mod log;
mod node;
mod peers;
mod wire;

use std::io::{Error, Result};

fn var(name: &str) -> Result<String> {
    std::env::var(name).map_err(|_| Error::other(format!("set ${name}, as chain.toml does")))
}

fn flag(name: &str) -> Result<bool> {
    var(name)?.parse().map_err(|_| Error::other(format!("set ${name} to true or false")))
}

fn main() -> Result<()> {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(4).enable_all().build()?;
    runtime.block_on(async {
        match std::env::args().nth(1).as_deref() {
            Some("node") => node::run().await,
            Some("client") => client::run().await,
            Some("ready") => wire::Pool::default().call("127.0.0.1", "ready").await.map(drop),
            _ => Err(Error::other("usage: chain node|client|ready")),
        }
    })
}
