//! The dependencies between transactions.
//!
//! Helper nodes keep the graph linear in size: one joins the readers of a version to its successors,
//! and a chain of them stands for real time.
//!
//! The components are searched in a [`View`] of the graph that is never stored, and a million nodes
//! deep. That is why this is no graph of a library.

use super::versions::{NONE, Succession, Versions, part, starts};
use crate::isolation::{Cycles, Kept};
use crate::transaction::has_write;
use crate::verdict::DependencyKind::{self, ReadWrite, RealTime, Session, WriteRead, WriteWrite};
use std::collections::BTreeMap;

/// Two transactions that update one version are a lost update. More need no edges.
const UPDATES_MAX: usize = 2;

#[derive(Clone, Copy)]
pub struct Edge {
    pub from: u32,
    pub to: u32,
    /// `None` from a helper node: it continues the edge that led there.
    pub kind: Option<DependencyKind>,
    /// The version that was read, or else the succession.
    pub about: u32,
}

/// The part of the graph that has the cycles of a class.
///
/// Its vertices are twice the nodes. For [`Cycles::Nonadjacent`], that is the start of a transaction,
/// and the next vertex is its commit. An anti-dependency leads from a start to a commit, and any
/// other edge from a commit to a start, so no two anti-dependencies follow each other.
#[derive(Clone, Copy)]
pub struct View {
    pub class: Cycles,
    /// Whether it has the edges of sessions and real time.
    pub has_order: bool,
}

impl View {
    pub fn is_split(self) -> bool {
        self.class == Cycles::Nonadjacent
    }

    /// Where an edge leads from a start or a commit, if the view has it there.
    fn follow(self, edge: &Edge, is_commit: bool) -> Option<u32> {
        let Some(kind) = edge.kind else { return Some(2 * edge.to + u32::from(is_commit)) };
        let is_anti = kind == ReadWrite;
        let is_included = match kind {
            WriteWrite => true,
            WriteRead => self.class >= Cycles::OfWritesAndReads,
            ReadWrite => self.class >= Cycles::Nonadjacent,
            Session | RealTime => self.has_order,
        };
        let fits = !self.is_split() || is_anti != is_commit;
        (is_included && fits).then(|| 2 * edge.to + u32::from(self.is_split() && is_anti))
    }
}

pub struct Graph {
    /// The nodes below this are transactions.
    pub transactions: u32,
    nodes: u32,
    /// In the order of their sources.
    edges: Vec<Edge>,
    starts: Vec<u32>,
}

impl Graph {
    /// With `orders_writers`, a transaction that writes follows all earlier ones at any level.
    pub fn new(versions: &Versions, orders_writers: bool) -> Graph {
        let transactions = versions.history.len() as u32;
        let mut graph =
            Graph { transactions, nodes: transactions, edges: Vec::new(), starts: Vec::new() };
        for read in &versions.reads {
            let writer = versions.get(read.version).writer;
            graph.add(writer, read.reader, Some(WriteRead), read.version);
        }
        graph.add_successions(versions);
        match versions.level.keeps() {
            Kept::Nothing => {}
            Kept::Sessions => graph.add_sessions(versions),
            Kept::RealTime => graph.add_real_time(versions, by_invocation(versions)),
        }
        if orders_writers && versions.level.keeps() != Kept::RealTime {
            let mut writers = by_invocation(versions);
            writers.retain(|at| has_write(versions.history[*at as usize].body()));
            graph.add_real_time(versions, writers);
        }
        graph.edges.sort_unstable_by_key(|edge| edge.from);
        graph.indexed()
    }

    fn indexed(self) -> Graph {
        Graph { starts: starts(self.nodes as usize, self.edges.iter().map(|it| it.from)), ..self }
    }

    fn add(&mut self, from: u32, to: u32, kind: Option<DependencyKind>, about: u32) {
        if from != NONE && from != to {
            self.edges.push(Edge { from, to, kind, about });
        }
    }

    fn helper(&mut self) -> u32 {
        self.nodes += 1;
        self.nodes - 1
    }

    fn add_successions(&mut self, versions: &Versions) {
        let succession = |number: &u32| versions.successions[*number as usize];
        let writer = |number: &u32| versions.get(succession(number).after).writer;
        let mut numbers = Vec::from_iter(0..versions.successions.len() as u32);
        numbers.sort_by_key(|number| succession(number).before);
        for group in numbers.chunk_by(|a, b| succession(a).before == succession(b).before) {
            let Succession { before, .. } = succession(&group[0]);
            let reads = versions.readers(before);
            let helper = (group.len() > 1 && reads.len() > 1).then(|| self.helper());
            let mut updates = 0;
            for read in reads {
                updates += usize::from(read.is_update);
                match helper {
                    // Through the helper, an update would depend on itself.
                    Some(helper) if !read.is_update => {
                        self.add(read.reader, helper, Some(ReadWrite), NONE);
                    }
                    Some(_) if updates > UPDATES_MAX => {}
                    _ => group
                        .iter()
                        .for_each(|it| self.add(read.reader, writer(it), Some(ReadWrite), *it)),
                }
            }
            for number in group {
                self.add(versions.get(before).writer, writer(number), Some(WriteWrite), *number);
                self.add(helper.unwrap_or(NONE), writer(number), None, *number);
            }
        }
    }

