//! Consumers of the embedded queue for the verdict suite, each with a buggy and a corrected
//! version. The test program runs one when called as `consumer NAME buggy|corrected [ID]`.
//!
//! Each consumer stalls once, at its most vulnerable step, and the fault is injected in the middle
//! of that stall. That leaves a busy machine about two seconds either way.

use rusqlite::{Connection, ToSql};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::thread::{self, sleep};
use std::time::Duration;
use std::{env, fs, process};

pub const COMMAND: &str = "consumer";

/// The input during which the first process of a run stalls.
const STALLED_ID: u64 = 2;
const STALL: Duration = Duration::from_secs(4);
/// How long a job library waits before it retries the job of a dead worker.
const VISIBILITY_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Deserialize)]
struct Message {
    place: u64,
    id: u64,
    value: String,
}

struct Queue(BufReader<TcpStream>);

impl Queue {
    fn request(&mut self, request: &Value) -> io::Result<Value> {
        self.0.get_mut().write_all(format!("{request}\n").as_bytes())?;
        let mut reply = String::new();
        self.0.read_line(&mut reply)?;
        Ok(serde_json::from_str(&reply)?)
    }

    fn acknowledge(&mut self, message: &Message) -> io::Result<()> {
        self.request(&json!({ "acknowledge": [message.place] })).map(drop)
    }
}

struct Sink(Connection);

impl Sink {
    fn open() -> Sink {
        let connection = Connection::open(env::var("AFTERMATH_SINK").unwrap()).unwrap();
        connection.execute_batch("pragma busy_timeout = 60000; pragma synchronous = off").unwrap();
        Sink(connection)
    }

    fn insert(&self, id: impl ToSql, value: impl ToSql) {
        self.0.execute("insert into outputs (id, value) values (?, ?)", (id, value)).unwrap();
    }

    fn insert_once(&self, id: u64, value: impl ToSql) {
        let insert = "insert into outputs (id, value) select ?1, ?2
                      where not exists (select 1 from outputs where id = ?1)";
        self.0.execute(insert, (id, value)).unwrap();
    }

    fn ids(&self) -> BTreeSet<u64> {
        let mut select = self.0.prepare("select id from outputs").unwrap();
        select.query_map([], |row| row.get(0)).unwrap().map(Result::unwrap).collect()
    }
}

/// The number of inputs of each run.
pub const INPUTS: u64 = 30;

/// A file that survives restarts and is removed with the run.
fn state(name: &str) -> PathBuf {
    Path::new(&env::var("AFTERMATH_SINK").unwrap()).with_file_name(name)
}

fn stall(id: u64) {
    if id == STALLED_ID && fs::File::create_new(state("stalled")).is_ok() {
        sleep(STALL);
    }
}

fn exit(why: &str) -> ! {
    eprintln!("{why}");
    process::exit(1)
}

struct Consumer {
    name: String,
    buggy: bool,
    /// The input whose output a mutation changes after the restart.
    mutated: Option<u64>,
    sink: Sink,
    processed: BTreeSet<u64>,
    resume_at: u64,
}

pub fn main() -> ! {
    let arguments: Vec<String> = env::args().skip(2).collect();
    let restarted = state("stalled").exists();
    let mut consumer = Consumer {
        name: arguments[0].clone(),
        buggy: arguments[1] == "buggy",
        mutated: arguments.get(2).filter(|_| restarted).map(|id| id.parse().unwrap()),
        sink: Sink::open(),
        processed: BTreeSet::new(),
        resume_at: 0,
    };
    // On a busy machine the fault may come before the stall, and find a job in the spool.
    if restarted || consumer.name == "job-spool" && state("job").exists() {
        consumer.recover();
    }
    fs::write(state("pid"), process::id().to_string()).unwrap();
    loop {
        let Err(error) = consumer.consume();
        match consumer.name.as_str() {
            "exit-on-disconnect" => exit(&format!("connection lost: {error}")),
            "no-resubscribe" if consumer.buggy => sleep(Duration::MAX),
            "no-resubscribe" => sleep(Duration::from_secs(2)),
            _ => sleep(Duration::from_millis(20)),
        }
    }
}

