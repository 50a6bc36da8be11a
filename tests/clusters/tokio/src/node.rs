//! The server: passes writes down their chain, and copies those that it missed.

use crate::wire::{PORT, Pool};
use crate::{flag, log::Log, peers::Peers};
use std::io::{Error, Result};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::Mutex;

const REPAIR_PERIOD: Duration = Duration::from_millis(500);

struct Node {
    log: Mutex<Log>,
    peers: Arc<Peers>,
    /// A planted bug: the head acknowledges alone, and leaves replication to the repair.
    early_ack: bool,
}

pub async fn run() -> Result<()> {
    let mut terminate = signal(SignalKind::terminate())?;
    let node = Arc::new(Node {
        log: Mutex::new(Log::open(flag("FSYNC")?).await?),
        peers: Peers::start().await?,
        early_ack: flag("EARLY_ACK")?,
    });
    tokio::spawn(node.clone().accept(TcpListener::bind(("0.0.0.0", PORT)).await?));
    tokio::spawn(node.repair());
    terminate.recv().await;
    eprintln!("stopping on SIGTERM");
    Ok(())
}

fn numbers(list: &str) -> Result<Vec<u64>> {
    list.split_terminator(',').map(|number| number.parse().map_err(Error::other)).collect()
}

impl Node {
    async fn accept(self: Arc<Self>, listener: TcpListener) {
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(self.clone().serve(stream));
        }
    }

    async fn serve(self: Arc<Self>, mut stream: TcpStream) -> Result<()> {
        stream.set_nodelay(true)?;
        let (reader, mut writer) = stream.split();
        let mut lines = BufReader::new(reader).lines();
        let mut pool = Pool::default();
        while let Some(request) = lines.next_line().await? {
            let answer = match self.answer(&request, &mut pool).await {
                Ok(result) => format!("ok {result}\n"),
                Err(error) => format!("error {error}\n"),
            };
            writer.write_all(answer.as_bytes()).await?;
        }
        Ok(())
    }

    async fn answer(&self, request: &str, pool: &mut Pool) -> Result<String> {
        let words: Vec<_> = request.split_whitespace().collect();
        let (value, chain) = match words[..] {
            ["add", value] if self.early_ack => (value, Vec::new()),
            ["add", value] => (value, self.peers.chain().await?),
            ["pass", value, ref rest @ ..] => (value, rest.iter().map(|&n| n.into()).collect()),
            ["ready"] => return Ok(self.peers.chain().await?.join(" ")),
            ["read"] => {
                let log = self.log.lock().await;
                return Ok(log.values().iter().map(u64::to_string).collect::<Vec<_>>().join(","));
            }
            _ => return Err(Error::other(format!("unknown request: {request}"))),
        };
        self.log.lock().await.add(&numbers(value)?).await;
        match &chain[..] {
            [] => Ok(String::new()),
            [next, rest @ ..] => pool.call(next, &format!("pass {value} {}", rest.join(" "))).await,
        }
    }

    async fn repair(self: Arc<Self>) {
        let mut pool = Pool::default();
        loop {
            tokio::time::sleep(REPAIR_PERIOD).await;
            for peer in self.peers.alive().await {
                match pool.call(&peer, "read").await.and_then(|list| numbers(&list)) {
                    Ok(values) => self.log.lock().await.add(&values).await,
                    Err(error) => eprintln!("cannot copy from {peer}: {error}"),
                }
            }
        }
    }
}
