//! Runs a plan and keeps its log: the plain data that the judge reads.

use crate::plan::{PlannedFault, PlannedPlace, RunPlan};
use crate::world::machine::{Exceeded, FaultHit, MachineLog, Touched};
use crate::world::provenance::Provenance;
use crate::world::reader::{self, Observed};
use crate::world::{self, Ended, EventWorld, Finished, World};
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::hash::TraceHash;
use aftermath_core::sorting::sort_by_key;
use aftermath_judge::outputs::Delivery;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::operator::Digest;
use aftermath_systems::plan::InstancePlan;
use aftermath_systems::protocol::{InstanceId, MILLISECOND, Nanos, NodeId};
use std::cell::Cell;
use std::hash::Hasher;
use std::ops::Range;
use std::rc::Rc;

/// A list in a log keeps up to so much spare room. Giving less back costs more time than the memory
/// is worth.
const SPARE_BYTES_MAX: usize = 16 << 10;

/// One machine at the end of the run.
#[derive(Clone, PartialEq)]
pub struct NodeLog {
    pub log: MachineLog,
    /// The operator's state.
    pub digest: Option<Digest>,
    pub is_primary: bool,
    /// Hash of all events and effects.
    pub hash: u64,
    pub handlers: u64,
    /// Items that still waited for the processor.
    pub queued: u64,
}

/// A finished run, as plain data.
#[derive(Clone)]
pub struct RunLog {
    pub plan: Rc<RunPlan>,
    pub ended: Ended,
    pub length_ns: Nanos,
    /// The outputs of all sinks, in the order in which a reader sees them.
    pub deliveries: Vec<Delivery>,
    /// Other writes to a table. They are no duplicates, but readers saw their values.
    pub rewrites: Vec<Delivery>,
    /// The longest time for which a reader saw an older row of a table than before, ns; `None`: the
    /// reader sees no table.
    pub outdated_ns: Option<Nanos>,
    pub nodes: Vec<NodeLog>,
    /// The hashes of all nodes, folded in order.
    pub hash: u64,
    /// Retained tuples of all nodes at each sampling instant.
    pub retained: Vec<u64>,
    /// The longest wait for a link or storage device at each sampling instant, ns.
    pub waiting: Vec<Nanos>,
    /// The largest of `waiting`, ns.
    pub longest_wait_ns: Nanos,
    /// The faults on links that began, each with a machine at one end.
    links: Vec<(NodeId, FaultHit)>,
    /// The journal that the run has kept, until the judge takes it.
    pub(crate) provenance: Option<Rc<Cell<Option<Provenance>>>>,
}

/// Runs a plan in the event world.
pub fn run(plan: &Rc<RunPlan>, traced: bool) -> RunLog {
    run_in(World::Events, plan, traced)
}

/// Runs a plan and the same plan without faults in the event world, and returns their logs in this
/// order. The time before the first fault is simulated once, where that gives the same logs.
pub fn run_beside_reference(plan: &Rc<RunPlan>, reference: &Rc<RunPlan>) -> (RunLog, RunLog) {
    if Provenance::is_kept_in_first_run(plan) {
        return (run(plan, false), run(reference, false));
    }
    let log = |plan, finished| RunLog::of(plan, finished, Vec::new());
    let mut world = EventWorld::new(plan, false);
    match world.fork_reference(reference) {
        Ok(Some(copy)) => {
            let reference = log(reference, copy.finish());
            (log(plan, world.finish()), reference)
        }
        Ok(None) => (log(plan, world.finish()), run(reference, false)),
        Err(ended) => (log(plan, world.finished(ended)), run(reference, false)),
    }
}

/// Runs a plan in the event world, and keeps the messages between machines.
pub fn run_with_passages(plan: &Rc<RunPlan>) -> RunLog {
    RunLog::of(plan, EventWorld::new(plan, false).with_passages().finish(), Vec::new())
}

/// Runs a plan in a world. A traced run keeps every event in full.
///
/// # Panics
/// When the plan is too large for the world, see [`world::run()`].
pub fn run_in(world: World, plan: &Rc<RunPlan>, traced: bool) -> RunLog {
    let simulate = || world::run(world, plan, traced);
    if world != World::Events || !Provenance::is_kept_in_first_run(plan) {
        return RunLog::of(plan, simulate(), Vec::new());
    }
    let (finished, provenance) = Provenance::record(plan, plan.limits.results_bytes / 8, simulate);
    let mut log = RunLog::of(plan, finished, Vec::new());
    if !provenance.journal.is_full() {
        log.provenance = Some(Rc::new(Cell::new(Some(provenance))));
    }
    log
}

