//! Builds the timeline from which the diagram of a service's run is drawn: one lane for each host,
//! with the faults and the packets around them.
//!
//! Times in a timeline count from its *zero*, the start of the last fault that had an effect. If no
//! fault had one, the zero is the start of the last fault.

use super::ServiceRun;
use super::faults::{Injection, injections};
use super::outputs::ServiceOutputs;
use crate::surplus::{micros, surplus};
use aftermath_core::hosts::{OUTSIDE, Packet, RunResult};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::units::round_up;
use aftermath_record::record::Record;
use aftermath_record::timeline::{
    Dataflow, Fate, Lane, Messages, Micros, Moment, Operator, Phase, Timeline, What,
};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeMap;
use std::ops::Range;

/// The diagram draws about this many packets between the busiest pair of hosts.
const LINES: usize = 70;
/// The time shown before the first fault, as a share of the time that the recovery takes.
const SHARE_BEFORE: f64 = 0.35;
/// The shortest time that is shown after the last fault, ns.
const AFTER_MIN: Nanos = 20 * MILLISECOND;

/// Builds the timeline of a run.
///
/// It shows the packets that were sent in `stretch`. By default that begins shortly before the
/// first fault that had an effect, and ends shortly after the recovery from the last one.
pub fn timeline(judged: &ServiceRun, record: &Record, stretch: Option<&Range<Nanos>>) -> Timeline {
    let Some((run, reference)) = judged.observed() else { return Timeline::default() };
    let outputs = ServiceOutputs::new(judged, run, reference);
    let faults = injections(judged.plan, run);
    let last = faults.iter().max_by_key(|fault| (has_effect(fault), fault.at));
    let zero = last.map_or(0, |fault| fault.at);
    let mut timeline = Timeline {
        strategy: judged.case.config.service.summary.to_string(),
        dataflow: dataflow(judged, run, &faults),
        surplus: surplus(&outputs.arrived, &outputs.reference, zero),
        ..Timeline::default()
    };
    if faults.is_empty() {
        return timeline;
    }
    let mut shown = stretch.cloned().unwrap_or_else(|| around_faults(&faults, record, zero));
    shown.end = shown.end.min(run.length_ns);
    timeline.stretch = (micros(shown.start, zero), micros(shown.end, zero));
    timeline.lanes = lanes(run, &faults, zero);
    timeline.messages = messages(run, judged.plan.latency_ns, &shown, zero);
    for fault in faults.iter().filter(|fault| shown.contains(&fault.at)) {
        timeline.moments.extend(moment(run, fault, zero));
    }
    sort_by_key(&mut timeline.moments, |moment| moment.at);
    if let Some(ns) = recovery_time(record) {
        timeline.phases.push(Phase { name: "recovering".into(), until: (ns / 1_000) as Micros });
    }
    timeline
}

fn has_effect(fault: &Injection) -> bool {
    !fault.injected.effects.is_empty()
}

/// The recovery time of the last fault, ns, if it is known.
fn recovery_time(record: &Record) -> Option<Nanos> {
    record.last_recovery()?.recovery_time().ns()
}

/// The time that a diagram shows by default.
fn around_faults(faults: &[Injection], record: &Record, zero: Nanos) -> Range<Nanos> {
    let silence = record.last_recovery().map_or(0, |recovery| recovery.silence_ns);
    let after = recovery_time(record).unwrap_or(2 * silence).max(AFTER_MIN);
    let before = (after as f64 * SHARE_BEFORE) as Nanos;
    let with_effect = faults.iter().filter(|fault| has_effect(fault));
    let first = with_effect.map(|fault| fault.at).min().unwrap_or(zero);
    first.saturating_sub(before)..zero.saturating_add(after + after / 4)
}

