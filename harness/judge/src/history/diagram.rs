//! Chooses the points that the sequence diagram of a fault shows.
//!
//! The diagram must reach back to the request that the node was handling, and forward to the calls
//! of its recovery. A database can change files dozens of times in between, so the limits count
//! messages first, and a row of equal changes is one point.

use crate::steps::WAIT_NS;
use aftermath_core::points::{Action, Content, Point, Side};
use aftermath_record::program_steps::{PointAction, ShownPoint};
use std::collections::{BTreeMap, BTreeSet};

/// A diagram has at least so many points of a node up to its fault.
const BEFORE_MIN: usize = 8;
/// It has so many messages of the node after the fault.
const MESSAGES_AFTER: usize = 16;
/// The most points of the node on each side of its fault.
const SIDE_MAX: usize = 32;
/// The most points of the other nodes of its role.
const OTHERS_MAX: usize = 12;

/// The index of a point, and how often its node repeated it at once.
type Series = (usize, u64);

/// The points of a diagram, in the order of time. A trigger is the last point of a node before a
/// fault.
pub fn shown_points(points: &[Point], triggers: &[&Point]) -> Vec<ShownPoint> {
    let mut chosen = BTreeMap::new();
    for trigger in triggers {
        let own = series_of(points, &trigger.node, triggers);
        let end = own.partition_point(|(index, _)| points[*index].at_ns <= trigger.at_ns);
        let later = after(points, &own[end..]);
        chosen.extend(before(points, &own[..end]).iter().chain(later).copied());
        for index in of_other_nodes(points, trigger) {
            chosen.entry(index).or_insert(0);
        }
    }
    let show = |(index, repeats): Series| ShownPoint { repeats, ..show_point(&points[index]) };
    chosen.into_iter().map(show).collect()
}

/// The points of a node. A row of equal changes of a file ends at a wait, and at a fault.
fn series_of(points: &[Point], node: &str, triggers: &[&Point]) -> Vec<Series> {
    let mut series: Vec<Series> = Vec::new();
    let mut previous: Option<&Point> = None;
    for (index, point) in points.iter().enumerate().filter(|(_, point)| point.node == node) {
        let is_repeat = previous.is_some_and(|previous| {
            let is_same = point.peer.is_none() && previous.action == point.action;
            is_same && point.at_ns < previous.at_ns + WAIT_NS && !triggers.contains(&previous)
        });
        match series.last_mut() {
            Some((_, repeats)) if is_repeat => *repeats += 1,
            _ => series.push((index, 0)),
        }
        previous = Some(point);
    }
    series
}

/// The end of a node's points up to its fault, from the last request of a client on.
fn before<'s>(points: &[Point], own: &'s [Series]) -> &'s [Series] {
    let near = &own[own.len().saturating_sub(SIDE_MAX)..];
    let least = near.len().saturating_sub(BEFORE_MIN);
    let request = near.iter().rposition(|(index, _)| is_request(&points[*index]));
    &near[request.map_or(least, |request| request.min(least))..]
}

fn is_request(point: &Point) -> bool {
    let is_of_client = point.peer.as_ref().is_some_and(|peer| peer.side == Side::Client);
    is_of_client && matches!(point.action, Action::Receive(_))
}

/// The start of a node's points after its fault, up to the last message that is shown.
fn after<'s>(points: &[Point], own: &'s [Series]) -> &'s [Series] {
    let near = &own[..own.len().min(SIDE_MAX)];
    let messages = (0..near.len()).filter(|at| points[near[*at].0].peer.is_some());
    let end = messages.take(MESSAGES_AFTER).last().map_or(0, |last| last + 1);
    &near[..end.max(MESSAGES_AFTER).min(near.len())]
}

