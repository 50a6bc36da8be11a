//! Finds a short cycle in each strongly connected component.

use super::graph::{Edge, Graph, View};
use super::versions::NONE;
use crate::isolation::Cycles;
use crate::verdict::AnomalyKind;
use crate::verdict::DependencyKind::{self, ReadWrite, WriteRead};
use std::collections::{BTreeMap, VecDeque};

/// A component is searched from further vertices until the steps exceed so many for each of its
/// vertices, and so many more.
const STEPS_PER_VERTEX: usize = 16;
const STEPS_MIN: usize = 10_000;

/// A dependency of one transaction on another.
#[derive(Clone, Copy)]
pub struct Link {
    pub from: u32,
    pub kind: DependencyKind,
    /// As in [`Edge::about`].
    pub about: u32,
}

/// Each link leads to the next, and the last to the first. No transaction is in it twice.
#[derive(Clone)]
pub struct Cycle(pub Vec<Link>);

impl Cycle {
    /// The simple cycle within a closed walk, without new anti-dependencies in a row. It starts at
    /// its earliest transaction.
    fn within(mut links: Vec<Link>) -> Cycle {
        loop {
            let mut places = BTreeMap::new();
            let mut all = links.iter().enumerate();
            let repeated = all.find_map(|(at, link)| Some(places.insert(link.from, at)?..at));
            let Some(inner) = repeated else { break };
            let is_adjacent =
                [inner.start, inner.end - 1].map(|at| links[at].kind) == [ReadWrite; 2];
            let inner = Vec::from_iter(links.drain(inner));
            if !is_adjacent {
                links = inner;
            }
        }
        let first = (0..links.len()).min_by_key(|at| links[*at].from).unwrap_or(0);
        links.rotate_left(first);
        Cycle(links)
    }

    pub fn kind(&self) -> AnomalyKind {
        let kinds = || self.0.iter().map(|link| link.kind);
        let mut pairs = kinds().zip(kinds().cycle().skip(1));
        match kinds().filter(|kind| *kind == ReadWrite).count() {
            0 if kinds().any(|kind| kind == WriteRead) => AnomalyKind::G1c,
            0 => AnomalyKind::G0,
            1 => AnomalyKind::GSingle,
            _ if pairs.any(|pair| pair == (ReadWrite, ReadWrite)) => AnomalyKind::G2Item,
            _ => AnomalyKind::GNonadjacent,
        }
    }

    /// The least class that has it.
    pub fn class(&self) -> Cycles {
        match self.kind() {
            AnomalyKind::G0 => Cycles::OfWrites,
            AnomalyKind::G1c => Cycles::OfWritesAndReads,
            AnomalyKind::G2Item => Cycles::All,
            _ => Cycles::Nonadjacent,
        }
    }
}

/// One cycle for each component. It is of the view's own class if such a one was found.
pub fn find(graph: &Graph, view: View) -> Vec<Cycle> {
    let components = graph.components(view);
    let mut members =
        Vec::from_iter((0..graph.vertices()).filter(|at| components[*at as usize] != NONE));
    if members.is_empty() {
        return Vec::new();
    }
    // An edge that leads far back in the history is most likely the anomaly.
    let leap = |vertex: u32| {
        let targets = graph.next(view, vertex).map(|(to, _)| i64::from(to) - i64::from(vertex));
        targets.min()
    };
    members.sort_by_cached_key(|vertex| (components[*vertex as usize], leap(*vertex)));
    let reached = vec![(0, 0, 0, None); graph.vertices() as usize];
    let mut search = Search { graph, view, components: &components, reached, round: 0, steps: 0 };
    let groups = members.chunk_by(|a, b| components[*a as usize] == components[*b as usize]);
    groups.filter_map(|members| search.best(members)).collect()
}

struct Search<'g> {
    graph: &'g Graph,
    view: View,
    components: &'g [u32],
    /// For each vertex: the last round that reached it, its distance, and from where by which edge.
    reached: Vec<(u32, u32, u32, Option<&'g Edge>)>,
    round: u32,
    steps: usize,
}

impl Search<'_> {
    fn best(&mut self, members: &[u32]) -> Option<Cycle> {
        let graph = self.graph;
        let class = self.view.class;
        let rank = |cycle: &Cycle| (cycle.class() != class, cycle.kind(), cycle.0.len());
        let mut best: Option<Cycle> = None;
        self.steps = 0;
        for start in members.iter().filter(|vertex| graph.is_transaction(**vertex)) {
            let best = match (self.shortest(*start), &mut best) {
                (Some(found), Some(best)) if rank(&found) >= rank(best) => best,
                (found, best) => best.insert(found?),
            };
            let is_ideal = best.class() == class && best.0.len() == 2;
            if is_ideal || self.steps > STEPS_MIN + STEPS_PER_VERTEX * members.len() {
                break;
            }
        }
        best
    }

    /// A breadth-first search, in which only the edges between transactions have a length.
    fn shortest(&mut self, start: u32) -> Option<Cycle> {
        self.round += 1;
        let mut queue = VecDeque::from([(start, 0)]);
        while let Some((vertex, distance)) = queue.pop_front() {
            for (to, edge) in self.graph.next(self.view, vertex) {
                self.steps += 1;
                let length = u32::from(edge.is_some_and(|edge| edge.kind.is_some()));
                let (round, known, ..) = self.reached[to as usize];
                let is_inside = self.components[to as usize] == self.components[start as usize];
                if !is_inside || round == self.round && known <= distance + length {
                    continue;
                }
                self.reached[to as usize] = (self.round, distance + length, vertex, edge);
                match length {
                    _ if to == start => return Some(self.cycle_to(start)),
                    0 => queue.push_front((to, distance)),
                    _ => queue.push_back((to, distance + 1)),
                }
            }
        }
        None
    }

    fn cycle_to(&self, start: u32) -> Cycle {
        let mut links = Vec::new();
        let mut vertex = start;
        let mut about = NONE;
        loop {
            let (_, _, before, edge) = self.reached[vertex as usize];
            if let Some(&Edge { from, kind, about: own, .. }) = edge {
                about = about.min(own);
                if let Some(kind) = kind {
                    links.push(Link { from, kind, about: std::mem::replace(&mut about, NONE) });
                }
            }
            vertex = before;
            if vertex == start {
                links.reverse();
                return Cycle::within(links);
            }
        }
    }
}
