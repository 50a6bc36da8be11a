//! The moments of a run at which a fault can start, and what tells one from another.
//!
//! Two moments are the same *situation* if the host does the same there, numbers aside. This reads
//! the descriptions of points. A misread one changes the order of the search, and no verdict.

use crate::explore::crash_points::triggers;
use crate::subject::activity::Activity;
use aftermath_core::faults;
use aftermath_core::hosts::{HostPoint, PacketKind, PointKind};
use aftermath_record::record::Fault;
use aftermath_scenario::config::FaultAt;
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// A connection is young for so many messages in each direction.
const YOUNG: u32 = 8;

/// A send, file operation or mark of a node.
pub struct Step<'a> {
    pub point: &'a HostPoint,
    /// Starts a fault right after it.
    pub trigger: FaultAt,
    pub action: Action,
    /// The step itself, without numbers.
    pub shape: String,
    /// The step with its neighbours, and the kinds of change that are not synced.
    pub situation: String,
    /// How many kinds of change are not synced after it.
    pub unsynced: usize,
    /// Whether the node's next step is of another sort, or comes later.
    pub ends_burst: bool,
    /// Whether the node has sent anything by then.
    pub has_sent: bool,
    /// The time of the node's last file operation before it, if its process has made one.
    pub file_before: Option<Nanos>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    /// A send to a client, which may acknowledge something.
    Answer,
    Send,
    Change,
    Sync,
    Mark,
}

/// A packet with data between two hosts.
pub struct Message<'a> {
    pub at: Nanos,
    pub from: &'a str,
    pub to: &'a str,
    /// When its connection was opened, if that is still young.
    pub opened: Option<Nanos>,
    /// Its link, and roughly its position in its connection.
    pub situation: String,
}

/// The steps of each node, in order. `faults` are those of the run.
pub fn steps<'a>(activity: &'a Activity, faults: &[Fault]) -> Vec<Step<'a>> {
    let all = triggers(activity);
    let mut steps = Vec::new();
    for node in &activity.hosts[..activity.nodes] {
        let points = Vec::from_iter(all.iter().filter(|(point, _)| point.host == *node));
        let shapes = Vec::from_iter(points.iter().map(|(point, _)| shape(&point.description)));
        let deaths = faults.iter().filter(|fault| fault.node == *node && kills(fault));
        let life = |at: Nanos| deaths.clone().filter(|fault| fault.healed_ns <= at).count();
        let mut unsynced = Unsynced::default();
        let mut has_sent = false;
        let mut last_file = None;
        for (index, (point, trigger)) in points.iter().enumerate() {
            let in_same_life = |other: &usize| {
                points.get(*other).is_some_and(|(other, _)| life(other.at) == life(point.at))
            };
            let previous = index.checked_sub(1).filter(in_same_life);
            let next = Some(index + 1).filter(in_same_life);
            if previous.is_none() {
                unsynced = Unsynced::default();
                last_file = None;
            }
            let file_before = last_file;
            has_sent |= point.kind == PointKind::Send;
            if point.kind == PointKind::File {
                unsynced.apply(&point.description);
                last_file = Some(point.at);
            }
            let [before, after] = [previous, next].map(|at| at.map_or("", |at| &shapes[at]));
            let shape = &shapes[index];
            let changes = unsynced.kinds();
            let is_continued = next.is_some_and(|next| {
                after == shape && (point.kind == PointKind::File || points[next].0.at == point.at)
            });
            steps.push(Step {
                point,
                trigger: trigger.clone(),
                action: action(point, activity),
                shape: format!("{node}: {shape}"),
                situation: format!("{node}: {before}; {shape}; {after}; {changes:?}"),
                unsynced: changes.len(),
                ends_burst: !is_continued,
                has_sent,
                file_before,
            });
        }
    }
    steps
}

