//! Disorder explains only what it causes alone.
//!
//! Late, skipped and repeated inputs change results, so the reference run cannot show whether a
//! recovery has changed them further. But the sources replay the same log, in the same order and with
//! the same watermarks. A run is therefore also compared with the run that has only its disorder.
//!
//! Reports the outputs and final states that differ from those of that run, unless the claims of the
//! strategies allow it. The ledger cannot do this, because a repeated input gives two right outputs
//! with one id.

use super::{Comparison, Excuse, claims, state};
use crate::world::Ended;
use crate::world::run::{RunLog, run};
use aftermath_judge::finding::Finding;
use aftermath_judge::ledger::WITNESSES_MAX;
use aftermath_judge::outputs::{Delivery, Names};
use aftermath_record::record::{Checker, Claimed, ValueClass, Witness};
use aftermath_record::words::plural;
use aftermath_systems::protocol::{Payload, SemanticId};
use std::collections::BTreeMap;
use tracing::subscriber::{NoSubscriber, with_default};

const NO_CONTROL: &str = "the run with only the disorder of the inputs did not come to its end; \
    remove the other faults to see why";

/// # Errors
/// Why the run cannot be compared, and so cannot hold.
pub fn check(
    case: &Comparison,
    without: Option<Excuse>,
) -> Result<(Vec<Finding>, Vec<Witness>), &'static str> {
    let (mut findings, mut all_witnesses) = (Vec::new(), Vec::new());
    for (checker, noun, witnesses) in forbidden_differences(case, without)? {
        let Some(first) = witnesses.first() else { continue };
        let text = format!(
            "the disorder of the inputs does not explain {}, starting with {}",
            plural(witnesses.len() as u64, noun),
            first.subject
        );
        findings.push(Finding::of_claim(checker, text));
        all_witnesses.extend(witnesses.into_iter().take(WITNESSES_MAX));
    }
    Ok((findings, all_witnesses))
}

/// Whether the run has disorder, and ends with the outputs and the states that this alone gives.
/// Events that come late all day spoil results until the stream ends, however long that is.
pub fn explains_the_end(case: &Comparison) -> bool {
    if case.run.plan.intake.mishaps.is_empty() || case.run.ended != Ended::Drained {
        return false;
    }
    let Some(control) = control(case) else { return true };
    let is_last = |output: &&Delivery| {
        let last_test = case.reference_facts.last_tests.get(&output.semantic.kind);
        last_test.is_none_or(|at| output.scheduled >= *at)
    };
    let last = |run| -> BTreeMap<SemanticId, &Payload> {
        writes(run).filter(is_last).map(|write| (write.semantic, &write.payload)).collect()
    };
    control.ended == Ended::Drained
        && state::leaders_that_differ(case.run, control).is_empty()
        && last(case.run) == last(control)
}

/// The run with only the disorder; `None` if that is the run itself, or if it has no disorder.
fn control<'a>(case: &'a Comparison) -> Option<&'a RunLog> {
    let plan = case.run.plan.only_disorder.as_ref()?;
    // `replay` prints the debug messages of the run itself, and not those of this one.
    Some(case.only_disorder.get_or_init(|| with_default(NoSubscriber::new(), || run(plan, false))))
}

/// The checker of a property, a noun for its violation, and all of these.
type Difference = (Checker, &'static str, Vec<Witness>);

/// The differences in each property that the strategies claim.
fn forbidden_differences(
    case: &Comparison,
    without: Option<Excuse>,
) -> Result<Vec<Difference>, &'static str> {
    if case.run.plan.only_disorder.is_none() {
        return Ok(Vec::new());
    }
    let Claimed::Guarantee(claim) = claims::claim_behind_intake(case, without) else {
        return Ok(Vec::new());
    };
    // Other checkers deal with a run that has not come to its end.
    if case.run.ended != Ended::Drained {
        return Ok(Vec::new());
    }
    let control = control(case).filter(|it| it.ended == Ended::Drained).ok_or(NO_CONTROL)?;
    let mut differences = Vec::new();
    if !claim.gap {
        let lost = surplus(control, case.run, Checker::Lost);
        differences.push((Checker::Lost, "lost output", lost));
    }
    if claim.value == ValueClass::Same {
        differences.push((Checker::WrongValue, "wrong output", wrong(case.run, control)));
        if !claim.duplicates {
            let duplicated = surplus(case.run, control, Checker::Duplicate);
            differences.push((Checker::Duplicate, "duplicated output", duplicated));
        }
    }
    if claim.state_same {
        let states = state::leaders_that_differ(case.run, control);
        differences.push((Checker::State, "final state", states));
    }
    Ok(differences)
}

fn writes(run: &RunLog) -> impl Iterator<Item = &Delivery> {
    run.deliveries.iter().chain(&run.rewrites)
}

/// The writes of a run whose value no write of the control run has for that id.
fn wrong(run: &RunLog, control: &RunLog) -> Vec<Witness> {
    let mut values: BTreeMap<SemanticId, Vec<&Payload>> = BTreeMap::new();
    for write in writes(control) {
        values.entry(write.semantic).or_default().push(&write.payload);
    }
    let mut witnesses = Vec::new();
    for write in writes(run) {
        let right = values.get(&write.semantic).map_or(&[][..], Vec::as_slice);
        if !right.contains(&&write.payload) {
            witnesses.push(Witness {
                checker: Checker::WrongValue,
                subject: run.output(&write.semantic),
                expected: right.first().map_or("nothing".into(), |value| run.value(value)),
                observed: run.value(&write.payload),
                at_ns: Some(write.at),
            });
        }
    }
    witnesses
}

/// The outputs that `more` has more often than `fewer`. With `Checker::Lost`, the first of the two is
/// the control run.
fn surplus(more: &RunLog, fewer: &RunLog, checker: Checker) -> Vec<Witness> {
    let mut copies: BTreeMap<SemanticId, (&Delivery, u64, u64)> = BTreeMap::new();
    for output in &more.deliveries {
        copies.entry(output.semantic).or_insert((output, 0, 0)).1 += 1;
    }
    for output in &fewer.deliveries {
        if let Some((_, _, of_fewer)) = copies.get_mut(&output.semantic) {
            *of_fewer += 1;
        }
    }
    let mut witnesses = Vec::new();
    for (output, of_more, of_fewer) in copies.into_values() {
        if of_more > of_fewer {
            let is_lost = checker == Checker::Lost;
            let (expected, observed) =
                if is_lost { (of_more, of_fewer) } else { (of_fewer, of_more) };
            witnesses.push(Witness {
                checker,
                subject: more.output(&output.semantic),
                expected: plural(expected, "output"),
                observed: plural(observed, "output"),
                at_ns: (!is_lost).then_some(output.at),
            });
        }
    }
    witnesses
}