/// The faults on links that began before the end of the run. Each one is reported at the first task
/// among the receivers, or else among the senders.
fn links(plan: &RunPlan, nodes: &[NodeLog], length_ns: Nanos) -> Vec<(NodeId, FaultHit)> {
    let is_task = |node: &NodeId| plan.systems.operator_of(*node).operator().is_some();
    let hit = |(number, fault): (usize, &PlannedFault)| {
        let PlannedPlace::Links { pairs, .. } = &fault.place else { return None };
        let receiving = pairs.iter().map(|(_, to)| *to);
        let sending = pairs.iter().map(|(from, _)| *from);
        let node = match plan.written_fault(number).place {
            // The intake carries out this fault of a source.
            PlannedPlace::Node { .. } => pairs.first()?.0,
            PlannedPlace::Links { .. } => {
                receiving.clone().chain(sending).find(is_task).or(receiving.clone().next())?
            }
        };
        let mut touched = Touched::default();
        let counted = nodes.iter().filter_map(|node| node.log.touched.get(&number));
        counted.for_each(|of| touched.merge(*of));
        if let Some(at_intake) = plan.intake.faults.get(&number) {
            touched.exposed += at_intake.exposed;
            touched.items += at_intake.changed;
        }
        // All machines have noted the same start.
        let (at, over) = match fault.trigger {
            None => (fault.at, fault.over_at()),
            Some(_) => {
                let at = *nodes.first()?.log.begun.get(&number)?;
                (at, plan.over_from(number, at))
            }
        };
        let hit = FaultHit {
            fault: number,
            at,
            healed: Some(last_copy_at_restart(fault, nodes, at..over).unwrap_or(over)),
            was_primary: touched.items + touched.messages > 0,
            touched,
            ..FaultHit::default()
        };
        (at <= length_ns).then_some((node, hit))
    };
    plan.faults.iter().enumerate().filter_map(hit).collect()
}

/// When a redelivery at restarts has had its last effect, ns; `None` for other faults. The judge is
/// lenient while a fault lasts, and this one does nothing after the last restart.
fn last_copy_at_restart(
    fault: &PlannedFault,
    nodes: &[NodeLog],
    lasts: Range<Nanos>,
) -> Option<Nanos> {
    let Effect::Link(LinkEffect::Again { at_restart: true, within_ns, .. }) = fault.effect else {
        return None;
    };
    let PlannedPlace::Links { pairs, .. } = &fault.place else { return None };
    let restarts = pairs.iter().flat_map(|(_, to)| &nodes[to.index()].log.activations);
    let last = restarts.filter(|at| lasts.contains(at)).max();
    Some(last.map_or(lasts.start, |at| lasts.end.min(at + within_ns)))
}

/// The hash of a run, from those of its machines.
pub(super) fn hash_of(nodes: &[NodeLog]) -> u64 {
    let mut fold = TraceHash::default();
    for node in nodes {
        fold.write_u64(node.hash);
    }
    fold.finish()
}

fn release_spare<T>(list: &mut Vec<T>) {
    if (list.capacity() - list.len()) * size_of::<T>() > SPARE_BYTES_MAX {
        list.shrink_to_fit();
    }
}

/// Whether nothing ever waited, as on most machines. Unlike a maximum, this test compiles to vector
/// instructions.
fn is_all_zero(waits: &[Nanos]) -> bool {
    waits.iter().fold(0, |bits, wait| bits | wait) == 0
}

fn longest(waits: &[Nanos]) -> Nanos {
    if is_all_zero(waits) { 0 } else { waits.iter().copied().fold(0, Nanos::max) }
}

