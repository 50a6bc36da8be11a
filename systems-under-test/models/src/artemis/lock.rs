//! The lock that a broker needs to be active, on a lock manager or on a shared store.
//!
//! The lock manager also has the *activation sequence*. The active broker advances it before it
//! acknowledges anything without a replica, so a journal with an older sequence cannot activate.
//! The shared store has the only journal, and accepts writes from the holder of the lock alone.

use super::broker::Broker;
use super::journal::{Command, Journal, Sequence};
use super::link::{call, call_once, listen};
use super::settings::{Policy, Settings};
use crate::wire;
use aftermath_sim::Host;
use aftermath_sim::net::TcpStream;
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::io;
use std::rc::Rc;
use std::sync::{Arc, Mutex};
use tokio::time::{Instant, sleep, sleep_until, timeout};

const PORT: u16 = 2181;

#[derive(Serialize, Deserialize)]
enum Request {
    /// Takes a free lock, if the activation sequence is one of these.
    Acquire([Sequence; 2]),
    /// Succeeds only while no later session has begun.
    InSession(u64, Action),
}

#[derive(Serialize, Deserialize)]
enum Action {
    Renew,
    Commit(Sequence),
    Write(Command),
    Release,
}

#[derive(Serialize, Deserialize)]
enum Response {
    Denied,
    Acquired { session: u64, sequence: Sequence },
    Done(Vec<i64>),
}

/// The name of the host that has the lock.
pub fn server(settings: Settings) -> &'static str {
    if settings.policy == Policy::SharedStore { "store" } else { "zookeeper" }
}

#[derive(Default)]
struct Stored {
    session: u64,
    is_locked: bool,
    sequence: Sequence,
    journal: Journal,
}

/// Runs the server. After a restart, the holder of the lock has a whole lease to come back.
pub async fn run_server(host: Host, settings: Settings) -> io::Result<()> {
    let stored: Arc<Mutex<Stored>> = host.kept();
    let renewed = Rc::new(Cell::new(Instant::now()));
    listen(PORT, |mut stream| {
        let stored = Arc::clone(&stored);
        let renewed = Rc::clone(&renewed);
        async move {
            loop {
                let request = wire::receive(&mut stream).await?;
                let response = stored.lock().expect("no panic").answer(request, &renewed, settings);
                wire::send(&mut stream, &response).await?;
            }
        }
    })
    .await
}

impl Stored {
    fn answer(
        &mut self,
        request: Request,
        renewed: &Cell<Instant>,
        settings: Settings,
    ) -> Response {
        let is_free = !self.is_locked || renewed.get().elapsed() > settings.lease;
        match request {
            Request::Acquire(sequences) if is_free && sequences.contains(&self.sequence) => {
                renewed.set(Instant::now());
                self.session += 1;
                self.is_locked = true;
                Response::Acquired { session: self.session, sequence: self.sequence }
            }
            Request::InSession(session, action) if self.is_locked && session == self.session => {
                renewed.set(Instant::now());
                let mut messages = Vec::new();
                match action {
                    Action::Renew => {}
                    Action::Commit(sequence) => self.sequence = self.sequence.max(sequence),
                    Action::Write(it) => messages = self.journal.apply(it, settings.id_cache_size),
                    Action::Release => self.is_locked = false,
                }
                Response::Done(messages)
            }
            _ => Response::Denied,
        }
    }
}

/// A lock that a broker has acquired.
pub struct Lock {
    settings: Settings,
    session: u64,
    /// When the broker asked for it. The server's lease began later.
    asked: Instant,
}

impl Lock {
    /// Returns `None` if the lock is taken or out of reach, or the broker's journal is stale.
    pub async fn acquire(broker: &Broker) -> Option<Lock> {
        let settings = broker.settings;
        let asked = Instant::now();
        let request = {
            let disk = broker.disk();
            Request::Acquire([disk.sequence, disk.claimed])
        };
        let response = call_once((server(settings), PORT), &request, settings.lease).await;
        let Ok(Response::Acquired { session, sequence }) = response else { return None };
        broker.disk().sequence = sequence;
        Some(Lock { settings, session, asked })
    }

    /// Renews the lease, and returns as soon as another broker could have the lock.
    pub async fn hold(&self) {
        let lease = self.settings.lease;
        let mut confirmed = self.asked;
        loop {
            let renewal = async {
                sleep_until(confirmed + lease / 3).await;
                loop {
                    let asked = Instant::now();
                    if self.act(&mut None, Action::Renew).await.is_ok() {
                        return asked;
                    }
                    sleep(lease / 10).await;
                }
            };
            tokio::select! {
                biased;
                () = sleep_until(confirmed + lease) => return,
                asked = renewal => confirmed = asked,
            }
        }
    }

    /// Advances the activation sequence, which makes every other copy of the journal stale.
    pub async fn advance_sequence(&self, broker: &Broker) -> io::Result<()> {
        let next = (self.session, broker.disk().sequence.1 + 1);
        broker.disk().claimed = next;
        self.act(&mut None, Action::Commit(next)).await?;
        broker.disk().sequence = next;
        Ok(())
    }

    /// Applies a command to the journal of the shared store.
    pub async fn write(&self, mount: &mut Option<TcpStream>, it: Command) -> io::Result<Vec<i64>> {
        self.act(mount, Action::Write(it)).await
    }

    /// If the release is lost, the lease expires.
    pub async fn release(self) {
        let _ = self.act(&mut None, Action::Release).await;
    }

    async fn act(&self, kept: &mut Option<TcpStream>, action: Action) -> io::Result<Vec<i64>> {
        let address = (server(self.settings), PORT);
        let lease = self.settings.lease;
        let stream = match kept {
            Some(stream) => stream,
            none => none.insert(timeout(lease, TcpStream::connect(address)).await??),
        };
        match call(stream, &Request::InSession(self.session, action), lease).await? {
            Response::Done(messages) => Ok(messages),
            _ => Err(io::Error::other("the session has expired")),
        }
    }
}
