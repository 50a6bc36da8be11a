//! Finds the nodes that keep data for other nodes, from what the discovery has seen them receive.
//!
//! | a node that the inputs reach through another one | is |
//! |---|---|
//! | speaks the protocol of a database or a broker | read as that server |
//! | is a server without a `protocol` | unreadable |
//! | passes requests on | a program like any other |
//! | speaks HTTP, and has an output that is no log | the same |
//! | is any other | unreadable: it may keep the data in its memory |

use super::places::dropping_line;
use crate::guesses::NameGuess;
use aftermath_core::application::{Application, Output};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::points::{Action, Message, Point, Side};
use aftermath_core::servers::Server;
use aftermath_core::workload::Recorded;
use aftermath_scenario::recognised_server;
use std::collections::BTreeMap;

/// The programs that have served others as a database or a broker does, by their nodes.
pub fn recognised_servers(spec: &ClusterSpec, run: &Recorded) -> BTreeMap<String, Server> {
    let mut servers = BTreeMap::new();
    for (node, role) in spec.nodes().filter(|(_, role)| role.server.is_none()) {
        // A proxy such as PgBouncer only shows the data of the server behind it.
        let is_proxy = requests(run).any(|point| point.node == node);
        if let Some((protocol, port)) = run.points.protocols.get(&node).filter(|_| !is_proxy) {
            tracing::debug!(target: "aftermath", "{node} speaks the protocol {protocol:?}");
            servers.insert(node, recognised_server(spec, role, *protocol, *port));
        }
    }
    servers
}

/// Why no run can hold, for each role that may keep what the inputs change, and cannot be read.
/// `runs` are the discovery and the run without inputs.
pub fn unreadable(
    spec: &ClusterSpec,
    application: &Application,
    runs: [&Recorded; 2],
    outputs: &[Output],
) -> Vec<String> {
    let servers = recognised_servers(spec, runs[0]);
    let until_ns = runs[0].load_end_ns.min(runs[1].load_end_ns);
    let grows = |counts: &dyn Fn(&Point) -> bool| {
        let [busy, idle] =
            runs.map(|run| requests(run).filter(|it| it.at_ns <= until_ns && counts(it)).count());
        busy > idle
    };
    let may_keep_data = |role: &&Role| {
        let nodes = spec.expand(&role.name);
        let is_target = |point: &Point| point.peer.iter().any(|peer| nodes.contains(&peer.host));
        match &role.server {
            // In real time, nothing shows whether the inputs reach it.
            Some(server) => server.protocol.is_none() && (!spec.deterministic || grows(&is_target)),
            None => {
                let is_unknown = |it: &Point| matches!(it.action, Action::Send(Message::Sized(_)));
                let has_unknown_protocol =
                    requests(runs[0]).filter(|it| is_target(it)).all(is_unknown);
                let has_its_data = |output: &Output| {
                    output.nodes == nodes && !NameGuess::LogFile.doubts_place(output)
                };
                grows(&is_target)
                    && !nodes.iter().any(|node| servers.contains_key(node))
                    && !grows(&|point| nodes.contains(&point.node))
                    && (has_unknown_protocol || !outputs.iter().any(has_its_data))
            }
        }
    };
    // A pattern is meant for tables or keys, so only the role's own name says that it keeps no data.
    let is_dropped = |role: &&Role| matches!(application.adjustments.get(&role.name), Some(None));
    let roles = spec.roles.iter().filter(|role| !is_dropped(role)).filter(may_keep_data);
    let reason = |Role { name, .. }: &Role| {
        format!(
            "the inputs reach {name}, whose data cannot be discovered; write [outputs] with a \
             `command` or an `http` that reads it, or {} if it keeps none",
            dropping_line(name)
        )
    };
    roles.map(reason).collect()
}

/// The requests that one node has sent to another.
fn requests(run: &Recorded) -> impl Iterator<Item = &Point> {
    run.points.list.iter().filter(|point| {
        let is_to_server = point.peer.as_ref().is_some_and(|peer| peer.side == Side::Server);
        is_to_server && matches!(point.action, Action::Send(_)) && !point.is_disconnect()
    })
}
