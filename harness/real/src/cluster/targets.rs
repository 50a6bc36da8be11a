//! Resolves the names in a fault to nodes, at the time when the fault starts.

use super::run::Run;
use super::sync::poll_until;
use aftermath_core::cluster::{FOLLOWER, LEADER, OTHERS};
use aftermath_core::seed::Seed;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

/// How long a fault waits for a leader or a follower.
const RESOLVES_WITHIN: Duration = Duration::from_secs(5);

pub type Nodes = BTreeSet<usize>;

/// The nodes that a name stands for; `None` if there are none in time.
pub fn nodes(run: &Run, name: &str) -> Option<Nodes> {
    poll_until(Instant::now() + RESOLVES_WITHIN, || {
        let [nodes] = resolve(run, [&[name.to_string()]])?;
        Some(nodes)
    })
}

/// The two ends of a link; `None` if one has no nodes in time.
pub fn ends(run: &Run, from: &[String], to: &[String]) -> Option<[Nodes; 2]> {
    poll_until(Instant::now() + RESOLVES_WITHIN, || resolve(run, [from, to]))
}

/// The end of a link that the fault cuts off or slows down, as opposed to the rest of the cluster.
pub fn affected_end(from: &[String], ends: &[Nodes; 2]) -> usize {
    let is_rest = from.iter().any(|name| name == OTHERS || name == FOLLOWER);
    usize::from(ends[0].len() > ends[1].len() || ends[0].len() == ends[1].len() && is_rest)
}

/// "n1", or "n2, n3".
pub fn describe(run: &Run, nodes: &Nodes) -> String {
    nodes.iter().map(|node| run.nodes[*node].name()).collect::<Vec<_>>().join(", ")
}

/// Names are resolved from the most specific to the least, and each gets only nodes that are still
/// free. So `["leader", "n"]` separates the leader from the rest of its role.
fn resolve<const N: usize>(run: &Run, lists: [&[String]; N]) -> Option<[Nodes; N]> {
    let mut names: Vec<(usize, &str)> =
        (0..N).flat_map(|end| lists[end].iter().map(move |name| (end, name.as_str()))).collect();
    names.sort_by_key(|(_, name)| match *name {
        LEADER => 0,
        FOLLOWER => 2,
        OTHERS => 4,
        name if run.nodes.iter().any(|node| node.name() == name) => 1,
        _ => 3,
    });
    let leaders = run.leaders.current();
    let mut ends: [Nodes; N] = std::array::from_fn(|_| Nodes::new());
    let mut free: Nodes = (0..run.nodes.len()).collect();
    for (end, name) in names {
        let is_named = |node: &usize| {
            name == OTHERS || run.nodes[*node].name() == name || run.nodes[*node].role.name == name
        };
        let found: Nodes = match name {
            LEADER => [*leaders.iter().rfind(|node| is_awake(run, **node))?].into(),
            FOLLOWER => [follower(run, &leaders, &free)?].into(),
            _ => free.iter().copied().filter(is_named).collect(),
        };
        ends[end].extend(found.into_iter().filter(|node| free.remove(node)));
    }
    ends.iter().all(|end| !end.is_empty()).then_some(ends)
}

/// The first follower in an order that depends only on the seed.
fn follower(run: &Run, leaders: &[usize], free: &Nodes) -> Option<usize> {
    let followers = run.candidates().filter(|node| {
        let number = node.host.number;
        free.contains(&number) && !leaders.contains(&number) && is_awake(run, number)
    });
    let rank = |name| Seed(run.plan.seed).stream(&format!("follower/{name}")).below(u64::MAX);
    followers.min_by_key(|node| rank(node.name())).map(|node| node.host.number)
}

fn is_awake(run: &Run, node: usize) -> bool {
    run.nodes[node].running().is_some_and(|instance| !instance.is_paused())
}
