//! Sockets of a simulated kernel. Their functions have the names of tokio's.

use super::address::{ToSocketAddrs, resolve};
use crate::kernel::{Connection, EndId, Kernel};
use std::borrow::Borrow;
use std::fmt;
use std::future::poll_fn;
use std::io::{ErrorKind, Result};
use std::net::{SocketAddr, SocketAddrV4};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::task::{Context, Poll, Waker, ready};
use tokio::io::ReadBuf;

/// The part that all sockets have. Options can be set and read, and change nothing.
struct Common {
    kernel: Kernel,
    local: SocketAddrV4,
    ttl: AtomicU32,
}

impl Common {
    fn new(kernel: Kernel, local: SocketAddrV4) -> Common {
        Common { kernel, local, ttl: AtomicU32::new(64) }
    }
}

impl fmt::Debug for Common {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        self.local.fmt(f)
    }
}

macro_rules! common {
    ($($socket:ty),*) => {$(
        impl $socket {
            pub fn local_addr(&self) -> Result<SocketAddr> {
                Ok(self.common.local.into())
            }

            pub fn set_ttl(&self, ttl: u32) -> Result<()> {
                self.common.ttl.store(ttl, Relaxed);
                Ok(())
            }

            pub fn ttl(&self) -> Result<u32> {
                Ok(self.common.ttl.load(Relaxed))
            }
        }
    )*};
}

common!(TcpListener, TcpStream, UdpSocket);

#[derive(Debug)]
pub struct TcpListener {
    common: Common,
}

impl TcpListener {
    pub(super) fn bind(kernel: Kernel, address: impl ToSocketAddrs) -> Result<TcpListener> {
        let address = resolve(&kernel, &address)?;
        kernel.call()?.check_own(address)?;
        let local = kernel.call()?.tcp.listeners.bind(address)?;
        Ok(TcpListener { common: Common::new(kernel, local) })
    }

    pub fn poll_accept(&self, cx: &Context) -> Poll<Result<(TcpStream, SocketAddr)>> {
        let Common { kernel, local, .. } = &self.common;
        let mut stack = kernel.call()?;
        let id = ready!(stack.tcp.listeners.socket(*local).poll_next(cx));
        let connection = stack.tcp.connection(id);
        Poll::Ready(Ok((TcpStream::new(kernel, connection), connection.peer.into())))
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        if let Ok(mut stack) = self.common.kernel.call() {
            stack.tcp.close_listener(self.common.local);
        }
    }
}

#[derive(Debug)]
pub struct TcpStream {
    common: Common,
    id: EndId,
    peer: SocketAddrV4,
    nodelay: AtomicBool,
}

impl TcpStream {
    fn new(kernel: &Kernel, connection: &Connection) -> TcpStream {
        let common = Common::new(kernel.clone(), connection.local);
        TcpStream {
            common,
            id: connection.id,
            peer: connection.peer,
            nodelay: AtomicBool::new(false),
        }
    }

    pub(super) async fn connect(kernel: Kernel, address: impl ToSocketAddrs) -> Result<TcpStream> {
        let address = resolve(&kernel, &address)?;
        let stream = {
            let mut stack = kernel.call()?;
            let id = stack.connect(address)?;
            TcpStream::new(&kernel, stack.tcp.connection(id))
        };
        poll_fn(|cx| stream.with(|connection| connection.poll_connected(cx))?).await?;
        Ok(stream)
    }

    fn with<T>(&self, call: impl FnOnce(&mut Connection) -> T) -> Result<T> {
        Ok(call(self.common.kernel.call()?.tcp.connection(self.id)))
    }

    pub fn poll_read(&self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        self.with(|connection| connection.poll_read(cx, to))?
    }

    pub fn poll_write(&self, cx: &Context, bytes: &[u8]) -> Poll<Result<usize>> {
        self.with(|connection| connection.poll_write(cx, bytes))?
    }

    pub fn shutdown(&self) -> Result<()> {
        self.with(Connection::shut_down)
    }

    pub async fn peek(&self, to: &mut [u8]) -> Result<usize> {
        poll_fn(|cx| self.with(|connection| connection.poll_peek(cx, &mut ReadBuf::new(to)))?).await
    }

