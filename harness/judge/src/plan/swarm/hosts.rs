//! The swarm of a service. Its targets are what the reference run used, and its only constraint is
//! the number of nodes that are down at once.

use super::{FaultSpace, instant, schedule};
use aftermath_core::cluster::{FOLLOWER, LEADER, OTHERS, STEP_NODE, STEP_PEER};
use aftermath_core::faults::{
    ClockEffect, ClusterEffect, Effect, FaultEntry, Left, LinkEffect, Place, StorageEffect,
};
use aftermath_core::seed::Draw;
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, LinkEnd, Swarm, Target};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// One of so many faults of nodes hits the leader, if the service has one.
const ON_LEADER: u64 = 3;
/// One of so many faults between nodes isolates a node from all others.
const ISOLATES: u64 = 3;
/// Few services notice a fault below this length, so such a length is multiplied by [`STRETCH`].
const TOO_SHORT: Nanos = 8 * MILLISECOND;
const STRETCH: u64 = 256;

/// The parts of a service that faults can target.
#[derive(Clone, Debug, Default)]
pub struct Topology {
    /// The hosts of the service, without clients and sink.
    pub nodes: Vec<String>,
    /// The nodes that write files.
    pub disks: BTreeSet<String>,
    /// The links that carry packets, by sender and receiver.
    pub links: BTreeMap<(String, String), Traffic>,
    /// The host that sends the inputs; a workload has none.
    pub source: Option<String>,
    /// Whether a node becomes the leader.
    pub has_leader: bool,
}

/// The packets of a link.
#[derive(Clone, Debug, Default)]
pub struct Traffic {
    /// When they are sent, in order.
    pub times: Vec<Nanos>,
    pub has_datagrams: bool,
}

impl Topology {
    /// The part that a swarm may hit: the hosts and links that its `targets` name.
    ///
    /// # Errors
    /// If a target matches nothing.
    pub fn within(self, swarm: &Swarm) -> Result<Topology, String> {
        let Some(targets) = &swarm.targets else { return Ok(self) };
        let has_link = |target| self.links.keys().any(|link| names_link(target, link));
        if let Some(unknown) =
            targets.iter().find(|target| !self.is_node(target) && !has_link(target))
        {
            return Err(format!(
                "the target `{unknown}` is no host of the service ({}), and no link that carries \
                 packets without a fault; write links as \"a <-> b\", \"a -> b\" or \"a <-> *\"",
                self.nodes.join(", ")
            ));
        }
        Ok(self.targeted(swarm))
    }

    /// As [`Topology::within`], for a run that may not have used every target.
    pub fn targeted(mut self, swarm: &Swarm) -> Topology {
        let Some(targets) = &swarm.targets else { return self };
        self.nodes.retain(|node| targets.contains(node));
        self.links.retain(|link, _| targets.iter().any(|target| names_link(target, link)));
        Topology { has_leader: false, ..self }
    }

    /// Whether a kind of fault can have an effect anywhere.
    pub fn has_target(&self, kind: &FaultEntry) -> bool {
        match kind.place {
            Place::Node => !self.nodes_for(kind).is_empty(),
            Place::Link => !self.links_for(kind).is_empty(),
        }
    }

    pub fn nodes_for(&self, kind: &FaultEntry) -> Vec<&str> {
        let needs_disk = matches!((kind.default)().effect(), Effect::Storage(_));
        let nodes = self.nodes.iter().filter(|node| !needs_disk || self.disks.contains(*node));
        nodes.map(String::as_str).collect()
    }

    pub fn links_for(&self, kind: &FaultEntry) -> Vec<(&str, &str)> {
        let effect = (kind.default)().effect();
        let links = self.links.iter().filter(|((from, _), traffic)| match effect {
            // TCP hides both from the service.
            Effect::Link(LinkEffect::Copy { .. } | LinkEffect::Delay { .. }) => {
                traffic.has_datagrams
            }
            Effect::Link(LinkEffect::Again { .. }) => self.source.as_ref() == Some(from),
            _ => true,
        });
        links.map(|((from, to), _)| (from.as_str(), to.as_str())).collect()
    }

