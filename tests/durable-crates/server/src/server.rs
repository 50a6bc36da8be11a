//! A server around a store, and its client. A request is a number to add, or `LIST`. The response
//! is a list of numbers after its length.

use crate::store::{Result, Store};
use aftermath::history::{Call, ClientError, Value};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const LIST: i64 = -1;
const DIRECTORY: &str = "/store";

#[derive(Clone, Copy)]
pub struct Settings {
    pub is_durable: bool,
    pub creates_in_place: bool,
}

/// Runs the server on a thread of its own, because the crates block.
pub async fn host<S: Store>(settings: Settings) -> Result<()> {
    tokio::task::spawn_blocking(move || serve::<S>(settings)).await?
}

/// Exits at the first fatal error of the store, so that the restart runs its recovery.
fn serve<S: Store>(settings: Settings) -> Result<()> {
    let directory = Path::new(DIRECTORY);
    if !settings.creates_in_place && !directory.exists() {
        create::<S>(directory)?;
    }
    fs::create_dir_all(directory)?;
    let mut store = S::open(directory)?;
    // Not every crate fsyncs the names of its top directory and files.
    File::open(directory)?.sync_all()?;
    File::open("/")?.sync_all()?;

    let listener = TcpListener::bind("0.0.0.0:7000")?;
    loop {
        let (mut client, _) = listener.accept()?;
        client.set_read_timeout(Some(Duration::from_millis(200)))?;
        let mut request = [0; 8];
        if client.read_exact(&mut request).is_err() {
            continue;
        }
        let request = i64::from_be_bytes(request);
        let numbers = if request == LIST {
            store.numbers()?
        } else {
            match store.add(request, settings.is_durable) {
                Ok(()) => Vec::new(),
                Err(error) if S::is_fatal(&error) => return Err(error),
                Err(_) => continue,
            }
        };
        let response = [numbers.len() as i64].into_iter().chain(numbers);
        let response: Vec<u8> = response.flat_map(i64::to_be_bytes).collect();
        // The client may have given up.
        let _ = client.write_all(&response);
    }
}

/// Creates an empty store under another name, fsyncs all of it and renames it.
fn create<S: Store>(directory: &Path) -> Result<()> {
    let temporary = directory.with_extension("new");
    if temporary.exists() {
        fs::remove_dir_all(&temporary)?;
    }
    fs::create_dir(&temporary)?;
    drop(S::open(&temporary)?);
    sync_tree(&temporary)?;
    Ok(fs::rename(&temporary, directory)?)
}

fn sync_tree(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        for entry in fs::read_dir(path)? {
            sync_tree(&entry?.path())?;
        }
    }
    File::open(path)?.sync_all()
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
