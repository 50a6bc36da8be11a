//! Tells a run of a service around its faults, for diagrams: the packets between its hosts.

use super::ServiceRun;
use super::outputs::ServiceOutputs;
use crate::judge::surplus::surplus;
use aftermath_core::hosts::{HostFault, InjectedFault, OUTSIDE, Packet, RunResult};
use aftermath_core::sorting::sort_by_key;
use aftermath_core::units::round_up;
use aftermath_record::record::Record;
use aftermath_record::timeline::{
    Dataflow, Fate, Lane, Messages, Micros, Moment, Operator, Phase, Timeline, What,
};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeMap;
use std::ops::Range;

/// About so many lines show the packets from one host to another.
const LINES: usize = 70;
/// Before the fault, a diagram shows this share of the time that it shows after it.
const BEFORE: f64 = 0.35;
/// A diagram shows so much time after the fault at least, ns.
const LEAST: Nanos = 20 * MILLISECOND;

/// `stretch`: the instants between which packets are told. If it is left out, they begin before the
/// first fault that had an effect, and end after the recovery from the last one.
pub fn timeline(judged: &ServiceRun, record: &Record, stretch: Option<&Range<Nanos>>) -> Timeline {
    let Some((run, reference)) = judged.observed() else { return Timeline::default() };
    let outputs = ServiceOutputs::new(judged, run, reference);
    let struck = judged.plan.faults.iter().zip(&run.faults);
    let struck: Vec<_> = struck.filter_map(|(plan, hit)| Some((hit.at?, plan, hit))).collect();
    let last = struck.iter().max_by_key(|(at, _, hit)| (!hit.effects.is_empty(), *at));
    let zero = last.map_or(0, |(at, ..)| *at);
    let micros = |at: Nanos| (at as i64 - zero as i64) / 1_000;
    let mut timeline = Timeline {
        strategy: judged.case.config.service.summary.to_string(),
        dataflow: dataflow(judged, run, &struck),
        surplus: surplus(&outputs.came, &outputs.reference, zero),
        ..Timeline::default()
    };
    if last.is_none() {
        return timeline;
    }
    let recovery = record.last_recovery();
    let normal = recovery.and_then(|recovery| recovery.recovery_time().ns());
    let silent = recovery.map_or(0, |recovery| 2 * recovery.silence_ns);
    let after = normal.unwrap_or(silent).max(LEAST);
    let with_effect = struck.iter().filter(|(_, _, hit)| !hit.effects.is_empty());
    let first = with_effect.map(|(at, ..)| *at).min().unwrap_or(zero);
    let around = Range {
        start: first.saturating_sub((after as f64 * BEFORE) as Nanos),
        end: zero.saturating_add(after + after / 4),
    };
    let shown = stretch.cloned().unwrap_or(around);
    let shown = shown.start..shown.end.min(run.length_ns);
    timeline.stretch = (micros(shown.start), micros(shown.end));
    timeline.lanes = lanes(run, &struck, &micros);
    timeline.messages = messages(run, judged.plan.latency_ns, &shown, &micros);
    let moment = |(at, plan, hit): &(Nanos, &HostFault, &InjectedFault)| {
        let host = run.hosts.iter().position(|host| hit.place.split(' ').next() == Some(host))?;
        let lane = lane(run, host);
        let noun = plan.settings.entry().noun;
        let what = What::Fault(noun.strip_prefix("a ").unwrap_or(noun).to_string());
        shown.contains(at).then(|| Moment { at: micros(*at), lane, what, to: None })
    };
    timeline.moments = struck.iter().filter_map(moment).collect();
    sort_by_key(&mut timeline.moments, |moment| moment.at);
    let until = normal.map(|ns| (ns / 1_000) as Micros);
    timeline.phases =
        until.map(|until| Phase { name: "recovering".into(), until }).into_iter().collect();
    timeline
}

/// The client, the service and the sink. An engine and its consumer stand one behind the other.
fn dataflow(
    judged: &ServiceRun,
    run: &RunResult,
    struck: &[(Nanos, &HostFault, &InjectedFault)],
) -> Dataflow {
    let [own @ .., client, sink] = &run.hosts[..] else { return Dataflow::default() };
    let operator = |name: &str, struck| Operator { name: name.to_string(), spares: 0, struck };
    let is_hit = |host: &String| {
        struck.iter().any(|(_, _, hit)| hit.place.split(' ').any(|name| name == host))
    };
    let mut operators = vec![operator(client, false)];
    match judged.case.config.engine {
        Some(_) => operators.extend(own.iter().map(|host| operator(host, is_hit(host)))),
        None => operators.push(operator(judged.case.config.service.name, !struck.is_empty())),
    }
    operators.push(operator(sink, false));
    let edges = (1..operators.len()).map(|to| (to - 1, to)).collect();
    Dataflow { operators, edges }
}

fn lanes(
    run: &RunResult,
    struck: &[(Nanos, &HostFault, &InjectedFault)],
    micros: &dyn Fn(Nanos) -> Micros,
) -> Vec<Lane> {
    let lane = |host: &String| {
        let kills = |plan: &HostFault| plan.settings.kind().kills();
        let own = struck.iter().filter(|(_, plan, hit)| kills(plan) && hit.place == *host);
        Lane {
            name: host.clone(),
            part: String::new(),
            leads: Vec::new(),
            down: own.map(|(at, _, hit)| (micros(*at), micros(hit.until))).collect(),
        }
    };
    let mut lanes: Vec<Lane> = run.hosts.iter().map(lane).collect();
    if lanes.len() >= OUTSIDE {
        let client = lanes.remove(lanes.len() - OUTSIDE);
        lanes.insert(0, client);
    }
    lanes
}

/// The lane of a host: the client stands above the hosts of the service, and the sink below.
fn lane(run: &RunResult, host: usize) -> usize {
    match host + OUTSIDE == run.hosts.len() {
        true => 0,
        false if host + 1 == run.hosts.len() => host,
        false => host + 1,
    }
}

fn messages(
    run: &RunResult,
    latency_ns: Nanos,
    shown: &Range<Nanos>,
    micros: &dyn Fn(Nanos) -> Micros,
) -> Vec<Messages> {
    let mut pairs: BTreeMap<(u16, u16), Vec<&Packet>> = BTreeMap::new();
    for packet in &run.packets {
        pairs.entry((packet.from.0, packet.to.0)).or_default().push(packet);
    }
    let inside = |packets: &[&Packet]| packets.iter().filter(|p| shown.contains(&p.at)).count();
    let most = pairs.values().map(|packets| inside(packets)).max().unwrap_or(0);
    let each = round_up((most / LINES) as u64);
    let group = |((from, to), packets): (&(u16, u16), &Vec<&Packet>)| {
        let drawn = packets.iter().filter(|packet| shown.contains(&packet.at));
        let drawn = drawn.step_by(each as usize);
        let times = |packet: &&Packet| (micros(packet.at), micros(packet.at + latency_ns));
        let drawn: Vec<_> = drawn.map(times).collect();
        let from = lane(run, usize::from(*from));
        let to = lane(run, usize::from(*to));
        let fate = Fate::Normal;
        let count = packets.len() as u64;
        (!drawn.is_empty()).then_some(Messages {
            from,
            to,
            fate,
            count,
            each,
            drawn,
            committed: None,
        })
    };
    pairs.iter().filter_map(group).collect()
}