impl Consumer {
    fn recover(&mut self) {
        let buggy = self.buggy;
        match self.name.as_str() {
            "stale-pid-file" => {
                let pid = fs::read_to_string(state("pid")).unwrap();
                if buggy || Path::new("/proc").join(pid).exists() {
                    exit("the pid file exists");
                }
            }
            "empty-checkpoint" => {
                let checkpoint = fs::read_to_string(state("checkpoint")).unwrap();
                self.resume_at = checkpoint.parse().unwrap_or_else(|_| exit("invalid checkpoint"));
            }
            "resume-off-by-one" => self.resume_at = self.sink.ids().len() as u64 + u64::from(buggy),
            "dedup-in-memory" | "counter-in-memory" if !buggy => self.processed = self.sink.ids(),
            "probe-row" if buggy => self.sink.insert(1_000_000, "probe"),
            "slow-restart" => sleep(Duration::from_secs(14)),
            "late-retry" => {
                let job = fs::read(state("job")).unwrap();
                let (id, value): (u64, String) = serde_json::from_slice(&job).unwrap();
                thread::spawn(move || {
                    sleep(VISIBILITY_TIMEOUT);
                    let sink = Sink::open();
                    if buggy { sink.insert(id, value) } else { sink.insert_once(id, value) }
                });
            }
            "job-spool" => {
                let job = fs::read(state("job")).unwrap();
                let (id, value): (u64, String) = serde_json::from_slice(&job).unwrap();
                thread::spawn(move || {
                    sleep(VISIBILITY_TIMEOUT * 2);
                    Sink::open().insert(id, value);
                });
            }
            _ => {}
        }
    }

    fn consume(&mut self) -> io::Result<std::convert::Infallible> {
        let stream = TcpStream::connect(env::var("AFTERMATH_ENGINE").unwrap())?;
        let mut queue = Queue(BufReader::new(stream));
        loop {
            if self.name == "burst" && self.sink.ids().len() as u64 == INPUTS {
                process::exit(0);
            }
            let batch = queue.request(&json!({ "take": 1 }))?;
            for message in serde_json::from_value::<Vec<Message>>(batch)? {
                if message.id >= self.resume_at {
                    self.handle(&message, &mut queue)?;
                }
                queue.acknowledge(&message)?;
            }
        }
    }

    fn handle(&mut self, message: &Message, queue: &mut Queue) -> io::Result<()> {
        let id = message.id;
        let value = &message.value;
        let sink = &self.sink;
        let buggy = self.buggy;
        match self.name.as_str() {
            "auto-commit" | "exit-on-disconnect" | "bytes" | "pid-in-value" => {
                if buggy {
                    queue.acknowledge(message)?;
                }
                stall(id);
                queue.request(&json!("count"))?;
                match self.name.as_str() {
                    "bytes" => sink.insert(id.to_string().as_bytes(), [0xff, id as u8]),
                    "pid-in-value" => sink.insert(id, format!("{value} by {}", process::id())),
                    _ => sink.insert(id, value),
                }
            }
            "handler-not-awaited" => {
                let value = value.clone();
                let handler = thread::spawn(move || {
                    stall(id);
                    Sink::open().insert(id, value);
                });
                if !buggy {
                    handler.join().unwrap();
                }
            }
            "empty-checkpoint" => {
                sink.insert(id, value);
                let path = state(if buggy { "checkpoint" } else { "checkpoint.new" });
                let mut file = fs::File::create(&path)?;
                stall(id);
                write!(file, "{}", id + 1)?;
                fs::rename(path, state("checkpoint"))?;
            }
            "dedup-in-memory" => {
                if self.processed.insert(id) {
                    sink.insert(id, value);
                }
                stall(id);
            }
            "counter-in-memory" => {
                self.processed.insert(id);
                stall(id);
                sink.insert_once(id, format!("invoice {}", self.processed.len()));
            }
            "marked-before-done" if buggy => {
                if fs::File::create_new(state(&format!("done-{id}"))).is_ok() {
                    stall(id);
                    sink.insert(id, value);
                }
            }
            "check-then-insert" if buggy => {
                if !sink.ids().contains(&id) {
                    stall(id);
                    sink.insert(id, value);
                }
            }
            "late-retry" | "job-spool" => {
                fs::write(state("job.new"), json!([id, value]).to_string())?;
                fs::rename(state("job.new"), state("job"))?;
                if self.name == "job-spool" {
                    queue.acknowledge(message)?;
                    stall(id);
                }
                sink.insert_once(id, value);
                stall(id);
            }
            "shadow-row" => {
                sink.insert_once(id, value);
                sink.insert_once(id + 1_000_000, value);
            }
            "filter" if id % 2 == 1 => {}
            "drop" if self.mutated == Some(id) => {}
            "alter" if self.mutated == Some(id) => sink.insert_once(id, format!("{value}0")),
            "repeat" | "invent" if self.mutated == Some(id) => {
                sink.insert_once(id, value);
                sink.insert(if self.name == "repeat" { id } else { id + 1_000 }, value);
            }
            _ => {
                stall(id);
                sink.insert_once(id, value);
            }
        }
        Ok(())
    }
}
