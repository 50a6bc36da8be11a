//! Excuses for what happens to inputs before they enter the job. No strategy can prevent that, and
//! the plan knows which inputs it concerns, so only those are excused.

use super::bounds::{Excuses, OLD_ROWS, Scope, downstream};
use super::table::Excuse;
use crate::judge::checkers::{Comparison, state};
use crate::plan::intake::{Mishap, MishapGroup};
use crate::plan::reach::{behind, time_shift};
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{Answer, Claim, Delivery, Downstream};

pub const DEPENDS_ON_ORDER: &str = "inputs came out of order, and the right results of that order \
    are unknown; test the running totals and the windows of event time without other state or \
    filters behind them";

pub fn add(case: &Comparison, excuses: &mut Excuses) {
    let plan = &case.run.plan;
    let systems = &plan.systems;
    for (&MishapGroup { mishap, fault, operator }, times) in &plan.intake.mishaps {
        let at = plan.faults[fault].at;
        // The write of an old input may remain the last one of its row.
        if plan.has_reader(Reads::Upsert) && mishap != Mishap::Skipped {
            excuses.add_scoped(Excuse::RedeliveredRows, OLD_ROWS, at, Scope::Overwritten);
        }
        let (excuse, delivery) = match mishap {
            Mishap::Skipped => (Excuse::SkippedInputs, Delivery::GAP),
            Mishap::Late => (Excuse::LateEvents, Delivery::GAP),
            Mishap::Repeated => (Excuse::RepeatedInputs, Delivery::DUPLICATES),
            Mishap::Overtaken | Mishap::Delayed => continue,
        };
        let own = systems.operator(operator).operator().map(|task| Downstream::of(task.span()));
        let spoilt = own.unwrap_or(Downstream::Stateless).max(behind(systems, operator, |_| true));
        let state_same = spoilt == Downstream::Stateless;
        let claim = Claim { delivery, value: spoilt.value(), state_same, ..Claim::PRECISE };
        let reached = downstream(systems, [operator].into()).into_iter();
        let shifts = reached.map(|id| (id, time_shift(systems, id))).collect();
        let scope = Scope::Inputs { times: times.clone(), shifts };
        excuses.add_scoped(excuse, Answer::Claim(claim), at, scope);
    }
    add_unjudged_order(case, excuses);
}

/// Withdraws the claim if results differ that depend on order, and no account can judge them.
fn add_unjudged_order(case: &Comparison, excuses: &mut Excuses) {
    let plan = &case.run.plan;
    if plan.intake.order_dependent.is_empty() || case.ignores_timed_outputs {
        return;
    }
    let reached = downstream(&plan.systems, plan.intake.order_dependent.clone());
    let outputs = case.ledger.wrong().chain(case.ledger.lost());
    let mut sinks = outputs.filter_map(|output| plan.systems.output_paths.sink(&output.semantic));
    let differs = sinks.any(|sink| reached.contains(&sink))
        || !state::check_except(case, &|operator| !reached.contains(&operator)).is_empty();
    if differs && let Some(first) = plan.intake.mishaps.keys().map(|group| group.fault).min() {
        let answer = Answer::NotCovered(DEPENDS_ON_ORDER);
        let at = plan.faults[first].at;
        excuses.add_scoped(Excuse::ReorderedInputs, answer, at, Scope::Sinks(reached));
    }
}

/// Whether the reference run does not say which results are right in the order of this run.
pub fn has_unjudged_order(excuses: &Excuses) -> bool {
    excuses.answers.iter().any(|(excuse, _)| *excuse == Excuse::ReorderedInputs)
}
