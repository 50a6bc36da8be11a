//! Groups the points of a real program into steps, which are the rows of a sweep's table.
//!
//! Points are one step if nodes of one role do the same with peers of one role. A reply that comes
//! at once belongs to the step of its request. A receipt that brings the next piece of work is an
//! *input*, and a step of its own. A worker that copies orders has these steps:
//!
//! ```text
//! XREADGROUP orders to queue1
//! reply to XREADGROUP orders from queue1     an input: the worker has waited for it
//! INSERT payments to db1                     with its reply
//! XACK orders to queue1                      with its reply
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `key` | what the points of one step have in common |
//! | `order` | puts the steps into the order of the program |
//! | `sizes` | merges the sizes of messages that differ by a few bytes |
//! | `idle` | tells whether a node was only waiting for an input |
//! | [`sightings`] | samples the points at which the search of a cluster can aim |

mod idle;
mod key;
mod order;
pub mod sightings;
pub mod sizes;
#[cfg(test)]
mod tests;

use aftermath_core::cluster::{CLIENTS, ClusterSpec};
use aftermath_core::points::{Action, Content, FileChange, Message, Point, Side};
use aftermath_core::servers::Protocol;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
pub use idle::is_idle;
use key::Key;
use order::program_order;
use sizes::SizeClasses;
use std::collections::{BTreeMap, BTreeSet};

/// A node has waited for what it receives this much later, ns. Links have no latency, and a sync
/// takes at most 1.5 ms, so a server that has all it needs answers sooner.
pub const WAIT_NS: Nanos = 5 * MILLISECOND;

/// The role of each node.
#[derive(Default)]
pub struct Roles {
    by_node: BTreeMap<String, String>,
    /// The roles that recipes of `[servers]` have made.
    servers: BTreeSet<String>,
    /// Those of them that are aftermath's own stand-ins.
    stand_ins: BTreeSet<String>,
    /// The stand-ins for mail servers.
    mail_servers: BTreeSet<String>,
    /// Whether the cluster is an application, all of whose other roles are the user's programs.
    pub is_application: bool,
}

/// Whether a swept node changes something at a point after the load. What it does for the final
/// reads of the clients is no part of its work, and neither is the closing of an idle connection.
pub fn is_work(point: &Point, nodes: &BTreeSet<String>) -> bool {
    let is_for_client = point.peer.as_ref().is_some_and(|peer| peer.side == Side::Client);
    nodes.contains(&point.node)
        && point.action.has_effect()
        && !is_for_client
        && !point.is_disconnect()
}

impl Roles {
    /// The roles of the nodes of a cluster.
    pub fn of(spec: &ClusterSpec) -> Roles {
        let mut roles: Roles = spec.nodes().map(|(node, role)| (node, role.name.clone())).collect();
        roles.is_application = spec.application.is_some();
        for role in &spec.roles {
            let Some(server) = &role.server else { continue };
            roles.servers.insert(role.name.clone());
            if server.protocol.is_some_and(Protocol::is_stand_in) {
                roles.stand_ins.insert(role.name.clone());
            }
            if server.protocol == Some(Protocol::Smtp) {
                roles.mail_servers.insert(role.name.clone());
            }
        }
        roles
    }

    /// Takes the role of a node for a server, although the scenario has it as a program.
    pub fn add_server(&mut self, node: &str) {
        self.servers.insert(self.role(node).to_string());
    }

    /// Whether a role is a stand-in for a third party.
    pub fn is_stand_in(&self, role: &str) -> bool {
        self.stand_ins.contains(role)
    }

    /// Whether a host is a stand-in for a mail server.
    pub fn is_mail_server(&self, host: &str) -> bool {
        self.mail_servers.contains(self.role(host))
    }

    /// Whether a host is a server that the scenario has asked for by name.
    pub fn is_server(&self, host: &str) -> bool {
        self.servers.contains(self.role(host))
    }

    /// The role of a host. All clients of the workload count as one role.
    pub fn role(&self, host: &str) -> &str {
        self.by_node.get(host).map_or(CLIENTS, String::as_str)
    }

    /// Whether a host is a node, and no client of the workload.
    pub fn is_node(&self, host: &str) -> bool {
        self.by_node.contains_key(host)
    }
}

/// Takes pairs of a node and its role.
impl FromIterator<(String, String)> for Roles {
    fn from_iter<T: IntoIterator<Item = (String, String)>>(nodes: T) -> Roles {
        Roles { by_node: nodes.into_iter().collect(), ..Roles::default() }
    }
}

/// One step of a role.
#[derive(Debug)]
pub struct Step {
    pub role: String,
    /// Its name in the table. If its points have several peers, it names their role.
    pub name: String,
    /// Whether it is a receipt that brings work.
    pub is_input: bool,
    /// Whether it is a request that sometimes brings nothing.
    pub is_poll: bool,
    /// Its own points, as indices into the list of the run.
    pub points: Vec<usize>,
    /// If it is a request: all replies to it, including those that are steps of their own.
    pub replies: Vec<usize>,
}

/// The steps of a run.
pub struct Steps<'a> {
    pub points: &'a [Point],
    /// Role by role, each in the order of its program.
    pub list: Vec<Step>,
    /// For each point, the index of the step that has it among its own points.
    own_step: Vec<Option<usize>>,
}