    /// A transaction with an unknown outcome may commit after the next ones of its client.
    fn add_sessions(&mut self, versions: &Versions) {
        let mut latest = BTreeMap::new();
        for at in by_invocation(versions) {
            let operation = &versions.history[at as usize];
            let previous = latest.entry(operation.client).or_insert(NONE);
            self.add(*previous, at, Some(Session), NONE);
            if operation.is_ok() {
                *previous = at;
            }
        }
    }

    /// Lets each of `invoked` follow the transactions that completed before it.
    fn add_real_time(&mut self, versions: &Versions, invoked: Vec<u32>) {
        let mut done = by_invocation(versions);
        let order = versions.order;
        done.retain(|at| versions.history[*at as usize].is_ok());
        done.sort_by_cached_key(|at| order.completed(*at as usize));
        let mut done = done.into_iter().peekable();
        let mut now = NONE;
        for at in invoked {
            let is_before = |earlier: &u32| order.precedes(*earlier as usize, at as usize);
            if done.peek().is_some_and(is_before) {
                let before = std::mem::replace(&mut now, self.helper());
                self.add(before, now, None, NONE);
            }
            while let Some(earlier) = done.next_if(is_before) {
                self.add(earlier, now, Some(RealTime), NONE);
            }
            self.add(now, at, None, NONE);
        }
    }

    pub fn is_empty(&self) -> bool {
        self.edges.is_empty()
    }

    pub fn vertices(&self) -> u32 {
        2 * self.nodes
    }

    /// The vertices that a view has.
    pub fn all(&self, view: View) -> impl Iterator<Item = u32> + use<> {
        (0..self.vertices()).step_by(if view.is_split() { 1 } else { 2 })
    }

    pub fn size(&self) -> u64 {
        u64::from(self.nodes) + self.edges.len() as u64
    }

    pub fn is_transaction(&self, vertex: u32) -> bool {
        vertex / 2 < self.transactions
    }

    /// The vertices that follow one, each with its edge. None leads from a start to its commit.
    pub fn next(&self, view: View, vertex: u32) -> impl Iterator<Item = (u32, Option<&Edge>)> {
        let is_commit = vertex % 2 == 1;
        let exists = view.is_split() || !is_commit;
        let edges = if exists { &self.edges[part(&self.starts, vertex / 2)] } else { &[] };
        let commits = view.is_split() && !is_commit && self.is_transaction(vertex);
        let edges =
            edges.iter().filter_map(move |it| Some((view.follow(it, is_commit)?, Some(it))));
        commits.then_some((vertex + 1, None)).into_iter().chain(edges)
    }

    /// The graph with only those edges that lie on a cycle.
    pub fn cyclic_part(&self) -> Graph {
        let of = self.components(View { class: Cycles::All, has_order: true });
        let of = |node: u32| of[2 * node as usize];
        let edges = self.edges.iter().filter(|it| of(it.from) != NONE && of(it.from) == of(it.to));
        Graph { edges: edges.copied().collect(), starts: Vec::new(), ..*self }.indexed()
    }

    /// For each vertex, one vertex of its strongly connected component; [`NONE`] if it lies on no
    /// cycle. This is Tarjan's algorithm, with a stack of its own.
    pub fn components(&self, view: View) -> Vec<u32> {
        let count = self.vertices() as usize;
        // 0: not visited; `NONE`: its component is complete.
        let mut low = vec![0; count];
        let mut components = vec![NONE; count];
        let mut open = Vec::new();
        let mut path = Vec::new();
        let mut visits = 0;
        for root in self.all(view) {
            let mut entered = (low[root as usize] == 0).then_some(root);
            loop {
                if let Some(vertex) = entered.take() {
                    visits += 1;
                    low[vertex as usize] = visits;
                    path.push((vertex, visits, open.len(), self.next(view, vertex)));
                    open.push(vertex);
                }
                let Some((vertex, number, below, next)) = path.last_mut() else { break };
                let vertex = *vertex as usize;
                let number = *number;
                let below = *below;
                match next.next() {
                    Some((to, _)) if low[to as usize] == 0 => entered = Some(to),
                    Some((to, _)) => low[vertex] = low[vertex].min(low[to as usize]),
                    None => {
                        path.pop();
                        if low[vertex] == number {
                            let name = if open.len() > below + 1 { vertex as u32 } else { NONE };
                            for member in open.drain(below..) {
                                low[member as usize] = NONE;
                                components[member as usize] = name;
                            }
                        } else if let Some((parent, ..)) = path.last() {
                            low[*parent as usize] = low[*parent as usize].min(low[vertex]);
                        }
                    }
                }
            }
        }
        components
    }
}

/// The committed transactions.
fn by_invocation(versions: &Versions) -> Vec<u32> {
    let mut all = Vec::from_iter(0..versions.history.len() as u32);
    all.retain(|at| versions.is_committed[*at as usize]);
    all.sort_by_cached_key(|at| versions.order.invoked(*at as usize));
    all
}
