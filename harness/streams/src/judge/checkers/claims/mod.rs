//! Compares the claims of the strategies with the observed outputs.
//!
//! A claim is a value that a strategy states for one situation, and a run may contain several: each
//! loss of a leader, and each read of a store that has lost a save. The claims join to the weakest,
//! and "not covered" is the weakest of all. Each claim excuses only the outputs that its cause can
//! explain: `table` lists the excuses, and `bounds` limits them.

mod arrival;
mod back_pressure;
mod bounds;
mod failover;
mod filtered;
mod gave_up;
mod intake;
mod lost_saves;
pub mod miscounted;
mod redelivered;
mod reopened;
mod repairs;
mod rescaling;
mod sources;
mod table;
mod transactions;
mod unfenced;

use super::{Comparison, inputs};
use crate::plan::reach::undisturbed;
use aftermath_judge::finding::Finding;
use aftermath_record::conditions::Loss;
use aftermath_record::record::{Claimed, Guarantee, ValueClass, Witness};
use aftermath_systems::claim::{Answer, Claim, Value};
use aftermath_systems::protocol::OperatorId;
use bounds::Excuses;
pub use intake::{DEPENDS_ON_ORDER, has_unjudged_order};
use std::collections::BTreeSet;
pub use table::Excuse;
pub use transactions::late_timeout;

/// Collects everything that lowers the claim of a run, apart from the excuse `without`. The order
/// decides which reason a run that is not covered gets, and which of two excuses for one output is
/// recorded.
pub fn excuses<'a>(case: &'a Comparison<'a>, without: Option<Excuse>) -> Excuses<'a> {
    collect(case, without, intake::add)
}

/// What the strategies claim for the inputs as the sources have delivered them.
pub fn claim_behind_intake(case: &Comparison, without: Option<Excuse>) -> Claimed {
    claimed(case, &collect(case, without, |_, _| ()))
}

fn collect<'a>(
    case: &'a Comparison<'a>,
    without: Option<Excuse>,
    add_intake: fn(&Comparison, &mut Excuses),
) -> Excuses<'a> {
    let mut excuses = Excuses::new(case, standing(case), without);
    gave_up::add(case, &mut excuses);
    arrival::add(case, &mut excuses);
    add_intake(case, &mut excuses);
    redelivered::add(case, &mut excuses);
    failover::add(case, &mut excuses);
    failover::add_failed_checkpoints(case, &mut excuses);
    reopened::add(case, &mut excuses);
    unfenced::add(case, &mut excuses);
    rescaling::add(case, &mut excuses);
    lost_saves::add(case, &mut excuses);
    transactions::add(case, &mut excuses);
    back_pressure::add(case, &mut excuses);
    arrival::add_changed_stalls(case, &mut excuses);
    failover::allow_rollbacks(case, &mut excuses);
    filtered::add(case, &mut excuses);
    excuses
}

/// The claim of the whole run, as its record states it.
pub fn claimed(case: &Comparison, excuses: &Excuses) -> Claimed {
    match excuses.joined {
        Answer::NotCovered(why) => {
            Claimed::NotCovered(gave_up::reason(case).unwrap_or_else(|| why.to_string()))
        }
        Answer::Claim(claim) => Claimed::Guarantee(guarantee(&claim)),
    }
}