impl<'a> Steps<'a> {
    /// Groups the points of a run, which are in the order of time.
    pub fn of(points: &'a [Point], roles: &Roles) -> Steps<'a> {
        let keys = keys(points, roles);
        let mut by_key: BTreeMap<&Key, Vec<usize>> = BTreeMap::new();
        let scratch = scratch_files(points);
        for (index, key) in keys.iter().enumerate().filter(|(index, _)| !scratch.contains(index)) {
            by_key.entry(key).or_default().push(index);
        }
        let awaited = awaited_replies(points, &keys);
        let is_own_step = |key: &Key| match key.request() {
            None => true,
            Some(request) => {
                let is_of_poll = key.empty_reply().is_some_and(|empty| by_key.contains_key(&empty));
                let has_data = matches!(key.action, Action::Reply(_, Content::Data));
                awaited.contains(key) || is_of_poll && has_data || !by_key.contains_key(&request)
            }
        };
        let own = (0..points.len()).filter(|index| !scratch.contains(index));
        let own = own.filter(|index| is_own_step(&keys[*index]));
        let passed = own.map(|index| (points[index].node.as_str(), &keys[index]));
        let order = program_order(passed, |key| by_key[key].len());

        let mut replies: BTreeMap<Key, Vec<usize>> = BTreeMap::new();
        for (index, key) in keys.iter().enumerate() {
            if let Some(request) = key.request() {
                replies.entry(request).or_default().push(index);
            }
        }
        let mut own_step = vec![None; points.len()];
        let mut list = Vec::new();
        for key in order {
            let indices = by_key[key].clone();
            for index in &indices {
                own_step[*index] = Some(list.len());
            }
            let replies = replies.remove(key).unwrap_or_default();
            list.push(Step {
                role: key.role.to_string(),
                name: name(key, indices.iter().map(|index| &points[*index])),
                is_input: key.is_input(),
                is_poll: replies.iter().any(|reply| idle::is_empty_reply(&points[*reply])),
                points: indices,
                replies,
            });
        }
        Steps { points, list, own_step }
    }

    /// The index of the step that has a point among its own. A reply that came at once has none.
    pub fn step_of(&self, point: usize) -> Option<usize> {
        self.own_step[point]
    }
}

fn keys<'a>(points: &[Point], roles: &'a Roles) -> Vec<Key<'a>> {
    let link = |point: &Point| {
        (roles.role(&point.node), point.peer.as_ref().map(|peer| roles.role(&peer.host)))
    };
    let mut sizes: BTreeMap<_, Vec<u64>> = BTreeMap::new();
    for point in points {
        if let Some(size) = unnamed_size(&point.action) {
            sizes.entry(link(point)).or_default().push(size);
        }
    }
    let classes: BTreeMap<_, SizeClasses> =
        sizes.into_iter().map(|(link, sizes)| (link, SizeClasses::of(sizes))).collect();
    let mut keys = Vec::new();
    for point in points {
        let (role, peer) = link(point);
        let mut action = point.action.clone();
        if let Action::Send(Message::Sized(size)) | Action::Reply(Message::Sized(size), _) =
            &mut action
        {
            *size = classes[&(role, peer)].smallest(*size);
        }
        keys.push(Key { role, peer, action });
    }
    keys
}

/// The size by which a request or its reply is named, if its protocol is unknown.
fn unnamed_size(action: &Action) -> Option<u64> {
    match action {
        Action::Send(Message::Sized(size)) | Action::Reply(Message::Sized(size), _) => Some(*size),
        _ => None,
    }
}

/// The kinds of reply for which a node has waited at least once.
fn awaited_replies<'k>(points: &[Point], keys: &[Key<'k>]) -> BTreeSet<Key<'k>> {
    let mut sent_at: BTreeMap<(&str, Key), Nanos> = BTreeMap::new();
    let mut awaited = BTreeSet::new();
    for (point, key) in points.iter().zip(keys) {
        if matches!(key.action, Action::Send(_)) {
            sent_at.insert((&point.node, key.clone()), point.at_ns);
        } else if let Some(request) = key.request() {
            // A request that is not listed was sent before the load, at an unknown time.
            let sent_ns = sent_at.get(&(point.node.as_str(), request));
            if sent_ns.is_some_and(|sent_ns| point.at_ns - sent_ns >= WAIT_NS) {
                awaited.insert(key.clone());
            }
        }
    }
    awaited
}

/// The points of temporary files that are removed before their node does anything else. Their names
/// are random, and no restart looks for them.
fn scratch_files(points: &[Point]) -> BTreeSet<usize> {
    // For each node, the file that it has just created, and its points so far.
    let mut open: BTreeMap<&str, (&str, Vec<usize>)> = BTreeMap::new();
    let mut scratch = BTreeSet::new();
    for (index, point) in points.iter().enumerate() {
        let previous = open.remove(point.node.as_str());
        let Action::File(change, path) = &point.action else { continue };
        let earlier = previous.filter(|(file, _)| file == path).map(|(_, indices)| indices);
        match (change, earlier) {
            (FileChange::Remove, Some(indices)) => {
                scratch.extend(indices.into_iter().chain([index]))
            }
            (_, Some(mut indices)) => {
                indices.push(index);
                open.insert(&point.node, (path, indices));
            }
            (FileChange::Create, None) if path.starts_with("/tmp/") => {
                open.insert(&point.node, (path, vec![index]));
            }
            (_, None) => {}
        }
    }
    scratch
}

fn name<'p>(key: &Key, points: impl Iterator<Item = &'p Point> + Clone) -> String {
    let hosts = points.clone().filter_map(|point| Some(point.peer.as_ref()?.host.as_str()));
    let hosts: BTreeSet<&str> = hosts.collect();
    let peer = if hosts.len() == 1 { hosts.first().copied() } else { key.peer };
    let name = key.action.name(peer);
    let largest = points.filter_map(|point| unnamed_size(&point.action)).max();
    match (unnamed_size(&key.action), largest) {
        (Some(smallest), Some(largest)) if largest > smallest => {
            let size = Message::Sized(smallest).to_string();
            name.replacen(&size, &format!("{smallest}-{largest} bytes"), 1)
        }
        _ => name,
    }
}
