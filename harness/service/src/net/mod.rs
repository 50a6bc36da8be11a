//! The `tokio::net` API, simulated within a run of a service.
//!
//! A service that imports its sockets from `aftermath_net::net` instead of `tokio::net` can be
//! tested, and runs in production as before. The sockets have those methods of tokio's that clients
//! and servers commonly need.
//!
//! Within a run, a host is reached by its name, and has one IPv4 address. TCP delivers every byte
//! in order or breaks the connection, as on a real network; a fault can delay the bytes.

mod address;
mod simulated;

pub use address::ToSocketAddrs;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
pub(crate) use simulated::record_send;

use crate::process::Process;
use std::borrow::Borrow;
use std::future::poll_fn;
use std::io::{IoSlice, Result};
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net as real;

/// A simulated socket, or one of the operating system.
#[derive(Debug)]
pub struct Socket<S, R>(Kind<S, R>);

#[derive(Debug)]
enum Kind<S, R> {
    Simulated(S),
    Real(R),
}

/// As [`tokio::net::TcpListener`].
pub type TcpListener = Socket<simulated::TcpListener, real::TcpListener>;

/// As [`tokio::net::TcpStream`].
pub type TcpStream = Socket<simulated::TcpStream, real::TcpStream>;

/// As [`tokio::net::UdpSocket`].
pub type UdpSocket = Socket<simulated::UdpSocket, real::UdpSocket>;

/// Halves of a [`TcpStream`].
pub mod tcp {
    use super::{Socket, real, simulated};
    use std::sync::Arc;

    /// As [`tokio::net::tcp::ReadHalf`].
    pub type ReadHalf<'a> = Socket<&'a simulated::TcpStream, real::tcp::ReadHalf<'a>>;

    /// As [`tokio::net::tcp::WriteHalf`].
    pub type WriteHalf<'a> = Socket<&'a simulated::TcpStream, real::tcp::WriteHalf<'a>>;

    /// As [`tokio::net::tcp::OwnedReadHalf`].
    pub type OwnedReadHalf = Socket<Arc<simulated::TcpStream>, real::tcp::OwnedReadHalf>;

    /// As [`tokio::net::tcp::OwnedWriteHalf`].
    pub type OwnedWriteHalf = Socket<simulated::OwnedWriteHalf, real::tcp::OwnedWriteHalf>;
}

/// The addresses of a name such as `"queue:7000"`, as [`tokio::net::lookup_host`].
pub async fn lookup_host(host: impl ToSocketAddrs) -> Result<impl Iterator<Item = SocketAddr>> {
    let addresses = match Process::here() {
        Some(process) => vec![address::resolve(process.kernel(), &host)?.into()],
        None => real::lookup_host(host).await?.collect(),
    };
    Ok(addresses.into_iter())
}

/// Calls the same function of either socket.
macro_rules! either {
    ($socket:expr, $inner:pat => $call:expr) => {
        match $socket {
            Kind::Simulated($inner) => $call,
            Kind::Real($inner) => $call,
        }
    };
}

/// Functions that either socket has.
macro_rules! same {
    ($($name:ident($($argument:ident: $type:ty),*) -> $answer:ty;)*) => {$(
        #[doc = concat!("As in tokio: `", stringify!($name), "`.")]
        pub fn $name(&self, $($argument: $type),*) -> Result<$answer> {
            either!(&self.0, socket => socket.$name($($argument),*))
        }
    )*};
}

impl TcpListener {
    /// Listens on an address; `0.0.0.0` means all interfaces of this host.
    pub async fn bind(address: impl ToSocketAddrs) -> Result<TcpListener> {
        Ok(Socket(if let Some(process) = Process::here() {
            Kind::Simulated(simulated::TcpListener::bind(process, address).await?)
        } else {
            Kind::Real(real::TcpListener::bind(address).await?)
        }))
    }

    /// Waits for the next connection.
    pub async fn accept(&self) -> Result<(TcpStream, SocketAddr)> {
        poll_fn(|cx| self.poll_accept(cx)).await
    }

    /// As [`accept`](Self::accept), for code that polls.
    pub fn poll_accept(&self, cx: &mut Context) -> Poll<Result<(TcpStream, SocketAddr)>> {
        match &self.0 {
            Kind::Simulated(listener) => {
                let accepted = listener.poll_accept(cx);
                accepted.map_ok(|(stream, from)| (Socket(Kind::Simulated(stream)), from))
            }
            Kind::Real(listener) => {
                let accepted = listener.poll_accept(cx);
                accepted.map_ok(|(stream, from)| (Socket(Kind::Real(stream)), from))
            }
        }
    }

    same! {
        local_addr() -> SocketAddr;
        set_ttl(ttl: u32) -> ();
        ttl() -> u32;
    }
}

impl TcpStream {
    /// Connects to a server, such as `"queue:7000"`.
    pub async fn connect(address: impl ToSocketAddrs) -> Result<TcpStream> {
        Ok(Socket(if let Some(process) = Process::here() {
            Kind::Simulated(simulated::TcpStream::connect(process, address).await?)
        } else {
            Kind::Real(real::TcpStream::connect(address).await?)
        }))
    }

    /// Reads bytes without consuming them.
    pub async fn peek(&self, to: &mut [u8]) -> Result<usize> {
        either!(&self.0, stream => stream.peek(to).await)
    }

    /// Waits until [`try_read`](Self::try_read) can make progress.
    pub async fn readable(&self) -> Result<()> {
        either!(&self.0, stream => stream.readable().await)
    }

