//! Resolves the names in a fault to hosts, at the time when the fault starts.

use crate::cluster::host::topology::client_name;
use crate::cluster::run::Run;
use crate::cluster::threads::poll_until;
use aftermath_core::cluster::TARGET_WAIT_NS;
use aftermath_core::cluster::{CLIENTS, FOLLOWER, LEADER, MAJORITY, MINORITY, OTHERS, RANDOM};
use aftermath_core::hosts::HostPlace;
use aftermath_core::seed::Seed;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// Numbers of hosts: first the nodes, then the clients.
pub type Hosts = BTreeSet<usize>;

/// The hosts that some lists of names stand for in a fault; `None` if one has none in time.
pub fn resolve<const N: usize>(
    run: &Run,
    fault: usize,
    lists: [&[String]; N],
) -> Option<[Hosts; N]> {
    poll_until(Instant::now() + Duration::from_nanos(TARGET_WAIT_NS), || {
        resolve_now(run, fault, lists)
    })
}

/// Whether resolving a place needs to know who leads.
pub fn needs_leader(place: &HostPlace) -> bool {
    let is_relative = |name: &String| name == LEADER || name == FOLLOWER;
    match place {
        HostPlace::Host(name) | HostPlace::Marked(name) => is_relative(name),
        HostPlace::Link { from, to, .. } => from.iter().chain(to).any(is_relative),
    }
}

/// The end of a link that the fault cuts off or slows down, as opposed to the rest of the cluster.
pub fn affected_end(run: &Run, from: &[String], ends: &[Hosts; 2]) -> usize {
    let of_clients = ends.iter().position(|end| end.iter().all(|host| *host >= run.nodes.len()));
    let is_rest = from.iter().any(|name| name == OTHERS || name == FOLLOWER);
    let [one, other] = ends.each_ref().map(Hosts::len);
    of_clients.unwrap_or(usize::from(one > other || one == other && is_rest))
}

fn name_of(run: &Run, host: usize) -> String {
    let client = || client_name(host - run.nodes.len());
    run.nodes.get(host).map_or_else(client, |node| node.name().to_string())
}

/// "n1", or "n2, n3".
pub fn describe(run: &Run, hosts: &Hosts) -> String {
    hosts.iter().map(|host| name_of(run, *host)).collect::<Vec<_>>().join(", ")
}

/// The hosts in an order that depends only on the seed and on `stream`.
pub fn shuffled(run: &Run, stream: &str, hosts: impl IntoIterator<Item = usize>) -> Vec<usize> {
    let mut hosts = Vec::from_iter(hosts);
    hosts.sort_by_cached_key(|host| {
        Seed(run.plan.seed).stream(&format!("{stream}/{}", name_of(run, *host))).below(u64::MAX)
    });
    hosts
}

/// Names are resolved from the most specific to the least, and each gets only hosts that are still
/// free. So `["leader", "n"]` separates the leader from the rest of its role.
fn resolve_now<const N: usize>(
    run: &Run,
    fault: usize,
    lists: [&[String]; N],
) -> Option<[Hosts; N]> {
    let nodes = run.nodes.len();
    let members = run.spec.members();
    let mut free: Hosts = (0..nodes + run.clients.len()).collect();
    let mut names: Vec<(usize, &str)> =
        (0..N).flat_map(|end| lists[end].iter().map(move |name| (end, name.as_str()))).collect();
    names.sort_by_key(|(_, name)| match *name {
        LEADER => 0,
        name if free.iter().any(|host| name_of(run, *host) == name) => 1,
        name if run.spec.has_name(name) => 4,
        FOLLOWER | RANDOM => 2,
        OTHERS => 5,
        _ => 3,
    });
    let leaders = run.leaders.current();
    let mut ends: [Hosts; N] = std::array::from_fn(|_| Hosts::new());
    for (end, name) in names {
        let free_nodes = || free.range(..nodes).copied();
        let awake = || free_nodes().filter(|node| is_awake(run, *node));
        let drawn = |hosts: Vec<usize>, count: usize| {
            shuffled(run, &format!("fault {fault}"), hosts).get(..count).map(<[usize]>::to_vec)
        };
        let of_members =
            || free_nodes().filter(|node| members.contains(&name_of(run, *node))).collect();
        let found: Vec<usize> = match name {
            LEADER => vec![*leaders.iter().rfind(|node| is_awake(run, **node))?],
            FOLLOWER => {
                let is_follower = |node: &usize| {
                    run.nodes[*node].role.leads.is_some()
                        && run.leaders.is_known(*node)
                        && !leaders.contains(node)
                };
                vec![*shuffled(run, FOLLOWER, awake().filter(is_follower)).first()?]
            }
            _ if run.spec.has_name(name) => {
                let is_named = |node: &usize| {
                    [run.nodes[*node].name(), &run.nodes[*node].role.name].contains(&name)
                };
                free_nodes().filter(is_named).collect()
            }
            OTHERS => free_nodes().collect(),
            RANDOM => drawn(awake().collect(), 1)?,
            MAJORITY => drawn(of_members(), members.len() / 2 + 1)?,
            MINORITY => drawn(of_members(), (members.len() - 1) / 2)?,
            _ => free
                .range(nodes..)
                .copied()
                .filter(|host| name == CLIENTS || name_of(run, *host) == name)
                .collect(),
        };
        ends[end].extend(found.into_iter().filter(|host| free.remove(host)));
    }
    ends.iter().all(|end| !end.is_empty()).then_some(ends)
}

fn is_awake(run: &Run, node: usize) -> bool {
    run.nodes[node].running().is_some_and(|instance| !instance.is_paused())
}
