//! An audit log on axum, whose handlers send their records over a channel to a task that writes
//! them in batches.
//!
//! The buggy version responds once a record is in the channel. The correct one waits for the fsync.

use crate::support::http::{Client, internal_error, serve};
use crate::support::{DRAIN, Version, aimed, assert_broken, file, short};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Explored, Scenario, System};
use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use std::io;
use std::sync::Arc;
use tokio::fs::{File, OpenOptions};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{RwLock, mpsc, oneshot};

type Records = Arc<RwLock<Vec<i64>>>;

struct Append {
    record: i64,
    written: oneshot::Sender<()>,
}

#[derive(Clone)]
struct AppState {
    version: Version,
    writer: mpsc::Sender<Append>,
    records: Records,
}

async fn append(State(state): State<AppState>, Json(record): Json<i64>) -> Result<(), StatusCode> {
    let (written, is_written) = oneshot::channel();
    state.writer.send(Append { record, written }).await.map_err(internal_error)?;
    if state.version == Version::Correct {
        is_written.await.map_err(internal_error)?;
    }
    Ok(())
}

async fn list(State(state): State<AppState>) -> Json<Vec<i64>> {
    Json(state.records.read().await.clone())
}

/// Opens the log, reads its records, and cuts off a torn end.
async fn recover() -> io::Result<(File, Vec<i64>)> {
    let mut log = OpenOptions::new().create(true).read(true).append(true).open("audit.log").await?;
    let mut text = String::new();
    log.read_to_string(&mut text).await?;
    let mut records = Vec::new();
    let mut length = 0;
    for line in text.split_inclusive('\n') {
        let Some(Ok(record)) = line.strip_suffix('\n').map(str::parse) else { break };
        records.push(record);
        length += line.len() as u64;
    }
    log.set_len(length).await?;
    log.sync_all().await?;
    file::sync_directory()?;
    Ok((log, records))
}

/// Writes batches until the first error, after which only a recovery can tell what the log holds.
async fn write(
    mut log: File,
    mut appends: mpsc::Receiver<Append>,
    records: Records,
) -> io::Result<()> {
    let mut batch = Vec::new();
    while appends.recv_many(&mut batch, 64).await > 0 {
        let lines: String = batch.iter().map(|append| format!("{}\n", append.record)).collect();
        log.write_all(lines.as_bytes()).await?;
        log.flush().await?;
        log.sync_data().await?;
        for append in batch.drain(..) {
            records.write().await.push(append.record);
            // The handler is gone if its client has hung up.
            let _ = append.written.send(());
        }
    }
    Ok(())
}

#[tokio::main]
async fn run(version: Version) -> io::Result<()> {
    let (log, records) = recover().await?;
    let records = Arc::new(RwLock::new(records));
    let (writer, appends) = mpsc::channel(256);
    let writing = tokio::spawn(write(log, appends, records.clone()));
    let state = AppState { version, writer, records };
    let app = Router::new().route("/records", get(list).post(append)).with_state(state);
    tokio::select! {
        result = serve(app) => result,
        result = writing => result?,
    }
}

async fn perform(client: Client, call: Call) -> Result<Value, ClientError> {
    let response = match call.value.as_int() {
        Some(record) => client.post("http://audit/records", record).await?,
        None => client.get("http://audit/records").await?,
    };
    Ok(Value::from_json(&response))
}

fn explore(version: Version) -> Explored {
    let system = move |system: &mut System| {
        system.fresh_globals().program("audit", move |_| run(version)).clients("client", 3, |_| {
            let client = Client::new();
            move |call| perform(client.clone(), call)
        });
    };
    Scenario::service("audit", system)
        .workload(short(Model::Set))
        .drain_within(DRAIN)
        .explore(aimed())
}

#[test]
fn buggy_loses_records() {
    assert_broken(&explore(Version::Buggy), "the final read does not have it");
}

#[test]
fn correct_holds() {
    explore(Version::Correct).assert_held();
}
