//! Downtime and recovery time of a service or an engine. The run cannot know which host serves an
//! input, so the parts that can be down are the keys of the inputs, and the service as a whole.

use super::ServiceRun;
use super::outputs::ServiceOutputs;
use crate::judge::disruption::Account;
use crate::judge::lag::{NormalLag, lag};
use crate::judge::lateness::{ExpectedOutput, Fate, LagSample, lags_of_neighbours};
use crate::judge::ledger::Ledger;
use crate::judge::outputs::Delivery;
use aftermath_core::hosts::RunResult;
use aftermath_systems::protocol::{Nanos, SECOND, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// The neighbours of an output are due within about this time of it, ns.
const NEIGHBOURS_WITHIN: Nanos = 2 * SECOND;

/// The lags while nothing fails.
pub struct Usual<'a> {
    /// The outputs of the reference run, or those before the first fault if runs do not repeat.
    pub outputs: &'a [Delivery],
    pub lag: &'a NormalLag,
    /// So much more lag is normal, ns.
    pub margin: Nanos,
}

/// What the service owed, and what became of it.
pub fn account(
    judged: &ServiceRun,
    run: &RunResult,
    outputs: &ServiceOutputs,
    ledger: &Ledger,
    usual: &Usual,
) -> Account<'static> {
    let inputs = &judged.plan.inputs;
    let mut keys: BTreeMap<&str, usize> = BTreeMap::new();
    let mut key_of = Vec::with_capacity(inputs.len());
    for input in inputs {
        let next = keys.len();
        key_of.push(*keys.entry(&input.key).or_insert(next));
    }
    // The lags of real processes differ in each run, so no output has a lag of its own.
    let repeated = if judged.capabilities().deterministic { usual.outputs } else { &[] };
    let lags = own_and_usual_lags(repeated, &key_of, keys.len());
    let typical = median(usual.outputs.iter().map(lag).collect());
    let owe = |input: u64, id: Option<SemanticId>, fate: Fate| {
        let scheduled = inputs[input as usize].due;
        let latest = scheduled + usual.lag.at(scheduled);
        let lags = id.and_then(|id| lags.get(&id));
        let route_deadline =
            lags.map_or(latest, |(_, neighbours)| scheduled + neighbours + usual.margin);
        ExpectedOutput {
            route: key_of[input as usize],
            scheduled,
            due: scheduled + lags.map_or(typical, |(own, _)| *own),
            own_deadline: route_deadline,
            route_deadline,
            global_deadline: latest,
            fate,
        }
    };
    let mut owed = Vec::new();
    let mut known = BTreeSet::new();
    for (Delivery { semantic, .. }, _, fate) in ledger.fates() {
        known.insert(*semantic);
        owed.push(owe(semantic.index, Some(*semantic), fate));
    }
    // The ledger has no row for the outputs of inputs that are rejected, unanswered or pending.
    let is_rejected =
        |input: u64| run.sent.get(input as usize).is_some_and(|sent| sent.rejection().is_some());
    for Delivery { semantic, .. } in &outputs.reference {
        if known.insert(*semantic) {
            let fate = if is_rejected(semantic.index) { Fate::Lost } else { Fate::Pending };
            owed.push(owe(semantic.index, Some(*semantic), fate));
        }
    }
    // A rejection is an outage for the client even if the input has no output.
    let with_output: BTreeSet<u64> = known.iter().map(|id| id.index).collect();
    let is_usually_accepted =
        |input: u64| judged.reference.as_ref().is_ok_and(|reference| reference.accepted(input));
    let rejected = (0..inputs.len() as u64).filter(|input| {
        is_rejected(*input) && is_usually_accepted(*input) && !with_output.contains(input)
    });
    owed.extend(rejected.map(|input| owe(input, None, Fate::Lost)));
    owed.sort_by_key(|output| (output.due, output.scheduled));
    let other =
        |output: &&Delivery| Some((*key_of.get(output.semantic.index as usize)?, output.at));
    Account {
        count: owed.len(),
        nth: Box::new(move |nth| owed[nth]),
        others: ledger.unexpected().iter().filter_map(other).collect(),
        parts: (0..keys.len()).map(|key| vec![key, keys.len()]).collect(),
        period: judged.case.config.pace.spacing().unwrap_or(0),
        is_probed: true,
        length: run.length_ns,
    }
}

/// For each output of the reference run, its lag and that of its neighbours, ns. A key has few outputs,
/// and the timers of a service are unknown. So the neighbours are the outputs of all keys at that time,
/// unless some keys are far slower than this one and than most, and they get a quarter more.
fn own_and_usual_lags(
    reference: &[Delivery],
    key_of: &[usize],
    keys: usize,
) -> BTreeMap<SemanticId, (Nanos, Nanos)> {
    let key = |output: &Delivery| key_of[output.semantic.index as usize];
    let mut worst: Vec<Option<Nanos>> = vec![None; keys];
    for output in reference {
        worst[key(output)] = worst[key(output)].max(Some(lag(output)));
    }
    let of_most_keys = 2 * median(worst.iter().flatten().copied().collect());
    let sample =
        |output: &Delivery| LagSample { route: 0, scheduled: output.scheduled, lag: lag(output) };
    let samples: Vec<_> = reference.iter().map(sample).collect();
    let lags = |(output, at_that_time): (&Delivery, Nanos)| {
        let neighbours = at_that_time.min(worst[key(output)].unwrap_or(0).max(of_most_keys));
        (output.semantic, (lag(output), neighbours + neighbours / 4))
    };
    reference.iter().zip(lags_of_neighbours(&samples, 1, NEIGHBOURS_WITHIN)).map(lags).collect()
}

/// The lower median; 0 without values.
fn median(mut values: Vec<Nanos>) -> Nanos {
    let Some(last) = values.len().checked_sub(1) else { return 0 };
    *values.select_nth_unstable(last / 2).1
}
