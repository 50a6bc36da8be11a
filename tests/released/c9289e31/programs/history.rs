//! A store that is judged by the history of its clients.

use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Results, Scenario, System};
use std::io;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

type Numbers = Arc<Mutex<Vec<i64>>>;

/// The request for all numbers. Any other request is a number to add.
const LIST: i64 = -1;

async fn store(numbers: Numbers) -> io::Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(request) = client.read_i64().await else { continue };
        // A response is a count, and then that many numbers.
        let mut response = vec![0];
        if request == LIST {
            response.extend(numbers.lock().unwrap().iter());
            response[0] = response.len() as i64 - 1;
        } else {
            numbers.lock().unwrap().push(request);
        }
        let bytes: Vec<u8> = response.into_iter().flat_map(i64::to_be_bytes).collect();
        let _ = client.write_all(&bytes).await;
    }
}

/// Performs one call of the workload: `add` with a number, or `final` without one.
async fn perform(call: Call) -> Result<Value, ClientError> {
    // Without a connection, the call certainly had no effect. After any later error it may have.
    let mut store = TcpStream::connect("store:7000").await.map_err(ClientError::fail)?;
    store.write_i64(call.value.as_int().unwrap_or(LIST)).await?;
    let mut numbers = Vec::new();
    for _ in 0..store.read_i64().await? {
        numbers.push(store.read_i64().await?);
    }
    Ok(if call.f == "add" { Value::Null } else { numbers.into() })
}

fn crash_the_store(is_durable: bool) -> Results {
    let system = move |system: &mut System| {
        system
            .fresh_globals()
            .host("store", move |host| {
                store(if is_durable { host.kept() } else { Numbers::default() })
            })
            .clients("client", 3, |_| perform);
    };
    Scenario::service("store", system)
        .workload(Model::Set)
        .fault("process-crash", "store", "1s..2s", "300ms")
        .seeds(0..3)
        .run()
}

#[test]
fn acknowledged_writes_survive_a_crash() {
    crash_the_store(true).assert_held();
}

#[test]
#[should_panic(expected = "acknowledged writes were lost")]
fn a_store_in_memory_loses_them() {
    crash_the_store(false).assert_held();
}
