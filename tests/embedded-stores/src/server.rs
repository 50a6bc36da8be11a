//! A server around a store, and its client. A request is a number to add, or `LIST`. The response
//! is a list of numbers after its length.

use crate::stores::{Result, Store};
use aftermath::history::{Call, ClientError, Value};
use std::fs::{self, File};
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

const LIST: i64 = -1;

/// Exits at the first error of the store, so that the restart runs its recovery.
pub async fn serve<S: Store>(is_durable: bool) -> Result<()> {
    let store = open::<S>(is_durable).await?;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let numbers = match timeout(Duration::from_millis(50), client.read_i64()).await {
            Ok(Ok(LIST)) => store.numbers().await?,
            Ok(Ok(number)) => store.add(number).await.map(|()| Vec::new())?,
            _ => continue,
        };
        let response = [numbers.len() as i64].into_iter().chain(numbers);
        let response: Vec<u8> = response.flat_map(i64::to_be_bytes).collect();
        // The client may have given up.
        let _ = client.write_all(&response).await;
    }
}

/// Opens the store. Not every store fsyncs the names of its files, so this does.
async fn open<S: Store>(is_durable: bool) -> Result<S> {
    let directory = Path::new("/store");
    fs::create_dir_all(directory)?;
    let store = S::open(directory, is_durable).await?;
    File::open(directory)?.sync_all()?;
    File::open("/")?.sync_all()?;
    Ok(store)
}

pub async fn perform(call: Call) -> std::result::Result<Value, ClientError> {
    let mut server = TcpStream::connect("store:7000").await.map_err(ClientError::fail)?;
    let added = call.value.as_int();
    server.write_i64(added.unwrap_or(LIST)).await?;
    let mut numbers = Vec::new();
    for _ in 0..server.read_i64().await? {
        numbers.push(server.read_i64().await?);
    }
    Ok(if added.is_some() { Value::Null } else { numbers.into() })
}
