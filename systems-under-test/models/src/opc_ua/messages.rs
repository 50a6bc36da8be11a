//! The service calls between the client and a server, reduced to one monitored item.

use aftermath_sim::net::lookup_host;
use serde::{Deserialize, Serialize};
use std::io::{Error, Result};
use std::net::SocketAddr;

/// The TCP port of a server's endpoint, and the UDP port on which it hears the device and its peer.
pub const PORT: u16 = 4840;
/// The redundant server set. The client starts with the first.
pub const SERVERS: [&str; 2] = ["a", "b"];

/// The address of a server.
pub async fn address(server: &str) -> Result<SocketAddr> {
    let found = lookup_host((server, PORT)).await?.next();
    found.ok_or_else(|| Error::other(format!("the host {server} has no address")))
}

/// One change of the device's variable.
#[derive(Clone, Serialize, Deserialize)]
pub struct DataValue {
    /// Set by the device, so both servers report the same. It is the id of the input.
    pub source_timestamp: u64,
    pub value: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MonitoringMode {
    Disabled,
    Sampling,
    Reporting,
}

/// Without values it is a keep-alive, which has the sequence number of the *next* message.
#[derive(Clone, Serialize, Deserialize)]
pub struct NotificationMessage {
    pub sequence_number: u64,
    pub values: Vec<DataValue>,
}

#[derive(Serialize, Deserialize)]
pub enum Request {
    OpenSecureChannel,
    CreateSession {
        session: u64,
    },
    /// `channel` grows with each connection of the client, so that a late request cannot take the
    /// session back. OPC UA has the server nonce for that.
    ActivateSession {
        session: u64,
        channel: u64,
    },
    CreateSubscription,
    CreateMonitoredItems(MonitoringMode),
    /// Has no response in this model, so it can be sent while a `Publish` waits.
    SetMonitoringMode(MonitoringMode),
    Publish {
        acknowledgements: Vec<u64>,
    },
    Republish {
        sequence_number: u64,
    },
}

#[derive(Serialize, Deserialize)]
pub enum Response {
    Good,
    Message(NotificationMessage),
    BadSessionIdInvalid,
    BadMessageNotAvailable,
}
