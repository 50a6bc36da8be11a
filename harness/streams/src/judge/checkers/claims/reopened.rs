//! The excuse for windows that lose their watermark in a rollback (`source.restore_watermarks`).

use super::bounds::{Excuses, Scope, downstream};
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::plan::reach::behind;
use aftermath_systems::claim::{Answer, Claim, Delivery, Downstream};

/// A late event may give its window a second result, or count in the first one after all.
pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let systems = &case.run.plan.systems;
    for (instance, _) in systems.clocks.iter().filter(|(_, clock)| clock.blind_ns > 0) {
        let planned = systems.instance(*instance);
        if planned.region.is_none() {
            continue;
        }
        let spoilt = behind(systems, planned.operator, |_| true).max(Downstream::BoundedSpan);
        // An event that counts after all prolongs a session, and changes what a filter passes.
        let gap = downstream(systems, [planned.operator].into()).into_iter().any(|id| {
            let spec = &systems.graph.operators[id.index()];
            let task = systems.operator(id).operator();
            spec.kind.name == "session-window"
                || task.is_some_and(|task| !task.fans_out() && !spec.keeps_every_tuple())
        });
        let answer = Answer::Claim(Claim {
            delivery: Delivery { gap, duplicates: true },
            value: spoilt.value(),
            state_same: spoilt != Downstream::Unbounded,
            ..Claim::PRECISE
        });
        let marks =
            planned.replicas.iter().flat_map(|node| &case.run.nodes[node.index()].log.marks);
        for mark in marks.filter(|mark| mark.name == "took-over") {
            let scope = Scope::behind(systems, vec![planned.operator], answer);
            excuses.add_scoped(Excuse::ReopenedWindow, answer, mark.at, scope);
        }
    }
}
