//! Typed messages over UDP and TCP.

use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::{Error, Result};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The bytes of a message, such as for a datagram.
pub fn encode(message: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(message).expect("plain values can be encoded")
}

/// The message in these bytes.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    postcard::from_bytes(bytes).map_err(|error| Error::other(error.to_string()))
}

/// Sends a message after its length, in one write.
pub async fn send(stream: &mut (impl AsyncWrite + Unpin), message: &impl Serialize) -> Result<()> {
    let bytes = encode(message);
    stream.write_all(&[&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat()).await
}

/// Receives what [`send`] has sent. It is not cancel-safe: after a timeout, drop the stream.
pub async fn receive<T: DeserializeOwned>(stream: &mut (impl AsyncRead + Unpin)) -> Result<T> {
    let mut bytes = vec![0; stream.read_u32().await? as usize];
    stream.read_exact(&mut bytes).await?;
    decode(&bytes)
}
