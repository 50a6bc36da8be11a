//! A message queue on two brokers. The leader accepts messages; the follower replicates them and
//! takes over when the leader's heartbeats stop.
//!
//! The protocol is line-based. A client sends `publish MESSAGE` and gets `ok`, or it sends
//! `consume N` and gets all messages from offset N. A follower answers `not leader`, and the client
//! tries the other broker.

mod broker;
mod client;

pub use broker::{Settings, serve};
pub use client::{consume, publish};

use std::time::Duration;

const PORT: u16 = 7000;

/// The heartbeat interval of an idle broker.
const BEAT: Duration = Duration::from_millis(50);

/// The timeout after which a silent broker is considered dead.
const PATIENCE: Duration = Duration::from_millis(200);
