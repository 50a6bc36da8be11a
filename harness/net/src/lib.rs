//! tokio's sockets and files in production, simulated ones in tests.
//!
//! ```
//! use aftermath_net::net::TcpListener; // in place of tokio::net::TcpListener
//!
//! async fn serve() -> std::io::Result<()> {
//!     let listener = TcpListener::bind("0.0.0.0:7000").await?;
//!     let (client, _) = listener.accept().await?;
//!     aftermath_net::fs::write("last-client", client.peer_addr()?.to_string()).await
//! }
//! ```
//!
//! A production build depends on tokio only, and [`net`] and [`fs`] are tokio's own. A
//! dev-dependency on `aftermath-sim` or `aftermath-test` enables the feature `sim` for `cargo test`.
//! The two modules then have the subset of tokio's API that is simulated, so anything else fails to
//! compile. Outside a simulated run that subset uses the real network and disk.

#![warn(missing_docs)]

#[cfg(all(feature = "sim", unix))]
pub mod fs;

/// The simulated subset of [`tokio::net`].
#[cfg(all(feature = "sim", unix))]
pub mod net {
    pub use aftermath_service::net::{
        TcpListener, TcpStream, ToSocketAddrs, UdpSocket, lookup_host, tcp,
    };
}

/// [`tokio::fs`], with the type that its `metadata` returns.
#[cfg(not(all(feature = "sim", unix)))]
pub mod fs {
    pub use std::fs::Metadata;
    pub use tokio::fs::*;
}

#[cfg(not(all(feature = "sim", unix)))]
pub use tokio::net;
