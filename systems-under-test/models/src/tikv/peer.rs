//! One replica of one region: the Raft library's `RawNode`, the applied values and the lease.

use super::config::{Config, REPLICAS};
use super::lease::Lease;
use super::message::{Command, Proposal, Request, Response};
use crate::wire::{decode, encode};
use raft::prelude::{Entry, Message, MessageType};
use raft::storage::MemStorage;
use raft::{RawNode, StateRole};
use std::collections::BTreeSet;
use std::io::{Error, Result};
use std::net::SocketAddr;
use std::time::Duration;

/// The most bytes of entries in one message, so that a batch of messages fits into a datagram.
const MAX_SIZE_PER_MSG: u64 = 1024;

pub struct Peer {
    config: Config,
    region: u64,
    node: RawNode<MemStorage>,
    values: BTreeSet<i64>,
    /// The entries up to this index were committed before the process started.
    replayed: u64,
    lease: Lease,
    /// The time since it became the leader, counted in ticks.
    led_for: Duration,
    /// What the store has to send.
    pub messages: Vec<Message>,
    pub responses: Vec<(SocketAddr, Response)>,
}

impl Peer {
    /// Starts from the log and the vote in `storage`. In a new region, the first peer campaigns.
    pub fn new(id: u64, region: u64, storage: MemStorage, config: Config) -> Result<Peer> {
        let raft = raft::Config {
            id,
            heartbeat_tick: config.heartbeat_ticks,
            election_tick: config.election_timeout_ticks,
            check_quorum: true,
            pre_vote: true,
            // A follower that responds to clients must learn of a commit at once.
            skip_bcast_commit: !config.followers_forward,
            max_size_per_msg: MAX_SIZE_PER_MSG,
            ..raft::Config::default()
        };
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let mut node = RawNode::new(&raft, storage, &logger).map_err(Error::other)?;
        if node.raft.term == 0 && config.peers(region)[0] == id {
            node.campaign().map_err(Error::other)?;
        }
        Ok(Peer {
            config,
            region,
            replayed: node.raft.raft_log.committed,
            node,
            values: BTreeSet::new(),
            lease: Lease::new(config.max_leader_lease),
            led_for: Duration::ZERO,
            messages: Vec::new(),
            responses: Vec::new(),
        })
    }

    pub fn is_leader(&self) -> bool {
        self.node.raft.state == StateRole::Leader
    }

    pub fn tick(&mut self) -> Result<()> {
        self.node.tick();
        if self.is_leader() && !self.config.shuffle_leader.is_zero() {
            self.led_for += self.config.base_tick_interval;
            if self.led_for >= self.config.shuffle_leader {
                self.transfer_leader();
            }
        }
        self.handle_ready()
    }

    /// Hands over to the next peer, unless that one seems to be down.
    fn transfer_leader(&mut self) {
        let raft = &self.node.raft;
        let peers = self.config.peers(self.region);
        let next = peers[(peers.iter().take_while(|id| **id != raft.id).count() + 1) % REPLICAS];
        if raft.prs().get(next).is_some_and(|progress| progress.recent_active) {
            self.led_for = Duration::ZERO;
            self.node.transfer_leader(next);
        }
    }

    pub fn step(&mut self, message: Message) -> Result<()> {
        match self.node.step(message) {
            // The client of a forwarded proposal times out.
            Ok(()) | Err(raft::Error::ProposalDropped) => self.handle_ready(),
            Err(error) => Err(Error::other(error)),
        }
    }

    /// Reads locally under the lease. Everything else goes through the log.
    pub fn request(&mut self, client: SocketAddr, request: Request) -> Result<()> {
        if self.lease.is_valid() && !matches!(request.command, Command::Put(_)) {
            let values = Some(self.execute(request.command));
            self.respond(client, request, values);
            return Ok(());
        }
        let proposal = encode(&Proposal { store: self.node.raft.id, client, request });
        let may_propose = self.is_leader() || self.config.followers_forward;
        if !may_propose || self.node.propose(Vec::new(), proposal).is_err() {
            self.respond(client, request, None);
        } else if self.is_leader() {
            self.lease.on_propose(self.node.raft.raft_log.last_index());
        }
        self.handle_ready()
    }

    /// Persists, sends and applies what the library has produced. The store sends only afterwards,
    /// so no message leaves before the state that it depends on is durable.
    pub fn handle_ready(&mut self) -> Result<()> {
        while self.node.has_ready() {
            let mut ready = self.node.ready();
            if ready.ss().is_some() {
                self.lease.expire();
                self.led_for = Duration::ZERO;
            }
            self.node.store().wl().append(ready.entries()).map_err(Error::other)?;
            self.send(ready.take_messages());
            self.send(ready.take_persisted_messages());
            self.apply(ready.take_committed_entries())?;
            let mut light = self.node.advance(ready);
            self.node.store().wl().set_hardstate(self.node.raft.hard_state());
            self.send(light.take_messages());
            self.apply(light.take_committed_entries())?;
            self.node.advance_apply();
        }
        Ok(())
    }

    fn send(&mut self, messages: Vec<Message>) {
        // The receiver of `MsgTimeoutNow` campaigns at once, and gets votes in spite of the lease.
        let hands_over = messages.iter().any(|sent| sent.msg_type == MessageType::MsgTimeoutNow);
        if hands_over && !self.config.keeps_lease_in_transfer {
            self.lease.expire();
        }
        self.messages.extend(messages);
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Result<()> {
        // The first entry of each leader is empty.
        for entry in entries.iter().filter(|entry| !entry.data.is_empty()) {
            let Proposal { store, client, request } = decode(&entry.data)?;
            let values = Some(self.execute(request.command));
            self.lease.on_apply(entry.index);
            if store == self.node.raft.id && entry.index > self.replayed {
                self.respond(client, request, values);
            }
        }
        Ok(())
    }

    fn respond(&mut self, client: SocketAddr, request: Request, values: Option<Vec<i64>>) {
        let response = Response { id: request.id, store: self.node.raft.id, values };
        self.responses.push((client, response));
    }

    fn execute(&mut self, command: Command) -> Vec<i64> {
        match command {
            Command::Put(value) => {
                self.values.insert(value);
                Vec::new()
            }
            Command::Get(value) => self.values.get(&value).into_iter().copied().collect(),
            Command::Scan => self.values.iter().copied().collect(),
        }
    }
}