    /// Waits until [`try_write`](Self::try_write) can make progress.
    pub async fn writable(&self) -> Result<()> {
        either!(&self.0, stream => stream.writable().await)
    }

    /// Splits the stream into borrowed read and write halves.
    pub fn split(&mut self) -> (tcp::ReadHalf<'_>, tcp::WriteHalf<'_>) {
        match &mut self.0 {
            Kind::Simulated(stream) => {
                (Socket(Kind::Simulated(stream)), Socket(Kind::Simulated(stream)))
            }
            Kind::Real(stream) => {
                let (read, write) = stream.split();
                (Socket(Kind::Real(read)), Socket(Kind::Real(write)))
            }
        }
    }

    /// Splits the stream into owned read and write halves.
    pub fn into_split(self) -> (tcp::OwnedReadHalf, tcp::OwnedWriteHalf) {
        match self.0 {
            Kind::Simulated(stream) => {
                let (read, write) = stream.into_split();
                (Socket(Kind::Simulated(read)), Socket(Kind::Simulated(write)))
            }
            Kind::Real(stream) => {
                let (read, write) = stream.into_split();
                (Socket(Kind::Real(read)), Socket(Kind::Real(write)))
            }
        }
    }

    same! {
        local_addr() -> SocketAddr;
        peer_addr() -> SocketAddr;
        try_read(to: &mut [u8]) -> usize;
        try_write(bytes: &[u8]) -> usize;
        set_nodelay(on: bool) -> ();
        nodelay() -> bool;
        set_ttl(ttl: u32) -> ();
        ttl() -> u32;
    }
}

impl UdpSocket {
    /// Binds a UDP socket to an address.
    pub async fn bind(address: impl ToSocketAddrs) -> Result<UdpSocket> {
        Ok(Socket(if let Some(process) = Process::here() {
            Kind::Simulated(simulated::UdpSocket::bind(process, address).await?)
        } else {
            Kind::Real(real::UdpSocket::bind(address).await?)
        }))
    }

    /// Sets the peer that the socket sends to and receives from.
    pub async fn connect(&self, address: impl ToSocketAddrs) -> Result<()> {
        either!(&self.0, socket => socket.connect(address).await)
    }

    /// Sends a datagram to an address.
    pub async fn send_to(&self, bytes: &[u8], to: impl ToSocketAddrs) -> Result<usize> {
        either!(&self.0, socket => socket.send_to(bytes, to).await)
    }

    /// Sends a datagram to the address that the socket is connected to.
    pub async fn send(&self, bytes: &[u8]) -> Result<usize> {
        either!(&self.0, socket => socket.send(bytes).await)
    }

    /// Waits for a datagram, and returns its length and sender.
    pub async fn recv_from(&self, to: &mut [u8]) -> Result<(usize, SocketAddr)> {
        either!(&self.0, socket => socket.recv_from(to).await)
    }

    /// Waits for a datagram from the address that the socket is connected to.
    pub async fn recv(&self, to: &mut [u8]) -> Result<usize> {
        either!(&self.0, socket => socket.recv(to).await)
    }

    same! {
        local_addr() -> SocketAddr;
        peer_addr() -> SocketAddr;
        set_broadcast(on: bool) -> ();
        set_ttl(ttl: u32) -> ();
        ttl() -> u32;
    }
}

impl<S: Borrow<simulated::TcpStream> + Unpin, R: AsyncRead + Unpin> AsyncRead for Socket<S, R> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context, to: &mut ReadBuf) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Simulated(stream) => S::borrow(stream).poll_read(cx, to).map_ok(drop),
            Kind::Real(stream) => Pin::new(stream).poll_read(cx, to),
        }
    }
}

impl<S: Borrow<simulated::TcpStream> + Unpin, R: AsyncWrite + Unpin> AsyncWrite for Socket<S, R> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context, bytes: &[u8]) -> Poll<Result<usize>> {
        match &mut self.0 {
            Kind::Simulated(stream) => S::borrow(stream).poll_write(cx, bytes),
            Kind::Real(stream) => Pin::new(stream).poll_write(cx, bytes),
        }
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Simulated(_) => Poll::Ready(Ok(())),
            Kind::Real(stream) => Pin::new(stream).poll_flush(cx),
        }
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context) -> Poll<Result<()>> {
        match &mut self.0 {
            Kind::Simulated(stream) => S::borrow(stream).poll_shutdown(),
            Kind::Real(stream) => Pin::new(stream).poll_shutdown(cx),
        }
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context,
        parts: &[IoSlice],
    ) -> Poll<Result<usize>> {
        match &mut self.0 {
            Kind::Simulated(stream) => {
                let first = parts.iter().find(|part| !part.is_empty());
                S::borrow(stream).poll_write(cx, first.map_or(&[], |part| part))
            }
            Kind::Real(stream) => Pin::new(stream).poll_write_vectored(cx, parts),
        }
    }

    fn is_write_vectored(&self) -> bool {
        matches!(&self.0, Kind::Real(stream) if stream.is_write_vectored())
    }
}

/// `axum::serve(TcpListener::bind("0.0.0.0:80").await?, app)`.
#[cfg(feature = "axum")]
impl axum::serve::Listener for TcpListener {
    type Io = TcpStream;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (TcpStream, SocketAddr) {
        loop {
            match TcpListener::accept(self).await {
                Ok(accepted) => return accepted,
                // A connection that broke at once, or no room for one more: as axum does.
                Err(_) => tokio::time::sleep(std::time::Duration::from_secs(1)).await,
            }
        }
    }

    fn local_addr(&self) -> Result<SocketAddr> {
        TcpListener::local_addr(self)
    }
}
