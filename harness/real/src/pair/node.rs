//! The server. One thread for each connection answers requests; the main thread talks to the peer
//! and makes every decision about leading.

use super::replica::Replica;
use super::wire::{self, Connection, PORT, Request, Response, Status};
use serde_json::{Value, json};
use std::io::{self, BufRead, BufReader};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::thread;
use std::time::{Duration, Instant};

const HEARTBEAT: Duration = Duration::from_millis(50);
/// The timeout of a message to the peer, and the least time that a miss takes.
const PEER_TIMEOUT: Duration = Duration::from_millis(200);
/// The misses in a row after which a backup takes over.
const BACKUP_MISSES: u32 = 3;
/// The misses in a row after which a primary fences its backup. It waits longer than the backup, so
/// that a partition does not power off both.
const PRIMARY_MISSES: u32 = 15;
/// How long a request waits for the backup.
const REPLICATION_TIMEOUT: Duration = Duration::from_millis(300);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// The primary acknowledges at once. The backup takes over when the primary is silent.
    Async,
    /// The primary waits for the backup. Nothing is served while either is unreachable.
    Sync,
    /// As `Sync`, but a node powers off a silent peer and then serves alone.
    Fenced,
}

struct State {
    replica: Replica,
    /// The length of the log that the backup has confirmed in the current epoch.
    replicated: usize,
    is_peer_fenced: bool,
}

impl State {
    fn promote(&mut self, reason: &str) -> io::Result<()> {
        self.replica.promote()?;
        self.replicated = 0;
        eprintln!("primary in epoch {}: {reason}", self.replica.status().epoch);
        Ok(())
    }

    fn has_backlog(&self) -> bool {
        let status = self.replica.status();
        status.is_primary && self.replicated < status.length
    }
}

struct Node {
    mode: Mode,
    state: Mutex<State>,
    changed: Condvar,
}

pub fn run(mode: Mode, name: &str, peer: &str) -> io::Result<()> {
    let replica = Replica::open(Path::new("."), name < peer)?;
    let state = Mutex::new(State { replica, replicated: 0, is_peer_fenced: false });
    let node = Arc::new(Node { mode, state, changed: Condvar::new() });
    let listener = TcpListener::bind((name, PORT))?;
    let server = Arc::clone(&node);
    let accepting = thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let server = Arc::clone(&server);
            thread::spawn(move || server.serve(stream));
        }
    });
    node.watch(peer)?;
    accepting.join().map_err(|_| io::Error::other("the server panicked"))
}

impl Node {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no thread panics")
    }

    /// Waits while a condition holds, up to a timeout.
    fn wait_while(
        &self,
        timeout: Duration,
        condition: impl FnMut(&mut State) -> bool,
    ) -> MutexGuard<'_, State> {
        let waited = self.changed.wait_timeout_while(self.lock(), timeout, condition);
        waited.expect("no thread panics").0
    }

    fn serve(&self, mut stream: TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        for line in BufReader::new(stream.try_clone()?).lines() {
            let response = self.respond(serde_json::from_str(&line?)?).unwrap_or_else(|error| {
                // The log on disk may now differ from the one in memory.
                eprintln!("cannot write the log: {error}");
                std::process::exit(1)
            });
            wire::send(&mut stream, &response)?;
        }
        Ok(())
    }

    fn respond(&self, request: Request) -> io::Result<Response> {
        let mut state = self.lock();
        let replica = &mut state.replica;
        let result = match request {
            Request::Status => return Ok(Response::Status(replica.status())),
            Request::Replicate { epoch, from, values } => {
                replica.follow(epoch, from, values)?;
                return Ok(Response::Status(replica.status()));
            }
            _ if !replica.status().is_primary => return Ok(Response::NotPrimary),
            Request::Add(value) => replica.append(&[value]).map(|()| Value::Null)?,
            Request::Has(value) => json!(replica.log().contains(&value)),
            Request::List => json!(replica.log()),
        };
        let seen = replica.status();
        drop(state);
        self.changed.notify_all();
        let is_committed = self.mode == Mode::Async || self.await_backup(seen);
        Ok(if is_committed { Response::Ok(result) } else { Response::NotReplicated })
    }

    /// Whether the log that a request saw will survive a failover. Reads wait too, so that they
    /// never return a value that can still be lost.
    fn await_backup(&self, seen: Status) -> bool {
        let is_safe = |state: &State| {
            state.replica.status().epoch == seen.epoch
                && (state.is_peer_fenced || state.replicated >= seen.length)
        };
        is_safe(&self.wait_while(REPLICATION_TIMEOUT, |state| !is_safe(state)))
    }

    /// Replicates to the peer or polls it, and fails over when it is silent. Returns when the peer
    /// is fenced. Misses are counted, not timed, so that a pause of this node is only one.
    fn watch(&self, peer: &str) -> io::Result<()> {
        let mut connection = None;
        let mut misses = 0;
        while !self.lock().is_peer_fenced {
            let started = Instant::now();
            let request = self.next_request();
            let open = connection.take().map_or_else(|| Connection::open(peer, PEER_TIMEOUT), Ok);
            match open.and_then(|mut open| Ok((open.ask_status(&request)?, open))) {
                Ok((status, open)) => {
                    connection = Some(open);
                    misses = 0;
                    self.on_status(&request, status)?;
                    drop(self.wait_while(HEARTBEAT, |state| !state.has_backlog()));
                }
                Err(_) => {
                    thread::sleep(PEER_TIMEOUT.saturating_sub(started.elapsed()));
                    misses += 1;
                    self.on_silence(peer, misses)?;
                }
            }
            self.changed.notify_all();
        }
        Ok(())
    }

    fn next_request(&self) -> Request {
        let state = self.lock();
        let Status { is_primary: true, epoch, .. } = state.replica.status() else {
            return Request::Status;
        };
        let from = state.replicated;
        Request::Replicate { epoch, from, values: state.replica.log()[from..].to_vec() }
    }

    fn on_status(&self, request: &Request, peer: Status) -> io::Result<()> {
        let mut state = self.lock();
        if let Request::Replicate { epoch, .. } = *request {
            state.replicated = if peer.epoch == epoch { peer.length } else { 0 };
            self.changed.notify_all();
        } else if !peer.is_primary && state.replica.outranks(peer) {
            state.promote("the peer does not lead")?;
        }
        Ok(())
    }

    fn on_silence(&self, peer: &str, misses: u32) -> io::Result<()> {
        let own = self.lock().replica.status();
        let limit = if own.is_primary { PRIMARY_MISSES } else { BACKUP_MISSES };
        // A node with an empty disk must wait for the data of its peer.
        if misses < limit || own.epoch == 0 {
            return Ok(());
        }
        match self.mode {
            Mode::Async if !own.is_primary => self.lock().promote("the peer is silent"),
            Mode::Fenced if Command::new("aftermath-fence").arg(peer).status()?.success() => {
                let mut state = self.lock();
                state.is_peer_fenced = true;
                eprintln!("fenced {peer}");
                if own.is_primary { Ok(()) } else { state.promote("the peer is fenced") }
            }
            _ => Ok(()),
        }
    }
}