    pub async fn readable(&self) -> Result<()> {
        poll_fn(|cx| self.with(|connection| connection.poll_readable(cx))?.map(Ok)).await
    }

    pub async fn writable(&self) -> Result<()> {
        poll_fn(|cx| self.with(|connection| connection.poll_writable(cx))?.map(Ok)).await
    }

    pub fn try_read(&self, to: &mut [u8]) -> Result<usize> {
        without_waiting(|cx| self.poll_read(cx, &mut ReadBuf::new(to)))
    }

    pub fn try_write(&self, bytes: &[u8]) -> Result<usize> {
        without_waiting(|cx| self.poll_write(cx, bytes))
    }

    pub fn peer_addr(&self) -> Result<SocketAddr> {
        Ok(self.peer.into())
    }

    pub fn set_nodelay(&self, on: bool) -> Result<()> {
        self.nodelay.store(on, Relaxed);
        Ok(())
    }

    pub fn nodelay(&self) -> Result<bool> {
        Ok(self.nodelay.load(Relaxed))
    }

    pub fn into_split(self) -> (Arc<TcpStream>, OwnedWriteHalf) {
        let stream = Arc::new(self);
        (Arc::clone(&stream), OwnedWriteHalf(stream))
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        // After the end of its process it is closed already.
        let _ = self.with(Connection::close);
    }
}

fn without_waiting(poll: impl FnOnce(&Context) -> Poll<Result<usize>>) -> Result<usize> {
    match poll(&Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => Err(ErrorKind::WouldBlock.into()),
    }
}

/// The write half of a stream. Dropping it shuts down the write direction, as in tokio.
#[derive(Debug)]
pub struct OwnedWriteHalf(Arc<TcpStream>);

impl Borrow<TcpStream> for OwnedWriteHalf {
    fn borrow(&self) -> &TcpStream {
        &self.0
    }
}

impl Drop for OwnedWriteHalf {
    fn drop(&mut self) {
        let _ = self.0.shutdown();
    }
}

#[derive(Debug)]
pub struct UdpSocket {
    common: Common,
}

impl UdpSocket {
    pub(super) fn bind(kernel: Kernel, address: impl ToSocketAddrs) -> Result<UdpSocket> {
        let address = resolve(&kernel, &address)?;
        kernel.call()?.check_own(address)?;
        let local = kernel.call()?.udp.bind(address)?;
        Ok(UdpSocket { common: Common::new(kernel, local) })
    }

    pub async fn connect(&self, address: impl ToSocketAddrs) -> Result<()> {
        let address = resolve(&self.common.kernel, &address)?;
        let mut stack = self.common.kernel.call()?;
        let (_, peer) = stack.route(address);
        stack.udp.socket(self.common.local).peer = Some(peer);
        Ok(())
    }

    pub async fn send_to(&self, bytes: &[u8], to: impl ToSocketAddrs) -> Result<usize> {
        let to = resolve(&self.common.kernel, &to)?;
        self.common.kernel.call()?.send_datagram(self.common.local, to, bytes)?;
        Ok(bytes.len())
    }

    pub async fn send(&self, bytes: &[u8]) -> Result<usize> {
        self.send_to(bytes, self.peer_addr()?).await
    }

    pub async fn recv_from(&self, to: &mut [u8]) -> Result<(usize, SocketAddr)> {
        let Common { kernel, local, .. } = &self.common;
        let next = poll_fn(|cx| kernel.call()?.udp.socket(*local).poll_next(cx).map(Result::Ok));
        let datagram = next.await?;
        let count = datagram.payload.len().min(to.len());
        to[..count].copy_from_slice(&datagram.payload[..count]);
        Ok((count, datagram.from.into()))
    }

    pub async fn recv(&self, to: &mut [u8]) -> Result<usize> {
        Ok(self.recv_from(to).await?.0)
    }

    pub fn peer_addr(&self) -> Result<SocketAddr> {
        let peer = self.common.kernel.call()?.udp.socket(self.common.local).peer;
        Ok(peer.ok_or(ErrorKind::NotConnected)?.into())
    }

    pub fn set_broadcast(&self, _on: bool) -> Result<()> {
        Ok(())
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        if let Ok(mut stack) = self.common.kernel.call() {
            stack.udp.unbind(self.common.local);
        }
    }
}
