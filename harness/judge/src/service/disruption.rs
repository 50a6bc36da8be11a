//! Prepares the outputs of a service or an engine for the measurement of downtime and recovery
//! time: gives each its route and its [deadlines](crate::lateness).
//!
//! The harness cannot know which host serves an input. So the route of an output is the key of its
//! input, and the parts that can be down are each key and the service as a whole.

use super::ServiceRun;
use super::outputs::ServiceOutputs;
use crate::disruption::Account;
use crate::lag::{NormalLag, lag};
use crate::lateness::{ExpectedOutput, Fate, LagSample, lags_of_neighbours};
use crate::ledger::Ledger;
use crate::outputs::Delivery;
use aftermath_core::hosts::{HostsPlan, RunResult};
use aftermath_systems::protocol::{Nanos, SECOND, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// The neighbours of an output are scheduled within about this time of it, ns.
const NEIGHBOURS_WITHIN: Nanos = 2 * SECOND;

/// How the service behaves without faults.
pub struct Undisturbed<'a> {
    /// The outputs of the reference run, or those before the first fault if runs do not repeat.
    pub outputs: &'a [Delivery],
    pub normal_lag: &'a NormalLag,
    /// The extra lag that every deadline allows, ns.
    pub margin: Nanos,
}

/// Lists the outputs that the service should have delivered, and what became of them.
pub fn account(
    judged: &ServiceRun,
    run: &RunResult,
    outputs: &ServiceOutputs,
    ledger: &Ledger,
    undisturbed: &Undisturbed,
) -> Account<'static> {
    let keys = Keys::of(judged.plan);
    let deadlines = Deadlines::new(judged, &keys, undisturbed);
    let mut expected = Vec::new();
    let mut known_ids = BTreeSet::new();
    for (Delivery { semantic, .. }, _, fate) in ledger.fates() {
        known_ids.insert(*semantic);
        expected.push(deadlines.expect(semantic.index, Some(semantic), fate));
    }
    // The ledger has no row for the outputs of inputs that are rejected, unanswered or pending.
    for Delivery { semantic, .. } in &outputs.reference {
        if known_ids.insert(*semantic) {
            let fate = if is_rejected(run, semantic.index) { Fate::Lost } else { Fate::Pending };
            expected.push(deadlines.expect(semantic.index, Some(semantic), fate));
        }
    }
    // A rejection is an outage for the client even if the input has no output.
    let with_output: BTreeSet<u64> = known_ids.iter().map(|id| id.index).collect();
    for input in 0..judged.plan.inputs.len() as u64 {
        if is_rejected(run, input)
            && judged.reference.as_ref().is_ok_and(|reference| reference.accepted(input))
            && !with_output.contains(&input)
        {
            expected.push(deadlines.expect(input, None, Fate::Lost));
        }
    }
    expected.sort_by_key(|output| (output.due, output.scheduled));
    let mut others = Vec::new();
    for output in ledger.unexpected() {
        if let Some(key) = keys.by_input.get(output.semantic.index as usize) {
            others.push((*key, output.at));
        }
    }
    let whole_service = keys.count;
    Account {
        count: expected.len(),
        nth: Box::new(move |nth| expected[nth]),
        others,
        parts: (0..keys.count).map(|key| vec![key, whole_service]).collect(),
        period: judged.case.config.pace.spacing().unwrap_or(0),
        replacements: Vec::new(),
        is_probed: true,
        is_drained: false,
        length: run.length_ns,
    }
}

fn is_rejected(run: &RunResult, input: u64) -> bool {
    run.sent.get(input as usize).is_some_and(|sent| sent.rejection().is_some())
}

/// The keys of the inputs, numbered from 0 in the order of their first use.
struct Keys {
    by_input: Vec<usize>,
    count: usize,
}

impl Keys {
    fn of(plan: &HostsPlan) -> Keys {
        let mut numbers: BTreeMap<&str, usize> = BTreeMap::new();
        let mut by_input = Vec::with_capacity(plan.inputs.len());
        for input in &plan.inputs {
            let next = numbers.len();
            by_input.push(*numbers.entry(&input.key).or_insert(next));
        }
        Keys { by_input, count: numbers.len() }
    }