impl RunLog {
    /// `earlier`: outputs that are missing in the logs of the machines.
    pub fn of(plan: &Rc<RunPlan>, finished: Finished, earlier: Vec<Delivery>) -> RunLog {
        let Finished { ended, at: length_ns, machines } = finished;
        let mut deliveries = earlier;
        let mut nodes = Vec::with_capacity(machines.len());
        for mut machine in machines {
            // Nearly always there is one sink: its outputs need not be copied.
            let mut delivered = std::mem::take(&mut machine.log.deliveries);
            if deliveries.is_empty() {
                deliveries = delivered;
            } else {
                deliveries.reserve_exact(delivered.len());
                deliveries.append(&mut delivered);
            }
            release_spare(&mut machine.log.retained);
            release_spare(&mut machine.log.waiting);
            nodes.push(NodeLog {
                digest: machine.digest(),
                is_primary: machine.is_primary(),
                hash: machine.hash(),
                handlers: machine.handlers(),
                queued: machine.queued(),
                log: machine.log,
            });
        }
        release_spare(&mut deliveries);
        // The sort is stable: within one instant, outputs are in the order of nodes.
        if !deliveries.is_sorted_by_key(|delivery| delivery.at) {
            deliveries.sort_by_key(|delivery| delivery.at);
        }
        let Observed { outputs, rewrites, outdated_ns } = reader::read(plan, deliveries, length_ns);
        let samples = nodes.iter().map(|node| node.log.retained.len()).min().unwrap_or(0);
        let mut retained = vec![0; samples];
        let mut waiting = vec![0; samples];
        for NodeLog { log, .. } in &nodes {
            for (total, sample) in retained.iter_mut().zip(&log.retained) {
                *total += sample;
            }
            if !is_all_zero(&log.waiting) {
                for (most, sample) in waiting.iter_mut().zip(&log.waiting) {
                    *most = Nanos::max(*most, *sample);
                }
            }
        }
        RunLog {
            links: links(plan, &nodes, length_ns),
            provenance: None,
            plan: Rc::clone(plan),
            ended,
            length_ns,
            deliveries: outputs,
            rewrites,
            outdated_ns,
            hash: hash_of(&nodes),
            nodes,
            retained,
            longest_wait_ns: longest(&waiting),
            waiting,
        }
    }

    /// Completes the samples of a fork with those of its reference run: the first `before` of them,
    /// and all later ones if the fork `has_rejoined` that run.
    pub(crate) fn complete_samples(
        &mut self,
        reference: &RunLog,
        before: usize,
        has_rejoined: bool,
    ) {
        let all = reference.retained.len();
        let after = if has_rejoined { all.min(before + self.retained.len()) } else { all };
        let complete =
            |own: &[u64], theirs: &[u64]| [&theirs[..before], own, &theirs[after..]].concat();
        self.retained = complete(&self.retained, &reference.retained);
        self.waiting = complete(&self.waiting, &reference.waiting);
        if reference.longest_wait_ns > self.longest_wait_ns {
            self.longest_wait_ns = longest(&self.waiting);
        }
    }

    /// The numbers of the samples that were taken from `from` on and before `to`.
    pub fn samples_within(&self, from: Nanos, to: Nanos) -> Range<usize> {
        // The first sample is taken one interval after the start.
        let before = |at: Nanos| at.saturating_sub(1) / self.plan.sample_every_ns;
        let end = before(to).min(self.retained.len() as u64);
        before(from).min(end) as usize..end as usize
    }

