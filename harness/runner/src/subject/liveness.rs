//! Finds out whether a service or an engine serves again after its faults have healed.
//!
//! Usually the end of the stream shows it. If not, the inputs may simply have ended before a slow
//! recovery. A simulated run is then repeated with extra inputs long after healing, the probes.
//! They answer this one question and appear in no record.
//!
//! A run with a workload waits for the service itself, and [`check_outage`] confirms its finding.

use aftermath_core::hosts::{
    Capabilities, Hosts, HostsPlan, Input, OUTSIDE, PacketKind, RunResult, Sent,
};
use aftermath_core::operator::Damage;
use aftermath_core::workload::{LoadPlan, LongOutage, Recorded};
use aftermath_judge::status::AfterHealing;
use aftermath_record::words::{client_error, seconds};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// The number of probes. The first ones may only find that a pooled connection is dead.
const PROBES: usize = 20;
/// So many of the last inputs or probes must be served, so that a dead shard shows.
const TAIL: usize = 10;
const PROBE_INTERVAL: Nanos = 50 * MILLISECOND;
/// The source of a real engine may still be reconnecting for so long after healing.
const RECONNECT: Nanos = 2 * SECOND;
const NEVER: &str = "the service never recovered";

pub fn after_healing(
    hosts: &dyn Hosts,
    plan: &HostsPlan,
    run: &RunResult,
    reference: &RunResult,
) -> AfterHealing {
    let injected = run.faults.iter().filter(|fault| fault.at.is_some());
    let Some(healed) = injected.map(|fault| fault.until).max() else { return AfterHealing::Served };
    let expected = reference.inputs_with_output();
    let delivered = run.inputs_with_output();
    // The last inputs that should have an output, the newest first.
    let tail = expected.range(..plan.inputs.len() as u64).rev().take(TAIL);
    let tail: Vec<u64> = tail.copied().collect();
    let is_after = |input: &u64| plan.inputs[*input as usize].due >= healed;
    let is_served =
        |input: &u64| is_after(input) && run.accepted(*input) && delivered.contains(input);
    if !tail.is_empty() && tail.iter().all(is_served) {
        return AfterHealing::Served;
    }
    // Probing repeats the run and waits for minutes.
    let Capabilities { deterministic, virtual_time, .. } = hosts.capabilities();
    if deterministic && virtual_time && run.ended.iter().all(|end| end.at >= run.length_ns) {
        return probe(hosts, plan, run, healed);
    }
    let last = tail.first().filter(|input| is_after(input) && !is_served(input));
    let symptom = match last.and_then(|input| run.sent.get(*input as usize)) {
        Some(Sent::Accepted { .. }) => "had no output".to_string(),
        Some(Sent::Refused { at, why } | Sent::ClientExited { at, why })
            if *at > healed + RECONNECT =>
        {
            format!("was rejected ({})", client_error(why))
        }
        _ if has_output_since(run, healed) => return AfterHealing::Served,
        _ => return untested(healed),
    };
    AfterHealing::NotSeen(format!(
        "the last input was sent after healing at {} and {symptom}; if recovery is only slow, send \
         inputs for longer or raise `drain_within`",
        seconds(healed)
    ))
}

fn has_output_since(run: &RunResult, at: Nanos) -> bool {
    run.outputs.iter().any(|output| output.at >= at)
}

/// Whether every accepted input had an output.
fn is_complete(run: &RunResult) -> bool {
    let delivered = run.inputs_with_output();
    (0..run.sent.len() as u64).all(|input| !run.accepted(input) || delivered.contains(&input))
}

fn untested(healed: Nanos) -> AfterHealing {
    AfterHealing::Untested(format!(
        "nothing was served after healing at {}; send inputs for longer, or end the fault earlier",
        seconds(healed)
    ))
}

/// How many of the last probes were accepted, and how many had an output.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
struct Response {
    accepted: usize,
    delivered: usize,
}

impl Response {
    const FULL: Response = Response { accepted: TAIL, delivered: TAIL };

    fn of(result: &RunResult) -> Response {
        let probes = result.sent.len().saturating_sub(TAIL) as u64..result.sent.len() as u64;
        Response {
            accepted: probes.clone().filter(|probe| result.accepted(*probe)).count(),
            delivered: result.inputs_with_output().range(probes).count(),
        }
    }
}

