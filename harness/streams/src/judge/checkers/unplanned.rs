//! Finds the faults that would have changed what a source delivers, but that the
//! [intake](crate::plan::intake) could not plan. Such a run lacks losses or repeats which a real job
//! would have, so it cannot hold.

use super::Comparison;
use crate::judge::impact::FaultFacts;
use crate::plan::intake::SourceOutage;
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_judge::status::{AfterHealing, Evidence};
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::{InstanceId, Nanos};

const GOES_IDLE: &str = "a partition was silent beyond `source.idle_timeout`, so its events would \
    have come late; to count them, crash or pause the source at a time, such as at = \"1s\"";

const BYPASSES_DEDUP: &str = "`source.dedup` cannot be applied to a fault that waits for a protocol \
    point; give the faults of the source a time, such as at = \"1s\"";

pub fn add_doubts(case: &Comparison, evidence: &mut Evidence) {
    let Some(why) = doubt(case) else { return };
    // A swarm tests claims, which allow these losses and repeats, so its other runs still count.
    if case.run.plan.drawn.is_none() {
        evidence.undecided.push(why.to_string());
    } else if matches!(evidence.after_healing, AfterHealing::Served) {
        evidence.after_healing = AfterHealing::Untested(why.to_string());
    }
}

fn doubt(case: &Comparison) -> Option<&'static str> {
    let plan = &case.run.plan;
    let intake = &plan.intake;
    if !intake.can_go_idle() && intake.forgets_after.is_none() {
        return None;
    }
    let mut outages = Vec::new();
    for fault in case.faults.iter().filter(|it| !intake.faults.contains_key(&it.hit.fault)) {
        let hit = fault.hit;
        let planned = &plan.faults[hit.fault];
        for partition in planned.place.sources(&plan.systems) {
            if let Effect::Link(LinkEffect::Again { within_ns, .. }) = planned.effect
                && hit.touched.items > 0
                && let Some(retention) = intake.forgets_after
            {
                // The readers have treated these copies by their own rule.
                let channel = plan.systems.instance(partition).outputs[0];
                let were_dropped = plan.systems.contract(channel).dedup != Dedup::Off;
                if (were_dropped && retention < within_ns) || (!were_dropped && retention > 0) {
                    return Some(BYPASSES_DEDUP);
                }
            }
            let Some(until) = silent_until(case, fault, partition) else { continue };
            // An id can expire while its copy waits for the end of the outage.
            if planned.trigger.is_some()
                && let Some(within) = intake.faults.values().map(|it| it.written.late_ns()).max()
                && let Some(retention @ 1..) = intake.forgets_after
                && retention <= within + until.saturating_sub(hit.at)
            {
                return Some(BYPASSES_DEDUP);
            }
            if intake.can_go_idle() {
                outages.push(SourceOutage { fault: hit.fault, partition, lasts: hit.at..until });
            }
        }
    }
    (!outages.is_empty() && intake.would_be_late(&plan.systems, &outages)).then_some(GOES_IDLE)
}

/// Until when a fault of a source or of its links keeps inputs from a reader, ns.
fn silent_until(case: &Comparison, fault: &FaultFacts, partition: InstanceId) -> Option<Nanos> {
    let plan = &case.run.plan;
    let hit = fault.hit;
    let planned = &plan.faults[hit.fault];
    let over = planned.for_ns.map_or(plan.systems.workload.end_at, |length| hit.at + length);
    match planned.effect {
        Effect::Crash { .. } if plan.systems.workload.replayable => Some(over),
        Effect::Pause { .. } => Some(over),
        Effect::Link(effect) if hit.touched.items > 0 => match effect {
            LinkEffect::Cut | LinkEffect::Hold | LinkEffect::Reset { .. } => Some(over),
            LinkEffect::Lose { .. } if !planned.effect.is_of_chance() => Some(over),
            LinkEffect::Lose { .. } => {
                plan.intake.can_go_idle_in(longest_wait_ns(case, partition, over)).then_some(over)
            }
            LinkEffect::Slow { .. } | LinkEffect::Delay { .. } => Some(hit.at + planned.late_ns()),
            _ => None,
        },
        _ => None,
    }
}

/// The longest time for which an input has waited to be processed by a reader of this partition. A
/// reader whose waits all began after `until` is left out: it has started after a later crash.
fn longest_wait_ns(case: &Comparison, partition: InstanceId, until: Nanos) -> Nanos {
    let systems = &case.run.plan.systems;
    let readers = systems.neighbours(partition).into_iter();
    let machines = readers.flat_map(|reader| &systems.instance(reader).replicas);
    let stints = machines.flat_map(|node| case.run.nodes[node.index()].log.input_waits.stints());
    let stints = stints.filter(|stint| stint.began.saturating_sub(stint.longest_ns) <= until);
    stints.map(|stint| stint.longest_ns).max().unwrap_or(0)
}
