//! Isolation of transactions, after Elle (Kingsbury and Alvaro, VLDB 2020), with the anomalies of
//! Adya's thesis. Each value is written once, so a read names the transaction that it depends on.
//!
//! | file | contents |
//! |---|---|
//! | `versions` | who wrote each value, who read it, and what is known of their order |
//! | `reads` | fills that in, and finds the anomalies that need no graph |
//! | `graph` | the dependencies between transactions, and its strongly connected components |
//! | `cycles` | a short cycle in each component |
//! | `search`, `schedule`, `locks` | look for an order of the writes that no read has ordered |
//! | `stronger` | also runs that search at the levels that imply the claimed one |
//! | `explain` | a cycle in sentences |

mod cycles;
mod explain;
mod graph;
mod locks;
mod reads;
mod schedule;
mod search;
mod stronger;
mod versions;

use super::findings::{Findings, Violation};
use crate::history::Operation;
use crate::isolation::{Cycles, Isolation, Kept};
use crate::options::{Budget, CheckOptions};
use crate::order::Order;
use crate::verdict::AnomalyKind;
use aftermath_units::sorting::sort_by_key;
use cycles::Cycle;
use graph::{Graph, View};
use search::Answer;
use versions::Versions;

/// What the keys of transactions hold.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Objects {
    Lists,
    Registers,
}

const CLASSES: [Cycles; 4] =
    [Cycles::OfWrites, Cycles::OfWritesAndReads, Cycles::Nonadjacent, Cycles::All];

/// Whether a level allows a kind of anomaly.
pub(crate) fn allows(level: Isolation, kind: AnomalyKind) -> bool {
    let least = match kind {
        AnomalyKind::G1a | AnomalyKind::G1b | AnomalyKind::G1c => Cycles::OfWritesAndReads,
        AnomalyKind::GSingle
        | AnomalyKind::GNonadjacent
        | AnomalyKind::LostUpdate
        | AnomalyKind::NonRepeatableRead => Cycles::Nonadjacent,
        AnomalyKind::G2Item => Cycles::All,
        _ => Cycles::OfWrites,
    };
    level.forbids() < least
}

/// Only the anomalies that need no graph, such as lost writes.
pub(crate) fn read<'a>(
    objects: Objects,
    options: &'a CheckOptions,
    (history, order): (&'a [Operation], &'a Order),
    findings: &mut Findings,
) -> Versions<'a> {
    let mut versions = Versions::new(objects, options, history, order, findings);
    reads::follow(&mut versions, findings);
    versions
}

pub(crate) fn check(mut versions: Versions, budget: Budget, findings: &mut Findings) {
    let level = versions.level;
    let graph = Graph::new(&versions, false).cyclic_part();
    if !graph.is_empty() {
        for class in CLASSES {
            // Allowed cycles are listed too, but not those that need an order.
            let may_need_order = class <= level.forbids() && level.keeps() != Kept::Nothing;
            for has_order in [false, true].into_iter().take(1 + usize::from(may_need_order)) {
                let mut found = cycles::find(&graph, View { class, has_order });
                found.retain(|cycle| cycle.class() == class);
                sort_by_key(&mut found, |cycle| cycle.0.len());
                found.iter().for_each(|cycle| report(&versions, cycle, findings));
                if !found.is_empty() {
                    break;
                }
            }
        }
    }
    drop(graph);
    if search::is_needed(&versions) && findings.kinds().all(|kind| allows(level, kind)) {
        match stronger::search(&mut versions, budget.steps) {
            Answer::Ordered => {}
            Answer::Refuted(cycle) => report(&versions, &cycle, findings),
            Answer::OutOfSteps => findings.doubt(format!(
                "no anomaly was found, but the search for an order of the blind writes needs more \
                 than {} steps; read each key before writing it, or append to lists",
                budget.steps
            )),
        }
    }
}

fn report(versions: &Versions, cycle: &Cycle, findings: &mut Findings) {
    let kind = cycle.kind();
    let (one, many) = match kind {
        AnomalyKind::G0 => ("cycle of writes (dirty write)", "cycles of writes (dirty write)"),
        AnomalyKind::G1c => (
            "cycle of writes and reads (circular information flow)",
            "cycles of writes and reads (circular information flow)",
        ),
        AnomalyKind::GSingle => (
            "cycle with one anti-dependency (read skew)",
            "cycles with one anti-dependency (read skew)",
        ),
        AnomalyKind::GNonadjacent => (
            "cycle with anti-dependencies that are apart (long fork)",
            "cycles with anti-dependencies that are apart (long fork)",
        ),
        _ => (
            "cycle with anti-dependencies in a row (write skew)",
            "cycles with anti-dependencies in a row (write skew)",
        ),
    };
    findings.add_cycle(Violation { kind, one, many }, || {
        let witness = cycle.0.iter().map(|link| link.from as usize).collect();
        (witness, explain::dependencies(versions, cycle))
    });
}
