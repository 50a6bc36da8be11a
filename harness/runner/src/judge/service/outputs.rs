//! The outputs of a service as the ledger knows them: one that came is a delivery, and the run
//! without faults says which ones are due.

use super::ServiceRun;
use crate::judge::outputs::{Delivery, Names, Route};
use aftermath_core::hosts::{Output, PendingInputs, RunResult};
use aftermath_systems::protocol::{MILLISECOND, Nanos, Payload, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

pub struct ServiceOutputs {
    /// In the order of arrival.
    pub came: Vec<Delivery>,
    /// The outputs that must come, once each.
    pub expected: Vec<Delivery>,
    /// The outputs of the run without faults, in the order of arrival, once each.
    pub reference: Vec<Delivery>,
    /// Duplicate outputs of the reference run.
    pub repeated_in_reference: u64,
    /// Missing outputs that may still come. They are not in `expected`.
    pub pending: u64,
    /// Outputs of the reference run for inputs that had not been sent.
    pub invented_in_reference: u64,
    texts: Texts,
}

/// The `kind` in the id of an output whose input had not been sent. No such output is expected.
const INVENTED: u16 = 1;

/// Simulated times are rounded, so an output may seem to precede its input by this much.
const EARLY_NS: Nanos = 2 * MILLISECOND;

/// Numbers for texts, the same in both runs.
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

    fn delivery(&mut self, judged: &ServiceRun, output: &Output) -> Delivery {
        let due = judged.plan.inputs.get(output.input as usize).map(|input| input.due);
        // Only a simulated clock is exact enough to show that an output came before its input.
        let is_exact = judged.capabilities().virtual_time;
        let was_sent = due.is_some_and(|due| !is_exact || due <= output.at + EARLY_NS);
        let kind = if was_sent { 0 } else { INVENTED };
        let scheduled = due.filter(|_| was_sent).unwrap_or(output.at);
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
        let [came, mut of_reference] = [run, reference].map(|seen| -> Vec<Delivery> {
            seen.outputs.iter().map(|output| texts.delivery(judged, output)).collect()
        });
        of_reference.retain(|output| output.semantic.kind != INVENTED);
        let genuine = of_reference.len();
        let mut known = BTreeSet::new();
        of_reference.retain(|output| known.insert(output.semantic));

        // Nothing is promised about a rejected input: its outputs are due only if they came.
        let arrived: BTreeSet<SemanticId> = came.iter().map(|output| output.semantic).collect();
        let mut expected = of_reference.clone();
        expected.retain(|due| run.accepted(due.semantic.index) || arrived.contains(&due.semantic));

        // The reference run does not know the outputs of an input that it rejected or dropped.
        let may_drop = judged.case.config.filters || judged.case.config.aggregates;
        let in_reference = reference.inputs_with_output();
        for output in came.iter().filter(|output| output.semantic.kind != INVENTED) {
            let input = output.semantic.index;
            let is_known = reference.accepted(input)
                && reference.pending.is_none()
                && (may_drop || in_reference.contains(&input));
            if !is_known && known.insert(output.semantic) {
                expected.push(output.clone());
            }
        }
        // An input that only this run accepted still needs some output.
        let in_run = run.inputs_with_output();
        for (input, planned) in (0..).zip(&judged.plan.inputs) {
            let has_output = in_run.contains(&input) || in_reference.contains(&input);
            if !may_drop && !has_output && run.accepted(input) && !reference.accepted(input) {
                let what = String::new();
                let value = String::new();
                let any = Output { at: planned.due, input, what, value };
                expected.push(texts.delivery(judged, &any));
            }
        }
        ServiceOutputs {
            pending: remove_pending(&mut expected, &arrived, run),
            repeated_in_reference: (genuine - of_reference.len()) as u64,
            invented_in_reference: (reference.outputs.len() - genuine) as u64,
            came,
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
    let missing = expected.iter().filter(|output| !arrived.contains(&output.semantic));
    let missing: BTreeSet<u64> = missing.map(|output| output.semantic.index).collect();
    let inputs = match &pending.inputs {
        PendingInputs::Ids(ids) => ids.clone(),
        // In a queue, the newest inputs are the likeliest to be waiting.
        PendingInputs::AtMost(count) => missing.into_iter().rev().take(*count as usize).collect(),
        PendingInputs::Unknown => missing,
    };
    let before = expected.len();
    expected.retain(|due| arrived.contains(&due.semantic) || !inputs.contains(&due.semantic.index));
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
