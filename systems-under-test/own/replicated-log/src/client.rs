//! Clients of the log.

use crate::network::Peer;
use crate::{Ask, Error, NODES};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::sleep;

/// Writes a number, trying each node in turn until one commits it.
pub async fn write(number: u64) -> Result<(), Error> {
    for node in NODES.iter().cycle().take(60) {
        let patience = Duration::from_millis(300);
        if let Ok(true) = Peer::new(*node).ask(&Ask::Write(number), patience).await {
            return Ok(());
        }
        sleep(Duration::from_millis(20)).await;
    }
    Err("no node has committed it".into())
}

/// Which nodes may answer a read.
#[derive(Clone, Copy)]
pub enum Consistency {
    /// Only the leader, after a quorum has confirmed it.
    Linearizable,
    /// Any node, from its own state.
    Local,
}

/// Reads all numbers, trying each node in turn, starting at the one with this index.
pub async fn read(first: usize, consistency: Consistency) -> Result<Vec<u64>, Error> {
    let ask = match consistency {
        Consistency::Linearizable => Ask::Read,
        Consistency::Local => Ask::ReadLocal,
    };
    for node in NODES.iter().cycle().skip(first).take(NODES.len()) {
        let mut peer = Peer::new(*node);
        if let Ok(numbers) = peer.ask::<Vec<String>>(&ask, Duration::from_millis(100)).await {
            return numbers.iter().map(|number| Ok(number.parse()?)).collect();
        }
    }
    Err("no node has answered".into())
}

/// Reads from the leader forever, and reports each number when it first appears.
pub async fn watch(mut each: impl FnMut(u64)) -> Result<(), Error> {
    let mut known = BTreeSet::new();
    let mut peers = NODES.map(Peer::new).into_iter().collect::<std::collections::VecDeque<_>>();
    loop {
        let answer = peers[0].ask::<Vec<String>>(&Ask::Read, Duration::from_millis(100)).await;
        match answer {
            Ok(numbers) => {
                let numbers = numbers.iter().filter_map(|number| number.parse().ok());
                let new: BTreeSet<u64> = numbers.filter(|number| known.insert(*number)).collect();
                new.into_iter().for_each(&mut each);
            }
            Err(_) => peers.rotate_left(1),
        }
        sleep(Duration::from_millis(10)).await;
    }
}