fn probe(hosts: &dyn Hosts, plan: &HostsPlan, run: &RunResult, healed: Nanos) -> AfterHealing {
    let end = plan.inputs.last().map_or(healed, |input| input.due.max(healed));
    // Most services are back soon, and a short run shows it.
    let soon = HostsPlan { default_drain: false, ..with_probes(plan, run, end + SECOND) };
    if hosts.run(&soon).is_ok_and(|result| Response::of(&result) == Response::FULL) {
        return AfterHealing::Served;
    }
    let nodes = &run.hosts[..run.hosts.len().saturating_sub(OUTSIDE)];
    let damage = Damage { planned: &plan.faults, injected: &run.faults, nodes };
    let operator = damage.why_operator_is_needed();
    let clock_steps_ns = if operator.is_some() { 0 } else { damage.clock_steps_ns() };
    let at = end.saturating_add(AfterHealing::AMPLE_NS.max(plan.quiet_ns) + clock_steps_ns);
    let late = with_probes(plan, run, at);
    let result = match hosts.run(&late) {
        Ok(result) => result,
        Err(why) => return AfterHealing::NotSeen(format!("probing after healing failed: {why}")),
    };
    let response = Response::of(&result);
    if response == Response::FULL {
        return AfterHealing::Served;
    }
    // A filter, or a sink that reads only once, drops probes without a fault too.
    let control = hosts.run(&HostsPlan { faults: Vec::new(), ..late });
    let control = control.map_or(Response::default(), |result| Response::of(&result));
    let rejection = result.rejection_from(plan.inputs.len()).map_or("no answer", |(_, why)| why);
    let first_rejected =
        result.sent.iter().skip(plan.inputs.len()).find(|sent| sent.rejection().is_some());
    let when =
        format!("the faults healed at {}, and new inputs at {}", seconds(healed), seconds(at));
    let Response { accepted, delivered } = response;
    let has_outputs = if control.delivered == TAIL {
        delivered == TAIL
    } else {
        delivered > 0 || (control.delivered == 0 && has_output_since(run, healed))
    };
    if control.accepted == 0 {
        untested(healed)
    } else if accepted >= control.accepted && has_outputs {
        AfterHealing::Served
    } else if accepted >= control.accepted && control.delivered == 0 && is_complete(run) {
        // The sink saw its last output before healing, and sees no probe without a fault either.
        untested(healed)
    } else if matches!(first_rejected, Some(Sent::ClientExited { .. })) {
        AfterHealing::NotSeen(format!(
            "{when} were not sent, because {rejection}; let it reconnect"
        ))
    } else if let Some(why) = &result.impossible {
        AfterHealing::NotSeen(why.clone())
    } else if let Some(why) = operator {
        AfterHealing::NotSeen(format!("{when} were not all served; {why}"))
    } else if accepted == 0 && has_client_stopped(&result, healed, at) {
        AfterHealing::NotSeen(format!(
            "{when} were rejected ({}), but the client neither sent them nor opened a new \
             connection; let it reconnect",
            client_error(rejection)
        ))
    } else if accepted == 0 {
        AfterHealing::Never(format!("{NEVER}: {when} were rejected ({})", client_error(rejection)))
    } else if result.pending.is_some() {
        AfterHealing::NotSeen(format!("{when} were still pending; raise `drain_within`"))
    } else if delivered == 0 && control == Response::FULL {
        AfterHealing::Never(format!("{NEVER}: {when} were accepted and had no output"))
    } else {
        AfterHealing::NotSeen(format!(
            "no full recovery was seen: {when} were served only in part (of {TAIL}, {accepted} \
             accepted and {delivered} with an output)"
        ))
    }
}

/// Whether the client, which has used the network, opened no connection after healing and sent none
/// of the last probes. It then keeps a dead connection, and the service was never asked.
fn has_client_stopped(result: &RunResult, healed: Nanos, probes_from: Nanos) -> bool {
    let client = result.hosts.len().saturating_sub(OUTSIDE);
    let tail_from = probes_from + (PROBES - TAIL) as u64 * PROBE_INTERVAL;
    let mut sent = result.packets.iter().filter(|packet| usize::from(packet.from.0) == client);
    sent.clone().next().is_some()
        && !sent.any(|packet| match packet.kind {
            PacketKind::Syn => packet.at >= healed,
            PacketKind::Data | PacketKind::DataAndFin | PacketKind::Datagram => {
                packet.at >= tail_from
            }
            PacketKind::SynAck | PacketKind::Ack | PacketKind::Fin | PacketKind::Reset => false,
        })
}

/// Excuses a permanent outage of a simulated service that also occurs without faults. A store that
/// is full after the hundredth write looks exactly like one that never recovers, so the run is made
/// again without its faults and with an equally long load.
pub fn check_outage(hosts: &dyn Hosts, plan: &LoadPlan, run: &mut Recorded) {
    if run.long_outage != Some(LongOutage::Permanent) || !hosts.capabilities().is_simulated() {
        return;
    }
    let mut plan = LoadPlan { faults: Vec::new(), ..plan.clone() };
    plan.set_length(run.load_end_ns.saturating_sub(plan.start_ns));
    let is_served = hosts.record(&plan).is_ok_and(|control| {
        let last = control.history.iter().filter(|call| call.invoked_ns >= control.load_end_ns);
        last.filter(|operation| operation.is_ok()).any(|ok| plan.workload().model.writes(&ok.call))
    });
    if !is_served {
        let why = "without faults no write succeeds after an equally long load either, so check the \
                   client and the limits of the service";
        run.long_outage = Some(LongOutage::Excused(why.to_string()));
    }
}

/// The plan of `run` with copies of its last inputs, under new ids, from `start` on.
fn with_probes(plan: &HostsPlan, run: &RunResult, start: Nanos) -> HostsPlan {
    let mut probed = plan.clone();
    let copies = plan.inputs.iter().rev().cycle().take(PROBES).zip(0..);
    let due = |nth: u64| start.saturating_add(nth * PROBE_INTERVAL);
    probed.inputs.extend(copies.map(|(input, nth)| Input { due: due(nth), ..input.clone() }));
    probed.longest_ns = plan.longest_ns.saturating_add(start);
    // A fault without a length would last until the last probe, and probes could trigger a fault
    // that the run never reached.
    probed.faults.clear();
    for (fault, injected) in plan.faults.iter().zip(&run.faults) {
        if let Some(at) = injected.at {
            let mut fault = fault.clone();
            fault.for_ns.get_or_insert(injected.until.saturating_sub(at));
            probed.faults.push(fault);
        }
    }
    probed
}
