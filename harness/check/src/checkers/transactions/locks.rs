//! The rules by which transactions can be run one step after the other, so that each read sees its
//! version: a write waits for the readers of the version that it replaces, and for other writers.

use super::graph::{Graph, View};
use super::versions::{NONE, Read, Versions, part, starts};
use crate::order::Moment;
use std::collections::BTreeSet;

/// A vertex after its priority. Helper nodes have none, and come first.
pub type Entry = (Option<Moment>, u32);

pub struct Locks<'v, 'a> {
    versions: &'v Versions<'a>,
    graph: &'v Graph,
    view: View,
    /// When each transaction probably committed.
    times: Vec<Moment>,
    /// Where the reads and the writes of each transaction start.
    reads: Vec<u32>,
    writes: Vec<u32>,
    /// For each vertex, the edges from those that have not run.
    incoming: Vec<u32>,
    /// For each key its present version, and a writer that has started and not committed.
    keys: Vec<(u32, u32)>,
    /// The earlier values of `keys`, for [`Locks::undo`].
    trail: Vec<(usize, (u32, u32))>,
    /// For each version, the reads that have not been made, and the updates among them.
    unread: Vec<[u32; 2]>,
}

impl<'v, 'a> Locks<'v, 'a> {
    pub fn new(versions: &'v Versions<'a>, graph: &'v Graph, view: View) -> Locks<'v, 'a> {
        let history = versions.history;
        let order = versions.order;
        let time =
            |at: usize| if history[at].is_ok() { order.completed(at) } else { Moment::NEVER };
        let mut times = Vec::from_iter((0..history.len()).map(time));
        let mut unread = vec![[0; 2]; versions.all.len()];
        for read in &versions.reads {
            unread[read.version as usize][0] += 1;
            unread[read.version as usize][1] += u32::from(read.is_update);
            let writer = versions.get(read.version).writer as usize;
            if history.get(writer).is_some_and(|writer| !writer.is_ok()) {
                times[writer] = times[writer].min(order.invoked(read.reader as usize));
            }
        }
        let mut incoming = vec![0; graph.vertices() as usize];
        for (to, _) in graph.all(view).flat_map(|vertex| graph.next(view, vertex)) {
            incoming[to as usize] += 1;
        }
        let writers = versions.written.iter().map(|version| versions.get(*version).writer);
        Locks {
            versions,
            graph,
            view,
            times,
            reads: starts(history.len(), versions.reads.iter().map(|read| read.reader)),
            writes: starts(history.len(), writers),
            incoming,
            keys: versions.keys.iter().map(|key| (key.initial, NONE)).collect(),
            trail: Vec::new(),
            unread,
        }
    }

    pub fn entry(&self, vertex: u32) -> Entry {
        (self.times.get(vertex as usize / 2).copied(), vertex)
    }

    /// The vertices that no edge leads to.
    pub fn sources(&self) -> impl Iterator<Item = Entry> {
        let sources = self.graph.all(self.view).filter(|it| self.incoming[*it as usize] == 0);
        sources.map(|vertex| self.entry(vertex))
    }

    /// Whether a vertex starts a transaction, and whether it commits it.
    fn phases(&self, vertex: u32) -> (bool, bool) {
        let is_transaction = self.graph.is_transaction(vertex);
        let is_start = vertex.is_multiple_of(2);
        (is_transaction && is_start, is_transaction && !(is_start && self.view.is_split()))
    }