    fn is_node(&self, host: &str) -> bool {
        self.nodes.iter().any(|node| node == host)
    }
}

/// Whether a target such as `a <-> b`, `a -> b` or `a <-> *` includes this direction of a link.
fn names_link(target: &str, (from, to): &(String, String)) -> bool {
    let is = |end: &str, host: &str| ["*", host].contains(&end.trim());
    match target.split_once("<->") {
        Some((a, b)) => (is(a, from) && is(b, to)) || (is(b, from) && is(a, to)),
        None => target.split_once("->").is_some_and(|(a, b)| is(a, from) && is(b, to)),
    }
}

/// Whether the targets of a swarm include this direction of a link.
pub fn may_hit(swarm: &Swarm, from: &str, to: &str) -> bool {
    let link = (from.to_string(), to.to_string());
    swarm.targets.iter().all(|all| all.iter().any(|target| names_link(target, &link)))
}

/// Draws a schedule. It is empty if no kind of the swarm has a target.
pub fn draw(swarm: &Swarm, topology: &Topology, mut draw: Draw) -> Vec<FaultConfig> {
    let mut kinds = swarm.kinds();
    kinds.retain(|kind| topology.has_target(kind));
    if kinds.is_empty() {
        return Vec::new();
    }
    schedule(&mut draw, swarm, &kinds, &mut Service { swarm, topology })
}

/// The target of a fault on one host.
pub fn host(name: &str) -> FaultPlace {
    FaultPlace::nodes(vec![Target { operator: name.to_string(), instance: 0, replica: None }])
}

/// The end of a link at one host.
pub fn end(name: &str) -> LinkEnd {
    LinkEnd { operator: name.to_string(), instance: None, replica: None }
}

/// The most nodes that a schedule may keep down at once.
pub fn most_down(faults: &[FaultConfig]) -> usize {
    most_down_if(faults, Nanos::MAX)
}

/// The same if a fault waits at most `wait` for a leader.
pub fn most_down_if(faults: &[FaultConfig], wait: Nanos) -> usize {
    let outages: Vec<_> = faults.iter().flat_map(|fault| outages(fault, wait)).collect();
    let down_at = |at: Nanos| {
        let down = outages.iter().filter(|(_, time)| time.contains(&at));
        // Each fault on a target such as the leader may hit another node.
        let is_relative = |node: &&str| [LEADER, FOLLOWER, STEP_NODE, STEP_PEER].contains(node);
        let (relative, named): (Vec<&str>, Vec<&str>) =
            down.map(|(node, _)| *node).partition(is_relative);
        relative.len() + BTreeSet::from_iter(named).len()
    };
    outages.iter().map(|(_, time)| down_at(time.start)).max().unwrap_or(0)
}

/// The nodes that a fault takes down, and when they may be down.
fn outages(fault: &FaultConfig, wait: Nanos) -> Vec<(&str, Range<Nanos>)> {
    let length = match fault.settings.effect() {
        // Nothing shows when a node has got its data back.
        Effect::Crash { leaves: Left::Nothing, .. }
        | Effect::Storage(StorageEffect::Lose { .. } | StorageEffect::Tear)
        | Effect::Cluster(ClusterEffect::Corrupt { .. } | ClusterEffect::Truncate { .. }) => None,
        Effect::Crash { .. } | Effect::Pause { .. } | Effect::Cluster(ClusterEffect::LateStart) => {
            fault.for_ns
        }
        Effect::Terminate { grace_ns } => fault.for_ns.map(|ns| ns.saturating_add(grace_ns)),
        Effect::SlowServices { .. }
        | Effect::Link(_)
        | Effect::Command
        | Effect::Preempt { .. }
        | Effect::Clock(_)
        | Effect::Storage(
            StorageEffect::Slow { .. }
            | StorageEffect::Refuse { .. }
            | StorageEffect::FailMidway { .. },
        )
        | Effect::Cluster(
            ClusterEffect::Full
            | ClusterEffect::Bridge
            | ClusterEffect::Ring
            | ClusterEffect::LoseReply
            | ClusterEffect::StallThread
            | ClusterEffect::DelayMessage
            | ClusterEffect::LoseRequest
            | ClusterEffect::ErrorReply { .. }
            | ClusterEffect::Overlap,
        ) => {
            return Vec::new();
        }
    };
    let time = |node: &str| match (&fault.at, length) {
        (FaultAt::Instant(Time(at)), Some(length)) => {
            // A fault on the leader waits while there is none.
            let latest =
                at.saturating_add(if [LEADER, FOLLOWER].contains(&node) { wait } else { 0 });
            *at..latest.saturating_add(length).saturating_add(1)
        }
        (FaultAt::Instant(Time(at)), _) => *at..Nanos::MAX,
        _ => 0..Nanos::MAX,
    };
    fault.place.targets().iter().map(|node| (&*node.operator, time(&node.operator))).collect()
}

