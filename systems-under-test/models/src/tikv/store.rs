//! A store: one process that ticks the peers of its regions and carries their messages.

use super::config::{Config, PORT, name};
use super::message::{DATAGRAM, ToStore};
use super::peer::Peer;
use crate::wire::{decode, encode};
use aftermath_sim::Host;
use aftermath_sim::net::UdpSocket;
use protobuf::Message as _;
use raft::prelude::{Message, MessageType};
use raft::storage::MemStorage;
use std::collections::BTreeMap;
use std::io::Result;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::{Arc, Mutex};
use tokio::time::{Instant, sleep};

/// The most Raft messages in one datagram.
const BATCH: usize = 32;

/// The log and the vote of each region. They survive a crash, as if each write were fsynced.
type RaftEngine = Arc<Mutex<BTreeMap<u64, MemStorage>>>;

struct Store {
    host: Host,
    socket: UdpSocket,
    /// By region.
    peers: BTreeMap<u64, Peer>,
    /// A restarted store has forgotten which leases it supports, so it grants no vote until they
    /// have all expired: <https://github.com/tikv/tikv/issues/15035>.
    votes_from: Instant,
}

pub async fn run(host: Host, id: u64, config: Config) -> Result<()> {
    config.validate()?;
    let mut store = Store::start(host, id, config).await?;
    let mut buffer = vec![0; DATAGRAM];
    // Real stores do not start in the same millisecond, so their ticks are out of phase.
    let mut tick = pin!(sleep(config.base_tick_interval * id as u32 / config.stores as u32));
    loop {
        store.flush().await?;
        tokio::select! {
            biased;
            () = &mut tick => {
                // Ticks that a pause has missed are not made up for, which would shorten timeouts.
                tick.as_mut().reset(Instant::now() + config.base_tick_interval);
                store.peers.values_mut().try_for_each(Peer::tick)?;
            }
            received = store.socket.recv_from(&mut buffer) => {
                let (length, from) = received?;
                store.receive(decode(&buffer[..length])?, from)?;
            }
        }
    }
}

impl Store {
    async fn start(host: Host, id: u64, config: Config) -> Result<Store> {
        let socket = UdpSocket::bind(("0.0.0.0", PORT)).await?;
        let engine: RaftEngine = host.kept();
        let mut engine = engine.lock().expect("no panic while it was locked");
        let mut votes_from = Instant::now();
        if !engine.is_empty() {
            votes_from += config.election_timeout();
        }
        let mut peers = BTreeMap::new();
        for region in (0..config.regions).filter(|region| config.peers(*region).contains(&id)) {
            let storage = engine
                .entry(region)
                .or_insert_with(|| MemStorage::new_with_conf_state((config.peers(region), [])));
            let mut peer = Peer::new(id, region, storage.clone(), config)?;
            peer.handle_ready()?;
            peers.insert(region, peer);
        }
        Ok(Store { host, socket, peers, votes_from })
    }

    fn receive(&mut self, datagram: ToStore, from: SocketAddr) -> Result<()> {
        match datagram {
            ToStore::Request(request) => self.peer(request.region).request(from, request),
            ToStore::Raft(batch) => batch.into_iter().try_for_each(|(region, bytes)| {
                #[expect(clippy::disallowed_methods, reason = "another store has encoded them")]
                let message = Message::parse_from_bytes(&bytes)?;
                match message.msg_type {
                    MessageType::MsgRequestPreVote | MessageType::MsgRequestVote
                        if Instant::now() < self.votes_from =>
                    {
                        return Ok(());
                    }
                    MessageType::MsgTimeoutNow => self.host.mark("takes-over"),
                    _ => {}
                }
                self.peer(region).step(message)
            }),
        }
    }

    fn peer(&mut self, region: u64) -> &mut Peer {
        self.peers.get_mut(&region).expect("all hosts know the placement, and it never changes")
    }

    /// Sends what the peers have produced. The messages of all regions to one store go together.
    async fn flush(&mut self) -> Result<()> {
        self.host.set_leader(self.peers.get(&0).is_some_and(Peer::is_leader));
        let mut batches = BTreeMap::<u64, Vec<_>>::new();
        for (region, peer) in &mut self.peers {
            for (client, response) in peer.responses.drain(..) {
                self.socket.send_to(&encode(&response), client).await?;
            }
            for message in peer.messages.drain(..) {
                batches.entry(message.to).or_default().push((*region, message.write_to_bytes()?));
            }
        }
        for (store, messages) in batches {
            for batch in messages.chunks(BATCH) {
                let datagram = encode(&ToStore::Raft(batch.to_vec()));
                self.socket.send_to(&datagram, (name(store), PORT)).await?;
            }
        }
        Ok(())
    }
}
