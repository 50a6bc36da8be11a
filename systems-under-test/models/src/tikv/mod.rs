//! A model of TiKV's raftstore, on TiKV's own Raft library. It stores a set of integers.
//!
//! The keys are split into *regions*. Each region is a Raft group of three *peers*, and each
//! *store* runs the peers of many regions. Leaders are spread evenly, so the loss of a store stops
//! its share of the regions until they have elected again. A leader with a *lease* reads locally.
//!
//! - [Multi-Raft](https://tikv.org/deep-dive/scalability/multi-raft/)
//! - [The `raftstore` options](https://docs.pingcap.com/tidb/stable/tikv-configuration-file)
//! - [`peer.rs` and the lease in `util.rs`](https://github.com/tikv/tikv/tree/master/components/raftstore/src/store)
//!
//! The library draws its election timeouts from the operating system, which follows the seed.

mod client;
mod config;
mod lease;
mod message;
mod peer;
mod store;

use aftermath_sim::{ServiceEntry, System, service_with_warning};
use client::Client;
use config::{Config, OPTIONS};

/// The service `tikv-model`, for a `set` workload. Its hosts are `store1`, `store2` and so on, and
/// `"leader"` is the store that leads the first region.
pub fn service() -> ServiceEntry {
    let warning = |options: &_| Config::new(options).warning();
    service_with_warning("tikv-model", OPTIONS, warning, |system: &mut System| {
        system.shared_globals();
        let config = Config::new(system.options());
        for id in 1..=config.stores {
            system.host(&config::name(id), move |host| store::run(host, id, config));
        }
        system.clients("client", config.clients, move |index| {
            let mut client = Client::new(index, config);
            async move |call| client.perform(call).await
        });
    })
}
