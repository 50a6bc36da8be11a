//! The excuse for keys that move to other instances during a replay.

use super::bounds::Excuses;
use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::plan::reach::undisturbed;
use aftermath_systems::claim::{Answer, Claim, Delivery, Downstream};
use aftermath_systems::protocol::Nanos;

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let systems = &case.run.plan.systems;
    if let Some(rescale) = systems.rescale
        && let Some(failed) = moves_during_a_replay(case)
    {
        let situation = undisturbed(systems, rescale.operator);
        let spoilt = situation.downstream;
        let repeats = Claim {
            delivery: Delivery::DUPLICATES,
            value: spoilt.value(),
            state_same: spoilt == Downstream::Stateless,
            ..Claim::PRECISE
        };
        let claim = if situation.committed { Claim::PRECISE } else { repeats };
        excuses.add(Excuse::RescaledReplay, Answer::Claim(claim), failed);
    }
}

/// The take-over during whose replay keys moved to other instances, ns. Receivers know an
/// output by its place in the stream of one instance, and take it from another one for new.
fn moves_during_a_replay(case: &Comparison) -> Option<Nanos> {
    let run = case.run;
    let marks = |name| {
        let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
        marks.filter(move |mark| mark.name == name).map(|mark| mark.at)
    };
    let moved = marks("rescaled").min()?;
    // The replay after a failure ends with the inputs that were due by then.
    let failed = marks("took-over").filter(|at| *at < moved).max();
    let later = &run.deliveries[run.deliveries.partition_point(|output| output.at < moved)..];
    failed.filter(|failed| later.iter().any(|output| output.scheduled < *failed))
}
