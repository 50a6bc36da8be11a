//! Makes the data of a cluster pass through as few nodes as its majorities allow.
//!
//! While all nodes are up, the others repair whatever one node gets wrong when it catches up. So in a
//! *relay* the nodes leave in turn, each as the one before it returns:
//!
//! ```text
//!  n1  ──░░░░░░░░──────────────────   n1 catches up from n3,
//!  n2  ──────────░░░░░░░░──────────   and then n2 can learn only from n1
//!  n3  ──────────────────░░░░░░░░──
//! ```
//!
//! A *handover* does the same at a step. All nodes crash, and the node of the step returns together
//! with those that were away, so that its disk alone says what has happened meanwhile.

use super::episode::{AT_ONCE, Episode};
use super::random::{Tempo, between, pick};
use super::sightings::Sighting;
use aftermath_core::cluster::{ClusterSpec, OTHERS};
use aftermath_core::faults::{Effect, FaultEntry, LinkEffect};
use aftermath_core::seed::Draw;
use aftermath_judge::plan::swarm::hosts::{end, host};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use std::collections::BTreeSet;

/// A relay has at least so many legs, in each of which a minority is away.
const LEGS_MIN: u64 = 3;

/// The nodes that are away at a step.
#[derive(Clone)]
pub struct Away {
    nodes: BTreeSet<String>,
    /// The time from the step until the last of them returns.
    left_ns: Nanos,
    /// Whether the node of the step was away itself, earlier in the episode.
    pub node_has_returned: bool,
}

/// Draws a relay. It is empty if the cluster or this run's kinds of fault allow none.
pub fn relay(tempo: &Tempo, draw: &mut Draw) -> Episode {
    let mut episode = Episode::default();
    let mut members = tempo.spec.members();
    let at_most_down = tempo.swarm.at_most_down.map_or(usize::MAX, |limit| limit as usize);
    let minority = (members.len().saturating_sub(1) / 2).min(at_most_down);
    let kinds = tempo.kinds_where(takes_node_away);
    if minority == 0 || kinds.is_empty() || tempo.swarm.targets.is_some() {
        return episode;
    }
    for index in 1..members.len() {
        members.swap(index, draw.below(index as u64 + 1) as usize);
    }
    let span = tempo.swarm.span();
    let span_ns = span.end - span.start;
    let mut nodes = members.iter().cycle();
    let mut at_ns = 0;
    for _ in 0..LEGS_MIN + draw.below(3) {
        let for_ns = between(span_ns / 10, span_ns / 5, draw);
        for node in nodes.by_ref().take(minority) {
            let kind = pick(draw, &kinds).expect("there are kinds");
            let place = match (kind.default)().effect() {
                Effect::Link(_) => FaultPlace::BothWays { between: [end(node), end(OTHERS)] },
                _ => host(node),
            };
            let fault = tempo.fault(kind, place, FaultAt::Instant(Time(at_ns)), draw);
            episode.faults.extend(fault.map(|fault| FaultConfig { for_ns: Some(for_ns), ..fault }));
        }
        // At one instant, both minorities would count as down.
        at_ns += for_ns + MILLISECOND;
    }
    episode
}

fn takes_node_away(kind: &FaultEntry) -> bool {
    matches!(
        (kind.default)().effect(),
        Effect::Crash { .. } | Effect::Pause { .. } | Effect::Link(LinkEffect::Cut)
    )
}

impl Away {
    /// The other nodes that the timed faults of an episode keep away at a step. It is `None` if there
    /// are none, or if the cluster has no node that could stay down instead.
    pub fn at(sighting: &Sighting, episode: &Episode, spec: &ClusterSpec) -> Option<Away> {
        let members = spec.members();
        let mut away = Away { nodes: BTreeSet::new(), left_ns: 0, node_has_returned: false };
        for fault in episode.faults.iter().filter(|fault| takes_node_away(fault.settings.entry())) {
            let (FaultAt::Instant(at), Some(for_ns)) = (&fault.at, fault.for_ns) else { continue };
            let node = match (&fault.place, fault.place.targets()) {
                (FaultPlace::BothWays { between: [one, other] }, _) if other.operator == OTHERS => {
                    &one.operator
                }
                (_, [only]) => &only.operator,
                _ => continue,
            };
            if *node == sighting.node && at.ns() + for_ns <= sighting.at_ns {
                away.node_has_returned = true;
            }
            let is_on = (at.ns()..at.ns() + for_ns).contains(&sighting.at_ns);
            if is_on && *node != sighting.node && members.contains(node) {
                away.nodes.insert(node.clone());
                away.left_ns = away.left_ns.max(at.ns() + for_ns - sighting.at_ns);
            }
        }
        (1..members.len().saturating_sub(1)).contains(&away.nodes.len()).then_some(away)
    }

    /// Turns a crash of `node` at its step into a handover.
    pub fn hand_over(&self, crash: FaultConfig, node: &str, tempo: &Tempo) -> Vec<FaultConfig> {
        let longer_ns = crash.for_ns.unwrap_or(0).max(self.left_ns) + tempo.settle_ns;
        let longer_ns = longer_ns.next_multiple_of(MILLISECOND);
        let mut faults = vec![FaultConfig { place: host(node), ..crash.clone() }];
        for other in tempo.cluster.all_nodes().targets() {
            let other = other.operator.as_str();
            let returns_first =
                self.nodes.contains(other) || !tempo.spec.members().iter().any(|it| it == other);
            let for_ns = if returns_first { crash.for_ns } else { Some(longer_ns) };
            if other != node {
                faults.push(FaultConfig {
                    place: host(other),
                    at: AT_ONCE,
                    for_ns,
                    ..crash.clone()
                });
            }
        }
        faults
    }
}
