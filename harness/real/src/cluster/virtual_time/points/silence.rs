//! Finds the *silent* points of the first run of a sweep. From its previous point up to a silent one,
//! a node changes nothing that outlives its processes and their connections.
//!
//! That needs all of this evidence:
//!
//! - The point is a [read at PostgreSQL](crate::cluster::protocols::postgres_reads), or its reply.
//! - The server's catalog has no function, view or the like under any word of the statement.
//! - The node has made no change that is no point, and has mapped no file for writing.
//! - `$RUN` has no pipe or socket, through which nodes could talk unseen.

use crate::cluster::protocols::postgres_reads::{PostgresReads, Words, words_of};
use crate::cluster::sandbox::{layout, snapshot};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::points::{Action, Content, Point, Side};
use aftermath_core::servers::Protocol;
use aftermath_lockstep::Transfer;
use std::collections::{BTreeMap, BTreeSet};

/// The default watches no node.
#[derive(Default)]
pub struct Silence {
    /// The nodes of the user's programs, by their numbers.
    programs: BTreeMap<usize, Program>,
    databases: BTreeSet<usize>,
    connections: BTreeMap<u64, Connection>,
    /// By their indices, the points that are silent if the catalog agrees.
    candidates: BTreeMap<usize, Words>,
    has_unsteady_catalog: bool,
}

#[derive(Default)]
struct Program {
    /// Whether it has changed nothing since its last point.
    is_unchanged: bool,
    /// `None` if the simulator must look again.
    has_mapping: Option<bool>,
}

#[derive(Default)]
struct Connection {
    reads: PostgresReads,
    unanswered: u32,
    /// The words of the last request, if it only reads and no other was unanswered.
    words: Option<Words>,
}

impl Silence {
    pub fn of(spec: &ClusterSpec) -> Silence {
        let mut silence = Silence::default();
        for (node, (_, role)) in spec.nodes().enumerate() {
            match role.server.as_ref().map(|server| server.protocol) {
                Some(Some(Protocol::Postgres)) => _ = silence.databases.insert(node),
                Some(_) => {}
                None => _ = silence.programs.insert(node, Program::default()),
            }
        }
        if silence.databases.is_empty() { Silence::default() } else { silence }
    }

    pub fn note_side_effect(&mut self, node: usize) {
        if let Some(program) = self.programs.get_mut(&node) {
            *program = Program::default();
        }
    }

    pub fn asks_for_mappings(&self, node: usize) -> bool {
        self.programs.get(&node).is_some_and(|program| program.has_mapping.is_none())
    }

    pub fn note_mappings(&mut self, node: usize, has_any: bool) {
        self.programs.entry(node).or_default().has_mapping = Some(has_any);
    }

    pub fn forget(&mut self, socket: u64) {
        self.connections.remove(&socket);
    }

    /// Takes a transfer between two hosts. `index` is that of the next point, once the load has begun.
    pub fn pass(
        &mut self,
        [node, peer]: [usize; 2],
        transfer: &Transfer,
        action: Option<&Action>,
        index: Option<usize>,
    ) {
        let Some(program) = self.programs.get_mut(&node) else { return };
        let mut words = None;
        if transfer.side == Side::Client && self.databases.contains(&peer) {
            // A reply is merged with the request before it, which must be its own.
            if transfer.is_sent {
                self.connections.values_mut().for_each(|connection| connection.words = None);
            }
            let connection = self.connections.entry(transfer.socket).or_default();
            words = connection.pass(transfer, action);
            self.has_unsteady_catalog |= index.is_some() && connection.reads.has_defined;
        }
        if action.is_none() {
            program.is_unchanged &= !transfer.is_sent;
            return;
        }
        let was_unchanged = std::mem::replace(&mut program.is_unchanged, true);
        if was_unchanged && program.has_mapping == Some(false) {
            self.candidates.extend(index.zip(words));
        }
    }

    /// The silent ones of the points. Each database has a list of the names that may have effects.
    pub fn points(
        &self,
        points: &[Point],
        names: &BTreeMap<String, Vec<String>>,
    ) -> BTreeSet<usize> {
        if self.candidates.is_empty()
            || self.has_unsteady_catalog
            || snapshot::has_special_file(layout::outside(layout::SHARED).as_ref())
        {
            return BTreeSet::new();
        }
        // A name without any word, such as that of an operator, could be in every statement.
        let first_words = |names: &[String]| -> Option<Words> {
            names.iter().map(|name| words_of(name).next()).collect()
        };
        let catalogs =
            BTreeMap::from_iter(names.iter().map(|(node, names)| (node, first_words(names))));
        let catalog_at =
            |index: usize| catalogs.get(&points.get(index)?.peer.as_ref()?.host)?.as_ref();
        let silent = self.candidates.iter().filter(|(index, words)| {
            catalog_at(**index).is_some_and(|catalog| catalog.is_disjoint(words))
        });
        silent.map(|(index, _)| *index).collect()
    }
}

impl Connection {
    /// The words of a read, at its request and at its reply.
    fn pass(&mut self, transfer: &Transfer, action: Option<&Action>) -> Option<Words> {
        if transfer.is_sent {
            let words = self.reads.send(&transfer.bytes);
            self.words = if self.unanswered == 0 { words } else { None };
            self.unanswered += u32::from(action.is_some());
            return self.words.clone();
        }
        let Some(Action::Reply(_, content)) = action else {
            // A program that has seen the first rows handles an error in other code.
            self.words = None;
            return None;
        };
        self.unanswered = self.unanswered.saturating_sub(1);
        if *content == Content::Error { None } else { self.words.take() }
    }
}
