//! Runs ordinary tokio services in a simulated network and on simulated disks, under faults.
//!
//! A [`System`] declares the hosts of a service, the client that sends inputs, and the sink that
//! observes outputs; or, in place of those two, the clients of a workload. The service takes its
//! sockets from [`net`] and its files from [`fs`]; outside a simulated run these are tokio's.
//!
//! ```
//! use aftermath_service::net::{TcpListener, TcpStream};
//! use aftermath_service::{Service, Sink, System};
//! use tokio::io::{AsyncReadExt, AsyncWriteExt};
//!
//! /// The service: passes on each number that it gets.
//! async fn relay() -> std::io::Result<()> {
//!     let listener = TcpListener::bind("0.0.0.0:7000").await?;
//!     loop {
//!         let (mut client, _) = listener.accept().await?;
//!         let number = client.read_u64().await?;
//!         TcpStream::connect("printer:7000").await?.write_u64(number).await?;
//!         client.write_u8(1).await?;
//!     }
//! }
//!
//! let relay = Service::new("relay", |system: &mut System| {
//!     system.host("relay", |_| relay());
//!     system.source("client", |input| async move {
//!         let mut relay = TcpStream::connect("relay:7000").await?;
//!         relay.write_u64(input.id).await?;
//!         relay.read_u8().await
//!     });
//!     system.sink("printer", |sink: Sink| async move {
//!         let listener = TcpListener::bind("0.0.0.0:7000").await?;
//!         loop {
//!             let number = listener.accept().await?.0.read_u64().await?;
//!             sink.output(number, "printed");
//!         }
//!         # #[allow(unreachable_code)]
//!         # std::io::Result::Ok(())
//!     });
//! });
//! ```

// The simulated disk uses the paths and error numbers of Unix. Elsewhere the crate is empty.
#![cfg(unix)]
#![warn(missing_docs)]

mod client;
mod clock;
mod difference;
mod disk;
mod exit;
pub mod fs;
mod globals;
mod kernel;
mod linux;
mod log;
pub mod net;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[doc(hidden)]
pub mod network;
mod outliving;
mod output;
mod panics;
mod process;
mod program;
mod repeat;
mod run;
mod service;
mod signal;
mod spans;
mod subprocess;
mod system;
mod task;
mod test_name;
mod test_runtime;
mod tokio_panics;
mod unavailable;
mod watch;

pub use client::ClientError;
pub use log::{Answers, Input, Inputs, Sink};
pub use service::Service;
pub use system::{Host, System};
