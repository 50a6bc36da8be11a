//! The points of real programs: the sends, receipts, changes of files, syncs and log lines that
//! the tracer of a deterministic cluster sees. A fault can start right after any of them.
//!
//! Points with the same name are one *step* of the program. Scenarios address a point by that name
//! and a count, so a name has nothing that differs from one input to the next.

use crate::faults::Keeps;
use crate::injection::InjectedFault;
use crate::servers::Protocol;
use aftermath_units::Nanos;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The start of the name of a step that is a log line.
pub const LOG_PREFIX: &str = "log: ";

/// In the name of an HTTP request, this separates the path from the operation that the body names:
/// "POST /rpc#charge".
pub const OPERATION_MARK: char = '#';

/// A run that lists no points keeps this many points of a node before each of its faults.
const POINTS_BEFORE_FAULT: usize = 300;

/// The description of a commit names at most so many tables.
const NAMED_TABLES_MAX: usize = 3;

/// A node may still pass points for this long after a timed fault has started, ns.
const INJECTION_NS: Nanos = 1_000_000;

/// The name that a step shares with the other operations at its path; `None` if it names none.
pub fn without_operation(step: &str) -> Option<String> {
    let (start, rest) = step.split_once(OPERATION_MARK)?;
    let follows_path = start.rsplit(' ').next()?.starts_with('/');
    let end = rest.find(' ').map_or("", |space| &rest[space..]);
    follows_path.then(|| format!("{start}{end}"))
}

/// What the nodes of a cluster did in one run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Points {
    /// The points during the load, in their order and without the log lines.
    pub list: Vec<Point>,
    /// The log lines during the load, in their order. A run has them only if it observes its
    /// points, or if a fault waits for a log line.
    pub log_lines: Vec<Point>,
    /// The attempts of an application to lock a file during the load, in their order. They change
    /// nothing, and matter only as places to hold an input up.
    pub locks: Vec<Point>,
    /// The indices of the sends of servers that their clients did not read during the load.
    pub unread: BTreeSet<usize>,
    /// The indices of the reads at a database, and of their replies, up to which a node has provably
    /// changed nothing since its previous point. Only the first run of a sweep has them.
    pub silent: BTreeSet<usize>,
    /// The commits of SQLite during the load. Only the first run of a sweep has them.
    pub commits: Vec<SqliteCommit>,
    /// By the index of a point, the outcomes with which a power loss there would probably leave
    /// neither what was synced nor what was written.
    pub partial_outcomes: BTreeMap<usize, Vec<Keeps>>,
    /// The appends at which `torn` would keep the append, and lose an earlier write to another file.
    pub overtaking_appends: BTreeSet<usize>,
    /// Whether the load had more points than a run keeps.
    pub is_cut: bool,
    /// The first point of each step that a node made only after the load.
    pub after_load: Vec<Point>,
    /// The first points after the load with which a node repeated a step after a long break.
    pub after_break: Vec<Point>,
    /// The nodes of which some process caught SIGTERM, or waited for it, during the load.
    pub with_sigterm_handler: BTreeSet<String>,
    /// The point at which the step of a fault came, by the number of the fault in the plan.
    pub triggers: BTreeMap<usize, Point>,
    /// For each log line that a fault quotes with its values, the name of its step.
    pub step_names: BTreeMap<String, String>,
    /// The nodes that have served another node in the protocol of a database or a broker, each with
    /// that protocol and its port.
    pub protocols: BTreeMap<String, (Protocol, u16)>,
}

/// The changes of files with which SQLite commits one transaction.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct SqliteCommit {
    pub tables: BTreeSet<String>,
    /// The times of those points, in their order. No two calls of a run have the same time.
    pub points_ns: Vec<Nanos>,
    /// From this one on, the transaction survives a crash.
    pub decided_ns: Nanos,
}

/// Writes "commit of items, orders".
impl fmt::Display for SqliteCommit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let named = Vec::from_iter(self.tables.iter().take(NAMED_TABLES_MAX).map(String::as_str));
        let rest = if named.len() < self.tables.len() { " and others" } else { "" };
        write!(f, "commit of {}{rest}", named.join(", "))
    }
}

impl Points {
    /// The commit of SQLite that a point is a part of.
    pub fn commit_at(&self, point: &Point) -> Option<&SqliteCommit> {
        if !matches!(point.action, Action::File(change, _) if change != FileChange::Lock) {
            return None;
        }
        self.commits.iter().find(|commit| commit.points_ns.binary_search(&point.at_ns).is_ok())
    }

    /// The [phrase](Action::phrase) of a point with its commit: "syncing shop.db-wal (commit of orders)".
    pub fn phrase(&self, point: &Point) -> String {
        match self.commit_at(point) {
            Some(commit) => format!("{} ({commit})", point.action.phrase()),
            None => point.action.phrase(),
        }
    }

    /// The last points of each node before each of these faults hit it, in their order.
    pub fn before_faults(&self, faults: &[InjectedFault]) -> Vec<Point> {
        let mut kept = BTreeSet::new();
        for fault in faults {
            let Some(at_ns) = fault.at else { continue };
            let end = self.list.partition_point(|point| point.at_ns <= at_ns + INJECTION_NS);
            for node in fault.place.split(", ") {
                let own = (0..end).rev().filter(|index| self.list[*index].node == node);
                kept.extend(own.take(POINTS_BEFORE_FAULT));
            }
        }
        kept.into_iter().map(|index| self.list[index].clone()).collect()
    }
}

