//! Finds out whether a service or an engine serves again after its faults have healed.
//!
//! Usually the end of the stream shows it. If not, the inputs may simply have ended before a slow
//! recovery. A simulated run is then repeated with extra inputs long after healing, the probes.
//! They answer this one question and appear in no record.

use crate::hosts::{CLIENT_EXITED, Hosts, HostsPlan, Input, Seen};
use crate::judge::status::AfterHealing;
use aftermath_reports::words::seconds;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// The number of probes. The first ones may only find that a pooled connection is dead.
const PROBES: usize = 20;
const PROBE_INTERVAL: Nanos = 50 * MILLISECOND;
/// The least time that a service gets to recover.
const RECOVERY_TIMEOUT: Nanos = 130 * SECOND;

pub fn after_healing(
    hosts: &dyn Hosts,
    plan: &HostsPlan,
    run: &Seen,
    reference: &Seen,
) -> AfterHealing {
    let injected = run.faults.iter().filter(|fault| fault.at.is_some());
    let Some(healed) = injected.map(|fault| fault.until).max() else { return AfterHealing::Served };
    // The last input that should have an output, if it came after healing.
    let last = reference.inputs_with_output().range(..plan.inputs.len() as u64).last().copied();
    let last = last.filter(|input| plan.inputs[*input as usize].due >= healed);
    let accepted = last.filter(|input| run.accepted(*input));
    if run.outputs.iter().any(|output| Some(output.input) == accepted) {
        AfterHealing::Served
    } else if !hosts.is_real() && run.ended.is_empty() {
        probe(hosts, plan, run, healed)
    } else if accepted.is_some() {
        AfterHealing::NotSeen(format!(
            "the last input was accepted after healing at {} and had no output; if recovery is \
             only slow, send inputs for longer or raise `drain_within`",
            seconds(healed)
        ))
    } else if run.outputs.iter().any(|output| output.at >= healed) {
        AfterHealing::Served
    } else {
        untested(healed)
    }
}

fn untested(healed: Nanos) -> AfterHealing {
    AfterHealing::Untested(format!(
        "nothing was served after healing at {}; send inputs for longer, or end the fault earlier",
        seconds(healed)
    ))
}

/// How far the best of the probes got.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Response {
    Rejected,
    Accepted,
    Delivered,
}

impl Response {
    fn of(seen: &Seen, first_probe: usize) -> Response {
        let probes = first_probe as u64..seen.sent.len() as u64;
        if !probes.clone().any(|probe| seen.accepted(probe)) {
            Response::Rejected
        } else if seen.outputs.iter().any(|output| probes.contains(&output.input)) {
            Response::Delivered
        } else {
            Response::Accepted
        }
    }
}

fn probe(hosts: &dyn Hosts, plan: &HostsPlan, run: &Seen, healed: Nanos) -> AfterHealing {
    let first = plan.inputs.len();
    let end = plan.inputs.last().map_or(healed, |input| input.due.max(healed));
    // Most services are back soon, and a short run shows it.
    let soon = HostsPlan { default_drain: false, ..with_probes(plan, run, end + SECOND) };
    if hosts.run(&soon).is_ok_and(|seen| Response::of(&seen, first) == Response::Delivered) {
        return AfterHealing::Served;
    }
    let at = end.saturating_add(RECOVERY_TIMEOUT.max(plan.quiet_ns));
    let late = with_probes(plan, run, at);
    let seen = match hosts.run(&late) {
        Ok(seen) => seen,
        Err(why) => return AfterHealing::NotSeen(format!("probing after healing failed: {why}")),
    };
    let response = Response::of(&seen, first);
    if response == Response::Delivered {
        return AfterHealing::Served;
    }
    // A sink that reads only once misses the probes without a fault too.
    let control = hosts.run(&HostsPlan { faults: Vec::new(), ..late });
    let control = control.map_or(Response::Rejected, |seen| Response::of(&seen, first));
    let rejection = seen.rejection_from(first).map_or("no answer", |(_, why)| why);
    let symptom = match (response, control) {
        (_, Response::Rejected) => return untested(healed),
        _ if response >= control => return AfterHealing::Served,
        (Response::Rejected, _) if rejection.starts_with(CLIENT_EXITED) => {
            return AfterHealing::NotSeen(format!(
                "nothing was sent after healing, because {rejection}; let it reconnect"
            ));
        }
        (Response::Rejected, _) => format!("were rejected ({rejection})"),
        _ if seen.pending.is_some() => {
            let why = "outputs after healing come later than `drain_within` allows; raise it";
            return AfterHealing::NotSeen(why.to_string());
        }
        _ => "were accepted and had no output".to_string(),
    };
    AfterHealing::Never(format!(
        "the service never recovered: the faults healed at {}, and new inputs at {} {symptom}",
        seconds(healed),
        seconds(at)
    ))
}

/// The plan of `run` with copies of its last inputs, under new ids, from `start` on.
fn with_probes(plan: &HostsPlan, run: &Seen, start: Nanos) -> HostsPlan {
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
