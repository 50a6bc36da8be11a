//! A message queue on two brokers. One leads and takes messages; the other follows it with a copy,
//! and leads when the first falls silent.
//!
//! The protocol has lines of text. A client sends `publish MESSAGE` and gets `ok`, or it sends
//! `consume N` and gets all messages from the Nth on. A broker that does not lead answers
//! `not leader`, and the client asks the other one.

mod broker;
mod client;

pub use broker::{Settings, serve};
pub use client::{consume, publish};

use std::time::Duration;

const PORT: u16 = 7000;

/// A broker that has nothing to say sends a beat this often.
const BEAT: Duration = Duration::from_millis(50);

/// A broker that has said nothing for so long is taken for dead.
const PATIENCE: Duration = Duration::from_millis(200);
