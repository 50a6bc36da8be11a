//! A sequence diagram in plain text: the messages, file operations and marks around each fault, and
//! those that led to a wrong output.

use crate::subject::activity::Activity;
use aftermath_core::hosts::{PacketKind, PointKind};
use aftermath_core::sorting::sort_by_key;
use aftermath_record::record::{Checker, Fault, Record, Witness};
use aftermath_record::words::clean;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// The number of events that are shown before and after the start and the end of a fault.
const AROUND: usize = 6;

/// The longest series of one fault that is shown in full. A longer one shows its first and last.
const REPETITIONS_SHOWN: usize = 4;

struct Event {
    at: Nanos,
    shape: Shape,
    text: String,
}

/// Hosts are given by their index.
enum Shape {
    Message(usize, usize),
    Local(usize),
    Fault(char, Vec<usize>),
}

pub fn draw(activity: &Activity, record: &Record) -> String {
    let events = events(activity, &record.faults);
    let is_output = |it: &&Witness| {
        matches!(it.checker, Checker::Duplicate | Checker::WrongValue | Checker::Unexpected)
    };
    let output_ns = record.witnesses.iter().filter(is_output).find_map(|witness| witness.at_ns);
    let end = output_ns.map_or(0, |at| events.partition_point(|event| event.at <= at));
    let before_output = end.saturating_sub(2 * AROUND)..end;
    // The client of a service with inputs is on the left, as in the report.
    let mut order: Vec<usize> = (0..activity.hosts.len()).collect();
    if activity.has_source && activity.nodes < order.len() {
        order[..=activity.nodes].rotate_right(1);
    }
    let width = activity.hosts.iter().map(|host| host.chars().count() + 2).fold(8, usize::max);
    let column = |host: usize| width * order.iter().position(|placed| *placed == host).unwrap_or(0);
    let names: String =
        order.iter().map(|host| format!("{:width$}", activity.hosts[*host])).collect();
    let mut text = format!("{:12}{}\n", "", names.trim_end());
    let is_fault = |event: &Event| matches!(event.shape, Shape::Fault(..));
    let is_shown = |index: usize| {
        let near = events[index.saturating_sub(AROUND)..].iter();
        before_output.contains(&index) || near.take(index.min(AROUND) + AROUND + 1).any(is_fault)
    };
    for (index, event) in events.iter().enumerate() {
        if !is_shown(index) {
            if index > 0 && is_shown(index - 1) {
                text += &format!("{:>10}\n", "...");
            }
            continue;
        }
        let mut lanes = vec![' '; width * (order.len() - 1) + 1];
        lanes.iter_mut().step_by(width).for_each(|lane| *lane = '|');
        match &event.shape {
            Shape::Message(from, to) => {
                let from = column(*from);
                let to = column(*to);
                lanes[from.min(to) + 1..from.max(to)].fill('-');
                let (tip, arrow) = if from < to { (to - 1, '>') } else { (to + 1, '<') };
                lanes[tip] = arrow;
            }
            Shape::Local(host) => lanes[column(*host)] = '*',
            Shape::Fault(sign, hosts) => hosts.iter().for_each(|host| lanes[column(*host)] = *sign),
        }
        let ms = event.at / MILLISECOND;
        let lanes = String::from_iter(lanes);
        text += &format!("{ms:>7} ms  {lanes}  {}\n", clean(&event.text));
    }
    text
}

fn without_repetitions(faults: &[Fault]) -> Vec<&Fault> {
    let mut shown = Vec::new();
    for series in faults.chunk_by(|one, next| one.kind == next.kind && one.node == next.node) {
        match series {
            [first, .., last] if series.len() > REPETITIONS_SHOWN => shown.extend([first, last]),
            _ => shown.extend(series),
        }
    }
    shown
}

/// All events, in the order of time.
fn events(activity: &Activity, faults: &[Fault]) -> Vec<Event> {
    let index = |name: &str| activity.hosts.iter().position(|host| host == name);
    let event = |fault: &Fault, at, sign, what: &str| {
        let hosts = fault.node.split([' ', ',']).filter_map(index).collect();
        let text = format!("{} of {} {what}", fault.kind, fault.node);
        Event { at, shape: Shape::Fault(sign, hosts), text }
    };
    // Within a millisecond, faults start and end before the hosts run, but for those at a point.
    let mut events = Vec::new();
    let mut at_points = Vec::new();
    for fault in without_repetitions(faults) {
        match &fault.point {
            Some(point) => {
                at_points.push(event(fault, fault.at_ns, 'X', &format!("at the {point}")))
            }
            None => events.push(event(fault, fault.at_ns, 'X', "starts")),
        }
        events.push(event(fault, fault.healed_ns, 'o', "ends"));
    }
    for point in &activity.points {
        let text = match point.kind {
            PointKind::Send => continue,
            PointKind::File => point.description.clone(),
            PointKind::Mark => format!("mark {}", point.description),
        };
        let at = point.at / MILLISECOND * MILLISECOND;
        events.extend(index(&point.host).map(|host| Event { at, shape: Shape::Local(host), text }));
    }
    for packet in activity.packets.iter().filter(|packet| !packet.kind.is_control()) {
        let from = usize::from(packet.from.0);
        let to = usize::from(packet.to.0);
        let text = match packet.kind {
            PacketKind::Reset => "RST".to_string(),
            PacketKind::Datagram => format!("UDP, {} bytes", packet.bytes),
            _ => format!("TCP, {} bytes", packet.bytes),
        };
        if from != to && from.max(to) < activity.hosts.len() {
            events.push(Event { at: packet.at, shape: Shape::Message(from, to), text });
        }
    }
    events.append(&mut at_points);
    sort_by_key(&mut events, |event| event.at);
    events
}
