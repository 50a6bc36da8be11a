//! Requests and responses over TCP, with timeouts.

use crate::wire;
use aftermath_sim::net::{TcpListener, TcpStream};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// Sends a request and returns its response. After an error, drop the stream.
pub async fn call<T: DeserializeOwned>(
    stream: &mut TcpStream,
    request: &impl Serialize,
    limit: Duration,
) -> io::Result<T> {
    let exchange = async {
        wire::send(stream, request).await?;
        wire::receive(stream).await
    };
    timeout(limit, exchange).await?
}

/// As [`call`], on a connection of its own.
pub async fn call_once<T: DeserializeOwned>(
    address: (&str, u16),
    request: &impl Serialize,
    limit: Duration,
) -> io::Result<T> {
    timeout(limit, async { call(&mut TcpStream::connect(address).await?, request, limit).await })
        .await?
}

/// Handles each connection in a task. Dropping the future closes the port and all connections.
pub async fn listen<F>(port: u16, mut handle: impl FnMut(TcpStream) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + 'static,
{
    let listener = TcpListener::bind(("0.0.0.0", port)).await?;
    let mut connections = JoinSet::new();
    loop {
        connections.spawn_local(handle(listener.accept().await?.0));
        while connections.try_join_next().is_some() {}
    }
}
