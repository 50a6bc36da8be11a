//! Looks for an order of the writes that no read has ordered, such that the graph has no forbidden
//! cycle. Without it, blind writes could hide an anomaly.
//!
//! Nearly all databases apply writes in the order of real time, even if they do not promise it. That
//! leaves few choices, so an order is first sought under this assumption.
//!
//! The complete search is slower, and can name a cycle. Each round guesses one order for all keys. If
//! that gives cycles, one of the guesses on each must be wrong. Where only one can be, it is reversed
//! for good. Otherwise the search branches.

use super::cycles::{self, Cycle};
use super::graph::{Graph, View};
use super::schedule;
use super::versions::{NONE, Succession, Versions, part, starts};
use crate::isolation::Cycles;
use crate::verdict::DependencyKind;
use aftermath_units::sorting::sort_by_key;
use std::collections::{BTreeMap, BTreeSet};

/// What a round costs beyond the size of its graphs, in steps.
const ROUND_STEPS: u64 = 2_000;
/// The most nested branches, which keeps the recursion within the stack.
const DEPTH_MAX: u32 = 400;

pub enum Answer {
    Ordered,
    /// There is none. The successions of the cycle are still in place.
    Refuted(Cycle),
    OutOfSteps,
}

/// A cycle under one guess.
struct Found {
    cycle: Cycle,
    /// The successions of its links, which outlive the guess.
    used: Vec<Succession>,
    /// The guesses on it that could be reversed.
    free: Vec<Succession>,
}

/// Whether a graph without forbidden cycles may still have no order. Below snapshot isolation, and
/// for serializable appends that nobody read, any order that fits the graph will do.
pub fn is_needed(versions: &Versions) -> bool {
    match versions.level.forbids() {
        Cycles::All => !versions.are_lists,
        class => class == Cycles::Nonadjacent,
    }
}

pub fn search(versions: &mut Versions, steps: u64) -> Answer {
    let view = View { class: versions.level.forbids(), has_order: true };
    let mut follows = vec![NONE; versions.all.len()];
    versions.successions.iter().for_each(|it| follows[it.after as usize] = it.before);
    let mut has_successor = vec![false; versions.all.len()];
    let mut befores = versions.successions.iter().map(|it| it.before as usize);
    if befores.all(|before| !std::mem::replace(&mut has_successor[before], true)) {
        return Answer::Ordered;
    }
    let mut share = steps / 2;
    let known = versions.successions.len();
    if (versions.are_lists || order_by_common_readers(versions, &mut share).is_some())
        && schedule::finds_order(versions, &Graph::new(versions, true), view, &mut share)
            == Some(true)
    {
        return Answer::Ordered;
    }
    // These would turn a read skew into a cycle of writes, which explains less.
    versions.successions.truncate(known);
    Search { versions, view, follows, steps: steps / 2 + share }.run(0)
}

/// A transaction that sees one write of another sees all its writes, or later ones. `None` if the
/// steps are spent.
fn order_by_common_readers(versions: &mut Versions, steps: &mut u64) -> Option<()> {
    let writer = |version: u32| versions.get(version).writer;
    let writes = starts(versions.history.len(), versions.written.iter().map(|it| writer(*it)));
    let mut found = Vec::new();
    for reads in
        versions.reads.chunk_by(|a, b| a.reader == b.reader).filter(|reads| reads.len() > 1)
    {
        let seen = reads.iter().map(|read| read.version).filter(|version| writer(*version) != NONE);
        let seen = BTreeMap::from_iter(seen.map(|version| (versions.get(version).key, version)));
        for source in BTreeSet::from_iter(seen.values().map(|version| writer(*version))) {
            for &before in &versions.written[part(&writes, source)] {
                *steps = steps.checked_sub(1)?;
                let after = seen.get(&versions.get(before).key).filter(|it| writer(**it) != source);
                if let Some(&after) = after
                    && versions.is_installed(before)
                {
                    found.push(Succession { before, after, is_chosen: true });
                }
            }
        }
    }
    versions.successions.extend(found);
    Some(())
}

struct Search<'v, 'a> {
    versions: &'v mut Versions<'a>,
    view: View,
    /// For each version, the one that the reads prove it to follow.
    follows: Vec<u32>,
    steps: u64,
}

