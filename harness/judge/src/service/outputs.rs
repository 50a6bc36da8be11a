//! Works out which outputs of a service must arrive, and converts outputs for the ledger.
//!
//! The reference run alone cannot say what must arrive, because the two runs may have accepted
//! different inputs:
//!
//! | The judged run | The reference run | Expected of the input |
//! |---|---|---|
//! | accepted it | has its outputs | those outputs |
//! | did not accept it | has its outputs | those of them that arrived, so none can be lost |
//! | has outputs for it | did not accept it | the outputs that arrived, once each |
//! | accepted it | did not accept it | some output, unless the service filters or aggregates |

use super::ServiceRun;
use crate::outputs::{Delivery, Names, Route};
use aftermath_core::hosts::{Output, PendingInputs, RunResult};
use aftermath_systems::protocol::{MILLISECOND, Nanos, Payload, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

pub struct ServiceOutputs {
    /// The outputs of the judged run, in the order of arrival.
    pub arrived: Vec<Delivery>,
    /// The outputs that must arrive, once each.
    pub expected: Vec<Delivery>,
    /// The outputs of the reference run, in the order of arrival and without duplicates.
    pub reference: Vec<Delivery>,
    /// The number of duplicates in the reference run.
    pub repeated_in_reference: u64,
    /// The number of missing outputs that may still arrive. They are not in `expected`.
    pub pending: u64,
    /// The number of outputs of the reference run for inputs that had not been sent.
    pub invented_in_reference: u64,
    texts: Texts,
}

/// The `kind` in the id of an output whose input had not been sent. No such output is expected.
const INVENTED: u16 = 1;

/// Simulated times are rounded, so an output may seem to precede its input by this much.
const EARLY_NS: Nanos = 2 * MILLISECOND;

/// Gives each text a number, because the ledger compares numbers. Both runs share one table.
#[derive(Default)]
struct Texts {
    numbers: BTreeMap<String, u32>,
    list: Vec<String>,
}

impl Texts {
    fn number(&mut self, text: &str) -> u32 {
        if let Some(number) = self.numbers.get(text) {
            return *number;
        }
        let number = self.list.len() as u32;
        self.list.push(text.to_string());
        self.numbers.insert(text.to_string(), number);
        number
    }

    fn deliveries(&mut self, judged: &ServiceRun, result: &RunResult) -> Vec<Delivery> {
        result.outputs.iter().map(|output| self.delivery(judged, output)).collect()
    }

    /// Converts an output. Its id is made of its input and its `what`.
    fn delivery(&mut self, judged: &ServiceRun, output: &Output) -> Delivery {
        let due = judged.plan.inputs.get(output.input as usize).map(|input| input.due);
        // Only a simulated clock is exact enough to show that an output came before its input.
        let is_exact = judged.capabilities().virtual_time;
        let was_sent = due.is_some_and(|due| !is_exact || due <= output.at + EARLY_NS);
        let kind = if was_sent { 0 } else { INVENTED };
        let scheduled = match due {
            Some(due) if was_sent => due,
            _ => output.at,
        };
        // A value that differs between two reference runs cannot be compared.
        let is_unstable =
            judged.run.as_ref().is_ok_and(|run| run.unstable_values.contains(&output.input));
        let value = if is_unstable { "" } else { &output.value };
        let key = self.number(&output.what);
        Delivery {
            at: output.at,
            semantic: SemanticId { kind, key, index: output.input },
            scheduled,
            // A host that serves after a fault has recovered from it.
            lineage: scheduled,
            route: Route::default(),
            transaction_age_ms: 0,
            payload: Payload::Pair { key, value: i64::from(self.number(value)) },
        }
    }
}

impl ServiceOutputs {
    pub fn new(judged: &ServiceRun, run: &RunResult, reference: &RunResult) -> ServiceOutputs {
        let mut texts = Texts::default();
        let arrived = texts.deliveries(judged, run);
        let mut of_reference = texts.deliveries(judged, reference);
        of_reference.retain(|output| output.semantic.kind != INVENTED);
        let not_invented = of_reference.len();
        let mut known_ids = BTreeSet::new();
        of_reference.retain(|output| known_ids.insert(output.semantic));

        // Nothing is promised about a rejected input, so expect only its outputs that arrived.
        let arrived_ids: BTreeSet<SemanticId> =
            arrived.iter().map(|output| output.semantic).collect();
        let mut expected = of_reference.clone();
        expected.retain(|output| {
            run.accepted(output.semantic.index) || arrived_ids.contains(&output.semantic)
        });

        // The reference run does not know the outputs of an input that it rejected or dropped.
        let may_drop = judged.case.config.filters || judged.case.config.aggregates;
        let in_reference = reference.inputs_with_output();
        for output in arrived.iter().filter(|output| output.semantic.kind != INVENTED) {
            let input = output.semantic.index;
            let reference_knows_input = reference.accepted(input)
                && reference.pending.is_none()
                && (may_drop || in_reference.contains(&input));
            if !reference_knows_input && known_ids.insert(output.semantic) {
                expected.push(output.clone());
            }
        }

        // An input that only this run accepted still needs some output.
        let in_run = run.inputs_with_output();
        for (input, planned) in (0..).zip(&judged.plan.inputs) {
            let has_output = in_run.contains(&input) || in_reference.contains(&input);
            if !may_drop && !has_output && run.accepted(input) && !reference.accepted(input) {
                let placeholder =
                    Output { at: planned.due, input, what: String::new(), value: String::new() };
                expected.push(texts.delivery(judged, &placeholder));
            }
        }
        ServiceOutputs {
            pending: remove_pending(&mut expected, &arrived_ids, run),
            repeated_in_reference: (not_invented - of_reference.len()) as u64,
            invented_in_reference: (reference.outputs.len() - not_invented) as u64,
            arrived,
            expected,
            reference: of_reference,
            texts,
        }
    }
}

/// Removes the missing outputs that pending work explains, and returns their number.
fn remove_pending(
    expected: &mut Vec<Delivery>,
    arrived: &BTreeSet<SemanticId>,
    run: &RunResult,
) -> u64 {
    let Some(pending) = &run.pending else { return 0 };
    let missing: BTreeSet<u64> = expected
        .iter()
        .filter(|output| !arrived.contains(&output.semantic))
        .map(|output| output.semantic.index)
        .collect();
    let pending_inputs = match &pending.inputs {
        PendingInputs::Ids(ids) => ids.clone(),
        // In a queue, the newest inputs are the likeliest to be waiting.
        PendingInputs::AtMost(count) => missing.into_iter().rev().take(*count as usize).collect(),
        PendingInputs::Unknown => missing,
    };
    let before = expected.len();
    expected.retain(|output| {
        arrived.contains(&output.semantic) || !pending_inputs.contains(&output.semantic.index)
    });
    (before - expected.len()) as u64
}

impl Names for ServiceOutputs {
    fn output(&self, id: &SemanticId) -> String {
        match &*self.texts.list[id.key as usize] {
            _ if id.kind == INVENTED => format!("id {}, which had not been sent", id.index),
            "" => format!("input {}", id.index),
            what => format!("input {} ({what})", id.index),
        }
    }

    fn value(&self, value: &Payload) -> String {
        let Payload::Pair { value, .. } = value else { return String::new() };
        self.texts.list[*value as usize].to_string()
    }
}
