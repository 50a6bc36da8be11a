//! The swarm of a real cluster. Its runs are slow and few, and its failovers take seconds. So its
//! faults are long, and most partitions are of the kinds that cause a failover.

use super::hosts::{Service, Topology, end, host, most_down_if};
use super::{FaultSpace, instant, schedule};
use aftermath_core::cluster::{ClusterSpec, LEADER, MAJORITY, OTHERS, TARGET_WAIT_NS};
use aftermath_core::faults::{Effect, FaultEntry, FaultSettings, Place};
use aftermath_core::hosts::{Capabilities, Feature};
use aftermath_core::seed::Draw;
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm, Target};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// Lengths are drawn from 1 ms to 8 s. A shorter one than this is multiplied by [`STRETCH`] until it
/// is not, so most are between 1 and 16 s.
const TOO_SHORT: Nanos = SECOND;
const STRETCH: u64 = 16;

/// How much more often `partition` is drawn than another kind.
const PARTITION_WEIGHT: usize = 3;

/// Whether `all_at_once` applies to a kind. Such a kind leaves each node what it has synced.
fn may_hit_all_nodes(kind: &FaultEntry) -> bool {
    matches!((kind.default)(), FaultSettings::ProcessCrash(_) | FaultSettings::PowerLoss(_))
}

/// Draws a schedule. It is empty if no kind of the swarm has a target.
///
/// # Errors
/// If one of the swarm's `targets` matches nothing.
pub fn draw(swarm: &Swarm, spec: &ClusterSpec, mut draw: Draw) -> Result<Vec<FaultConfig>, String> {
    let mut space = Cluster::new(swarm, spec)?;
    let mut kinds = Vec::new();
    for kind in swarm.kinds().into_iter().filter(|kind| space.has_target(kind)) {
        let is_partition = matches!((kind.default)(), FaultSettings::Partition(_));
        kinds.extend(vec![kind; if is_partition { PARTITION_WEIGHT } else { 1 }]);
    }
    if kinds.is_empty() {
        return Ok(Vec::new());
    }
    Ok(schedule(&mut draw, swarm, &kinds, &mut space))
}

fn all_of(nodes: &[String]) -> FaultPlace {
    FaultPlace::nodes(nodes.iter().flat_map(|node| host(node).targets().to_vec()).collect())
}

/// The nodes and links of a cluster that a swarm may hit.
pub struct Cluster<'a> {
    swarm: &'a Swarm,
    capabilities: Capabilities,
    topology: Topology,
    /// The nodes that form majorities.
    members: Vec<String>,
    has_majority: bool,
    /// One of so many crashes hits all nodes, if the swarm allows that.
    pub on_all_nodes: u64,
}

impl<'a> Cluster<'a> {
    /// # Errors
    /// If one of the swarm's `targets` matches nothing.
    pub fn new(swarm: &'a Swarm, spec: &ClusterSpec) -> Result<Cluster<'a>, String> {
        let nodes: Vec<String> = spec.nodes().map(|(node, _)| node).collect();
        let pairs = nodes.iter().flat_map(|a| nodes.iter().map(move |b| (a.clone(), b.clone())));
        let whole = Topology {
            links: pairs.filter(|(a, b)| a != b).map(|link| (link, Default::default())).collect(),
            disks: nodes.iter().cloned().collect(),
            has_leader: spec.roles.iter().any(|role| role.leads.is_some()),
            source: None,
            nodes,
        };
        let topology = whole.within(swarm)?;
        let mut members = spec.members();
        members.retain(|node| topology.nodes.contains(node));
        let has_majority = members.len() > 2 && !spec.has_name(MAJORITY);
        let capabilities = spec.capabilities();
        Ok(Cluster { swarm, capabilities, topology, members, has_majority, on_all_nodes: 2 })
    }

    /// Whether a kind of fault can have an effect anywhere.
    pub fn has_target(&self, kind: &FaultEntry) -> bool {
        match (kind.default)().effect() {
            _ if !self.topology.has_target(kind) => false,
            effect @ Effect::Cluster(shape) if effect.splits_nodes() => {
                self.members.len() >= shape.nodes_min()
            }
            _ => true,
        }
    }

    /// All nodes that the swarm may hit, as the target of one fault.
    pub fn all_nodes(&self) -> FaultPlace {
        all_of(&self.topology.nodes)
    }

    /// Drawn settings, or the defaults of their kind if a cluster does not support them.
    pub fn supported(&self, settings: FaultSettings) -> FaultSettings {
        // A seed draws the same faults in real and in virtual time.
        let needs_virtual_time = settings.effect().needs_virtual_time();
        let backend = if needs_virtual_time { self.capabilities } else { Capabilities::CLUSTERS };
        if backend.supports(Feature::fault(&settings)) {
            settings
        } else {
            (settings.entry().default)()
        }
    }
}

impl FaultSpace for Cluster<'_> {
    fn clear(&mut self) {}

    fn settle_ns(&self) -> Nanos {
        2 * SECOND
    }

    fn place(&self, draw: &mut Draw, kind: &FaultEntry, there: &[Target]) -> Option<FaultPlace> {
        let Cluster { swarm, topology, .. } = self;
        if (kind.default)().effect().splits_nodes() {
            return Some(all_of(&self.members));
        }
        if swarm.all_at_once && may_hit_all_nodes(kind) && draw.below(self.on_all_nodes) == 0 {
            return Some(self.all_nodes());
        }
        let cut_off = match draw.below(6) {
            _ if kind.place == Place::Node || swarm.targets.is_some() => None,
            0..=2 if topology.has_leader => Some(LEADER),
            0..=3 => Some(&*topology.nodes[draw.below(topology.nodes.len() as u64) as usize]),
            4 if self.has_majority => Some(MAJORITY),
            _ => None,
        };
        match cut_off {
            Some(nodes) => Some(FaultPlace::BothWays { between: [end(nodes), end(OTHERS)] }),
            None => Service { swarm, topology }.place(draw, kind, there),
        }
    }

    fn may_overlap(&self, _: &FaultConfig) -> bool {
        true
    }

    fn adjust(&self, fault: &mut FaultConfig) {
        fault.settings = self.supported(fault.settings.clone());
        let start = self.swarm.span().start;
        let at = (instant(fault) / MILLISECOND * MILLISECOND).max(start);
        fault.at =
            FaultAt::Instant(Time(if fault.settings.effect().starts_with_run() { 0 } else { at }));
        let mut length = fault.for_ns.unwrap_or(8 * SECOND);
        while length < TOO_SHORT {
            length *= STRETCH;
        }
        fault.for_ns = Some(length.next_multiple_of(MILLISECOND));
    }

    fn is_effective(&self, _: &FaultConfig) -> bool {
        true
    }

    fn admits(&mut self, before: &[FaultConfig], fault: &FaultConfig) -> bool {
        let mut all = [before, std::slice::from_ref(fault)].concat();
        // The limit is not about the faults that hit all nodes at once.
        all.retain(|fault| fault.place.targets().len() == 1);
        let limit = self.swarm.at_most_down;
        limit.is_none_or(|limit| most_down_if(&all, TARGET_WAIT_NS) <= limit as usize)
    }
}
