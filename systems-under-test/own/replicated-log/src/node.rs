//! A node of the log.

use crate::network::Peers;
use crate::{Ask, Error, NODES, PORT};
use aftermath_net::net::{TcpListener, TcpStream};
use openraft::storage::Adaptor;
use openraft::{Config, Raft};
use openraft_memstore::{ClientRequest, MemStore, TypeConfig};
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

/// The log and the state of a node, which must survive a crash of its process.
#[derive(Clone)]
pub struct Store(Arc<MemStore>);

impl Default for Store {
    fn default() -> Store {
        Store(Arc::new(MemStore::new()))
    }
}

/// Runs a node forever. `leads` is called when it becomes the leader.
pub async fn serve(id: u64, store: Store, leads: impl Fn() + Send + 'static) -> Result<(), Error> {
    let config = Config {
        heartbeat_interval: 50,
        election_timeout_min: 150,
        election_timeout_max: 300,
        ..Config::default()
    };
    let (log, machine) = Adaptor::new(Arc::clone(&store.0));
    let raft = Raft::new(id, Arc::new(config.validate()?), Peers, log, machine).await?;
    if id == NODES[0] && !raft.is_initialized().await? {
        raft.initialize(
            NODES.map(|id| (id, ())).into_iter().collect::<std::collections::BTreeMap<_, _>>(),
        )
        .await?;
    }
    let mut metrics = raft.metrics();
    tokio::spawn(async move {
        let mut leader = None;
        while metrics.changed().await.is_ok() {
            let now = metrics.borrow_and_update().current_leader;
            if now != leader && now == Some(id) {
                leads();
            }
            leader = now;
        }
    });
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(answer(raft.clone(), store.clone(), stream));
    }
}

async fn answer(raft: Raft<TypeConfig>, store: Store, stream: TcpStream) -> Result<(), Error> {
    let mut stream = BufReader::new(stream);
    let mut line = String::new();
    while stream.read_line(&mut line).await? > 0 {
        let mut answer = match serde_json::from_str(&line)? {
            Ask::Append(ask) => serde_json::to_string(&raft.append_entries(ask).await)?,
            Ask::Vote(ask) => serde_json::to_string(&raft.vote(ask).await)?,
            Ask::Install(ask) => serde_json::to_string(&raft.install_snapshot(ask).await)?,
            Ask::Write(serial) => {
                let client = serial.to_string();
                let ask = ClientRequest { status: client.clone(), client, serial };
                serde_json::to_string(&raft.client_write(ask).await.is_ok())?
            }
            read @ (Ask::Read | Ask::ReadLocal) => {
                if matches!(read, Ask::Read) {
                    raft.ensure_linearizable().await?;
                }
                let machine = store.0.get_state_machine().await;
                serde_json::to_string(&machine.client_status.keys().collect::<Vec<_>>())?
            }
        };
        answer.push('\n');
        stream.write_all(answer.as_bytes()).await?;
        line.clear();
    }
    Ok(())
}