/// The messages while the run is active, in order.
pub fn messages(activity: &Activity) -> Vec<Message<'_>> {
    let mut connections = BTreeMap::new();
    let mut messages = Vec::new();
    for packet in activity.packets.iter().filter(|packet| packet.at < activity.active_until) {
        let ends = (packet.from, packet.to);
        if matches!(packet.kind, PacketKind::Syn | PacketKind::SynAck) {
            connections.insert(ends, (packet.at, 0));
        }
        if packet.kind.is_control() || packet.kind == PacketKind::Reset {
            continue;
        }
        let (opened, count) = connections.entry(ends).or_insert((0, YOUNG));
        *count = (*count + 1).min(YOUNG);
        let [from, to] = [ends.0, ends.1].map(|(host, _)| &*activity.hosts[usize::from(host)]);
        messages.push(Message {
            at: packet.at,
            from,
            to,
            opened: (*count < YOUNG).then_some(*opened),
            situation: format!("{} -> {}: {}", shape(from), shape(to), count.ilog2()),
        });
    }
    messages
}

/// Whether a fault ends the process of its host.
pub fn kills(fault: &Fault) -> bool {
    faults::ALL.iter().any(|entry| entry.name == fault.kind && entry.kind.kills())
}

fn action(point: &HostPoint, activity: &Activity) -> Action {
    let (verb, object) = verb_and_object(&point.description);
    // The sink is last, and gets outputs instead of answers.
    let clients = activity.nodes..activity.hosts.len() - usize::from(activity.has_source);
    let is_receiver = |client: &String| object.split(':').next() == Some(client);
    match point.kind {
        PointKind::Send if activity.hosts[clients].iter().any(is_receiver) => Action::Answer,
        PointKind::Send => Action::Send,
        PointKind::File if verb.contains("sync") => Action::Sync,
        PointKind::File => Action::Change,
        PointKind::Mark => Action::Mark,
    }
}

/// The first and the last word of a description.
fn verb_and_object(description: &str) -> (&str, &str) {
    let mut words = description.split(' ');
    (words.next().unwrap_or_default(), words.next_back().unwrap_or_default())
}

/// Replaces each word that has a digit by `N`, so that numbered and random names are alike.
fn shape(text: &str) -> String {
    let words = text.split(|c: char| !c.is_alphanumeric());
    let plain = words.map(|word| if word.contains(char::is_numeric) { "N" } else { word });
    plain.collect::<Vec<_>>().join(" ")
}

/// By file or directory: the kinds of change since its last fsync.
#[derive(Default)]
struct Unsynced<'a>(BTreeMap<&'a str, BTreeSet<&'a str>>);

impl<'a> Unsynced<'a> {
    fn apply(&mut self, description: &'a str) {
        let plain = |path: &'a str| path.trim_matches(['.', '/']);
        let (verb, object) = verb_and_object(description);
        let path = plain(object);
        if verb.contains("sync") {
            self.0.retain(|changed, _| *changed != path && !object.is_empty());
            return;
        }
        let changed = match verb {
            "create" | "mkdir" | "rmdir" | "rename" | "link" | "symlink" | "unlink" => {
                let source = description.split(' ').nth(1).map_or(path, plain);
                let content = self.0.remove(source);
                if source != path
                    && let Some(changes) = content
                {
                    self.0.insert(path, changes);
                }
                path.rsplit_once('/').map_or("", |(directory, _)| directory)
            }
            _ => path,
        };
        self.0.entry(changed).or_default().insert(verb);
    }

    fn kinds(&self) -> BTreeSet<&'a str> {
        self.0.values().flatten().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_unsynced_until_its_file_or_its_directory_is_synced() {
        let mut unsynced = Unsynced::default();
        for (description, left) in [
            ("create /d/new", &["create"][..]),
            ("write 9 bytes to /d/new", &["create", "write"]),
            ("rename /d/new to /d/log", &["create", "rename", "write"]),
            ("fsync /d", &["write"]),
            ("fsync /d/log", &[]),
            ("truncate log", &["truncate"]),
            ("unlink log", &["unlink"]),
            ("fsync .", &[]),
        ] {
            unsynced.apply(description);
            assert_eq!(Vec::from_iter(unsynced.kinds()), left, "{description}");
        }
    }

    #[test]
    fn numbered_and_random_names_have_one_shape() {
        assert_eq!(shape("write 9 bytes to /a3f.sst"), shape("write 512 bytes to /07bc1.sst"));
        assert_ne!(shape("fsync /1.sst"), shape("fsync /1.log"));
    }
}
