//! A store of numbers over TCP, its client, and checks of the verdict.

pub use aftermath::builder::Workload;
pub use aftermath::history::{Call, ClientError, Model, Value};
pub use aftermath::{Exploration, Scenario, ServiceEntry, ServiceScenario, Status, System};
pub use std::fs::{self, File};
pub use std::io::{self, Read, Write};
pub use std::sync::{Mutex, OnceLock};
pub use std::time::Duration;
pub use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
pub use tokio::net::TcpListener;

pub type R<T = ()> = Result<T, Box<dyn std::error::Error + Send + Sync>>;
/// A request is a number to add, or this.
pub const LIST: i64 = -1;

pub fn ms(n: u64) -> Duration {
    Duration::from_millis(n)
}

pub fn response(numbers: Vec<i64>) -> Vec<u8> {
    [numbers.len() as i64].into_iter().chain(numbers).flat_map(i64::to_be_bytes).collect()
}

/// Answers one request for each connection, and exits at the first error of the store.
pub async fn serve(mut answer: impl AsyncFnMut(i64) -> R<Vec<i64>>) -> R {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        if let Ok(Ok(request)) = tokio::time::timeout(ms(200), peer.read_i64()).await {
            let _ = peer.write_all(&response(answer(request).await?)).await;
        }
    }
}

/// The same with blocking calls.
pub fn serve_blocking(mut answer: impl FnMut(i64) -> R<Vec<i64>>) -> R {
    let listener = std::net::TcpListener::bind("0.0.0.0:7000")?;
    loop {
        let mut peer = listener.accept()?.0;
        let mut request = [0; 8];
        peer.set_read_timeout(Some(ms(200)))?;
        if peer.read_exact(&mut request).is_ok() {
            let _ = peer.write_all(&response(answer(i64::from_be_bytes(request))?));
        }
    }
}

pub async fn blocking(main: impl FnOnce() -> R + Send + 'static) -> R {
    tokio::task::spawn_blocking(main).await?
}

pub async fn exchange(
    mut peer: impl AsyncRead + AsyncWrite + Unpin,
    message: &[u8],
) -> io::Result<Vec<i64>> {
    peer.write_all(message).await?;
    let mut numbers = Vec::new();
    for _ in 0..peer.read_i64().await? {
        numbers.push(peer.read_i64().await?);
    }
    Ok(numbers)
}

pub fn outcome(call: &Call, numbers: Vec<i64>) -> Value {
    if call.value.as_int().is_some() { Value::Null } else { numbers.into() }
}

pub async fn connect() -> Result<aftermath::net::TcpStream, ClientError> {
    aftermath::net::TcpStream::connect("a:7000").await.map_err(ClientError::fail)
}

pub fn request(call: &Call) -> i64 {
    call.value.as_int().unwrap_or(LIST)
}

pub async fn perform(call: Call) -> Result<Value, ClientError> {
    Ok(outcome(&call, exchange(connect().await?, &request(&call).to_be_bytes()).await?))
}

/// The host `a` and two clients.
pub fn store<F: Future<Output = R> + 'static>(system: &mut System, main: impl Fn() -> F + 'static) {
    system.host("a", move |_| main()).clients("client", 2, |_| perform);
}

pub fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// A correct log of numbers, unless it skips the fsync. Recovery cuts off a torn tail.
pub struct Log {
    file: File,
    pub numbers: Vec<i64>,
    syncs: bool,
}

pub fn record(number: i64) -> Vec<u8> {
    [number.to_be_bytes(), (!number).to_be_bytes()].concat()
}

pub fn parse(bytes: &[u8]) -> Vec<i64> {
    let number = |r: &[u8; 16]| i64::from_be_bytes(r[..8].try_into().unwrap());
    let (records, _) = bytes.as_chunks();
    records.iter().take_while(|r| record(number(r)) == **r).map(number).collect()
}

impl Log {
    pub fn open(syncs: bool) -> io::Result<Log> {
        let file = File::options().create(true).append(true).open("/numbers")?;
        let numbers = parse(&fs::read("/numbers")?);
        file.set_len(16 * numbers.len() as u64)?;
        file.sync_all()?;
        sync("/")?;
        Ok(Log { file, numbers, syncs })
    }

    pub fn answer(&mut self, request: i64) -> R<Vec<i64>> {
        if request == LIST {
            return Ok(self.numbers.clone());
        }
        self.file.write_all(&record(request))?;
        if self.syncs {
            self.file.sync_data()?;
        }
        self.numbers.push(request);
        Ok(Vec::new())
    }
}

/// A server around a [`Log`].
pub async fn plain(buggy: bool) -> R {
    let mut log = Log::open(!buggy)?;
    serve(async |request| log.answer(request)).await
}

/// `describe` gets whether it is the buggy variant.
pub fn pair(describe: fn(&mut System, bool)) -> ServiceScenario {
    let entry = aftermath::service("case", move |s| {
        let buggy = s.variant() == "buggy";
        describe(s.fresh_globals(), buggy)
    });
    Scenario::of(ServiceEntry { variants: &["buggy", "correct"], ..entry })
}

/// About 25 adds, then a final read.
pub fn set(describe: fn(&mut System, bool)) -> ServiceScenario {
    let workload = Workload::of(Model::Set).rate_per_s(25).length(ms(500)).after(ms(50));
    pair(describe).workload(workload).warm_up(ms(100)).drain_within(ms(2000))
}

pub fn runs(runs: usize) -> Exploration {
    Exploration::runs(runs).aimed().shrink_runs(0)
}

/// Exploration must break the buggy variant and pass the correct one.
#[track_caller]
pub fn right(scenario: ServiceScenario, exploration: Exploration) {
    let explored = scenario.explore(exploration);
    let seen: Vec<_> = explored.cases().iter().map(|case| case.status()).collect();
    let runs: Vec<_> = explored.cases().iter().map(|case| case.runs()).collect();
    println!("{explored}\n{seen:?} in {runs:?} runs");
    assert_eq!(seen, [Status::Broken, Status::Held]);
}
