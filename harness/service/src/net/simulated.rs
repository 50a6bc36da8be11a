//! Sockets of a simulated kernel. Their functions have the names of tokio's.

use super::address::{ToSocketAddrs, resolve};
use crate::kernel::{Connection, EndId, Stack};
use crate::process::{Point, Process};
use crate::unavailable;
use std::borrow::Borrow;
use std::fmt;
use std::future::{pending, poll_fn};
use std::io::{ErrorKind, Result};
use std::net::{SocketAddr, SocketAddrV4};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, MutexGuard};
use std::task::{Context, Poll, Waker, ready};
use tokio::io::ReadBuf;

/// The longest accept queue at which a listener still answers a SYN.
const BACKLOG: usize = 1023;

/// Records a send as a point at which a fault can be injected. `Pending` if the process dies there.
pub(crate) fn record_send(process: &Process, bytes: usize, to: SocketAddrV4) -> Poll<()> {
    process.point(Point::Send, || {
        format!("send {bytes} bytes to {}", process.kernel().stack().names.describe(to))
    });
    if process.is_dead() { Poll::Pending } else { Poll::Ready(()) }
}

/// The network stack, for a call on a socket of this process. A dead process waits for ever; its
/// successor gets an error.
fn poll_stack(owner: &Process) -> Poll<Result<MutexGuard<'_, Stack>>> {
    if owner.is_dead() && Process::here().is_none_or(|caller| caller.is_dead()) {
        return Poll::Pending;
    }
    Poll::Ready(owner.kernel().call())
}

async fn stack(owner: &Process) -> Result<MutexGuard<'_, Stack>> {
    poll_fn(|_| poll_stack(owner)).await
}

/// The part that all sockets have. Options can be set and read, and change nothing.
struct Common {
    process: Process,
    local: SocketAddrV4,
    ttl: AtomicU32,
}