    fn of_output(&self, output: &Delivery) -> usize {
        self.by_input[output.semantic.index as usize]
    }
}

/// What the deadlines of outputs are made from.
struct Deadlines<'a> {
    plan: &'a HostsPlan,
    keys: &'a Keys,
    undisturbed: &'a Undisturbed<'a>,
    reference_lags: BTreeMap<SemanticId, ReferenceLags>,
    /// An output that has no lag in the reference run is due after this time, ns.
    median_lag: Nanos,
}

impl<'a> Deadlines<'a> {
    fn new(judged: &'a ServiceRun, keys: &'a Keys, undisturbed: &'a Undisturbed) -> Deadlines<'a> {
        // The lags of real processes differ in each run, so no output has a lag of its own.
        let reference = if judged.capabilities().deterministic { undisturbed.outputs } else { &[] };
        Deadlines {
            plan: judged.plan,
            keys,
            undisturbed,
            reference_lags: reference_lags(reference, keys),
            median_lag: median(undisturbed.outputs.iter().map(lag).collect()),
        }
    }

    /// The expected output with this id. Without an id, it stands for the acceptance of the input.
    fn expect(&self, input: u64, id: Option<&SemanticId>, fate: Fate) -> ExpectedOutput {
        let scheduled = self.plan.inputs[input as usize].due;
        let global_deadline = scheduled + self.undisturbed.normal_lag.at(scheduled);
        let lags = id.and_then(|id| self.reference_lags.get(id));
        let route_deadline = match lags {
            Some(lags) => scheduled + lags.neighbours + self.undisturbed.margin,
            None => global_deadline,
        };
        ExpectedOutput {
            route: self.keys.by_input[input as usize],
            scheduled,
            due: scheduled + lags.map_or(self.median_lag, |lags| lags.own),
            // The buffers and timers of a service are unknown, so no stricter deadline is safe.
            own_deadline: route_deadline,
            route_deadline,
            global_deadline,
            fate,
        }
    }
}

/// The lags that the reference run gives for one output, ns.
struct ReferenceLags {
    own: Nanos,
    /// The lag that its neighbours allow it.
    neighbours: Nanos,
}

/// The lags of each output of the reference run.
///
/// One key has too few outputs to show how much its lag varies, so the neighbours of an output are
/// those of all keys at that time. A few very slow keys must not excuse the others, though. The
/// allowance is therefore capped at the worst lag of the output's key, or at twice that of the
/// median key if that is more. A quarter is then added, because the service's timers are unknown.
fn reference_lags(reference: &[Delivery], keys: &Keys) -> BTreeMap<SemanticId, ReferenceLags> {
    let mut worst_by_key: Vec<Option<Nanos>> = vec![None; keys.count];
    for output in reference {
        let worst = &mut worst_by_key[keys.of_output(output)];
        *worst = Some(lag(output)).max(*worst);
    }
    let of_median_key = median(worst_by_key.iter().flatten().copied().collect());
    let samples: Vec<_> = reference
        .iter()
        .map(|output| LagSample { route: 0, scheduled: output.scheduled, lag: lag(output) })
        .collect();
    reference
        .iter()
        .zip(lags_of_neighbours(&samples, 1, NEIGHBOURS_WITHIN))
        .map(|(output, of_all_keys)| {
            let of_own_key = worst_by_key[keys.of_output(output)].unwrap_or(0);
            let capped = of_all_keys.min(of_own_key.max(2 * of_median_key));
            (output.semantic, ReferenceLags { own: lag(output), neighbours: capped + capped / 4 })
        })
        .collect()
}

/// The lower median; 0 without values.
fn median(mut values: Vec<Nanos>) -> Nanos {
    let Some(last) = values.len().checked_sub(1) else { return 0 };
    *values.select_nth_unstable(last / 2).1
}
