//! A model of a primary and a backup broker of ActiveMQ Artemis, with one durable queue.
//!
//! It follows the manual's chapters on [high availability], [network isolation], [client failover]
//! and [duplicate detection]. `docs/models/artemis.md` lists what it leaves out.
//!
//! [high availability]: https://github.com/apache/artemis/blob/main/docs/user-manual/ha.adoc
//! [network isolation]: https://github.com/apache/artemis/blob/main/docs/user-manual/network-isolation.adoc
//! [client failover]: https://github.com/apache/artemis/blob/main/docs/user-manual/client-failover.adoc
//! [duplicate detection]: https://github.com/apache/artemis/blob/main/docs/user-manual/duplicate-detection.adoc

mod active;
mod broker;
mod client;
mod journal;
mod link;
mod lock;
mod passive;
mod settings;
mod voting;

use aftermath_sim::{Host, ServiceEntry, System, service_with_options};
use broker::{BACKUP, Broker, PRIMARY};
use client::Client;
use settings::{OPTIONS, Policy, Settings};
use std::io;
use std::rc::Rc;

/// The service `artemis-model`, for a workload of the kind `set` or `queue`.
pub fn service() -> ServiceEntry {
    service_with_options("artemis-model", OPTIONS, |system: &mut System| {
        system.shared_globals();
        let settings = Settings::new(system.options());
        for name in [PRIMARY, BACKUP] {
            system.host(name, move |host| run_broker(host, settings));
        }
        if settings.policy == Policy::QuorumVoting {
            for name in voting::voters(settings) {
                system.host(&name, move |_| voting::run_voter(settings));
            }
        } else {
            system.host(lock::server(settings), move |host| lock::run_server(host, settings));
        }
        let shared = Rc::default();
        system.clients("client", 2, move |index| {
            let mut client = Client::new(index, settings, Rc::clone(&shared));
            async move |call| client.perform(call).await
        });
    })
}

async fn run_broker(host: Host, settings: Settings) -> io::Result<()> {
    let broker = Broker::new(host, settings);
    let mut is_starting = true;
    loop {
        let lock = passive::await_activation(&broker, is_starting).await;
        active::serve(&broker, lock).await?;
        is_starting = false;
    }
}