/// The first messages after a fault with which the other nodes of its role do work. They take over
/// from a node that has crashed, and overtake one that is held up. Their empty polls are left out,
/// and so is what they tell each other, which is mostly heartbeats.
fn of_other_nodes(points: &[Point], trigger: &Point) -> Vec<usize> {
    let is_of_role = |host: &str| without_number(host) == without_number(&trigger.node);
    let start = points.partition_point(|point| point.at_ns <= trigger.at_ns);
    let mut chosen = BTreeSet::new();
    let mut last_send: BTreeMap<&str, usize> = BTreeMap::new();
    for (index, point) in points.iter().enumerate().skip(start) {
        let Some(peer) = &point.peer else { continue };
        if point.node == trigger.node || !is_of_role(&point.node) || is_of_role(&peer.host) {
            continue;
        }
        let request = last_send.remove(&*point.node);
        if matches!(point.action, Action::Reply(_, Content::Empty)) {
            if let Some(poll) = request {
                chosen.remove(&poll);
            }
            continue;
        }
        if chosen.len() == OTHERS_MAX {
            break;
        }
        if matches!(point.action, Action::Send(_)) {
            last_send.insert(&point.node, index);
        }
        chosen.insert(index);
    }
    chosen.into_iter().collect()
}

/// The nodes of a role differ only in the numbers at the ends of their names.
fn without_number(host: &str) -> &str {
    host.trim_end_matches(|letter: char| letter.is_ascii_digit())
}

/// A point as a record has it.
pub fn show_point(point: &Point) -> ShownPoint {
    let action = match point.action {
        Action::Send(_) | Action::Answer(_) => PointAction::Send,
        Action::Receive(_) | Action::Reply(..) => PointAction::Receive,
        Action::File(..) | Action::Log(_) => PointAction::File,
    };
    ShownPoint {
        at_ns: point.at_ns,
        node: point.node.clone(),
        action,
        peer: point.peer.as_ref().map(|peer| peer.host.clone()),
        text: point.action.to_string(),
        repeats: 0,
        about: None,
        damage: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::points::{FileChange, Message, Peer};

    fn push(points: &mut Vec<Point>, node: &str, action: Action, peer: Option<(&str, Side)>) {
        let peer = peer.map(|(host, side)| Peer { host: host.into(), side, bytes: 1 });
        points.push(Point { at_ns: points.len() as u64, node: node.into(), action, peer, nth: 1 });
    }

    fn write(points: &mut Vec<Point>, file: &str) {
        push(points, "shop1", Action::File(FileChange::Write, file.into()), None);
    }

    fn call(points: &mut Vec<Point>, node: &str, name: &str, content: Content) {
        let message = Message::Named(name.into());
        let server = Some(("db1", Side::Server));
        push(points, node, Action::Send(message.clone()), server);
        push(points, node, Action::Reply(message, content), server);
    }

    #[test]
    fn a_diagram_reaches_from_the_request_to_the_calls_behind_many_writes() {
        let mut points = Vec::new();
        let request = Action::Receive(Some("POST /orders".into()));
        push(&mut points, "shop1", request, Some(("c1", Side::Client)));
        for file in 0..20 {
            write(&mut points, &file.to_string());
        }
        for _ in 0..100 {
            write(&mut points, "wal");
        }
        call(&mut points, "shop1", "INSERT orders", Content::Data);
        let shown = shown_points(&points, &[&points[23]]);
        assert_eq!(shown[0].text, "POST /orders");
        let end: Vec<_> = shown[21..24].iter().map(|it| (&*it.text, it.repeats)).collect();
        assert_eq!(end, [("write wal", 2), ("write wal", 96), ("INSERT orders", 0)]);
    }

    #[test]
    fn the_work_of_another_node_of_the_role_is_shown_without_its_empty_polls() {
        let mut points = Vec::new();
        write(&mut points, "wal");
        for _ in 0..20 {
            call(&mut points, "shop2", "LPOP orders", Content::Empty);
        }
        call(&mut points, "mailer1", "INSERT mails", Content::Data);
        call(&mut points, "shop2", "INSERT orders", Content::Data);
        let shown = shown_points(&points, &[&points[0]]);
        let texts: Vec<&str> = shown.iter().map(|point| &*point.text).collect();
        assert_eq!(texts, ["write wal", "INSERT orders", "reply to INSERT orders"]);
    }
}
