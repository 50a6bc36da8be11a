//! Linearizability of registers, strings and locks, key by key.

mod machine;
mod necessary;
mod object;
mod search;
mod visited;
mod witness;

pub(crate) use object::{Evidence, Holds, Meaning, Object};

use super::findings::{Findings, Violation};
use super::part::Part;
use crate::history::Operation;
use crate::options::Budget;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use machine::Machine;
use search::{Answer, search};

const NOT_LINEARIZABLE: Violation = Violation {
    kind: AnomalyKind::NotLinearizable,
    one: "key is not linearizable",
    many: "keys are not linearizable",
};

/// The steps that each operation adds to its key's first attempt. Most keys need far fewer.
const QUICK_STEPS: u64 = 2_000;

/// The steps for a key that is known not to be linearizable. They find its first such operation.
const REFUTED_STEPS: u64 = 200_000;

pub(crate) fn check(
    object: &Object,
    parts: &[Part],
    initial: &Value,
    budget: Budget,
    findings: &mut Findings,
) {
    let mut open: Vec<&Part> = parts.iter().collect();
    let mut may_show_a_write = false;
    // A quick round comes first, so that one hard key cannot hide a violation on another.
    let mut steps = budget.steps;
    let mut exhausted = None;
    for is_quick in [true, false] {
        let mut keys_left = open.len() as u64;
        exhausted = None;
        open.retain(|part| {
            let even_share = steps / keys_left;
            keys_left -= 1;
            // Only one machine exists at a time, so the memory does not grow with the keys.
            let Some(machine) = &Machine::new(object, part, initial, budget.memory_bytes, findings)
            else {
                may_show_a_write = true;
                exhausted.get_or_insert((part.key, Answer::OutOfMemory));
                return true;
            };
            may_show_a_write = may_show_a_write
                || match object.evidence {
                    Evidence::ReadAfterWrite => machine.has_read_after_write(),
                    Evidence::Custom { is_in, .. } => is_in(part),
                };
            let budget = Budget { memory_bytes: budget.memory_bytes - machine.bytes(), ..budget };
            let quick = QUICK_STEPS * (machine.steps.len() as u64 + 1);
            let refuted = if is_quick { necessary::refute(machine) } else { None };
            let quick = if refuted.is_some() { quick.min(REFUTED_STEPS) } else { quick };
            let share = if is_quick { quick.min(steps) } else { even_share };
            let (answer, spent) =
                search(machine, &machine.steps, Budget { steps: share, ..budget });
            steps = steps.saturating_sub(spent);
            match (answer, refuted) {
                (Answer::Linearizable, _) => {}
                (Answer::Stuck(culprit), _) => {
                    let witness = || witness::shrink(machine, culprit, budget);
                    report(object, part, culprit, witness, findings);
                }
                (_, Some(witness)) => {
                    report(object, part, witness[witness.len() - 1], || (witness, true), findings);
                }
                (Answer::OutOfSteps | Answer::OutOfMemory, None) => {
                    exhausted.get_or_insert((part.key, answer));
                    return true;
                }
            }
            false
        });
    }
    if !may_show_a_write {
        let reason = match object.evidence {
            Evidence::ReadAfterWrite => "no read succeeded after an acknowledged write to its key",
            Evidence::Custom { missing, .. } => missing,
        };
        findings.doubt(reason.to_owned());
    }
    if let Some((key, answer)) = exhausted {
        let place = if key.is_null() { "" } else { &format!(" of key {key}") };
        let limit = match answer {
            Answer::OutOfMemory => format!("{} bytes of memory", budget.memory_bytes),
            _ => format!("{} steps", budget.steps),
        };
        findings.doubt(format!("the search for a linearization{place} needs more than {limit}"));
    }
}

/// `witness` gives the operations that prove it, and whether none was cut off.
fn report(
    object: &Object,
    part: &Part,
    culprit: usize,
    witness: impl FnOnce() -> (Vec<usize>, bool),
    findings: &mut Findings,
) {
    let impossible = &part.history[culprit];
    if findings.has(AnomalyKind::NotLinearizable) {
        return findings.add(NOT_LINEARIZABLE, 1, format_args!("nor {impossible}"), &[]);
    }
    let (witness, is_whole) = witness();
    let note = match (object.hint)(impossible) {
        _ if !is_whole => " (the witness is only the end of the proof)",
        Some(hint) => &format!(" ({hint})"),
        None if may_be_initial(part, culprit) => {
            " (if keys start with this value, pass `--initial`)"
        }
        None => "",
    };
    let example = format!("no order of the operations explains {impossible}{note}");
    findings.add(NOT_LINEARIZABLE, 1, example, &witness);
}

/// Whether an operation found a value before any write was acknowledged.
fn may_be_initial(part: &Part, culprit: usize) -> bool {
    let is_earlier_write = |(index, operation): (usize, &Operation)| {
        part.functions.is_acknowledged_write(operation) && part.order.precedes(index, culprit)
    };
    !part.operations().any(is_earlier_write)
}
