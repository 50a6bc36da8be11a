//! Failure detection by UDP heartbeats. A peer whose wall clock is far off counts as failed.

use crate::{var, wire::PORT};
use std::collections::HashMap;
use std::io::{Error, Result};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};
use tokio::net::{UdpSocket, lookup_host};
use tokio::sync::Mutex;

const PERIOD: Duration = Duration::from_millis(100);
const SILENCE: Duration = Duration::from_millis(400);
const MAX_SKEW_S: u64 = 10;

pub struct Peers {
    socket: UdpSocket,
    names: HashMap<SocketAddr, String>,
    heard: Mutex<HashMap<String, Instant>>,
}

fn date_s() -> u64 {
    UNIX_EPOCH.elapsed().expect("the date is after 1970").as_secs()
}

impl Peers {
    pub async fn start() -> Result<Arc<Self>> {
        let own = var("NAME")?;
        let mut names = HashMap::new();
        for name in var("NODES")?.split(' ').filter(|name| *name != own) {
            names.extend(lookup_host((name, PORT)).await?.map(|at| (at, name.to_owned())));
        }
        let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
        let peers = Arc::new(Self { socket, names, heard: Mutex::default() });
        tokio::spawn(peers.clone().beat());
        tokio::spawn(peers.clone().listen());
        Ok(peers)
    }

    /// In hash order, so a run repeats only if its random numbers do.
    pub async fn alive(&self) -> Vec<String> {
        let mut heard = self.heard.lock().await;
        heard.retain(|_, at| at.elapsed() < SILENCE);
        heard.keys().cloned().collect()
    }

    /// The live peers, if they and this node are a majority.
    pub async fn chain(&self) -> Result<Vec<String>> {
        let alive = self.alive().await;
        if 2 * alive.len() < self.names.len() {
            return Err(Error::other("no majority"));
        }
        Ok(alive)
    }

    async fn beat(self: Arc<Self>) {
        loop {
            for (address, name) in &self.names {
                if let Err(error) = self.socket.send_to(&date_s().to_le_bytes(), address).await {
                    eprintln!("cannot send a heartbeat to {name}: {error}");
                }
            }
            tokio::time::sleep(PERIOD).await;
        }
    }

    async fn listen(self: Arc<Self>) {
        let mut date = [0; 8];
        loop {
            let (_, from) = self.socket.recv_from(&mut date).await.expect("the socket is open");
            if let Some(name) = self.names.get(&from)
                && u64::from_le_bytes(date).abs_diff(date_s()) <= MAX_SKEW_S
                && self.heard.lock().await.insert(name.clone(), Instant::now()).is_none()
            {
                eprintln!("{name} is up");
            }
        }
    }
}
