//! What each fault of a run did, and how the service recovered from it.

use super::ServiceRun;
use super::disruption::{Usual, account};
use super::outputs::ServiceOutputs;
use crate::judge::lag::NormalLag;
use crate::judge::lateness::FaultSpan;
use crate::judge::ledger::Ledger;
use crate::judge::outputs::Delivery;
use crate::judge::recovery::Window;
use crate::plan::awaited;
use aftermath_core::hosts::{HostFault, HostPlace, HostsPlan, InjectedFault, RunResult};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::record::{Fault, Recovery, Time, Unreached};
use aftermath_record::words::{NO_MARKED_HOST, seconds};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::ops::Range;

/// An output may come so much later than the latest one without faults, and is not late, ns. A
/// client that asks a dead host first needs some round trips more, as long as that host is away.
const MARGIN: Nanos = 2 * MILLISECOND;

/// The same of real processes, which wait for their turn on a busy computer, ns.
const REAL_MARGIN: Nanos = 20 * MILLISECOND;

/// The effects of a fault on the stream.
fn effects<'r>(run: &'r RunResult, fault: &'r InjectedFault) -> &'r [String] {
    if fault.at.is_some_and(|at| at > run.over_at()) { &[] } else { &fault.effects }
}

/// Why the schedule was not tested: no fault had an effect, or one was never injected.
pub fn idle(plan: &HostsPlan, run: &RunResult, faults: &[Fault]) -> Vec<String> {
    let unreached = unreached(&plan.faults, &run.faults);
    let unreached = unreached.iter().map(aftermath_record::words::unreached);
    if plan.faults.is_empty() || faults.iter().any(|fault| !fault.met.is_empty()) {
        return unreached.collect();
    }
    let struck = plan.faults.iter().zip(&run.faults);
    let mut late = struck.filter_map(|(fault, hit)| Some((fault, hit.at?)));
    let late = late.find(|(_, at)| *at > run.over_at()).map(|(fault, at)| {
        let over = seconds(run.over_at());
        let name = fault.settings.entry().name;
        format!(": the stream ended at {over}, and {name} was injected at {}", seconds(at))
    });
    let reason = format!("no fault had an effect{}", late.unwrap_or_default());
    std::iter::once(reason).chain(unreached).collect()
}

/// The faults that waited for a mark that was never set.
pub fn unreached(planned: &[HostFault], injected: &[InjectedFault]) -> Vec<Unreached> {
    let planned = planned.iter().zip(injected);
    let missing = planned.filter(|(_, struck)| struck.at.is_none());
    let unreached = missing.map(|(fault, _)| Unreached {
        kind: fault.settings.entry().name.to_string(),
        node: place(&fault.place),
        point: awaited(fault).unwrap_or_else(|| NO_MARKED_HOST.to_string()),
    });
    unreached.collect()
}

/// The record of a fault, without its recovery; `None` if it was never injected.
pub fn injected(plan: &HostFault, hit: &InjectedFault) -> Option<Fault> {
    let entry = plan.settings.entry();
    Some(Fault {
        kind: entry.name.into(),
        node: hit.place.clone(),
        at_ns: hit.at?,
        healed_ns: hit.until,
        met: hit.effects.clone(),
        rate: None,
        recovery: None,
        noun: entry.noun.into(),
        point: awaited(plan),
    })
}

fn place(place: &HostPlace) -> String {
    match place {
        HostPlace::Host(name) | HostPlace::Marked(name) => name.clone(),
        HostPlace::Link { from, to, both_ways } => {
            let arrow = if *both_ways { "<->" } else { "->" };
            format!("{} {arrow} {}", from.join(", "), to.join(", "))
        }
    }
}

/// When the last input in this time was due that the service rejected, and accepts without faults.
/// That is downtime, even if no output is late.
fn last_refused(judged: &ServiceRun, run: &RunResult, time: Range<Nanos>) -> Option<Nanos> {
    let reference = judged.reference.as_ref().ok()?;
    let inputs = (0..).zip(&judged.plan.inputs).zip(&run.sent);
    let refused =
        inputs.filter(|((id, _), sent)| sent.rejection().is_some() && reference.accepted(*id));
    refused.map(|((_, input), _)| input.due).filter(|due| time.contains(due)).max()
}

/// The faults that struck, by start, with the recovery from each. `reference_outputs`: outputs while nothing
/// failed.
pub fn faults(
    judged: &ServiceRun,
    run: &RunResult,
    (outputs, reference_outputs): (&ServiceOutputs, &[Delivery]),
    ledger: &Ledger,
) -> Vec<Fault> {
    let is_uneven = judged.case.config.pace.spacing().is_none();
    let every = if is_uneven { SECOND } else { Nanos::MAX };
    let margin = if judged.capabilities().virtual_time { MARGIN } else { REAL_MARGIN };
    let normal = NormalLag::new(reference_outputs, every, margin);
    let struck = judged.plan.faults.iter().zip(&run.faults);
    let mut struck: Vec<_> = struck.filter_map(|(plan, hit)| Some((hit.at?, plan, hit))).collect();
    sort_by_key(&mut struck, |(at, ..)| *at);
    // A backend can miss what a fault hit. Outputs that differ show that it hit something.
    let counts = ledger.counts();
    let differs =
        counts.lost + counts.wrong > 0 || counts.duplicates > outputs.repeated_in_reference;
    let is_inferred = differs && run.faults.iter().all(|hit| effects(run, hit).is_empty());
    let met = |hit: &InjectedFault| {
        if is_inferred {
            vec!["outputs differ from the reference run".to_string()]
        } else {
            effects(run, hit).to_vec()
        }
    };
    let with_effect = struck.iter().filter(|(_, _, hit)| !met(hit).is_empty());
    let spans: Vec<FaultSpan> = with_effect
        .map(|(at, _, hit)| FaultSpan { from: *at, answered: hit.until, replaced: None })
        .collect();
    let starts: Vec<Nanos> = spans.iter().map(|span| span.from).collect();
    let usual = Usual { outputs: reference_outputs, lag: &normal, margin };
    let disruptions = account(judged, run, outputs, ledger, &usual).disruptions(&spans);
    let recovery = |from: Nanos| {
        let window = Window {
            all: &outputs.came,
            new: ledger.new_outputs(),
            from,
            until: starts.iter().copied().find(|at| *at > from).unwrap_or(Nanos::MAX),
            // Inputs that are due from now on meet the hosts that are left.
            activation: Some(from),
            normal: &normal,
            pauses: is_uneven.then_some(&outputs.reference),
            length_ns: run.length_ns,
            stopped_leader: false,
        };
        let recovery = window.recovery();
        let refused = last_refused(judged, run, from..window.until);
        let late = recovery.late.unwrap_or(recovery.peak_lag_ns > normal.at(0));
        // No output may follow to end the gap.
        let lost = ledger.lost().map(|output| output.scheduled);
        let missed = lost.filter(|due| (from..window.until).contains(due)).chain(refused).max();
        let unended = missed.filter(|_| recovery.r3 == Time::None).map_or(0, |due| due - from);
        let silence_ns = recovery.silence_ns.max(unended);
        let disruption = starts.iter().position(|at| *at == from).map(|nth| disruptions[nth]);
        Recovery { late: Some(late || refused.is_some()), silence_ns, disruption, ..recovery }
    };
    let fault = |(at, plan, hit): &(Nanos, &HostFault, &InjectedFault)| {
        let recovery = (!met(hit).is_empty()).then(|| recovery(*at));
        Some(Fault { met: met(hit), recovery, ..injected(plan, hit)? })
    };
    struck.iter().filter_map(fault).collect()
}
