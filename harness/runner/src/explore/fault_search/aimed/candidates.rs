//! Which faults are worth adding to a run, and how likely each is to show a bug.
//!
//! Weights compare the candidates of one [`Aim`] only.

use super::moments::{Action, Message, Step, kills};
use aftermath_core::faults::{Effect, FaultEntry, Left, LinkEffect, Place, StorageEffect};
use aftermath_judge::plan::swarm::hosts::Topology;
use aftermath_record::record::Fault;
use aftermath_scenario::config::FaultAt;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::{BTreeMap, BTreeSet};

/// The factor for what only a fault makes a node do. Such code is the least tested.
const NEW: u64 = 4;

/// Where a run aims its newest fault.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Aim {
    /// A crash after an acknowledgement, another send or a mark.
    Send,
    /// A crash between file operations.
    File,
    /// A file operation fails.
    DiskError,
    /// A link is cut or reset under a message.
    Message,
    /// The same on a connection that was opened after an earlier fault.
    Reconnect,
    /// A crash or a disk error during or after an earlier fault.
    Recovery,
    /// Each of the remaining kinds of fault, while its target is busy.
    Other,
    /// A client gives up while its request is being handled.
    Request,
    /// One fault comes many times, so that a leak uses up a pool.
    Repetition,
}

impl Aim {
    /// Its words after a number of runs.
    pub fn words(self) -> &'static str {
        match self {
            Aim::Send => "after a send or mark",
            Aim::File => "between file operations",
            Aim::DiskError => "at a failing disk call",
            Aim::Message => "at a message",
            Aim::Reconnect => "after a reconnect",
            Aim::Recovery => "at the recovery from a fault",
            Aim::Other => "with another kind of fault",
            Aim::Request => "with an aborted request",
            Aim::Repetition => "with one fault many times",
        }
    }
}

/// A fault without its settings and its length.
pub struct Candidate {
    pub kind: &'static FaultEntry,
    /// The start, if there is no trigger.
    pub at: Nanos,
    pub trigger: Option<FaultAt>,
    pub host: String,
    /// The receiver, for a fault of a link.
    pub peer: Option<String>,
}

/// A candidate with its place in the search.
pub struct Offer {
    pub aim: Aim,
    /// Offers with the same situation and kind of fault probably have the same result.
    pub situation: String,
    pub weight: u64,
    pub candidate: Candidate,
}

/// A run to which a fault may be added.
pub struct Source<'a> {
    pub topology: &'a Topology,
    /// Those that had an effect, in the order of their start.
    pub faults: Vec<&'a Fault>,
    pub steps: &'a [Step<'a>],
    pub messages: &'a [Message<'a>],
    /// The shapes and situations of the runs without faults.
    pub ordinary: &'a BTreeSet<String>,
}

/// The aim, the situation and the weight of a candidate.
type Rating = (Aim, String, u64);

