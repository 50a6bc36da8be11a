//! Marks the acknowledgement in a sequence diagram with which a worker gave up a message too early.
//!
//! Points have no contents, and in a busy loop "read, acknowledge, work" cannot be told from "work,
//! read ahead, acknowledge". So an acknowledgement is marked only if all of this is so:
//!
//! - the run has lost something that it must not lose;
//! - the worker was waiting when the message came, so it had no earlier one to finish;
//! - the acknowledgement was its very next call;
//! - the fault came before it got another message.

use crate::steps::WAIT_NS;
use aftermath_record::history::{History, kind};
use aftermath_record::program_steps::{PointAction, ShownPoint};
use aftermath_record::words::step_run::LOST_REQUEST;

/// The verbs with which Redis, RabbitMQ, Kafka and NATS deliver a message.
const DELIVERIES: [&str; 5] = ["XREADGROUP", "basic.deliver", "basic.get", "Fetch", "MSG"];
/// The verbs with which a worker acknowledges one there.
const ACKNOWLEDGEMENTS: [&str; 4] = ["XACK", "basic.ack", "OffsetCommit", "ACK"];

const DAMAGE: &str = "acknowledged the message before any work on it";

/// Sets the `damage` of that acknowledgement, if the diagram has one.
pub fn mark_early_acknowledgement(history: &mut History) {
    let has_lost = history.violations().any(|anomaly| anomaly.kind == kind::LOST);
    // Of several faults, any could have caused the loss.
    let ([fault], true) = (&history.steps.faults[..], has_lost) else { return };
    // The server has not seen the request at which this fault came.
    let is_unseen = fault.fault == LOST_REQUEST;
    let mut own: Vec<&mut ShownPoint> = history.steps.points.iter_mut().collect();
    own.retain(|point| point.node == fault.node && point.at_ns <= fault.at_ns);
    if is_unseen {
        own.pop();
    }
    if fault.target.is_none()
        && let Some(at) = early_acknowledgement(&own)
    {
        own[at].damage = Some(DAMAGE.to_owned());
    }
}

/// `own` has the points of the worker up to its fault.
fn early_acknowledgement(own: &[&mut ShownPoint]) -> Option<usize> {
    let delivery = own.iter().rposition(|point| is_delivery(point))?;
    let follows_wait = |at: usize| at > 0 && own[at].at_ns >= own[at - 1].at_ns + WAIT_NS;
    // A worker that polls waits before its request, and not before the reply.
    let is_polled = delivery > 0 && DELIVERIES.contains(&verb(&own[delivery - 1].text));
    let was_waiting = follows_wait(delivery) || is_polled && follows_wait(delivery - 1);
    let next = own.get(delivery + 1)?;
    let is_acknowledgement =
        next.action == PointAction::Send && ACKNOWLEDGEMENTS.contains(&verb(&next.text));
    (was_waiting && is_acknowledgement).then_some(delivery + 1)
}

fn is_delivery(point: &ShownPoint) -> bool {
    let name = point.text.strip_prefix("reply to ").unwrap_or(&point.text);
    point.action == PointAction::Receive && DELIVERIES.contains(&verb(name))
}

fn verb(name: &str) -> &str {
    name.split(' ').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The index of the marked point. A name that begins with "… " follows a wait.
    fn marked(names: &[&str]) -> Option<usize> {
        let mut points = Vec::new();
        let mut at_ns = 0;
        for name in names {
            at_ns += if name.starts_with("… ") { WAIT_NS } else { 1 };
            let text = name.trim_start_matches("… ").to_owned();
            let action =
                if text.contains("reply to") { PointAction::Receive } else { PointAction::Send };
            let node = "worker1".to_owned();
            points.push(ShownPoint {
                at_ns,
                node,
                action,
                peer: None,
                text,
                repeats: 0,
                about: None,
                damage: None,
            });
        }
        early_acknowledgement(&points.iter_mut().collect::<Vec<_>>())
    }

    #[test]
    fn only_an_acknowledgement_right_after_an_awaited_message_is_marked() {
        assert_eq!(marked(&["XREADGROUP", "… reply to XREADGROUP", "XACK"]), Some(2));
        assert_eq!(marked(&["GET", "… XREADGROUP", "reply to XREADGROUP", "XACK", "GET"]), Some(3));
        assert_eq!(marked(&["XREADGROUP", "… reply to XREADGROUP", "INSERT", "XACK"]), None);
        assert_eq!(marked(&["INSERT", "XREADGROUP", "reply to XREADGROUP", "XACK"]), None);
        assert_eq!(marked(&["Fetch", "… empty reply to Fetch", "OffsetCommit"]), None);
        assert_eq!(marked(&["GET", "… SADD", "reply to SADD", "XACK"]), None);
    }
}
