//! The connection between the engine and one of its clients: a proxy that breaks it, holds back
//! bytes, or refuses new connections as if no process listened.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpSocket, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// A port on 127.0.0.1 for processes of a run. It stays bound, so the system gives it to no other
/// process; but nothing listens on it, so those of the run can bind it again.
pub struct Port {
    pub number: u16,
    _bound: TcpSocket,
}

impl Port {
    pub fn draw() -> io::Result<Port> {
        let socket = bind(0)?;
        Ok(Port { number: socket.local_addr()?.port(), _bound: socket })
    }
}

fn bind(port: u16) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind((Ipv4Addr::LOCALHOST, port).into())?;
    Ok(socket)
}

/// The ways of bytes: to the engine, and back.
pub const REQUESTS: usize = 0;
pub const ANSWERS: usize = 1;

#[derive(Clone, Copy, Default)]
struct State {
    /// Connections that were made before the last reset are broken.
    resets: u64,
    /// Whether bytes are held back, each way.
    held: [bool; 2],
}

#[derive(Default)]
struct Counts {
    connections: AtomicU64,
    hits: AtomicU64,
}

pub struct Proxy {
    port: Port,
    /// The port of the engine.
    to: u16,
    state: watch::Sender<State>,
    counts: Arc<Counts>,
    listener: Option<JoinHandle<()>>,
}

impl Proxy {
    /// One that refuses connections until it is opened.
    pub fn new(to: u16) -> io::Result<Proxy> {
        let state = watch::Sender::default();
        let counts = Arc::default();
        Ok(Proxy { port: Port::draw()?, to, state, counts, listener: None })
    }

    /// The port by which the client reaches the engine.
    pub fn port(&self) -> u16 {
        self.port.number
    }

    /// Whether new connections are accepted. Clients of a dead engine must be refused: if they were
    /// let in and cut off, they would try again without end.
    pub async fn set_open(&mut self, is_open: bool) -> io::Result<()> {
        if is_open && self.listener.is_none() {
            let listener = bind(self.port.number)?.listen(64)?;
            let to = SocketAddr::from((Ipv4Addr::LOCALHOST, self.to));
            let state = self.state.clone();
            let counts = Arc::clone(&self.counts);
            self.listener = Some(tokio::spawn(async move {
                while let Ok((client, _)) = listener.accept().await {
                    counts.connections.fetch_add(1, Ordering::Relaxed);
                    // It sees only the changes that come from now on.
                    tokio::spawn(connect(client, to, state.subscribe(), Arc::clone(&counts)));
                }
            }));
        }
        if !is_open && let Some(listener) = self.listener.take() {
            listener.abort();
            // Its end is what matters, and it was asked for.
            let _ = listener.await;
        }
        Ok(())
    }

    /// Breaks all connections.
    pub fn reset(&self) {
        self.state.send_modify(|state| state.resets += 1);
    }

    /// Holds bytes back each way, or lets them go on.
    pub fn hold(&self, held: [bool; 2]) {
        self.state.send_if_modified(|state| std::mem::replace(&mut state.held, held) != held);
    }

    /// How many connections a client has made.
    pub fn connections(&self) -> u64 {
        self.counts.connections.load(Ordering::Relaxed)
    }

    /// How often a request or an answer was held back, or a connection was broken.
    pub fn hits(&self) -> u64 {
        self.counts.hits.load(Ordering::Relaxed)
    }
}

async fn connect(
    mut client: TcpStream,
    to: SocketAddr,
    mut state: watch::Receiver<State>,
    counts: Arc<Counts>,
) {
    let Ok(mut engine) = TcpStream::connect(to).await else { return };
    // Otherwise each small request waits for the acknowledgement of the one before.
    let _ = client.set_nodelay(true).and(engine.set_nodelay(true));
    let resets = state.borrow().resets;
    let is_reset = {
        let (from_client, to_client) = client.split();
        let (from_engine, to_engine) = engine.split();
        let requests = state.clone();
        let answers = state.clone();
        tokio::select! {
            // If bytes are let go on at the same instant, they must not get through.
            biased;
            _ = state.wait_for(|state| state.resets != resets) => true,
            _ = copy(from_client, to_engine, (requests, REQUESTS), &counts) => false,
            _ = copy(from_engine, to_client, (answers, ANSWERS), &counts) => false,
        }
    };
    if is_reset {
        counts.hits.fetch_add(1, Ordering::Relaxed);
        let _ = client.set_zero_linger().and(engine.set_zero_linger());
    }
}

/// Copies bytes one way until either end is closed.
async fn copy(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    (mut state, way): (watch::Receiver<State>, usize),
    counts: &Counts,
) -> io::Result<()> {
    let mut buffer = vec![0; 16 << 10];
    loop {
        let length = from.read(&mut buffer).await?;
        if length == 0 {
            return Ok(());
        }
        if state.borrow().held[way] {
            counts.hits.fetch_add(1, Ordering::Relaxed);
        }
        state.wait_for(|state| !state.held[way]).await.map_err(io::Error::other)?;
        to.write_all(&buffer[..length]).await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::ErrorKind;
    use tokio::net::TcpListener;

    /// An engine that sends back each byte.
    async fn echo(port: u16) {
        let listener: TcpListener = bind(port).and_then(|socket| socket.listen(8)).expect("free");
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                let (mut from, mut to) = stream.split();
                tokio::io::copy(&mut from, &mut to).await
            });
        }
    }

    async fn client(proxy: &Proxy) -> io::Result<TcpStream> {
        TcpStream::connect((Ipv4Addr::LOCALHOST, proxy.port())).await
    }

    #[tokio::test]
    async fn a_connection_is_refused_carried_held_and_reset() {
        let port = Port::draw().expect("a port is free");
        tokio::spawn(echo(port.number));
        let mut proxy = Proxy::new(port.number).expect("a port is free");
        let refused = client(&proxy).await.expect_err("it is closed");
        assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);

        proxy.set_open(true).await.expect("its port is its own");
        let mut open = client(&proxy).await.expect("it listens");
        open.write_all(b"a").await.expect("it is open");
        assert_eq!(open.read_u8().await.expect("the echo"), b'a');

        proxy.hold([false, true]);
        open.write_all(b"b").await.expect("it is open");
        while proxy.hits() == 0 {
            tokio::task::yield_now().await;
        }
        let mut byte = [0];
        assert_eq!(open.try_read(&mut byte).expect_err("held").kind(), ErrorKind::WouldBlock);
        proxy.hold([false, false]);
        assert_eq!(open.read_u8().await.expect("the echo"), b'b');

        proxy.reset();
        assert_eq!(open.read_u8().await.expect_err("reset").kind(), ErrorKind::ConnectionReset);
        proxy.set_open(false).await.expect("it can be closed");
        let refused = client(&proxy).await.expect_err("it is closed");
        assert_eq!(refused.kind(), ErrorKind::ConnectionRefused);
    }
}
