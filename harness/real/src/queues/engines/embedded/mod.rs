//! The engine that needs no installation: a small message queue, which is part of this program.
//! Its clients send one JSON value a line and get one back; see docs/real-systems.md.

mod broker;
mod queue;
pub mod request;

pub use broker::main;

use crate::os::spawn::subprocess;
use crate::os::text::printable;
use crate::queues::engine::{Client, Count, Delivery, Engine, Message, Site};
use aftermath_core::Options;
use request::Request;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::net::Ipv4Addr;
use std::process::Command;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub const PART: &str = "real-broker";

pub struct Embedded;

/// A message with its place in the queue.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct Placed {
    place: u64,
    #[serde(flatten)]
    message: Message,
}

impl Engine for Embedded {
    const NAME: &str = "embedded";
    const SUMMARY: &str = "a small queue stored in SQLite, built into this program";
    type Client = Connection;

    fn command(site: &Site) -> io::Result<Command> {
        let mut command = subprocess(PART);
        command.arg(site.data).arg(site.port.to_string());
        Ok(command)
    }
}

pub struct Connection(BufReader<TcpStream>);

impl Connection {
    async fn ask<T: DeserializeOwned>(&mut self, request: &Request) -> io::Result<T> {
        let line = format!("{}\n", serde_json::to_string(request)?);
        self.0.get_mut().write_all(line.as_bytes()).await?;
        let mut answer = String::new();
        if self.0.read_line(&mut answer).await? == 0 {
            return Err(ErrorKind::UnexpectedEof.into());
        }
        // Any other answer is the broker's error.
        serde_json::from_str(&answer).map_err(|_| io::Error::other(printable(&answer)))
    }
}

impl Client for Connection {
    async fn connect(port: u16, _: &Options) -> io::Result<Connection> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        stream.set_nodelay(true)?;
        let mut connection = Connection(BufReader::new(stream));
        connection.count().await?;
        Ok(connection)
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        self.ask::<bool>(&Request::Publish(messages.to_vec())).await.map(drop)
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        let taken: Vec<Placed> = self.ask(&Request::Take(most)).await?;
        let delivery = |Placed { place, message }| Delivery { message, handle: place.to_string() };
        Ok(taken.into_iter().map(delivery).collect())
    }

    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let places = messages.iter().filter_map(|message| message.handle.parse().ok()).collect();
        self.ask(&Request::Acknowledge(places)).await
    }

    async fn count(&mut self) -> io::Result<Count> {
        self.ask(&Request::Count).await
    }
}