impl Search<'_, '_> {
    fn run(&mut self, depth: u32) -> Answer {
        let found = loop {
            let Some(mut all) = self.round() else {
                return Answer::OutOfSteps;
            };
            if depth > DEPTH_MAX {
                return Answer::OutOfSteps;
            }
            sort_by_key(&mut all, |found| (found.free.len(), found.cycle.0.len()));
            match all.first().map(|found| found.free.len()) {
                None => return Answer::Ordered,
                Some(1) => {
                    let forced = all.iter().take_while(|found| found.free.len() == 1);
                    self.versions.successions.extend(forced.map(|found| reversed(found.free[0])));
                }
                Some(_) => break all.swap_remove(0),
            }
        };
        let Found { mut cycle, used, free } = found;
        for guess in free {
            let known = self.versions.successions.len();
            self.versions.successions.push(reversed(guess));
            match self.run(depth + 1) {
                Answer::Refuted(_) => self.versions.successions.truncate(known),
                answer => return answer,
            }
            self.versions.successions.push(guess);
        }
        for (link, succession) in cycle.0.iter_mut().filter(|it| is_ordered(it.kind)).zip(used) {
            link.about = self.versions.successions.len() as u32;
            self.versions.successions.push(succession);
        }
        Answer::Refuted(cycle)
    }

    /// The cycles under one guess, or those without any; `None` if the steps are spent.
    fn round(&mut self) -> Option<Vec<Found>> {
        let graph = self.graph()?;
        let known = self.versions.successions.len();
        let ranks = schedule::ranks(self.versions, &graph, self.view, &mut self.steps);
        let cyclic = if let Some(ranks) = &ranks {
            self.guess(ranks);
            self.graph()?.cyclic_part()
        } else {
            graph.cyclic_part()
        };
        let mut all = Vec::new();
        for cycle in cycles::find(&cyclic, self.view) {
            let numbers =
                cycle.0.iter().filter(|it| is_ordered(it.kind)).map(|it| it.about as usize);
            let used = Vec::from_iter(numbers.clone().map(|at| self.versions.successions[at]));
            let mut free = Vec::new();
            for number in BTreeSet::from_iter(numbers.filter(|number| *number >= known)) {
                let guess = self.versions.successions[number];
                free.extend((!self.is_implied(&graph, ranks.as_ref()?, guess)).then_some(guess));
            }
            all.push(Found { cycle, used, free });
        }
        self.versions.successions.truncate(known);
        (ranks.is_some() || !all.is_empty()).then_some(all)
    }

    fn graph(&mut self) -> Option<Graph> {
        let graph = Graph::new(self.versions, false);
        self.steps = self.steps.checked_sub(ROUND_STEPS + graph.size())?;
        Some(graph)
    }

    /// Orders the versions of each key as their writers are ranked.
    fn guess(&mut self, ranks: &[u32]) {
        let versions = &mut *self.versions;
        let mut all = versions.written.clone();
        all.retain(|version| versions.is_installed(*version));
        sort_by_key(&mut all, |it| {
            (versions.get(*it).key, ranks[2 * versions.get(*it).writer as usize])
        });
        for pair in all.windows(2) {
            let before = pair[0];
            let after = pair[1];
            let is_new = self.follows[after as usize] != before;
            if is_new && versions.get(before).key == versions.get(after).key {
                versions.successions.push(Succession { before, after, is_chosen: true });
            }
        }
    }

    /// Whether the reverse of a guess would close a cycle with what is known.
    fn is_implied(&mut self, graph: &Graph, ranks: &[u32], guess: Succession) -> bool {
        let versions = &*self.versions;
        let [first, second] = [guess.before, guess.after].map(|it| versions.get(it).writer);
        let commit = |transaction: u32| 2 * transaction + u32::from(self.view.is_split());
        let readers = versions.readers(guess.after).iter().filter(|read| read.reader != first);
        let searches = [
            (2 * first, BTreeSet::from([commit(second)])),
            (commit(first), readers.map(|read| 2 * read.reader).collect()),
        ];
        searches.into_iter().any(|(start, targets)| {
            let last = targets.iter().map(|target| ranks[*target as usize]).max();
            let mut open = vec![start];
            let mut seen = BTreeSet::new();
            while let Some(vertex) = open.pop() {
                for (to, _) in graph.next(self.view, vertex) {
                    self.steps = self.steps.saturating_sub(1);
                    if targets.contains(&to) {
                        return true;
                    } else if self.steps > 0 && Some(ranks[to as usize]) < last && seen.insert(to) {
                        open.push(to);
                    }
                }
            }
            false
        })
    }
}

/// Whether a link rests on a succession.
fn is_ordered(kind: DependencyKind) -> bool {
    matches!(kind, DependencyKind::WriteWrite | DependencyKind::ReadWrite)
}

fn reversed(guess: Succession) -> Succession {
    Succession { before: guess.after, after: guess.before, is_chosen: true }
}
