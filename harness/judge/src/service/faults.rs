//! What each fault of a run did, and how the service recovered from it.

use super::ServiceRun;
use super::disruption::{Undisturbed, account};
use super::outputs::ServiceOutputs;
use crate::lag::NormalLag;
use crate::lateness::FaultSpan;
use crate::ledger::Ledger;
use crate::outputs::Delivery;
use crate::plan::awaited;
use crate::recovery::Window;
use aftermath_core::hosts::{HostFault, HostPlace, HostsPlan, InjectedFault, RunResult};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::record::{Fault, Recovery, Time, Unreached};
use aftermath_record::words::{self, NO_MARKED_HOST, seconds};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::ops::Range;

/// The extra lag that is normal in virtual time, ns. While a host is away, a client that asks it
/// first needs some more round trips.
const MARGIN: Nanos = 2 * MILLISECOND;

/// The extra lag that is normal for real processes, which wait their turn on a busy computer, ns.
const REAL_MARGIN: Nanos = 20 * MILLISECOND;

/// A planned fault that was injected.
pub struct Injection<'a> {
    /// The start of the fault, ns.
    pub at: Nanos,
    pub planned: &'a HostFault,
    pub injected: &'a InjectedFault,
}

/// The faults that were injected, in the order of the plan.
pub fn injections<'a>(plan: &'a HostsPlan, run: &'a RunResult) -> Vec<Injection<'a>> {
    plan.faults
        .iter()
        .zip(&run.faults)
        .filter_map(|(planned, injected)| Some(Injection { at: injected.at?, planned, injected }))
        .collect()
}

/// The effects of a fault on the stream. A fault that began after the stream had ended has none.
fn effects<'r>(run: &'r RunResult, fault: &'r InjectedFault) -> &'r [String] {
    if fault.at.is_some_and(|at| at > run.over_at()) { &[] } else { &fault.effects }
}

/// The reasons why the schedule was not tested: no fault had an effect, or one was never injected.
pub fn idle(plan: &HostsPlan, run: &RunResult, faults: &[Fault]) -> Vec<String> {
    let mut reasons = Vec::new();
    if !plan.faults.is_empty() && faults.iter().all(|fault| fault.met.is_empty()) {
        reasons.push(why_no_effect(plan, run));
    }
    reasons.extend(unreached(&plan.faults, &run.faults).iter().map(words::unreached));
    reasons
}

/// Says that no fault had an effect, and names the first one that came too late for the stream.
fn why_no_effect(plan: &HostsPlan, run: &RunResult) -> String {
    let stream_end = run.over_at();
    match injections(plan, run).iter().find(|fault| fault.at > stream_end) {
        Some(too_late) => format!(
            "no fault had an effect: the stream ended at {}, and {} was injected at {}",
            seconds(stream_end),
            too_late.planned.settings.entry().name,
            seconds(too_late.at)
        ),
        None => "no fault had an effect".to_string(),
    }
}

