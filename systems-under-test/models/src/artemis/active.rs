//! An active broker. It performs one command at a time, and responds once its replica or the shared
//! store has that command. When its replica fails, it carries on alone.

use super::broker::{Broker, CLIENT_PORT, REPLICATION_PORT, Replication};
use super::journal::Command;
use super::link::{call, listen};
use super::lock::Lock;
use super::settings::Policy;
use super::voting;
use crate::wire;
use aftermath_sim::net::{TcpListener, TcpStream};
use std::future::pending;
use std::io;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until};

type Request = (Command, oneshot::Sender<Vec<i64>>);

struct Replica {
    stream: TcpStream,
    /// When the initial synchronization ends; `None` once it has.
    syncing_until: Option<Instant>,
}

struct Active<'a> {
    broker: &'a Broker,
    lock: Option<&'a Lock>,
    replica: Option<Replica>,
    replica_failed: &'a Notify,
    /// The connection to the shared store.
    mount: Option<TcpStream>,
}

/// Serves clients until the broker loses its lock, its store or a vote, or fails back.
pub async fn serve(broker: &Broker, lock: Option<Lock>) -> io::Result<()> {
    let settings = broker.settings;
    let replica_failed = &Notify::new();
    let (send_request, requests) = mpsc::unbounded_channel();
    let mut active =
        Active { broker, lock: lock.as_ref(), replica: None, replica_failed, mount: None };
    let must_stop = async {
        match &lock {
            Some(lock) => lock.hold().await,
            None if settings.vote_on_replication_failure => {
                // Clients are served during the vote.
                replica_failed.notified().await;
                while voting::may_stay_active(broker.host.name(), settings).await {
                    replica_failed.notified().await;
                }
            }
            None => pending().await,
        }
    };
    let work = async {
        if active.prepare().await.is_err() {
            return Ok(false);
        }
        broker.host.set_leader(true);
        let _cluster = lock.is_none().then(|| voting::announce(broker.host.name(), settings));
        let replicas = TcpListener::bind(("0.0.0.0", REPLICATION_PORT)).await?;
        let clients = listen(CLIENT_PORT, |stream| serve_client(stream, send_request.clone()));
        tokio::select! {
            biased;
            ended = clients => ended.map(|()| false),
            ended = active.run_until_failback(replicas, requests) => Ok(ended.is_ok()),
        }
    };
    let fails_back = tokio::select! {
        biased;
        () = must_stop => false,
        fails_back = work => fails_back?,
    };
    broker.host.set_leader(false);
    let successor = active.replica.filter(|_| fails_back);
    if let Some(lock) = lock {
        lock.release().await;
    }
    if let Some(mut successor) = successor {
        let _ = wire::send(&mut successor.stream, &Replication::Failback).await;
    }
    Ok(())
}

async fn serve_client(mut stream: TcpStream, to: mpsc::UnboundedSender<Request>) -> io::Result<()> {
    loop {
        let (respond, response) = oneshot::channel();
        to.send((wire::receive(&mut stream).await?, respond)).map_err(io::Error::other)?;
        wire::send(&mut stream, &response.await.map_err(io::Error::other)?).await?;
    }
}

/// An error of these methods stops the broker.
impl Active<'_> {
    async fn prepare(&self) -> io::Result<()> {
        if self.broker.settings.policy == Policy::SharedStore {
            sleep(self.broker.settings.journal_load).await;
            return Ok(());
        }
        self.outdate_other_journal().await
    }

    async fn outdate_other_journal(&self) -> io::Result<()> {
        match self.lock {
            Some(lock) => lock.advance_sequence(self.broker).await,
            // Quorum voting has no record of which journal is the newer one.
            None => Ok(()),
        }
    }

    /// Returns `Ok` when this broker is the backup, and the primary is ready to take over.
    async fn run_until_failback(
        &mut self,
        replicas: TcpListener,
        mut requests: mpsc::UnboundedReceiver<Request>,
    ) -> io::Result<()> {
        let broker = self.broker;
        let settings = self.broker.settings;
        loop {
            let syncing_until = self.replica.as_ref().and_then(|replica| replica.syncing_until);
            tokio::select! {
                biased;
                accepted = replicas.accept(), if self.replica.is_none() => {
                    if settings.policy == Policy::SharedStore {
                        return Ok(());
                    }
                    let syncing_until = Some(Instant::now() + settings.initial_sync);
                    self.replica = Some(Replica { stream: accepted?.0, syncing_until });
                    let sequence = broker.disk().sequence;
                    self.replicate(Replication::Start(sequence)).await?;
                }
                () = sleep_until(syncing_until.unwrap_or_else(Instant::now)),
                    if syncing_until.is_some() =>
                {
                    self.end_synchronization().await?;
                    if self.replica.is_some() && !broker.is_primary() {
                        return Ok(());
                    }
                }
                Some((command, respond)) = requests.recv() => {
                    let _ = respond.send(self.perform(command).await?);
                }
                () = sleep(settings.ping_period()) => self.replicate(Replication::Ping).await?,
            }
        }
    }

    async fn end_synchronization(&mut self) -> io::Result<()> {
        if let Some(replica) = &mut self.replica {
            replica.syncing_until = None;
        }
        let packet = {
            let disk = self.broker.disk();
            Replication::Synchronized(disk.sequence, disk.journal.clone())
        };
        self.replicate(packet).await
    }

    async fn perform(&mut self, command: Command) -> io::Result<Vec<i64>> {
        let settings = self.broker.settings;
        if let Some(lock) = self.lock.filter(|_| settings.policy == Policy::SharedStore) {
            return lock.write(&mut self.mount, command).await;
        }
        let response = self.broker.disk().journal.apply(command, settings.id_cache_size);
        self.replicate(Replication::Apply(command)).await?;
        Ok(response)
    }

    /// Waits until the replica, if there is one, has confirmed a packet or has failed.
    async fn replicate(&mut self, packet: Replication) -> io::Result<()> {
        let Some(replica) = &mut self.replica else { return Ok(()) };
        let ttl = self.broker.settings.connection_ttl;
        if call::<()>(&mut replica.stream, &packet, ttl).await.is_ok() {
            return Ok(());
        }
        self.replica = None;
        self.replica_failed.notify_one();
        self.outdate_other_journal().await
    }
}