    /// The faults that began, by start, each with its machine.
    pub fn hits(&self) -> Vec<(NodeId, &FaultHit)> {
        let mut hits = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            let node_id = NodeId(index as u16);
            hits.extend(node.log.hits.iter().map(|hit| (node_id, hit)));
        }
        hits.extend(self.links.iter().map(|(node, hit)| (*node, hit)));
        sort_by_key(&mut hits, |(_, hit)| (hit.at, hit.fault));
        hits
    }

    /// The name of the machine or links that a fault hit, as [`RunLog::hits`] gives it.
    pub fn place(&self, node: NodeId, hit: &FaultHit) -> &str {
        match &self.plan.faults[hit.fault].place {
            PlannedPlace::Node { .. } => &self.plan.systems.node(node).name,
            PlannedPlace::Links { name, .. } => name,
        }
    }

    /// The faults that never began, because no machine reached the point for which they waited.
    pub fn unreached(&self) -> Vec<usize> {
        let hits = self.hits();
        let was_injected = |number: usize| hits.iter().any(|(_, hit)| hit.fault == number);
        let faults = self.plan.faults.iter().enumerate();
        let waited = faults.filter(|(_, fault)| fault.trigger.is_some() && !fault.is_armed_later());
        waited.map(|(number, _)| number).filter(|number| !was_injected(*number)).collect()
    }

    /// How often coordinators restarted their regions; `None`: there is no coordinator.
    pub fn restarts(&self) -> Option<u64> {
        let systems = &self.plan.systems;
        let regions = &systems.regions;
        let coordinators = regions.iter().map(|region| systems.instance(region.coordinator));
        let coordinators = coordinators.flat_map(|instance| &instance.replicas);
        let restarts = coordinators.flat_map(|node| &self.nodes[node.index()].log.marks);
        let restarts = restarts.filter(|mark| mark.name == "restart").count() as u64;
        (!regions.is_empty()).then_some(restarts)
    }

    /// The first time after a fault at `hit` that a replica of `instance`, or the coordinator of
    /// its region, reached the point `name`. A point at the very instant of the fault came before
    /// it, because faults are the last work of an instant.
    pub fn mark_after(&self, instance: InstanceId, name: &str, hit: Nanos) -> Option<Nanos> {
        self.first_mark(instance, name, hit.saturating_add(1))
    }

    /// The first time at or after `from` that a replica of `instance`, or the coordinator of its
    /// region, reached the point `name`.
    pub fn first_mark(&self, instance: InstanceId, name: &str, from: Nanos) -> Option<Nanos> {
        let systems = &self.plan.systems;
        let replicas = systems.instance(instance).replicas.iter();
        let nodes = replicas.chain(systems.coordinators(instance));
        let first_until = |until: Nanos| {
            let logs = nodes.clone().map(|node| &self.nodes[node.index()].log);
            let later = logs.map(|log| log.marks_within(from, until));
            let first = later.filter_map(|marks| marks.iter().find(|mark| mark.name == name));
            first.map(|mark| mark.at).min()
        };
        // The search widens, so that it does not read all marks of a node that never gets there.
        let mut reach = MILLISECOND;
        while from.saturating_add(reach) < self.length_ns {
            if let Some(at) = first_until(from + reach) {
                return Some(at);
            }
            reach = reach.saturating_mul(8);
        }
        first_until(Nanos::MAX)
    }

    /// The first time after a fault at `hit` that a replica of `instance` was activated or
    /// restarted.
    pub fn first_activation(&self, instance: InstanceId, hit: Nanos) -> Option<Nanos> {
        let replicas = &self.plan.systems.instance(instance).replicas;
        let logs = replicas.iter().map(|node| &self.nodes[node.index()].log);
        logs.filter_map(|log| log.activations_after(hit).first()).copied().min()
    }

    /// The replica that leads an instance at the end. Of two that lead, one has not heard yet that it
    /// was replaced: the one that took over last leads.
    pub fn final_leader(&self, instance: &InstancePlan) -> Option<NodeId> {
        let leading = instance.replicas.iter().filter(|node| self.nodes[node.index()].is_primary);
        let since = |node: &NodeId| {
            let marks = &self.nodes[node.index()].log.marks;
            marks.iter().rfind(|mark| mark.name == "took-over").map(|mark| mark.at)
        };
        // The first of those that have led from the start.
        leading.copied().rev().max_by_key(since)
    }

    /// Whether this is a fork of a sweep, whose log lacks what it shares with its reference run.
    pub fn is_fork(&self) -> bool {
        self.nodes.iter().any(|node| !node.log.armed.is_empty())
    }

    /// The limit at which the run was ended, if it was.
    pub fn exceeded(&self) -> Option<Exceeded> {
        if let Ended::Limit(limit) = self.ended { Some(limit) } else { None }
    }

    /// Events handled by all nodes.
    pub fn handlers(&self) -> u64 {
        self.nodes.iter().map(|node| node.handlers).sum()
    }

    pub fn kind(&self, fault: usize) -> FaultKind {
        self.plan.faults[fault].kind
    }

    /// Whether items that this node had sent before `at` had not left it by then, because of a
    /// fault, a busy link or jitter.
    pub fn is_late(&self, node: NodeId, at: Nanos) -> bool {
        // The intervals are sorted and do not overlap.
        let late = &self.nodes[node.index()].log.late;
        let sent = &late[..late.partition_point(|(sent, _)| *sent < at)];
        sent.last().is_some_and(|(_, left)| *left > at)
    }
}
