//! A client. It retries a request until the scenario's `patience` is over.

use super::config::{Config, PORT, REPLICAS, name};
use super::message::{Command, DATAGRAM, Request, Response, ToStore};
use crate::wire::{decode, encode};
use aftermath_sim::history::{Call, ClientError, Value};
use aftermath_sim::net::UdpSocket;
use std::io::Result;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// A store that is silent for this long counts as unreachable.
const UNREACHABLE: Duration = Duration::from_millis(30);
/// The pause once all peers have been tried. It doubles up to the second value.
const BACKOFF: [Duration; 2] = [Duration::from_millis(10), Duration::from_millis(500)];

pub struct Client {
    index: usize,
    config: Config,
    socket: Option<UdpSocket>,
    buffer: Vec<u8>,
    last_id: u64,
    /// By region: the position of the peer that is taken for the leader.
    region_cache: Vec<usize>,
}

impl Client {
    pub fn new(index: usize, config: Config) -> Client {
        let region_cache = vec![0; config.regions as usize];
        Client { index, config, socket: None, buffer: vec![0; DATAGRAM], last_id: 0, region_cache }
    }

    pub async fn perform(&mut self, call: Call) -> std::result::Result<Value, ClientError> {
        match (call.f.as_str(), call.value.as_int()) {
            ("add", Some(value)) => {
                self.request(self.config.region_of(value), Command::Put(value)).await?;
                Ok(Value::Null)
            }
            ("has", Some(value)) => {
                let found = self.request(self.config.region_of(value), Command::Get(value)).await?;
                Ok(found.contains(&value).into())
            }
            ("final", None) => {
                let mut values = Vec::new();
                for region in 0..self.config.regions {
                    values.extend(self.request(region, Command::Scan).await?);
                }
                Ok(values.into())
            }
            _ => Err(ClientError::fail("the model stores a set; use `workload.kind = \"set\"`")),
        }
    }

    async fn request(&mut self, region: u64, command: Command) -> Result<Vec<i64>> {
        self.last_id += 1;
        let request = Request { id: self.last_id, region, command };
        if self.config.followers_forward {
            self.ask_own_peer(request).await
        } else {
            self.ask_leader(request).await
        }
    }

    /// Tries the cached leader, and then the other peers in turn.
    async fn ask_leader(&mut self, request: Request) -> Result<Vec<i64>> {
        let region = request.region as usize;
        let peers = self.config.peers(request.region);
        let mut backoff = BACKOFF[0];
        loop {
            for _ in peers {
                let attempt = self.ask(peers[self.region_cache[region]], request);
                if let Some(values) = timeout(UNREACHABLE, attempt).await.unwrap_or(Ok(None))? {
                    return Ok(values);
                }
                self.region_cache[region] = (self.region_cache[region] + 1) % REPLICAS;
            }
            sleep(backoff).await;
            backoff = BACKOFF[1].min(2 * backoff);
        }
    }

    /// Waits while the peer knows no leader. A request that it forwards to a dead one is lost.
    async fn ask_own_peer(&mut self, request: Request) -> Result<Vec<i64>> {
        let store = self.config.peers(request.region)[self.index % REPLICAS];
        loop {
            if let Some(values) = self.ask(store, request).await? {
                return Ok(values);
            }
            sleep(BACKOFF[0]).await;
        }
    }

    /// Sends a request once. The late result of an earlier attempt is as good as its own, but the
    /// late `NotLeader` of another store is not.
    async fn ask(&mut self, store: u64, request: Request) -> Result<Option<Vec<i64>>> {
        let socket = match &mut self.socket {
            Some(socket) => socket,
            none => none.insert(UdpSocket::bind("0.0.0.0:0").await?),
        };
        socket.send_to(&encode(&ToStore::Request(request)), (name(store), PORT)).await?;
        loop {
            let (length, _) = socket.recv_from(&mut self.buffer).await?;
            let Response { id, store: from, values } = decode(&self.buffer[..length])?;
            if id == request.id && (values.is_some() || from == store) {
                return Ok(values);
            }
        }
    }
}
