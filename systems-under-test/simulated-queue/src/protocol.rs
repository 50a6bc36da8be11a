//! The requests of clients: one JSON value a line, and one as the answer.

use aftermath_service::net::TcpStream;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::timeout;

pub const PORT: u16 = 7000;

/// A client that has waited so long for an answer connects again.
const ANSWER: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Message {
    pub id: u64,
    pub value: String,
}

/// A message with its place in the queue.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Placed {
    pub place: u64,
    pub message: Message,
}

#[derive(Serialize, Deserialize)]
pub enum Request {
    Publish(Vec<Message>),
    /// At most so many.
    Take(usize),
    /// By their places.
    Acknowledge(Vec<u64>),
}

/// A connection to a host that answers each line with one.
pub struct Client(BufReader<TcpStream>);

impl Client {
    pub async fn connect(host: &str) -> io::Result<Client> {
        let stream = timeout(ANSWER, TcpStream::connect((host, PORT))).await??;
        Ok(Client(BufReader::new(stream)))
    }

    pub async fn ask<T: DeserializeOwned>(&mut self, request: &impl Serialize) -> io::Result<T> {
        self.tell(request).await?;
        self.hear().await
    }

    pub async fn tell(&mut self, request: &impl Serialize) -> io::Result<()> {
        let line = format!("{}\n", serde_json::to_string(request)?);
        self.0.get_mut().write_all(line.as_bytes()).await
    }

    pub async fn hear<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut answer = String::new();
        if timeout(ANSWER, self.0.read_line(&mut answer)).await?? == 0 {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        Ok(serde_json::from_str(&answer)?)
    }
}
