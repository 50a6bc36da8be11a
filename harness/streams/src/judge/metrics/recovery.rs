//! Measures the recovery of a dataflow from each fault: [R1, R2 and R3](aftermath_judge::recovery) as
//! the sink sees them, and the [phases](mod@super::phases) that only the simulator knows.

use super::phases::phases;
use crate::judge::impact::FaultFacts;
use crate::world::run::RunLog;
use aftermath_judge::lag::NormalLag;
use aftermath_judge::lateness::FaultSpan;
use aftermath_judge::ledger::Ledger;
use aftermath_judge::recovery::{Window, since};
use aftermath_record::record::Recovery;
use aftermath_systems::protocol::Nanos;

/// The recovery from one fault, with the instants that checkers need.
pub struct FaultRecovery {
    /// The number of the fault in the schedule.
    pub fault: usize,
    /// The start of the fault, ns.
    pub at: Nanos,
    pub recovery: Recovery,
    /// When the output arrived that ends R3, ns. Unlike R3, this includes any wait for an input.
    pub recovered_at: Option<Nanos>,
    /// When the first new output arrived that descends from an activation after the fault, even if
    /// that was after the next fault, ns.
    pub back_at: Option<Nanos>,
    pub span: FaultSpan,
}

/// Measures the recovery from each fault that had an effect.
pub fn recoveries(
    run: &RunLog,
    reference: &RunLog,
    faults: &[FaultFacts],
    normal: &NormalLag,
    ledger: &Ledger,
) -> Vec<FaultRecovery> {
    // A fault without effect needs no recovery and ends none.
    let faults: Vec<_> = faults.iter().filter(|fault| !fault.effects.is_empty()).collect();
    let mut list = Vec::new();
    for fault in &faults {
        let from = fault.hit.at;
        let next_fault = faults.iter().find(|next| next.hit.at > from);
        let until = next_fault.map_or(Nanos::MAX, |next| next.hit.at);
        let activation = activation(run, fault);
        let window = Window {
            all: &run.deliveries,
            new: ledger.new_outputs(),
            from,
            until,
            activation: activation.filter(|at| (from..until).contains(at)),
            normal,
            pauses: run.plan.is_uneven.then_some(&reference.deliveries),
            length_ns: run.length_ns,
            stopped_leader: fault.kind.kills() && fault.hit.was_primary,
        };
        let r2_at = window.r2_at();
        let instance = run.plan.systems.node(fault.node).instance;
        let phases = phases(run, instance, fault.hit, until, window.activation, r2_at);
        let recovery = Recovery {
            down: phases.down,
            detect: phases.detect,
            redirect: phases.redirect,
            restore: phases.restore,
            replay: since(phases.over, r2_at),
            ..window.recovery()
        };

        // Checkers need the instants at which outputs really arrived, with no pause taken off.
        let as_arrived = Window { pauses: None, ..window };
        let r3 = if run.plan.is_uneven { as_arrived.recovery().r3 } else { recovery.r3 };
        let to_the_end = Window {
            until: Nanos::MAX,
            activation: activation.filter(|at| (from..Nanos::MAX).contains(at)),
            ..as_arrived
        };
        let back_at = to_the_end.r2_at();
        list.push(FaultRecovery {
            fault: fault.hit.fault,
            at: from,
            recovery,
            recovered_at: r3.ns().map(|r3| from + r3),
            back_at,
            span: FaultSpan {
                from,
                answered: answered(run, fault, back_at),
                replaced: phases.over,
            },
        });
    }
    list
}

/// Until when an input can be caught in a fault or in the failover after it, ns.
fn answered(run: &RunLog, fault: &FaultFacts, back_at: Option<Nanos>) -> Nanos {
    let settings = &run.plan.systems.settings;
    let redirected = fault.hit.at.saturating_add(settings.suspect_after() + settings.redirect);
    let answered = redirected.max(back_at.unwrap_or(0));
    // A killed machine may stay down without harm if it was a spare or has been replaced.
    let is_replaced = fault.kind.kills() && (back_at.is_some() || !fault.hit.was_primary);
    if is_replaced { answered } else { answered.max(fault.hit.healed.unwrap_or(Nanos::MAX)) }
}

/// The first activation that answers a fault, ns. If the fault killed no process, an activation
/// answers it only after a suspicion.
fn activation(run: &RunLog, fault: &FaultFacts) -> Option<Nanos> {
    let instance = run.plan.systems.node(fault.node).instance;
    let activation = run.first_activation(instance, fault.hit.at)?;
    let answers = fault.kind.kills()
        || run.mark_after(instance, "suspected", fault.hit.at).is_some_and(|at| at <= activation);
    answers.then_some(activation)
}
