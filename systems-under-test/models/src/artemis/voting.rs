//! Quorum voting: the active brokers of the other pairs say which of our brokers they can see.

use super::link::{call, call_once, listen};
use super::settings::Settings;
use crate::wire;
use aftermath_sim::net::TcpStream;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const PORT: u16 = 61616;
const VOTE_RETRIES: u32 = 12;

/// The response to both is the list of our brokers that the voter knows to be active.
#[derive(Serialize, Deserialize)]
enum Request {
    /// The ping of a cluster connection from this active broker.
    Announce(String),
    Vote,
}

pub fn voters(settings: Settings) -> impl Iterator<Item = String> {
    (1..settings.pairs).map(|number| format!("voter{number}"))
}

/// Runs a voter. A broker is in its topology until the cluster connection closes or times out.
pub async fn run_voter(settings: Settings) -> io::Result<()> {
    let topology: Rc<RefCell<BTreeMap<u64, String>>> = Rc::default();
    let mut connections = 0;
    listen(PORT, |mut stream| {
        connections += 1;
        let topology = Rc::clone(&topology);
        let connection = connections;
        async move {
            let ttl = settings.connection_ttl;
            while let Ok(Ok(request)) = timeout(ttl, wire::receive(&mut stream)).await {
                if let Request::Announce(broker) = request {
                    topology.borrow_mut().insert(connection, broker);
                }
                let active: Vec<String> = topology.borrow().values().cloned().collect();
                if wire::send(&mut stream, &active).await.is_err() {
                    break;
                }
            }
            topology.borrow_mut().remove(&connection);
            Ok(())
        }
    })
    .await
}

/// Keeps a cluster connection to each voter, until the result is dropped.
pub fn announce(broker: &str, settings: Settings) -> JoinSet<()> {
    let mut connections = JoinSet::new();
    for voter in voters(settings) {
        let ping = Request::Announce(broker.to_string());
        connections.spawn_local(async move {
            loop {
                if let Ok(mut stream) = TcpStream::connect((voter.as_str(), PORT)).await {
                    let ttl = settings.connection_ttl;
                    while call::<Vec<String>>(&mut stream, &ping, ttl).await.is_ok() {
                        sleep(settings.ping_period()).await;
                    }
                }
                sleep(settings.retry_replication_wait).await;
            }
        });
    }
    connections
}

/// The vote of a passive broker that has lost its replication connection.
pub async fn may_activate(settings: Settings) -> bool {
    for _ in 0..VOTE_RETRIES {
        if vote(settings, settings.quorum_vote_wait, <[String]>::is_empty).await {
            return true;
        }
        sleep(settings.vote_retry_wait).await;
    }
    false
}

/// The vote of an active broker that has lost its replica.
pub async fn may_stay_active(broker: &str, settings: Settings) -> bool {
    let agrees = |active: &[String]| !active.is_empty() && active.iter().all(|it| it == broker);
    vote(settings, settings.stay_active_wait, agrees).await
}

async fn vote(settings: Settings, wait: Duration, agrees: impl Fn(&[String]) -> bool) -> bool {
    // As in `QuorumVoteServerConnect`: a single pair needs no vote at all.
    let mut needed = settings.pairs / 2 + u64::from(settings.pairs > 2);
    let mut votes = JoinSet::new();
    for voter in voters(settings) {
        votes.spawn_local(async move {
            call_once::<Vec<String>>((&voter, PORT), &Request::Vote, wait).await
        });
    }
    while needed > 0
        && let Some(vote) = votes.join_next().await
    {
        needed -= u64::from(matches!(vote, Ok(Ok(active)) if agrees(&active)));
    }
    needed == 0
}
