//! The network by which openraft reaches other nodes.

use crate::{Ask, PORT};
use aftermath_net::net::TcpStream;
use openraft::error::{
    Infallible, InstallSnapshotError, NetworkError, RPCError, RaftError, Unreachable,
};
use openraft::network::{RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft_memstore::TypeConfig;
use serde::de::DeserializeOwned;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::timeout;

type Failed<E = Infallible> = RPCError<u64, (), RaftError<u64, E>>;

/// A connection to a node, opened on demand.
pub struct Peer {
    node: u64,
    stream: Option<BufReader<TcpStream>>,
}

impl Peer {
    pub fn new(node: u64) -> Peer {
        Peer { node, stream: None }
    }

    pub async fn ask<T: DeserializeOwned>(
        &mut self,
        ask: &Ask,
        patience: Duration,
    ) -> io::Result<T> {
        // A connection whose request was cancelled is not reused.
        let stream = self.stream.take();
        let node = format!("node-{}", self.node);
        let asked = async {
            let mut stream = match stream {
                Some(stream) => stream,
                None => BufReader::new(TcpStream::connect((&*node, PORT)).await?),
            };
            let mut line = serde_json::to_string(ask)? + "\n";
            stream.write_all(line.as_bytes()).await?;
            line.clear();
            stream.read_line(&mut line).await?;
            io::Result::Ok((serde_json::from_str(&line)?, stream))
        };
        let (answer, stream) = timeout(patience, asked).await??;
        self.stream = Some(stream);
        Ok(answer)
    }

    #[expect(clippy::result_large_err, reason = "the traits of openraft prescribe this error")]
    async fn call<T: DeserializeOwned, E: std::error::Error + DeserializeOwned + 'static>(
        &mut self,
        ask: Ask,
        option: RPCOption,
    ) -> Result<T, Failed<E>> {
        let answer = self.ask::<Result<T, RaftError<u64, E>>>(&ask, option.hard_ttl()).await;
        let answer = answer.map_err(|error| RPCError::Unreachable(Unreachable::new(&error)))?;
        answer.map_err(|error| RPCError::Network(NetworkError::new(&error)))
    }
}

pub struct Peers;

impl RaftNetworkFactory<TypeConfig> for Peers {
    type Network = Peer;

    async fn new_client(&mut self, node: u64, _: &()) -> Peer {
        Peer::new(node)
    }
}

impl RaftNetwork<TypeConfig> for Peer {
    async fn append_entries(
        &mut self,
        ask: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, Failed> {
        self.call(Ask::Append(ask), option).await
    }

    async fn install_snapshot(
        &mut self,
        ask: InstallSnapshotRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<InstallSnapshotResponse<u64>, Failed<InstallSnapshotError>> {
        self.call(Ask::Install(ask), option).await
    }

    async fn vote(
        &mut self,
        ask: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, Failed> {
        self.call(Ask::Vote(ask), option).await
    }
}
