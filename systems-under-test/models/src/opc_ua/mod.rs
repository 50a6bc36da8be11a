//! A model of non-transparent server redundancy in OPC UA (OPC 10000-4, version 1.05).
//!
//! The source is a device with one variable. It sends each change to the servers `a` and `b`, and
//! keeps no history. The sink is a client that subscribes to the variable and fails over by itself.
//!
//! - [Server failover modes](https://reference.opcfoundation.org/Core/Part4/v105/docs/6.6.2.4.4)
//! - [Client failover behaviour](https://reference.opcfoundation.org/Core/Part4/v105/docs/6.6.2.4.5)
//! - [Re-establishing connections](https://reference.opcfoundation.org/Core/Part4/v105/docs/6.7)

mod client;
mod config;
mod messages;
mod server;
mod session;
mod subscription;

use crate::wire;
use aftermath_sim::net::UdpSocket;
use aftermath_sim::{Inputs, ServiceEntry, System, service_with_options};
use config::{Config, OPTIONS};
use messages::{DataValue, SERVERS, address};
use server::Datagram;
use std::io::Result;

/// The service `opc-ua-model`.
pub fn service() -> ServiceEntry {
    service_with_options("opc-ua-model", OPTIONS, |system: &mut System| {
        system.shared_globals();
        let config = Config::new(system.options());
        let [a, b] = SERVERS;
        system
            .host(a, move |host| server::run(host, config, b))
            .host(b, move |host| server::run(host, config, a))
            .source_stream("device", device)
            .sink("client", move |sink| client::run(sink, config));
    })
}

/// Every change counts as accepted: a plant does not wait for its observers.
async fn device(mut inputs: Inputs) -> Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    let mut servers = Vec::new();
    for server in SERVERS {
        servers.push(address(server).await?);
    }
    while let Some(input) = inputs.next().await {
        let value = DataValue { source_timestamp: input.id, value: input.value };
        let change = wire::encode(&Datagram::Change(value));
        for server in &servers {
            socket.send_to(&change, server).await?;
        }
        inputs.answers.accepted(input.id);
    }
    Ok(())
}