/// The outputs that no excuse covers, as sentences and witnesses, and the excuses that applied.
/// An excuse applies if it withdraws the claim, or allows something that the run shows.
pub fn apply(
    case: &Comparison,
    excuses: &Excuses,
    observed: &Guarantee,
) -> (Vec<Finding>, Vec<Witness>, BTreeSet<Excuse>) {
    let (unexplained, witnesses, mut applied) = excuses.unexplained();
    if !unexplained.is_empty() && late_timeout(case, excuses).is_some() {
        applied.insert(Excuse::LateTimeout);
    }
    let mut claims = Vec::new();
    for (excuse, answer) in &excuses.answers {
        match answer {
            Answer::Claim(claim) => claims.push((*excuse, guarantee(claim))),
            Answer::NotCovered(_) => drop(applied.insert(*excuse)),
        }
    }
    if matches!(excuses.joined, Answer::NotCovered(_)) {
        return (unexplained, witnesses, applied);
    }
    // These belong to no single output. The first excuse that allows one of them applies to it.
    let shortfalls: [fn(&Guarantee) -> bool; 3] = [
        |guarantee| guarantee.value == ValueClass::Diverges,
        |guarantee| !guarantee.state_same,
        |guarantee| !guarantee.settles,
    ];
    for falls_short in shortfalls.into_iter().filter(|falls_short| falls_short(observed)) {
        let allowing = claims.iter().filter(|(_, claim)| falls_short(claim));
        let mut allowing = allowing.map(|(excuse, _)| *excuse);
        if !allowing.clone().any(|excuse| applied.contains(&excuse)) {
            applied.extend(allowing.next());
        }
    }
    (unexplained, witnesses, applied)
}

/// Why the run lost outputs. The simulator's log tells which ones a timeout took, whether or not
/// that is excused. Each of the others has the cause of the first excuse that covers it.
pub fn losses(case: &Comparison) -> BTreeSet<Loss> {
    let timeouts = case.run.nodes.iter().flat_map(|node| &node.log.timeouts);
    let expired: BTreeSet<_> = timeouts.flat_map(|timeout| &timeout.lost).collect();
    let (timed_out, others): (Vec<_>, Vec<_>) =
        case.ledger.lost().partition(|output| expired.contains(&output.semantic));
    let mut losses = BTreeSet::new();
    losses.extend(timed_out.first().map(|_| Loss::TransactionTimeout));
    if !others.is_empty() {
        let covering = excuses(case, None).covering_losses(others);
        losses.extend(covering.into_iter().filter_map(|(excuse, answer)| loss(excuse, answer)));
    }
    // A window that lacks an input need not lack an output.
    if !case.run.plan.intake.mishaps.is_empty()
        && let Some(Ok(account)) = inputs::account(case)
    {
        for bound in &excuses(case, None).bounds {
            if account.miscounts.missing.iter().any(|input| bound.names_missing(input)) {
                losses.extend(loss(bound.excuse, bound.answer));
            }
        }
    }
    losses
}

fn loss(excuse: Excuse, answer: Answer) -> Option<Loss> {
    Some(match excuse {
        Excuse::MissedInputs => Loss::SourceCannotReplay,
        Excuse::SkippedInputs => Loss::Overtaken,
        Excuse::LateEvents => Loss::LateEvents,
        Excuse::LostSave => Loss::LostSave,
        _ if matches!(answer, Answer::NotCovered(_)) => Loss::NotCovered,
        Excuse::Failover | Excuse::Rollback | Excuse::FailedCheckpoints => Loss::Failover,
        Excuse::InterruptedReplay | Excuse::RedeliveredRows | Excuse::UnfencedRows => {
            Loss::Overwritten
        }
        Excuse::ResentInputs | Excuse::Redelivery | Excuse::RescaledReplay => Loss::RepeatedInputs,
        _ => return None,
    })
}

/// The promise while nothing fails: everything, except that memory may grow.
fn standing(case: &Comparison) -> Claim {
    let systems = &case.run.plan.systems;
    let mut claim = Claim::PRECISE;
    for (index, operator) in systems.operators.iter().enumerate() {
        if operator.operator().is_none() {
            continue;
        }
        let id = OperatorId(index as u16);
        let situation = undisturbed(systems, id);
        claim.memory_bounded &= match case.claim(id, &situation) {
            Answer::Claim(of_operator) => of_operator.memory_bounded,
            Answer::NotCovered(_) => false,
        };
    }
    claim
}

fn guarantee(claim: &Claim) -> Guarantee {
    Guarantee {
        gap: claim.delivery.gap,
        duplicates: claim.delivery.duplicates,
        value: match claim.value {
            Value::Same => ValueClass::Same,
            Value::Converges => ValueClass::Converges,
            Value::Any => ValueClass::Diverges,
        },
        state_same: claim.state_same,
        memory_bounded: Some(claim.memory_bounded),
        settles: claim.settles,
    }
}