    fn reads(&self, vertex: u32) -> &'v [Read] {
        if self.phases(vertex).0 {
            &self.versions.reads[part(&self.reads, vertex / 2)]
        } else {
            &[]
        }
    }

    /// The keys and the versions that the transaction of a vertex installs.
    fn writes(&self, vertex: u32) -> impl Iterator<Item = (usize, u32)> + use<'v, 'a> {
        let versions = self.versions;
        let own =
            if self.graph.is_transaction(vertex) { part(&self.writes, vertex / 2) } else { 0..0 };
        let all = versions.written[own].iter().copied();
        all.filter(|it| versions.is_installed(*it)).map(|it| (versions.get(it).key as usize, it))
    }

    /// Whether the transaction of a vertex reads the present version of a key.
    fn is_reader(&self, vertex: u32, key: usize) -> bool {
        let readers = self.versions.readers(self.keys[key].0);
        readers.binary_search_by_key(&(vertex / 2), |read| read.reader).is_ok()
    }

    /// A key for which the vertex has to wait.
    pub fn obstacle(&self, vertex: u32) -> Option<usize> {
        let (starts, commits) = self.phases(vertex);
        self.writes(vertex).map(|(key, _)| key).find(|key| {
            let (version, writer) = self.keys[*key];
            let [reads, updates] = self.unread[version as usize];
            let own = u32::from(starts && self.is_reader(vertex, *key));
            starts && (writer != NONE || updates > own) || commits && reads > own
        })
    }

    /// Whether running a vertex now cannot be a mistake: it makes no other writer wait that could
    /// have gone first.
    pub fn is_safe(&self, vertex: u32) -> bool {
        let (starts, commits) = self.phases(vertex);
        let is_unread = |version: u32| commits && self.unread[version as usize][0] == 0;
        !starts || self.writes(vertex).all(|(key, it)| self.is_reader(vertex, key) || is_unread(it))
    }

    /// Whether a vertex can wait: its outcome is unknown, it was read only after all others that are
    /// ready had completed, and it writes none of their keys.
    pub fn can_wait(&self, entry: Entry, ready: &BTreeSet<Entry>) -> bool {
        let is_unknown = |vertex: u32| {
            self.versions.history.get(vertex as usize / 2).is_some_and(|it| !it.is_ok())
        };
        if !is_unknown(entry.1) {
            return false;
        }
        let last = ready.iter().rfind(|other| !is_unknown(other.1)).or(ready.first());
        let is_shared = |key: usize| {
            let mut due = ready.iter().take_while(|other| Some(*other) <= last);
            due.any(|other| self.writes(other.1).any(|(written, _)| written == key))
        };
        Some(&entry) > last && !self.writes(entry.1).any(|(key, _)| is_shared(key))
    }

    /// The keys for which others may no longer have to wait, now that the vertex has run.
    pub fn released(&self, vertex: u32) -> impl Iterator<Item = usize> {
        let is_last = |read: &&Read| read.is_update || self.unread[read.version as usize][0] <= 1;
        let read = self.reads(vertex).iter().filter(is_last);
        let read = read.map(|read| self.versions.get(read.version).key as usize);
        read.chain(self.writes(vertex).map(|(key, _)| key))
    }

    /// Runs a vertex, and tells `enable` of those whose last edge that was.
    pub fn run(&mut self, vertex: u32, mut enable: impl FnMut(Entry)) {
        for read in self.reads(vertex) {
            let [reads, updates] = &mut self.unread[read.version as usize];
            *reads -= 1;
            *updates -= u32::from(read.is_update);
        }
        let (_, commits) = self.phases(vertex);
        for (key, version) in self.writes(vertex) {
            let old = self.keys[key];
            self.trail.push((key, old));
            self.keys[key] = if commits { (version, NONE) } else { (old.0, vertex / 2) };
        }
        for (to, _) in self.graph.next(self.view, vertex) {
            self.incoming[to as usize] -= 1;
            if self.incoming[to as usize] == 0 {
                enable(self.entry(to));
            }
        }
    }

    /// Takes back the vertex that ran last.
    pub fn undo(&mut self, vertex: u32, mut disable: impl FnMut(Entry)) {
        for read in self.reads(vertex) {
            let [reads, updates] = &mut self.unread[read.version as usize];
            *reads += 1;
            *updates += u32::from(read.is_update);
        }
        let kept = self.trail.len() - self.writes(vertex).count();
        self.trail.drain(kept..).for_each(|(key, old)| self.keys[key] = old);
        for (to, _) in self.graph.next(self.view, vertex) {
            self.incoming[to as usize] += 1;
            disable(self.entry(to));
        }
    }
}
