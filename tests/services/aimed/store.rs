//! A log of numbers behind a socket, with one planted bug in each variant but `correct`.

use aftermath::builder::Workload;
use aftermath::fs::{self, File, OpenOptions};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Host, Scenario, ServiceEntry, ServiceScenario, System, service};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

pub const VARIANTS: &[&str] = &[
    "correct",
    "never-syncs",
    "ignores-a-failed-write",
    "retries-a-failed-fsync",
    "keeps-a-torn-tail",
    "rewrites-at-its-start",
    WITHOUT_TIMEOUT,
];
/// The variant that waits for a request for as long as it takes.
pub const WITHOUT_TIMEOUT: &str = "waits-for-ever";
/// The mark of a recovery that finds a part of a record.
pub const TORN: &str = "torn tail";
/// The bytes of a record, which spans sectors.
const SIZE: usize = 1_200;
const LIST: i64 = -1;

pub const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn record(number: i64) -> Vec<u8> {
    [number.to_be_bytes(), (!number).to_be_bytes()].concat().repeat(SIZE / 16)
}

async fn recover(host: &Host, variant: &str) -> io::Result<(File, Vec<i64>)> {
    let mut file = OpenOptions::new().create(true).append(true).open("/log").await?;
    let bytes = fs::read("/log").await?;
    let number = |bytes: &[u8; SIZE]| i64::from_be_bytes(bytes[..8].try_into().unwrap());
    let (records, _) = bytes.as_chunks();
    let whole = records.iter().take_while(|bytes| record(number(bytes)) == **bytes);
    let numbers = Vec::from_iter(whole.map(number));
    let valid = SIZE * numbers.len();
    if valid < bytes.len() {
        host.mark(TORN);
    }
    if variant == "rewrites-at-its-start" {
        file.set_len(0).await?;
        file.write_all(&bytes[..valid]).await?;
        file.flush().await?;
    } else if variant != "keeps-a-torn-tail" {
        file.set_len(valid as u64).await?;
    }
    file.sync_all().await?;
    File::open("/").await?.sync_all().await?;
    Ok((file, numbers))
}

async fn serve(host: Host, variant: String) -> io::Result<()> {
    let (mut file, mut numbers) = recover(&host, &variant).await?;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        let patience = if variant == WITHOUT_TIMEOUT { Duration::MAX } else { ms(200) };
        let Ok(Ok(request)) = timeout(patience, peer.read_i64()).await else { continue };
        if request != LIST {
            file.write_all(&record(request)).await?;
            match file.flush().await {
                Err(_) if variant == "ignores-a-failed-write" => continue,
                written => written?,
            }
            match &*variant {
                "never-syncs" => {}
                "retries-a-failed-fsync" => {
                    while file.sync_data().await.is_err() {
                        tokio::time::sleep(ms(10)).await;
                    }
                }
                _ => file.sync_data().await?,
            }
            numbers.push(request);
        }
        let response = [numbers.len() as i64].into_iter().chain(numbers.iter().copied());
        let _ = peer.write_all(&Vec::from_iter(response.flat_map(i64::to_be_bytes))).await;
    }
}

async fn perform(call: Call) -> Result<Value, ClientError> {
    let mut store = TcpStream::connect("a:7000").await.map_err(ClientError::fail)?;
    store.write_i64(call.value.as_int().unwrap_or(LIST)).await?;
    let mut numbers = Vec::new();
    for _ in 0..store.read_i64().await? {
        numbers.push(store.read_i64().await?);
    }
    Ok(if call.value.as_int().is_some() { Value::Null } else { numbers.into() })
}

/// The store on host `a` under about 20 writes. `more` adds to its system.
pub fn store(more: fn(&mut System)) -> ServiceScenario {
    let entry = service("store", move |system| {
        let variant = system.variant().to_string();
        system.host("a", move |host| serve(host, variant.clone()));
        more(system.clients("client", 2, |_| perform));
    });
    let workload = Workload::of(Model::Set).rate_per_s(25).length(ms(400)).after(ms(100));
    let scenario = Scenario::of(ServiceEntry { variants: VARIANTS, ..entry }).workload(workload);
    scenario.warm_up(ms(50)).drain_within(ms(2_000)).variants(&["correct"])
}
