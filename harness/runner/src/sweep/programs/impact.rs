//! Guesses from its name how much a call changes. The guess orders the runs of a sweep and names
//! their places. It never leaves a run out: a `SELECT` can call a function that writes.

use aftermath_core::points::{Action, DISCONNECT, FileChange, Message, Point};
use aftermath_judge::steps::Roles;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The commands of SQL, Redis and HTTP that only read.
pub const READS: [&str; 16] = [
    "SELECT",
    "GET",
    "MGET",
    "EXISTS",
    "HGET",
    "HMGET",
    "HGETALL",
    "HEXISTS",
    "SISMEMBER",
    "SMEMBERS",
    "SCARD",
    "LLEN",
    "LRANGE",
    "ZCARD",
    "ZRANGE",
    "ZSCORE",
];

/// The commands that only set up or test a connection, a transaction or a statement.
const SETTINGS: [&str; 20] = [
    "connect",
    "ping",
    "prepare",
    "AUTH",
    "BEGIN",
    "CLIENT",
    "DEALLOCATE",
    "EHLO",
    "HELLO",
    "MAIL",
    "MULTI",
    "PING",
    "QUIT",
    "RCPT",
    "RELEASE",
    "SAVEPOINT",
    "SHOW",
    "START",
    "USE",
    DISCONNECT,
];

/// What a call probably does. Most bugs show at the first kinds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum CallImpact {
    /// It commits a transaction, syncs or renames a file, or calls a third party.
    Commits,
    /// It answers, or changes something outside a transaction.
    Changes,
    /// It writes within an SQL transaction.
    Uncommitted,
    /// It reads, receives or sets something up.
    None,
}

impl CallImpact {
    /// The impact of each of these points.
    pub fn of_all(points: &[Point], roles: &Roles) -> Vec<CallImpact> {
        // The nodes with the servers to which they have sent a `BEGIN` that nothing has ended.
        let mut in_transaction = BTreeSet::new();
        let mut impacts = Vec::with_capacity(points.len());
        for point in points {
            let connection = (&point.node, host_of(point));
            for command in commands(point) {
                if is_commit(command) || command == "ROLLBACK" {
                    in_transaction.remove(&connection);
                } else if matches!(verb(command), "BEGIN" | "START") {
                    in_transaction.insert(connection);
                }
            }
            impacts.push(CallImpact::of(point, in_transaction.contains(&connection), roles));
        }
        impacts
    }

    fn of(point: &Point, is_in_transaction: bool, roles: &Roles) -> CallImpact {
        if !changes_something(point) {
            return CallImpact::None;
        }
        let is_durable =
            matches!(point.action, Action::File(FileChange::Sync | FileChange::Rename, _));
        let is_to_third_party = host_of(point).is_some_and(|it| roles.is_stand_in(roles.role(it)));
        if is_durable || is_to_third_party || commands(point).any(is_commit) {
            CallImpact::Commits
        } else if is_in_transaction {
            CallImpact::Uncommitted
        } else {
            CallImpact::Changes
        }
    }
}

/// Whether a crash after a point probably leaves a change behind. A reply counts as its request.
pub fn lasts(points: &[Point], index: usize, impacts: &[CallImpact]) -> bool {
    let point = &points[index];
    let is_own = |it: &&Point| it.node == point.node && host_of(it) == host_of(point);
    if let Action::Reply(message, _) = &point.action {
        let request = Action::Send(message.clone());
        let request = points[..index].iter().rposition(|it| is_own(&it) && it.action == request);
        return request.is_some_and(|request| lasts(points, request, impacts));
    }
    if commands(point).all(is_commit) && commands(point).next().is_some() {
        return follows_write(points, index);
    }
    impacts[index] <= CallImpact::Changes
}

/// Whether the node of a point has changed something at the same server since a transaction began or ended.
pub fn follows_write(points: &[Point], index: usize) -> bool {
    let point = &points[index];
    let is_own = |it: &&Point| it.node == point.node && host_of(it) == host_of(point);
    let is_boundary =
        |it: &Point| commands(it).any(|it| is_commit(it) || matches!(it, "ROLLBACK" | "BEGIN"));
    let earlier = points[..index].iter().filter(is_own).rev();
    for point in earlier {
        if changes_something(point) && !commands(point).any(is_commit) {
            return true;
        }
        if is_boundary(point) {
            break;
        }
    }
    false
}

/// Whether a point only prepares a connection that is open, or a transaction.
pub fn only_prepares(point: &Point) -> bool {
    point.sends_only(&SETTINGS) && !point.sends_only(&["connect"])
}

/// Whether a call probably changes something that outlives its connection.
pub fn changes_something(point: &Point) -> bool {
    // `SET` without a key is that of SQL. A whole `MULTI` block changes what its commands change.
    let has_block = commands(point).any(|command| command == "MULTI");
    let is_idle = |command: &str| {
        command == "SET"
            || (has_block && command == "EXEC")
            || READS.contains(&verb(command))
            || SETTINGS.contains(&verb(command))
    };
    match &point.action {
        Action::Send(Message::Named(_)) => !commands(point).all(is_idle),
        Action::Send(Message::Sized(_)) | Action::Answer(_) => true,
        Action::File(change, _) => *change != FileChange::Lock,
        Action::Receive(_) | Action::Reply(..) | Action::Log(_) => false,
    }
}

/// The commands that a point sends, such as "BEGIN" and "INSERT orders".
fn commands(point: &Point) -> impl DoubleEndedIterator<Item = &str> {
    let names = if let Action::Send(Message::Named(names)) = &point.action { names } else { "" };
    names.split_terminator(',').map(str::trim)
}

fn verb(command: &str) -> &str {
    command.split(' ').next().unwrap_or(command)
}

fn is_commit(command: &str) -> bool {
    matches!(verb(command), "COMMIT" | "END" | "EndTxn")
}

pub fn is_lock(point: &Point) -> bool {
    matches!(point.action, Action::File(FileChange::Lock, _))
}

pub fn host_of(point: &Point) -> Option<&str> {
    Some(&point.peer.as_ref()?.host)
}