/// The start of a fault, on the lane of the first host that its place names.
fn moment(run: &RunResult, fault: &Injection, zero: Nanos) -> Option<Moment> {
    let name = fault.injected.place.split(' ').next()?;
    let host = run.hosts.iter().position(|host| host == name)?;
    let noun = fault.planned.settings.entry().noun;
    let what = What::Fault(noun.strip_prefix("a ").unwrap_or(noun).to_string());
    Some(Moment { at: micros(fault.at, zero), lane: lane_of(run, host), what, to: None })
}

/// The sketch of the system: the client, the service and the sink in a row. An engine and its
/// consumer are drawn one behind the other.
fn dataflow(judged: &ServiceRun, run: &RunResult, faults: &[Injection]) -> Dataflow {
    let [own @ .., client, sink] = &run.hosts[..] else { return Dataflow::default() };
    let mut operators = vec![operator(client, false)];
    if judged.case.config.engine().is_some() {
        for host in own {
            let mut targets = faults.iter().flat_map(|fault| fault.injected.place.split(' '));
            operators.push(operator(host, targets.any(|name| name == host)));
        }
    } else {
        operators.push(operator(judged.case.config.service.name, !faults.is_empty()));
    }
    operators.push(operator(sink, false));
    let edges = (1..operators.len()).map(|to| (to - 1, to)).collect();
    Dataflow { operators, edges }
}

fn operator(name: &str, is_hit: bool) -> Operator {
    Operator { name: name.to_string(), spares: 0, struck: is_hit }
}

/// One lane for each host, in the order of [`lane_of`], with the times at which the host was down.
fn lanes(run: &RunResult, faults: &[Injection], zero: Nanos) -> Vec<Lane> {
    let mut lanes = Vec::new();
    for host in &run.hosts {
        let down = faults
            .iter()
            .filter(|fault| fault.planned.settings.kind().kills() && fault.injected.place == *host)
            .map(|fault| (micros(fault.at, zero), micros(fault.injected.until, zero)))
            .collect();
        lanes.push(Lane { name: host.clone(), part: String::new(), leads: Vec::new(), down });
    }
    if lanes.len() >= OUTSIDE {
        let client = lanes.remove(lanes.len() - OUTSIDE);
        lanes.insert(0, client);
    }
    lanes
}

/// The lane of a host. The client stands above the hosts of the service, and the sink below.
fn lane_of(run: &RunResult, host: usize) -> usize {
    let is_client = host + OUTSIDE == run.hosts.len();
    let is_sink = host + 1 == run.hosts.len();
    if is_client {
        0
    } else if is_sink {
        host
    } else {
        host + 1
    }
}

/// The packets to draw, for each pair of hosts. All pairs are thinned out by the same factor, so
/// that the density of lines still shows which pairs are busy.
fn messages(
    run: &RunResult,
    latency_ns: Nanos,
    shown: &Range<Nanos>,
    zero: Nanos,
) -> Vec<Messages> {
    let mut by_pair: BTreeMap<(u16, u16), Vec<&Packet>> = BTreeMap::new();
    for packet in &run.packets {
        by_pair.entry((packet.from.0, packet.to.0)).or_default().push(packet);
    }
    let is_shown = |packet: &&&Packet| shown.contains(&packet.at);
    let busiest = by_pair.values().map(|packets| packets.iter().filter(is_shown).count()).max();
    let each = round_up((busiest.unwrap_or(0) / LINES) as u64);
    let mut messages = Vec::new();
    for (&(from, to), packets) in &by_pair {
        let drawn: Vec<_> = packets
            .iter()
            .filter(is_shown)
            .step_by(each as usize)
            .map(|packet| (micros(packet.at, zero), micros(packet.at + latency_ns, zero)))
            .collect();
        if !drawn.is_empty() {
            messages.push(Messages {
                from: lane_of(run, usize::from(from)),
                to: lane_of(run, usize::from(to)),
                fate: Fate::Normal,
                count: packets.len() as u64,
                each,
                drawn,
                committed: None,
            });
        }
    }
    messages
}