/// One call of a node.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Point {
    /// The time on the clock of the plan.
    pub at_ns: Nanos,
    pub node: String,
    pub action: Action,
    /// The other host of a send or a receipt.
    pub peer: Option<Peer>,
    /// How many points of this name the node has passed since the load began, this one included.
    pub nth: u64,
}

/// The other end of a socket.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Peer {
    pub host: String,
    pub side: Side,
    /// The bytes that the call has moved to or from it.
    pub bytes: u64,
}

/// The part that a host plays on a socket.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Side {
    /// It has opened the connection.
    Client,
    /// It has accepted the connection.
    Server,
    /// There is no connection.
    Datagrams,
}

/// What a node does at a point.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Action {
    /// It sends a request, or any other message that is not known to be a reply.
    Send(Message),
    /// It sends the reply to the request with this name.
    Answer(String),
    /// It receives a message that is no reply. The name is `None` in an unknown protocol.
    Receive(Option<String>),
    /// It receives the reply to its request.
    Reply(Message, Content),
    /// It changes or syncs the file with this path, which is relative to `$DIR` if it lies there.
    File(FileChange, String),
    /// It writes a line of this kind to its log. The kind is the line without its values.
    Log(String),
}

/// A message, as far as its protocol is understood.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message {
    /// Its verb and first key: "XACK orders".
    Named(String),
    /// Its size in bytes, if its protocol is unknown or encrypted.
    Sized(u64),
}

/// What a reply brings.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Content {
    Data,
    /// Nothing, as after a poll of an empty queue.
    Empty,
    Error,
}

/// What a call does to a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum FileChange {
    /// It creates a file, a folder or a link.
    Create,
    /// It sets the length, as `ftruncate` and an `open` with `O_TRUNC` do.
    Truncate,
    Write,
    Rename,
    Remove,
    Sync,
    /// It is about to lock a file for writing. Unlike all others, this point comes before its call.
    Lock,
}

/// The name of a message that closes a connection.
pub const DISCONNECT: &str = "disconnect";

impl Point {
    /// Whether it sends a message that has only these commands.
    pub fn sends_only(&self, commands: &[&str]) -> bool {
        let Action::Send(Message::Named(name)) = &self.action else { return false };
        name.split(", ").all(|part| commands.contains(&part.split(' ').next().unwrap_or(part)))
    }

    pub fn is_disconnect(&self) -> bool {
        self.sends_only(&[DISCONNECT])
    }

    /// The name of its step, as in `at = { step = "XACK orders to queue1" }`.
    pub fn name(&self) -> String {
        self.action.name(self.peer.as_ref().map(|peer| peer.host.as_str()))
    }
}

impl Action {
    /// The name of the step that does this with a peer.
    pub fn name(&self, peer: Option<&str>) -> String {
        let preposition = match self {
            Action::Send(_) => "to",
            Action::Answer(_) | Action::Receive(_) | Action::Reply(..) => "from",
            Action::File(..) | Action::Log(_) => return self.to_string(),
        };
        match peer {
            Some(peer) => format!("{self} {preposition} {peer}"),
            None => self.to_string(),
        }
    }

    /// What it is called after "before" or "after" in a sentence.
    pub fn phrase(&self) -> String {
        match self {
            Action::Send(Message::Named(name)) => name.clone(),
            Action::Send(size) => format!("sending {size}"),
            Action::Answer(request) => format!("answering {request}"),
            Action::Receive(name) => format!("receiving {}", name.as_deref().unwrap_or("data")),
            Action::Reply(..) => format!("the {self}"),
            Action::File(change, path) => format!("{} {path}", change.participle()),
            Action::Log(kind) => format!("logging \"{kind}\""),
        }
    }

    /// Whether it changes anything outside the memory of its node.
    pub fn has_effect(&self) -> bool {
        !matches!(self, Action::Receive(_) | Action::Reply(..))
    }
}

/// Writes the name of the step without its peer.
impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Action::Send(message) => write!(f, "{message}"),
            Action::Answer(request) => write!(f, "answer {request}"),
            Action::Receive(name) => write!(f, "{}", name.as_deref().unwrap_or("data")),
            Action::Reply(request, Content::Data) => write!(f, "reply to {request}"),
            Action::Reply(request, Content::Empty) => write!(f, "empty reply to {request}"),
            Action::Reply(request, Content::Error) => write!(f, "error reply to {request}"),
            Action::File(change, path) => write!(f, "{} {path}", change.verb()),
            Action::Log(kind) => write!(f, "{LOG_PREFIX}{kind}"),
        }
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Message::Named(name) => write!(f, "{name}"),
            Message::Sized(1) => write!(f, "1 byte"),
            Message::Sized(bytes) => write!(f, "{bytes} bytes"),
        }
    }
}

impl FileChange {
    fn verb(self) -> &'static str {
        match self {
            FileChange::Create => "create",
            FileChange::Truncate => "truncate",
            FileChange::Write => "write",
            FileChange::Rename => "rename",
            FileChange::Remove => "remove",
            FileChange::Sync => "sync",
            FileChange::Lock => "lock",
        }
    }

    fn participle(self) -> &'static str {
        match self {
            FileChange::Create => "creating",
            FileChange::Truncate => "truncating",
            FileChange::Write => "writing",
            FileChange::Rename => "renaming",
            FileChange::Remove => "removing",
            FileChange::Sync => "syncing",
            FileChange::Lock => "asking to lock",
        }
    }
}
