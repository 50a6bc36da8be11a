//! The excuse for a store that has lost a save.
//!
//! A lost save breaks no promise until a process reads it. A replica that comes back and never
//! looks at its disk keeps its full claim.

use super::bounds::Excuses;
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::plan::reach::{operators_hit, undisturbed};
use crate::world::machine::Misread;
use crate::world::run::RunLog;
use aftermath_systems::claim::Situation;
use aftermath_systems::protocol::NodeId;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &case.run.plan.systems;
    for (node, misread) in misreads(run) {
        for operator in operators_hit(systems, node) {
            let fault = run.kind(misread.fault);
            let situation = Situation { fault, ..undisturbed(systems, operator) };
            excuses.add(Excuse::LostSave, case.claim(operator, &situation), misread.at);
        }
    }
}

/// The machines that read a store and did not find data that it had reported durable. Lost data
/// that is never read breaks no promise. A wrong read is a situation of its own, like a take-over,
/// and the strategy says what it promises then.
fn misreads(run: &RunLog) -> impl Iterator<Item = (NodeId, Misread)> + '_ {
    run.nodes.iter().enumerate().flat_map(|(index, node)| {
        node.log.misreads.iter().map(move |misread| (NodeId(index as u16), *misread))
    })
}