impl Common {
    fn new(process: Process, local: SocketAddrV4) -> Common {
        Common { process, local, ttl: AtomicU32::new(64) }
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
    pub(super) async fn bind(process: Process, address: impl ToSocketAddrs) -> Result<TcpListener> {
        let address = resolve(process.kernel(), &address)?;
        let mut stack = stack(&process).await?;
        stack.check_own(address)?;
        let local = stack.tcp.listeners.bind(address, true)?;
        stack.tcp.listeners.socket(local).backlog = Some(BACKLOG);
        unavailable::note_listen(&process, local.port());
        Ok(TcpListener { common: Common::new(process.clone(), local) })
    }

    pub fn poll_accept(&self, cx: &Context) -> Poll<Result<(TcpStream, SocketAddr)>> {
        let Common { process, local, .. } = &self.common;
        let mut stack = ready!(poll_stack(process))?;
        let id = ready!(stack.tcp.listeners.socket(*local).poll_next(cx));
        let connection = stack.tcp.connection(id);
        Poll::Ready(Ok((TcpStream::new(process, connection), connection.peer.into())))
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        if let Poll::Ready(Ok(mut stack)) = poll_stack(&self.common.process) {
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
    fn new(process: &Process, connection: &Connection) -> TcpStream {
        let common = Common::new(process.clone(), connection.local);
        TcpStream {
            common,
            id: connection.id,
            peer: connection.peer,
            nodelay: AtomicBool::new(false),
        }
    }

    pub(super) async fn connect(
        process: Process,
        address: impl ToSocketAddrs,
    ) -> Result<TcpStream> {
        let address = resolve(process.kernel(), &address)?;
        unavailable::note_connect(&process, address);
        let stream = {
            let mut stack = stack(&process).await?;
            let id = stack.connect(None, address)?;
            TcpStream::new(&process, stack.tcp.connection(id))
        };
        poll_fn(|cx| stream.with(|connection| connection.poll_connected(cx))).await?;
        Ok(stream)
    }

    fn with<T>(&self, call: impl FnOnce(&mut Connection) -> Poll<Result<T>>) -> Poll<Result<T>> {
        call(ready!(poll_stack(&self.common.process))?.tcp.connection(self.id))
    }

    pub fn poll_read(&self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        self.with(|connection| connection.poll_read(cx, to))
    }

    pub fn poll_write(&self, cx: &Context, bytes: &[u8]) -> Poll<Result<usize>> {
        let count = ready!(self.with(|connection| connection.poll_write(cx, bytes)))?;
        if count > 0 {
            ready!(record_send(&self.common.process, count, self.peer));
        }
        Poll::Ready(Ok(count))
    }

    pub fn poll_shutdown(&self) -> Poll<Result<()>> {
        poll_stack(&self.common.process)
            .map_ok(|mut stack| stack.tcp.connection(self.id).shut_down())
    }

    pub async fn peek(&self, to: &mut [u8]) -> Result<usize> {
        poll_fn(|cx| self.with(|connection| connection.poll_peek(cx, &mut ReadBuf::new(to)))).await
    }

    pub async fn readable(&self) -> Result<()> {
        poll_fn(|cx| self.with(|connection| connection.poll_readable(cx).map(Ok))).await
    }

    pub async fn writable(&self) -> Result<()> {
        poll_fn(|cx| self.with(|connection| connection.poll_writable(cx).map(Ok))).await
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
        if let Poll::Ready(Ok(mut stack)) = poll_stack(&self.common.process) {
            stack.tcp.connection(self.id).close();
        }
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
        let _ = self.0.poll_shutdown();
    }
}

#[derive(Debug)]
pub struct UdpSocket {
    common: Common,
}

impl UdpSocket {
    pub(super) async fn bind(process: Process, address: impl ToSocketAddrs) -> Result<UdpSocket> {
        let address = resolve(process.kernel(), &address)?;
        let mut stack = stack(&process).await?;
        stack.check_own(address)?;
        let local = stack.udp.bind(address, true)?;
        Ok(UdpSocket { common: Common::new(process.clone(), local) })
    }

    pub async fn connect(&self, address: impl ToSocketAddrs) -> Result<()> {
        let address = resolve(self.common.process.kernel(), &address)?;
        let mut stack = stack(&self.common.process).await?;
        let (_, peer) = stack.route(address);
        stack.udp.socket(self.common.local).peer = Some(peer);
        Ok(())
    }

    pub async fn send_to(&self, bytes: &[u8], to: impl ToSocketAddrs) -> Result<usize> {
        let Common { process, local, .. } = &self.common;
        let to = resolve(process.kernel(), &to)?;
        stack(process).await?.send_datagram(*local, to, 0, bytes)?;
        if record_send(process, bytes.len(), to).is_pending() {
            return pending().await;
        }
        Ok(bytes.len())
    }

    pub async fn send(&self, bytes: &[u8]) -> Result<usize> {
        let peer = stack(&self.common.process).await?.udp.socket(self.common.local).peer;
        self.send_to(bytes, peer.ok_or(ErrorKind::NotConnected)?).await
    }

    pub async fn recv_from(&self, to: &mut [u8]) -> Result<(usize, SocketAddr)> {
        let Common { process, local, .. } = &self.common;
        let next = poll_fn(|cx| {
            ready!(poll_stack(process))?.udp.socket(*local).poll_next(cx).map(Result::Ok)
        });
        let datagram = next.await?;
        let count = datagram.payload.len().min(to.len());
        to[..count].copy_from_slice(&datagram.payload[..count]);
        Ok((count, datagram.from.into()))
    }

    pub async fn recv(&self, to: &mut [u8]) -> Result<usize> {
        Ok(self.recv_from(to).await?.0)
    }

    pub fn peer_addr(&self) -> Result<SocketAddr> {
        let peer = self.common.process.kernel().call()?.udp.socket(self.common.local).peer;
        Ok(peer.ok_or(ErrorKind::NotConnected)?.into())
    }

    pub fn set_broadcast(&self, _on: bool) -> Result<()> {
        Ok(())
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        if let Poll::Ready(Ok(mut stack)) = poll_stack(&self.common.process) {
            stack.udp.unbind(self.common.local);
        }
    }
}
