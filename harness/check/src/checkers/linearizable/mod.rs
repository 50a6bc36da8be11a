//! Linearizability of registers and strings, key by key.

mod machine;
mod search;
mod visited;
mod witness;

use super::findings::{Findings, Violation};
use super::part::Part;
use crate::model::Budget;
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

pub(super) fn check(parts: &[Part], budget: Budget, findings: &mut Findings) {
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
            let Some(machine) = &Machine::new(part, budget.memory_bytes, findings) else {
                may_show_a_write = true;
                exhausted.get_or_insert((part.key, Answer::OutOfMemory));
                return true;
            };
            may_show_a_write = may_show_a_write || machine.has_read_after_write();
            let budget = Budget { memory_bytes: budget.memory_bytes - machine.bytes(), ..budget };
            let quick = QUICK_STEPS * (machine.steps.len() as u64 + 1);
            let share = if is_quick { quick.min(steps) } else { even_share };
            let (answer, spent) =
                search(machine, &machine.steps, Budget { steps: share, ..budget });
            steps = steps.saturating_sub(spent);
            match answer {
                Answer::Linearizable => {}
                Answer::Stuck(culprit) => report(part, machine, culprit, budget, findings),
                Answer::OutOfSteps | Answer::OutOfMemory => {
                    exhausted.get_or_insert((part.key, answer));
                    return true;
                }
            }
            false
        });
    }
    if !may_show_a_write {
        findings.doubt("no read succeeded after an acknowledged write to its key".to_owned());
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

fn report(part: &Part, machine: &Machine, culprit: usize, budget: Budget, findings: &mut Findings) {
    let impossible = &part.history[culprit];
    if findings.has(AnomalyKind::NotLinearizable) {
        return findings.add(NOT_LINEARIZABLE, 1, format_args!("nor {impossible}"), &[]);
    }
    let (witness, is_whole) = witness::shrink(machine, culprit, budget);
    let note = if is_whole { "" } else { " (the witness is only the end of the proof)" };
    let example = format!("no order of the operations explains {impossible}{note}");
    findings.add(NOT_LINEARIZABLE, 1, example, &witness);
}
