//! The trace of a service: its faults, marks, answers, outputs and packets, one a line.

use aftermath_core::hosts::{HostsPlan, Output, PacketKind, RunResult, Sent};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::words::plural;
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

/// The events of these instants. A packet stands at the instant at which it was first sent.
pub fn trace(plan: &HostsPlan, run: &RunResult, instants: &Range<Nanos>) -> String {
    // Within one instant faults come first, then the processes run, then their packets leave.
    let mut events = [faults(plan, run), processes(run), packets(run)].concat();
    events.retain(|(at, _)| instants.contains(at));
    sort_by_key(&mut events, |(at, _)| *at);
    events.iter().map(|(at, event)| format!("{:>14.6} ms  {event}\n", *at as f64 / 1e6)).collect()
}

fn faults(plan: &HostsPlan, run: &RunResult) -> Vec<(Nanos, String)> {
    let mut events = Vec::new();
    for (fault, injected) in plan.faults.iter().zip(&run.faults) {
        let Some(at) = injected.at else { continue };
        let name = format!("{} of {}", fault.settings.entry().name, injected.place);
        events.extend([(at, format!("{name} begins")), (injected.until, format!("{name} ends"))]);
    }
    events
}

fn processes(run: &RunResult) -> Vec<(Nanos, String)> {
    let marks =
        run.marks.iter().map(|mark| (mark.at, format!("{} marks {}", mark.host, mark.name)));
    let answers = run.sent.iter().enumerate().filter_map(|(input, sent)| match sent {
        Sent::Accepted { at } => Some((*at, format!("input {input} is accepted"))),
        Sent::Refused { at, why } | Sent::ClientExited { at, why } => {
            Some((*at, format!("input {input} is rejected: {why}")))
        }
        Sent::Unanswered => None,
    });
    let outputs = run.outputs.iter().map(|Output { at, input, what, value }| {
        let which = if what.is_empty() { String::new() } else { format!(" ({what})") };
        (*at, format!("output of input {input}{which}: {value:?}"))
    });
    marks.chain(answers).chain(outputs).collect()
}

fn packets(run: &RunResult) -> Vec<(Nanos, String)> {
    let end = |(host, port): (u16, u16)| {
        let name = run.hosts.get(usize::from(host)).map_or("?", |name| name);
        format!("{name}:{port}")
    };
    let lines = run.packets.iter().map(|packet| {
        let kind = match packet.kind {
            PacketKind::Syn => "SYN",
            PacketKind::SynAck => "SYN-ACK",
            PacketKind::Ack => "ACK",
            PacketKind::Data => "data",
            PacketKind::DataAndFin => "data, FIN",
            PacketKind::Fin => "FIN",
            PacketKind::Reset => "RST",
            PacketKind::Datagram => "UDP",
        };
        let size = plural(packet.bytes.into(), "byte");
        (packet.at, format!("{} -> {}  {size}  {kind}", end(packet.from), end(packet.to)))
    });
    lines.collect()
}
