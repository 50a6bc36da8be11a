//! Excuses for redelivered tuples.

use super::bounds::{Excuses, OLD_ROWS, Scope};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::plan::PlannedPlace;
use crate::plan::reach::behind;
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{Answer, Claim, Delivery, Downstream, FaultKind};
use aftermath_systems::plan::{Dedup, Feed};
use aftermath_systems::protocol::NodeId;

/// The promises for tuples that came again, above the session: the same as if their sender had
/// repeated them. An operator that remembers positions drops them. It remembers none if
/// deduplication is off, or if it restarted without memory and asked for no resend.
pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let run = case.run;
    let systems = &run.plan.systems;
    for fault in case.faults.iter().filter(|fault| fault.kind == FaultKind::Redelivery) {
        let hit = fault.hit;
        let PlannedPlace::Links { pairs, .. } = &run.plan.faults[hit.fault].place else {
            continue;
        };
        let came_again = |node: &NodeId| {
            let touched = run.nodes[node.index()].log.touched.get(&hit.fault);
            touched.is_some_and(|touched| touched.items > 0)
        };
        for (from, to) in pairs.iter().filter(|(_, to)| came_again(to)) {
            let instance = systems.node(*to).instance;
            let started_again = !run.nodes[to.index()].log.activations.is_empty();
            let id = systems.instance(instance).operator;
            let is_task = systems.operator(id).operator().is_some();
            let wants_replay = !is_task || run.plan.strategy(id).input_demand().retain;
            let sender = systems.node(*from).instance;
            for channel in systems.channels.iter().filter(|c| c.from == sender && c.to == instance)
            {
                let contract = &systems.edge(channel.edge).contract;
                // A sender may retain outputs for its own sake.
                let asks_again = contract.retain && wants_replay;
                // Writers tell a sink that commits where they continue.
                let asks = asks_again || contract.commits || contract.feed == Feed::AllReplicas;
                if contract.dedup == Dedup::Off || (started_again && !asks) {
                    let own = systems.operator(id).operator();
                    let own = own.map_or(Downstream::Stateless, |task| Downstream::of(task.span()));
                    // No state is set back, so the operator's own region counts.
                    let spoilt = own.max(behind(systems, id, |_| true));
                    let claim = Claim {
                        delivery: Delivery::DUPLICATES,
                        value: spoilt.value(),
                        state_same: spoilt == Downstream::Stateless,
                        ..Claim::PRECISE
                    };
                    let answer = Answer::Claim(claim);
                    let scope = Scope::behind(systems, vec![id], answer);
                    excuses.add_scoped(Excuse::Redelivery, answer, hit.at, scope);
                    // An old write to a table may remain the last one of its row.
                    if run.plan.has_reader(Reads::Upsert) {
                        excuses.add_scoped(
                            Excuse::RedeliveredRows,
                            OLD_ROWS,
                            hit.at,
                            Scope::Overwritten,
                        );
                    }
                }
            }
        }
    }
}