/// The faults that had to start and did not, such as those whose mark was never set. Optional faults
/// count only if no fault at all has started, because such a run has tested nothing.
pub fn unreached(planned: &[HostFault], injected: &[InjectedFault]) -> Vec<Unreached> {
    let has_any_started = injected.iter().any(|fault| fault.at.is_some());
    planned
        .iter()
        .zip(injected)
        .filter(|(_, injected)| injected.at.is_none())
        .filter(|(fault, _)| !(fault.is_optional && has_any_started))
        .map(|(fault, _)| Unreached {
            kind: fault.settings.entry().name.to_string(),
            node: place(&fault.place),
            point: awaited(fault).unwrap_or_else(|| NO_MARKED_HOST.to_string()),
        })
        .collect()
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

/// The records of the injected faults in the order of their starts, with the recovery from each one
/// that had an effect. `undisturbed` are the outputs that show the lag without faults.
pub fn faults(
    judged: &ServiceRun,
    run: &RunResult,
    outputs: &ServiceOutputs,
    undisturbed: &[Delivery],
    ledger: &Ledger,
) -> Vec<Fault> {
    let mut faults = with_effects(judged, run, outputs, ledger);
    let spans: Vec<FaultSpan> = faults
        .iter()
        .filter(|fault| !fault.met.is_empty())
        .map(|fault| FaultSpan { from: fault.at_ns, answered: fault.healed_ns, replaced: None })
        .collect();
    let is_uneven = judged.case.config.pace.spacing().is_none();
    let slice = if is_uneven { SECOND } else { Nanos::MAX };
    let margin = if judged.capabilities().virtual_time { MARGIN } else { REAL_MARGIN };
    let normal_lag = NormalLag::new(undisturbed, slice, margin);
    let undisturbed = Undisturbed { outputs: undisturbed, normal_lag: &normal_lag, margin };
    let disruptions = account(judged, run, outputs, ledger, &undisturbed).disruptions(&spans);
    let with_effect = faults.iter_mut().filter(|fault| !fault.met.is_empty());
    for (fault, disruption) in with_effect.zip(disruptions) {
        let from = fault.at_ns;
        let next_fault = spans.iter().find(|next| next.from > from);
        let window = Window {
            all: &outputs.arrived,
            new: ledger.new_outputs(),
            from,
            until: next_fault.map_or(Nanos::MAX, |next| next.from),
            // Inputs that are due from now on meet the hosts that are left.
            activation: Some(from),
            normal: &normal_lag,
            pauses: is_uneven.then_some(&outputs.reference),
            length_ns: run.length_ns,
            stopped_leader: false,
        };
        let recovery = recovery(judged, run, ledger, &window);
        fault.recovery = Some(Recovery { disruption: Some(disruption), ..recovery });
    }
    faults
}

/// The records of the injected faults in the order of their starts, without recoveries.
fn with_effects(
    judged: &ServiceRun,
    run: &RunResult,
    outputs: &ServiceOutputs,
    ledger: &Ledger,
) -> Vec<Fault> {
    // A backend can miss what a fault hit. Outputs that differ show that it hit something.
    let counts = ledger.counts();
    let outputs_differ =
        counts.lost + counts.wrong > 0 || counts.duplicates > outputs.repeated_in_reference;
    let is_inferred = outputs_differ && run.faults.iter().all(|hit| effects(run, hit).is_empty());
    let mut faults = Vec::new();
    for (planned, hit) in judged.plan.faults.iter().zip(&run.faults) {
        let Some(fault) = injected(planned, hit) else { continue };
        let met = if is_inferred {
            vec!["outputs differ from the reference run".to_string()]
        } else {
            effects(run, hit).to_vec()
        };
        faults.push(Fault { met, ..fault });
    }
    sort_by_key(&mut faults, |fault| fault.at_ns);
    faults
}

/// The recovery in a window. Unlike [`Window::recovery`], it also counts rejected and lost inputs.
fn recovery(judged: &ServiceRun, run: &RunResult, ledger: &Ledger, window: &Window) -> Recovery {
    let mut recovery = window.recovery();
    let time = window.from..window.until;
    let last_rejected = last_rejected(judged, run, &time);
    let is_late = recovery.late.unwrap_or(recovery.peak_lag_ns > window.normal.at(0));
    recovery.late = Some(is_late || last_rejected.is_some());
    // If no output ends the gap, the silence lasts at least until the last input that was missed.
    if recovery.r3 == Time::None {
        let lost = ledger.lost().map(|output| output.scheduled).filter(|due| time.contains(due));
        if let Some(last_missed) = lost.chain(last_rejected).max() {
            recovery.silence_ns = recovery.silence_ns.max(last_missed - window.from);
        }
    }
    recovery
}

/// When the last input in this time was due that the service rejected, although it accepts that
/// input without faults, ns. Such a rejection is an outage even if no output is late.
fn last_rejected(judged: &ServiceRun, run: &RunResult, time: &Range<Nanos>) -> Option<Nanos> {
    let reference = judged.reference.as_ref().ok()?;
    let mut last = None;
    for ((id, input), sent) in (0..).zip(&judged.plan.inputs).zip(&run.sent) {
        if sent.rejection().is_some() && reference.accepted(id) && time.contains(&input.due) {
            last = last.max(Some(input.due));
        }
    }
    last
}
