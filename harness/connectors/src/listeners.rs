//! The ports of a stand-in, with a thread for each and for each connection.

use crate::net::Stream;
use crate::tls::Acceptor;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{self, Sender};
use std::thread;

pub struct Listener {
    socket: TcpListener,
    /// It is set if each connection starts with TLS.
    tls: Option<Arc<Acceptor>>,
}

/// What a stand-in does with a connection.
pub trait Service: Send + Sync + 'static {
    fn converse(&self, socket: TcpStream, tls: Option<&Acceptor>) -> Result<(), Ending>;
}

/// Why a conversation has ended early.
pub enum Ending {
    /// An error of the connection, such as an incomplete request, ends only that connection.
    OfConnection,
    /// The stand-in cannot store what it has received, which ends it.
    CannotStore(io::Error),
}

impl From<io::Error> for Ending {
    fn from(_: io::Error) -> Ending {
        Ending::OfConnection
    }
}

impl From<TcpListener> for Listener {
    fn from(socket: TcpListener) -> Listener {
        Listener { socket, tls: None }
    }
}

impl Listener {
    pub(crate) fn bind(port: u16, tls: Option<Arc<Acceptor>>) -> io::Result<Listener> {
        let socket = TcpListener::bind((Ipv4Addr::UNSPECIFIED, port)).map_err(|error| {
            io::Error::new(error.kind(), format!("cannot listen on port {port}: {error}"))
        })?;
        Ok(Listener { socket, tls })
    }

    /// Starts a thread for each connection, until that fails.
    fn accept_all(&self, service: &Arc<dyn Service>, failures: &Sender<io::Error>) -> io::Error {
        loop {
            let socket = match self.socket.accept() {
                Ok((socket, _)) => socket,
                Err(error) if error.kind() == ErrorKind::ConnectionAborted => continue,
                Err(error) => return error,
            };
            let service = Arc::clone(service);
            let failures = failures.clone();
            let tls = self.tls.clone();
            let started = thread::Builder::new().spawn(move || {
                if let Err(Ending::CannotStore(error)) = service.converse(socket, tls.as_deref()) {
                    // Nobody listens any more if another thread has failed first.
                    let _ = failures.send(cannot_store(error));
                }
            });
            if let Err(error) = started {
                return error;
            }
        }
    }
}

/// Serves all listeners, and returns only with the first failure.
pub fn serve(listeners: Vec<Listener>, service: impl Service) -> io::Result<()> {
    let service: Arc<dyn Service> = Arc::new(service);
    let (failures, first_failure) = mpsc::channel();
    for listener in listeners {
        let service = Arc::clone(&service);
        let failures = failures.clone();
        thread::Builder::new()
            .spawn(move || failures.send(listener.accept_all(&service, &failures)))?;
    }
    Err(first_failure.recv().map_err(io::Error::other)?)
}

/// The plain text of a connection, after the handshake if it has TLS.
pub fn open(socket: TcpStream, tls: Option<&Acceptor>) -> io::Result<Box<dyn Stream>> {
    match tls {
        Some(tls) => tls.accept(socket),
        None => Ok(Box::new(socket)),
    }
}

pub fn cannot_store(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("the stand-in cannot store its calls: {error}"))
}