pub(super) struct Service<'a> {
    pub swarm: &'a Swarm,
    pub topology: &'a Topology,
}

/// One of the candidates; of those that are `preferred`, if there are any.
fn pick<T: Copy>(draw: &mut Draw, all: &[T], preferred: impl Fn(&T) -> bool) -> Option<T> {
    let some: Vec<T> = all.iter().copied().filter(preferred).collect();
    let candidates = if some.is_empty() { all } else { &some };
    candidates.get(draw.below(candidates.len() as u64) as usize).copied()
}

impl FaultSpace for Service<'_> {
    fn clear(&mut self) {}

    fn settle_ns(&self) -> Nanos {
        SECOND
    }

    fn place(&self, draw: &mut Draw, kind: &FaultEntry, there: &[Target]) -> Option<FaultPlace> {
        let topology = self.topology;
        let is_there = |host: &str| there.iter().any(|target| target.operator == host);
        let on_leader = topology.has_leader
            && !(kind.default)().effect().starts_with_run()
            && draw.below(ON_LEADER) == 0;
        if kind.place == Place::Node {
            let node = pick(draw, &topology.nodes_for(kind), |node| is_there(node))?;
            return Some(host(if on_leader { LEADER } else { node }));
        }
        let links = topology.links_for(kind);
        let (mut from, mut to) = pick(draw, &links, |(from, to)| is_there(from) || is_there(to))?;
        let is_inner = topology.is_node(from) && topology.is_node(to);
        let may_isolate = self.swarm.targets.is_none() && topology.nodes.len() > 2;
        if is_inner && may_isolate && draw.below(ISOLATES) == 0 {
            let isolated = if on_leader { LEADER } else { from };
            // If it is one way, the node is mute for half of the links and deaf for the others.
            (from, to) = if from < to { (isolated, OTHERS) } else { (OTHERS, isolated) };
        }
        Some(if draw.below(2) == 0 && may_hit(self.swarm, to, from) {
            FaultPlace::BothWays { between: [end(from), end(to)] }
        } else {
            FaultPlace::OneWay { from: end(from), to: end(to) }
        })
    }

    fn may_overlap(&self, _: &FaultConfig) -> bool {
        true
    }

    /// Times are whole milliseconds, and every fault ends at a time that is known in advance.
    fn adjust(&self, fault: &mut FaultConfig) {
        if fault.settings.effect().starts_with_run() {
            fault.at = FaultAt::Instant(Time(0));
            fault.for_ns = None;
            return;
        }
        let span = self.swarm.span();
        let drifts = matches!(fault.settings.effect(), Effect::Clock(ClockEffect::Drift { .. }));
        // A short drift amounts to little, and an oscillator is usually wrong all the time.
        if drifts && fault.for_ns.is_some_and(|length| length < SECOND) {
            fault.at = FaultAt::Instant(Time(span.start));
            fault.for_ns = None;
        }
        let at = (instant(fault) / MILLISECOND * MILLISECOND).max(span.start);
        let length = match fault.for_ns {
            Some(length) if length < TOO_SHORT => length * STRETCH,
            Some(length) => length,
            None => span.end - at,
        };
        fault.at = FaultAt::Instant(Time(at));
        fault.for_ns = Some(length.next_multiple_of(MILLISECOND));
    }

    fn is_effective(&self, fault: &FaultConfig) -> bool {
        let [[from], [to]] = fault.place.ends() else { return true };
        let link = (from.operator.clone(), to.operator.clone());
        let Some(Traffic { times, .. }) = self.topology.links.get(&link) else { return true };
        let next = times.get(times.partition_point(|at| *at < instant(fault)));
        next.is_some_and(|at| at - instant(fault) < fault.for_ns.unwrap_or(Nanos::MAX))
    }

    fn admits(&mut self, before: &[FaultConfig], fault: &FaultConfig) -> bool {
        let all = [before, std::slice::from_ref(fault)].concat();
        self.swarm.at_most_down.is_none_or(|limit| most_down(&all) <= limit as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::seed::Seed;
    use aftermath_scenario::values::FaultName;

    fn three_nodes() -> Topology {
        let links = [("a", "b"), ("b", "c"), ("client", "a")];
        let traffic = Traffic { times: vec![SECOND, 2 * SECOND], has_datagrams: false };
        let links = links.map(|(from, to)| ((from.into(), to.into()), traffic.clone()));
        let nodes = ["a", "b", "c"].map(String::from).to_vec();
        Topology { nodes, disks: ["b".into()].into(), links: links.into(), ..Topology::default() }
    }

    fn schedules(kinds: &[&str], at_most_down: u32) -> Vec<Vec<FaultConfig>> {
        let swarm = Swarm {
            kinds: Some(kinds.iter().map(|kind| FaultName(kind.to_string())).collect()),
            from: Some(Time(MILLISECOND)),
            until: Some(Time(3 * SECOND)),
            at_most_down: Some(at_most_down),
            ..Swarm::default()
        };
        (0..200).map(|seed| draw(&swarm, &three_nodes(), Seed(seed).stream("swarm"))).collect()
    }

    #[test]
    fn the_limit_on_nodes_down_is_reached_and_not_exceeded() {
        for limit in 1..=3 {
            let down_at = |faults: &[FaultConfig], at: Nanos| {
                let is_on = |fault: &&FaultConfig| {
                    (instant(fault)..instant(fault) + fault.for_ns.unwrap()).contains(&at)
                };
                let down =
                    faults.iter().filter(is_on).map(|fault| &fault.place.targets()[0].operator);
                down.collect::<BTreeSet<_>>().len()
            };
            let all = schedules(&["process-crash", "pause"], limit);
            let counts = all
                .iter()
                .flat_map(|schedule| schedule.iter().map(|f| down_at(schedule, instant(f))));
            assert_eq!(counts.max(), Some(limit as usize));
        }
    }

    #[test]
    fn targets_limit_hosts_and_links() {
        let of = |targets: &[&str]| Swarm {
            targets: Some(targets.iter().map(ToString::to_string).collect()),
            kinds: Some(["pause", "partition"].map(|kind| FaultName(kind.into())).into()),
            from: Some(Time(MILLISECOND)),
            until: Some(Time(3 * SECOND)),
            ..Swarm::default()
        };
        let swarm = of(&["c", "a -> b"]);
        let topology = three_nodes().within(&swarm).unwrap();
        let faults = (0..100).flat_map(|seed| draw(&swarm, &topology, Seed(seed).stream("swarm")));
        let places: Vec<_> = faults.map(|fault| fault.place).collect();
        let allowed = [host("c"), FaultPlace::OneWay { from: end("a"), to: end("b") }];
        assert!(places.iter().all(|place| allowed.contains(place)), "{places:?}");
        assert!(allowed.iter().all(|place| places.contains(place)));
        for typo in ["d", "a <-> d"] {
            assert!(three_nodes().within(&of(&["a <-> *", typo])).unwrap_err().contains(typo));
        }
    }

    #[test]
    fn a_lost_machine_stays_down() {
        for faults in schedules(&["machine-loss"], 1) {
            assert!(faults.iter().all(|fault| fault.place == faults[0].place), "{faults:?}");
        }
    }

    #[test]
    fn faults_target_only_what_the_service_uses() {
        assert!(schedules(&["duplicate", "redelivery"], 1).iter().all(Vec::is_empty));
        let storage = schedules(&["storage-slow"], 1).concat();
        assert!(!storage.is_empty() && storage.iter().all(|fault| fault.place == host("b")));
    }
}
