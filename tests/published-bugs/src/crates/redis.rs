//! redis 0.27.2 keeps a connection open after a timeout, and takes the late reply for that of the
//! next command: <https://github.com/redis-rs/redis-rs/issues/1252>.

use crate::gateway::{send, serve};
use crate::{BUDGET, assert_found, ms, runs};
use aftermath::{Guarantee, Scenario, Sink, System};
use redis::{Client, Commands, Connection, ConnectionLike, RedisResult};
use set_server::Result;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{spawn_blocking, spawn_local};
use tokio::time::timeout;

/// A Redis server in which the value of each key is the key.
async fn server() -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:6379").await?;
    loop {
        spawn_local(answer(listener.accept().await?.0));
    }
}

async fn answer(mut peer: TcpStream) -> Result<()> {
    let (reader, mut writer) = peer.split();
    let mut lines = BufReader::new(reader).lines();
    while let Some(line) = lines.next_line().await? {
        // Of the lines of a `GET`, only the key is a number.
        if line.parse::<u64>().is_ok() {
            writer.write_all(format!("${}\r\n{line}\r\n", line.len()).as_bytes()).await?;
        }
    }
    Ok(())
}

/// Reuses the connection for as long as the crate calls it open, as a pool does.
fn get(pool: &mut Option<Connection>, key: u64) -> RedisResult<u64> {
    let connection = match pool.take().filter(Connection::is_open) {
        Some(connection) => connection,
        None => Client::open("redis://redis")?.get_connection_with_timeout(ms(100))?,
    };
    connection.set_read_timeout(Some(ms(100)))?;
    pool.insert(connection).get(key)
}

/// Looks up each key and passes it to the printer with its value. After an error it drops the key.
async fn gateway() -> Result<()> {
    let mut idle = None;
    serve(async |key| {
        let mut pool = idle.take();
        let (value, pool) = spawn_blocking(move || (get(&mut pool, key), pool)).await?;
        idle = pool;
        if let Ok(value) = value {
            spawn_local(timeout(ms(200), print(key, value)));
        }
        Ok(())
    })
    .await
}

async fn print(key: u64, value: u64) -> Result<()> {
    let mut printer = aftermath::net::TcpStream::connect("printer:7000").await?;
    Ok(printer.write_all([key, value].map(u64::to_be_bytes).as_flattened()).await?)
}

async fn printer(sink: Sink) -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        let sink = sink.clone();
        spawn_local(async move {
            sink.output(peer.read_u64().await?, peer.read_u64().await?.to_string());
            Result::Ok(())
        });
    }
}

#[test]
fn benchmark() {
    let system = |system: &mut System| {
        system.fresh_globals();
        system
            .host("gateway", |_| gateway())
            .host("redis", |_| server())
            .sink("printer", printer)
            .source("client", |input| send(input.id));
    };
    let scenario = Scenario::service("redis", system).claims(Guarantee::AtMostOnce);
    assert_found(scenario.inputs(20, 25).drain_within(ms(2000)), runs(BUDGET), &["wrong-value"]);
}
