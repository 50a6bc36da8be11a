//! Runs the search for an order of the writes at the claimed level, and at those that imply it.
//!
//! A stronger level leaves fewer choices, so its search can be far shorter. An order that it finds
//! also satisfies the claimed level. If it finds none, nothing follows.

use super::cycles;
use super::graph::{Graph, View};
use super::search::{self, Answer};
use super::versions::Versions;
use crate::isolation::{Isolation, Kept};
use std::collections::BTreeMap;

/// The steps of the first attempt at each level: this many, and some more for each transaction.
/// Most histories need fewer, and so never reach a second level.
const QUICK_STEPS: u64 = 2_000_000;
const QUICK_STEPS_PER_TRANSACTION: u64 = 200;

/// The levels that need a search, strongest first. Repeatable read equals serializable here.
const SEARCHED: [Isolation; 6] = [
    Isolation::StrictSerializable,
    Isolation::StrongSessionSerializable,
    Isolation::Serializable,
    Isolation::StrongSnapshotIsolation,
    Isolation::StrongSessionSnapshotIsolation,
    Isolation::SnapshotIsolation,
];

/// Tries all levels briefly, and then each with all `steps`. A history that is valid at one level is
/// therefore valid at every weaker one, with the same budget.
pub fn search(versions: &mut Versions, steps: u64) -> Answer {
    let known = versions.successions.len();
    let quick = QUICK_STEPS + QUICK_STEPS_PER_TRANSACTION * versions.history.len() as u64;
    let budgets = if quick < steps { vec![quick, steps] } else { vec![steps] };
    let mut open = stronger_levels(versions);
    for steps in budgets {
        match search::search(versions, steps) {
            Answer::OutOfSteps => versions.successions.truncate(known),
            answer => return answer,
        }
        for level in std::mem::take(&mut open) {
            match holds_at(level, versions, steps) {
                Some(true) => return Answer::Ordered,
                Some(false) => {}
                None => open.push(level),
            }
        }
    }
    Answer::OutOfSteps
}

fn stronger_levels(versions: &Versions) -> Vec<Isolation> {
    let claimed = versions.level;
    let mut levels = SEARCHED.to_vec();
    levels.retain(|level| level.implies(claimed) && !claimed.implies(*level));
    if claimed.keeps() == Kept::Sessions && has_overlap_in_a_session(versions) {
        levels.retain(|level| level.keeps() == Kept::Sessions);
    }
    levels
}

/// Whether real time leaves two transactions of one client unordered, as a coarse clock can. The
/// order of real time then does not include that of the sessions.
fn has_overlap_in_a_session(versions: &Versions) -> bool {
    let order = versions.order;
    let mut transactions: Vec<usize> = (0..versions.history.len()).collect();
    transactions.sort_by_cached_key(|index| order.invoked(*index));
    let mut latest = BTreeMap::new();
    for index in transactions {
        let operation = &versions.history[index];
        if latest.get(&operation.client).is_some_and(|earlier| !order.precedes(*earlier, index)) {
            return true;
        }
        if operation.is_ok() {
            latest.insert(operation.client, index);
        }
    }
    false
}

/// Whether the writes have an order at another level; `None` if the steps are spent. From snapshot
/// isolation up, the reads prove the same at every level, so the versions can be used again.
fn holds_at(level: Isolation, versions: &mut Versions, steps: u64) -> Option<bool> {
    let known = versions.successions.len();
    let claimed = std::mem::replace(&mut versions.level, level);
    let holds = if has_forbidden_cycle(versions) {
        Some(false)
    } else if !search::is_needed(versions) {
        Some(true)
    } else {
        match search::search(versions, steps) {
            Answer::Ordered => Some(true),
            Answer::Refuted(_) => Some(false),
            Answer::OutOfSteps => None,
        }
    };
    versions.level = claimed;
    versions.successions.truncate(known);
    holds
}

fn has_forbidden_cycle(versions: &Versions) -> bool {
    let view = View { class: versions.level.forbids(), has_order: true };
    let graph = Graph::new(versions, false).cyclic_part();
    !graph.is_empty() && !cycles::find(&graph, view).is_empty()
}