impl Source<'_> {
    /// The candidates of one kind of fault.
    pub fn offers(&self, kind: &'static FaultEntry) -> Vec<Offer> {
        match kind.place {
            Place::Node => self.at_steps(kind),
            Place::Link => self.at_messages(kind),
        }
    }

    /// The last fault that started before this time.
    fn cause(&self, at: Nanos) -> Option<&Fault> {
        self.faults.iter().rev().find(|fault| fault.at_ns < at).copied()
    }

    fn at_steps(&self, kind: &'static FaultEntry) -> Vec<Offer> {
        let effect = (kind.default)().effect();
        let nodes = self.topology.nodes_for(kind);
        // By node and fault: the sends since the fault has healed.
        let mut sends = BTreeMap::new();
        let mut offers = Vec::new();
        for step in self.steps.iter().filter(|step| nodes.contains(&&*step.point.host)) {
            let at = step.point.at;
            let host = &step.point.host;
            let rating = match self.cause(at) {
                Some(cause) => {
                    let sends = sends.entry((host, cause.at_ns)).or_insert(0);
                    let is_send = matches!(step.action, Action::Answer | Action::Send);
                    *sends += u32::from(is_send && at >= cause.healed_ns);
                    self.rate_in_recovery(step, effect, cause, *sends)
                }
                None if self.faults.is_empty() => rate(step, effect),
                None => None,
            };
            let Some((aim, situation, weight)) = rating else { continue };
            let (at, trigger) = match effect {
                Effect::Crash { .. } => (at + MILLISECOND, Some(step.trigger.clone())),
                // Within a ms, only the operation before can start the fault.
                Effect::Storage(StorageEffect::Refuse { .. }) if step.file_before == Some(at) => {
                    (at, Some(FaultAt::FileOperation { file_operation: step.point.nth - 1 }))
                }
                // An fsync is a step when it ends, and a fault must meet its start.
                Effect::Storage(_) if step.action == Action::Sync => {
                    let start = at.saturating_sub(MILLISECOND);
                    let before = FaultAt::FileOperation { file_operation: step.point.nth - 1 };
                    if step.file_before >= Some(start) {
                        (start, Some(before))
                    } else {
                        (start, None)
                    }
                }
                Effect::Storage(_) => (at, None),
                Effect::Pause { .. }
                | Effect::SlowServices { .. }
                | Effect::Link(_)
                | Effect::Terminate { .. }
                | Effect::Command
                | Effect::Clock(_)
                | Effect::Cluster(_)
                | Effect::Preempt { .. } => (at + MILLISECOND, None),
            };
            let candidate = Candidate { kind, at, trigger, host: host.clone(), peer: None };
            offers.push(Offer { aim, situation, weight, candidate });
        }
        offers
    }

    /// `sends`: how often the node has sent something since `cause` healed.
    fn rate_in_recovery(
        &self,
        step: &Step,
        effect: Effect,
        cause: &Fault,
        sends: u32,
    ) -> Option<Rating> {
        let (aim, situation, weight) = rate(step, effect).filter(|(aim, ..)| *aim != Aim::Other)?;
        let is_new = !self.ordinary.contains(&step.shape);
        let is_damaged =
            cause.node == step.point.host && (kills(cause) || cause.kind == "storage-refuse");
        let is_peer_down = !is_damaged && kills(cause) && step.point.at < cause.healed_ns;
        let (phase, factor) = match sends {
            _ if is_new => ("new", 2 * NEW),
            0 if is_damaged && !self.ordinary.contains(&step.situation) => ("recovers", NEW),
            0 if is_damaged => ("recovers", 2),
            // What a node has stored on top of a bad recovery is lost at its next start.
            _ if is_damaged && step.action == Action::Answer => ("serves again", NEW),
            _ if is_peer_down && aim == Aim::Send => ("lacks a peer", NEW),
            0..=2 if aim == Aim::Send => ("catches up", 1),
            _ => return None,
        };
        let cause = if is_damaged { &cause.kind } else { "" };
        Some((Aim::Recovery, format!("{cause}, {phase}: {situation}"), weight.min(16) * factor))
    }

    fn at_messages(&self, kind: &'static FaultEntry) -> Vec<Offer> {
        let effect = (kind.default)().effect();
        let links = self.topology.links_for(kind);
        let weight = match effect {
            Effect::Link(LinkEffect::Reset { .. }) => Some(3),
            Effect::Link(LinkEffect::Cut) => Some(1),
            _ => None,
        };
        // By link and fault: when the first connection after the fault was opened.
        let mut reconnects = BTreeMap::new();
        let mut offers = Vec::new();
        for message in self.messages.iter().filter(|sent| links.contains(&(sent.from, sent.to))) {
            let Message { at, from, to, opened, situation } = message;
            let (aim, situation, weight) = match (self.cause(*at), weight, *opened) {
                (Some(cause), Some(weight), Some(opened)) if opened > cause.at_ns => {
                    let first = *reconnects.entry((from, to, cause.at_ns)).or_insert(opened);
                    let hits = |host| cause.node.split([' ', ',']).any(|name| name == host);
                    let breaks = kills(cause) || cause.kind == "connection-reset";
                    if opened != first || !(hits(*from) || hits(*to)) {
                        continue;
                    }
                    let cause = if breaks { &cause.kind } else { "" };
                    let situation = format!("{cause}, {}: {situation}", self.faults.len().min(2));
                    (Aim::Reconnect, situation, weight * if breaks { 3 } else { 1 })
                }
                _ if !self.faults.is_empty() => continue,
                // A connection that lasts has a session to resume.
                (_, Some(_), None) => (Aim::Message, situation.clone(), 4),
                (_, Some(_), Some(_)) => (Aim::Message, situation.clone(), 1),
                (_, None, _) => (Aim::Other, String::new(), 1),
            };
            // A cut takes what is in flight. The other faults act on what is sent while they last.
            let at = if aim == Aim::Other { *at } else { at + MILLISECOND };
            let host = from.to_string();
            let peer = Some(to.to_string());
            let candidate = Candidate { kind, at, trigger: None, host, peer };
            offers.push(Offer { aim, situation, weight, candidate });
        }
        offers
    }
}

/// Rates a fault at a step, whatever came before.
fn rate(step: &Step, effect: Effect) -> Option<Rating> {
    let is_file = matches!(step.action, Action::Change | Action::Sync);
    let (aim, weight) = match effect {
        Effect::Crash { leaves, .. } => {
            let at_risk = if leaves == Left::Written { 0 } else { step.unsynced.min(3) as u64 };
            let weight = match step.action {
                _ if !step.ends_burst => 1 + at_risk,
                Action::Answer if at_risk > 0 => 32,
                Action::Answer | Action::Mark => 8,
                // The more kinds of change are in flight, the more orders they can survive in.
                Action::Send | Action::Change => 3 + 4 * at_risk,
                Action::Sync => 1 + 2 * at_risk,
            };
            (if is_file { Aim::File } else { Aim::Send }, weight)
        }
        Effect::Storage(_) if !is_file => return None,
        Effect::Storage(StorageEffect::Refuse { .. }) => (Aim::DiskError, 2),
        _ if effect.starts_with_run() => return None,
        Effect::Pause { .. }
        | Effect::SlowServices { .. }
        | Effect::Link(_)
        | Effect::Storage(_)
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Clock(_)
        | Effect::Cluster(_)
        | Effect::Preempt { .. } => return Some((Aim::Other, String::new(), 1)),
    };
    // Before its first send, a node has promised nothing.
    Some((aim, step.situation.clone(), if step.has_sent { 2 * weight } else { weight }))
}
