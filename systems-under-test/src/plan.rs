//! The plan: topology, contracts and settings that every node may read. It does not change during a
//! run. Network latencies, faults and randomness belong to the world and are not part of it.

mod output_paths;
mod pipelined_regions;

pub use crate::dataflow::Partitioning;
pub use output_paths::OutputPaths;

use crate::dataflow::Graph;
use crate::event_clock::EventClock;
use crate::operator::{InputChannel, Operator};
use crate::planted_bugs::Bug;
use crate::protocol::Tuple;
use crate::protocol::{
    ChannelId, EdgeId, InstanceId, Nanos, NodeId, OperatorId, Payload, SemanticId, StreamId, Term,
};
use crate::provenance::Journal;
use crate::rescale::{RESCALED, Rescale};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

/// How a receiver handles duplicates.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Dedup {
    /// The receiver processes duplicates.
    Off,
    /// The receiver drops tuples before the next expected position of the stream. Requires FIFO
    /// channels.
    Receiver,
    /// As `Receiver`. In addition a new primary asks for that position before it sends anything, so
    /// no duplicate crosses the network.
    Handshake,
}

/// Which replicas of the receiver an edge feeds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Feed {
    /// Only the primary.
    Primary,
    /// All replicas.
    AllReplicas,
}

/// The duties of both ends of an edge, joined from the demands of their strategies. Sources and
/// sinks have no strategy and follow the contract.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct EdgeContract {
    /// The replicas that are fed.
    pub feed: Feed,
    /// Whether the sender retains its tuples until they are trimmed.
    pub retain: bool,
    /// Whether the receiver acknowledges (and, if retained, trims), and how often.
    pub ack_every: Option<Nanos>,
    /// Time of the first acknowledgement, ns.
    pub ack_phase: Nanos,
    /// Deduplication at the receiver.
    pub dedup: Dedup,
    /// Whether the receiver is a sink that commits outputs with the checkpoints of the sender.
    pub commits: bool,
    /// Whether these commits also hold the positions of the outputs, so that the sink drops what a
    /// successor computes again.
    pub commits_positions: bool,
    /// Whether the receiver is a sink without transactions that reports when it has written the
    /// outputs before a barrier. The checkpoint waits for that.
    pub flushes: bool,
    /// Whether the sender is a source that sends barriers, because the receiver has several
    /// channels to align.
    pub source_barriers: bool,
    /// Whether the receiver rejects items from a replaced leader (fencing).
    pub fences: bool,
    /// The size of the strategy's value on each tuple, bytes; 0 if tuples carry none.
    pub piggyback_bytes: u64,
}

/// A connection of the dataflow.
#[derive(Clone, Debug)]
pub struct EdgePlan {
    /// Sending operator.
    pub from: OperatorId,
    /// Receiving operator.
    pub to: OperatorId,
    /// How tuples are distributed.
    pub partitioning: Partitioning,
    /// The duties of both ends.
    pub contract: EdgeContract,
    /// Modelled size of a tuple on this edge, bytes.
    pub tuple_bytes: u64,
    /// Whether watermarks go down this edge: sources emit them, and an operator waits for them.
    pub has_watermarks: bool,
}

/// The kind of a vertex.
pub enum OperatorRole {
    /// A log with offsets.
    Source,
    /// An operator; the box is its empty state.
    Task(Box<dyn Operator>),
    /// Hands outputs to the outside world.
    Sink,
    /// Runs the protocol of a region; no data passes it.
    Coordinator,
}

/// A vertex of the dataflow.
pub struct OperatorPlan {
    /// The operator's name in scenarios.
    pub name: String,
    /// Source, task, sink or coordinator.
    pub role: OperatorRole,
    /// CPU time of one tuple, ns (0: infinitely fast).
    pub service_ns: Nanos,
    /// Modelled size of each instance's state in addition to its entries, bytes.
    pub state_bytes: u64,
    /// How its transactions behave, if it is a sink that has any.
    #[doc(hidden)]
    pub transactions: Transactions,
    /// Whether the scenario's strategy protects the operator. Unprotected operators have no spare.
    pub protected: bool,
    /// The operator's parallel instances.
    pub instances: Vec<InstanceId>,
    /// Incoming edges.
    pub inputs: Vec<EdgeId>,
    /// Outgoing edges.
    pub outputs: Vec<EdgeId>,
}

/// The settings of a transactional sink.
#[derive(Clone, Copy, Debug, Default)]
pub struct Transactions {
    /// Outputs that are not committed within this time are aborted, ns; 0 disables the timeout.
    pub timeout: Nanos,
    /// Whether readers see outputs before they are committed.
    pub reads_uncommitted: bool,
    /// CPU time of one commit, ns.
    pub commit_ns: Nanos,
}

impl OperatorPlan {
    /// The empty operator of a task.
    pub fn operator(&self) -> Option<&dyn Operator> {
        match &self.role {
            OperatorRole::Task(operator) => Some(operator.as_ref()),
            _ => None,
        }
    }
}

/// One parallel instance.
#[derive(Clone, Debug)]
pub struct InstancePlan {
    /// The operator that this is an instance of.
    pub operator: OperatorId,
    /// The index among the operator's instances, from 0.
    pub index: u16,
    /// The instance's replicas; the first is the initial primary.
    pub replicas: Vec<NodeId>,
    /// Incoming channels.
    pub inputs: Vec<ChannelId>,
    /// Outgoing channels.
    pub outputs: Vec<ChannelId>,
    /// (stream of an input, stream that its outputs have), sorted; for a source one (s, s).
    pub streams: Vec<(StreamId, StreamId)>,
    /// The same mapping after rescaling. The instance then owns other keys, whose positions may lag
    /// behind those of its earlier keys; in a single stream they would look like duplicates.
    pub later_streams: Vec<(StreamId, StreamId)>,
    /// Time of the instance's first checkpoint, ns.
    pub checkpoint_phase: Nanos,
    /// The index of the instance's region.
    pub region: Option<usize>,
}

/// (edge, sender instance, receiver instance).
#[derive(Clone, Debug)]
pub struct ChannelPlan {
    /// The edge that the channel belongs to.
    pub edge: EdgeId,
    /// Sender.
    pub from: InstanceId,
    /// Receiver.
    pub to: InstanceId,
    /// The streams that travel on it.
    pub streams: Vec<StreamId>,
    /// Behind a window, the stream that stands for each of them in the id of a match; otherwise
    /// empty. A result travels on the stream of whichever input closes its window.
    pub stable_streams: Vec<StreamId>,
}

/// A maximal connected set of operators that are checkpointed and rolled back together.
#[derive(Clone, Debug)]
pub struct RegionPlan {
    /// The instance whose leader triggers checkpoints and rollbacks.
    pub coordinator: InstanceId,
    /// The instances, upstream first.
    pub instances: Vec<InstanceId>,
}

/// One process on one machine.
#[derive(Clone, Debug)]
pub struct NodePlan {
    /// The node's name: `count`, or `count/0/1` (instance 0, replica 1).
    pub name: String,
    /// The instance that the node is a replica of.
    pub instance: InstanceId,
    /// The index among the instance's replicas, from 0.
    pub replica: u16,
    /// Time of the node's first heartbeat, ns.
    pub heartbeat_phase: Nanos,
}

/// Periods and sizes that all strategies share.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The most outputs that an operator may have for one event.
    pub outputs_at_once: usize,
    /// H: the time between two heartbeats, ns.
    pub heartbeat_every: Nanos,
    /// K: the number of missing heartbeats after which a primary is suspected.
    pub heartbeat_misses: u64,
    /// R: the time to redirect streams or to start a process, ns.
    pub redirect: Nanos,
    /// The maximum network delay of a heartbeat, ns.
    pub heartbeat_delay: Nanos,
    /// The maximum difference between the delays of two heartbeats, ns.
    pub heartbeat_jitter: Nanos,
    /// M: period of checkpoints to a standby and of acknowledgements, ns.
    pub interval: Nanos,
    /// Modelled size of an acknowledgement, trim or confirmation, bytes.
    pub ack_bytes: u64,
    /// Modelled size of a heartbeat, bytes.
    pub heartbeat_bytes: u64,
    /// Modelled size of a control message (failover, hello, welcome) or marker, bytes.
    pub control_bytes: u64,
    /// Modelled size of one keyed entry of operator state, bytes.
    pub entry_bytes: u64,
    /// The speed at which a processor serializes state; 0 if that takes no time.
    pub serialize_bytes_per_s: u64,
    /// The number of the job's tuples or entries that each simulated one stands for. Sizes and
    /// service times include it.
    pub scale: u64,
    /// Whether dropping a duplicate costs no CPU (else it costs a full service).
    pub duplicates_free: bool,
}

impl Settings {
    /// The failure detector's timeout, ns. It includes the network's jitter.
    pub fn suspect_after(&self) -> Nanos {
        self.heartbeat_every * self.heartbeat_misses + self.heartbeat_jitter
    }

    /// The failure detector's timeout at the start of the run, ns. It includes the latency of the
    /// first heartbeat.
    pub fn first_suspect_after(&self) -> Nanos {
        self.suspect_after() + self.heartbeat_delay
    }

    /// How long a restarted process waits for an answer to its hello, ns. A primary that is being
    /// activated answers only afterwards, and hello and answer cross the longest link.
    pub fn join_after(&self) -> Nanos {
        self.suspect_after() + self.redirect + 2 * self.heartbeat_delay
    }
}

/// One tuple of the input.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Input {
    /// Virtual instant, ns.
    pub scheduled: Nanos,
    /// Content.
    pub payload: Payload,
}

/// The original of an input that a fault has moved or repeated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Original {
    /// Its number in the run without faults.
    pub number: u64,
    /// When it was due in that run, ns.
    pub event_time: Nanos,
    /// When the broker had this delivery ready, ns. The job lags from then on.
    pub ready_at: Nanos,
}

/// The input of the whole dataflow.
#[derive(Clone, Debug, Default)]
pub struct Workload {
    /// Tuples and watermarks, in the order of `scheduled`.
    pub inputs: Vec<Input>,
    /// Text of each symbol.
    pub symbols: Vec<String>,
    /// When the end marker is emitted, ns.
    pub end_at: Nanos,
    /// Whether sources can send an input again, also after their machine has failed.
    pub replayable: bool,
    /// The source that emits each input; empty if there is only one source.
    pub sources: Vec<OperatorId>,
    /// The instance of that source which emits each input; empty if no source has several.
    pub partitions: Vec<u16>,
    /// The original of each input, if a fault has changed what the sources deliver; otherwise empty.
    pub originals: Vec<Original>,
}

impl Workload {
    /// The original of the input with this number, or of the end marker.
    #[inline]
    pub fn original(&self, number: usize) -> Original {
        self.originals.get(number).copied().unwrap_or_else(|| {
            let event_time = self.inputs.get(number).map_or(self.end_at, |input| input.scheduled);
            Original { number: number as u64, event_time, ready_at: event_time }
        })
    }

    /// From when on a tuple waits for the job, ns. A redelivered input is older than that.
    #[inline]
    pub fn waits_from(&self, tuple: &Tuple) -> Nanos {
        let original = self.originals.get(tuple.id.position.sequence as usize);
        original.map_or(tuple.scheduled, |original| original.ready_at.max(tuple.scheduled))
    }

    /// The inputs that are not watermarks.
    pub fn tuples(&self) -> impl DoubleEndedIterator<Item = &Input> + Clone {
        self.inputs.iter().filter(|input| !input.payload.is_watermark())
    }

    /// Whether an instance of a source emits the input with this number, or the end marker.
    pub fn is_emitted_at(&self, number: usize, instance: &InstancePlan) -> bool {
        self.is_emitted_by(number, instance.operator)
            && self.partitions.get(number).is_none_or(|index| *index == instance.index)
    }

    /// The first number from `number` on that the instance `index` of `source` emits.
    pub(crate) fn next_emitted_at(
        &self,
        mut number: usize,
        source: OperatorId,
        index: u16,
    ) -> usize {
        let from = |number| self.partitions.get(number..).unwrap_or_default();
        // Without a branch, so that vector instructions pass the inputs of many partitions.
        let is_foreign =
            |block: &&[u16; 16]| block.iter().fold(true, |all, it| all & (*it != index));
        loop {
            number += 16 * from(number).as_chunks().0.iter().take_while(is_foreign).count();
            number += from(number).iter().take_while(|it| **it != index).count();
            if self.is_emitted_by(number, source) {
                return number;
            }
            number += 1;
        }
    }

    /// Whether `source` emits the input with this number. Every source emits the end marker.
    pub fn is_emitted_by(&self, number: usize, source: OperatorId) -> bool {
        self.sources.get(number).is_none_or(|owner| *owner == source)
    }
}

/// The topology, edge contracts and settings of a run. Every node can read the plan.
pub struct Plan {
    /// The pipeline's name.
    pub pipeline: &'static str,
    /// The description of the dataflow, in the order of `operators`.
    #[doc(hidden)]
    pub graph: Arc<Graph>,
    /// The paths by which the outputs of a custom dataflow are told apart.
    #[doc(hidden)]
    pub output_paths: OutputPaths,
    /// Vertices, in the order of the dataflow.
    pub operators: Vec<OperatorPlan>,
    /// Connections.
    pub edges: Vec<EdgePlan>,
    /// Instances of all operators.
    pub instances: Vec<InstancePlan>,
    /// Channels of all edges.
    pub channels: Vec<ChannelPlan>,
    /// Replicas of all instances.
    pub nodes: Vec<NodePlan>,
    /// Regions that a coordinator checkpoints and rolls back.
    #[doc(hidden)]
    pub regions: Vec<RegionPlan>,
    /// The operator that is rescaled during the run, if any.
    #[doc(hidden)]
    pub rescale: Option<Rescale>,
    /// Shared settings.
    pub settings: Settings,
    /// The input.
    #[doc(hidden)]
    pub workload: Workload,
    /// The watermarks of the instances whose inputs can come out of order.
    #[doc(hidden)]
    pub clocks: BTreeMap<InstanceId, EventClock>,
    /// The planted bug of the run, if any.
    #[doc(hidden)]
    pub bug: Option<Bug>,
    /// Formats an output's semantic id for reports.
    #[doc(hidden)]
    pub describe: fn(&SemanticId, &[String]) -> String,
    /// Set while the judge repeats a run to learn the [provenance](crate::provenance) of its results.
    #[doc(hidden)]
    pub journal: RefCell<Option<Rc<RefCell<Journal>>>>,
}

impl Plan {
    /// The modelled size of tuples on their channels, bytes.
    pub(crate) fn bytes_of(&self, tuples: &[(ChannelId, Tuple)]) -> u64 {
        let size = |(channel, tuple): &(ChannelId, Tuple)| {
            if tuple.payload.is_watermark() {
                self.settings.control_bytes
            } else {
                self.edge(self.channel(*channel).edge).tuple_bytes
            }
        };
        tuples.iter().map(size).sum()
    }

    /// The operator with this id.
    pub fn operator(&self, id: OperatorId) -> &OperatorPlan {
        &self.operators[id.index()]
    }
    /// The edge with this id.
    pub fn edge(&self, id: EdgeId) -> &EdgePlan {
        &self.edges[id.index()]
    }
    /// The instance with this id.
    pub fn instance(&self, id: InstanceId) -> &InstancePlan {
        &self.instances[id.index()]
    }
    /// The channel with this id.
    pub fn channel(&self, id: ChannelId) -> &ChannelPlan {
        &self.channels[id.index()]
    }
    /// The node with this id.
    pub fn node(&self, id: NodeId) -> &NodePlan {
        &self.nodes[id.index()]
    }
    /// The name of an output for people.
    #[doc(hidden)]
    pub fn output_name(&self, id: &SemanticId) -> String {
        let of_path = self.output_paths.describe(self, id);
        of_path.unwrap_or_else(|| (self.describe)(id, &self.workload.symbols))
    }
    /// The id by which the judge knows a tuple that reaches `node` on `stream`. It differs from the
    /// tuple's own only at a sink of a custom dataflow.
    #[doc(hidden)]
    pub fn output_id(&self, node: NodeId, stream: StreamId, id: SemanticId) -> SemanticId {
        self.output_paths.tagged(self.instance(self.node(node).instance).operator, stream, id)
    }
    /// The input channels of an instance, as its operator sees them.
    #[doc(hidden)]
    pub fn input_channels(&self, instance: InstanceId) -> Vec<InputChannel<'_>> {
        let instance = self.instance(instance);
        let edges = &self.operator(instance.operator).inputs;
        let channels = instance.inputs.iter().map(|channel| {
            let ChannelPlan { edge, streams, stable_streams, .. } = self.channel(*channel);
            let input = edges.iter().take_while(|it| *it != edge).count();
            InputChannel { input, streams, stable_streams }
        });
        channels.collect()
    }
    /// The contract of a channel's edge.
    #[doc(hidden)]
    pub fn contract(&self, id: ChannelId) -> &EdgeContract {
        &self.edge(self.channel(id).edge).contract
    }
    /// The vertex that a node is a replica of.
    pub fn operator_of(&self, node: NodeId) -> &OperatorPlan {
        self.operator(self.instance(self.node(node).instance).operator)
    }
    /// Whether a node is a sink that commits outputs with the checkpoints of their writers.
    pub fn commits(&self, node: NodeId) -> bool {
        let mut inputs = self.instance(self.node(node).instance).inputs.iter();
        inputs.any(|channel| self.contract(*channel).commits)
    }
    /// Whether a node is a sink that loses its open transactions when it fails, so that its writers
    /// roll back. Any other sink is only out of reach for a while.
    #[doc(hidden)]
    pub fn is_fallible_sink(&self, node: NodeId) -> bool {
        let inputs = self.instance(self.node(node).instance).inputs.iter();
        inputs.map(|channel| self.contract(*channel)).any(|it| it.commits && !it.commits_positions)
    }
    /// Whether an instance is a source.
    pub fn is_source(&self, instance: InstanceId) -> bool {
        matches!(self.operator(self.instance(instance).operator).role, OperatorRole::Source)
    }
    /// Whether a node sends tuples to another one, and not only messages.
    #[doc(hidden)]
    pub fn sends_items(&self, from: NodeId, to: NodeId) -> bool {
        let from = self.node(from).instance;
        let to = self.node(to).instance;
        self.channels.iter().any(|channel| (channel.from, channel.to) == (from, to))
    }
    /// Whether both ends of a channel belong to one region: barriers pass it, and it is rolled back
    /// at both ends together.
    #[doc(hidden)]
    pub fn is_internal(&self, channel: ChannelId) -> bool {
        let ChannelPlan { from, to, .. } = self.channel(channel);
        let region = self.instance(*from).region;
        region.is_some() && region == self.instance(*to).region
    }
    /// Whether the receiver of a channel waits for its barrier before it cuts a checkpoint.
    #[doc(hidden)]
    pub fn brings_barriers(&self, channel: ChannelId) -> bool {
        self.is_internal(channel) || self.contract(channel).source_barriers
    }
    /// The region that `node` belongs to or coordinates.
    #[doc(hidden)]
    pub fn region_of(&self, node: NodeId) -> Option<&RegionPlan> {
        let instance = self.node(node).instance;
        match self.instance(instance).region {
            Some(region) => self.regions.get(region),
            None => self.regions.iter().find(|region| region.coordinator == instance),
        }
    }
    /// The machines that can coordinate the region of an instance; none if it belongs to none.
    #[doc(hidden)]
    pub fn coordinators(&self, instance: InstanceId) -> &[NodeId] {
        let region = self.instance(instance).region.map(|region| &self.regions[region]);
        region.map_or(&[], |region| &self.instance(region.coordinator).replicas)
    }
    /// The instances at the other ends of `instance`'s channels, each once, in order.
    pub fn neighbours(&self, instance: InstanceId) -> Vec<InstanceId> {
        let plan = self.instance(instance);
        let upstream = plan.inputs.iter().map(|c| self.channel(*c).from);
        let downstream = plan.outputs.iter().map(|c| self.channel(*c).to);
        let mut all: Vec<_> = upstream.chain(downstream).collect();
        all.sort_unstable();
        all.dedup();
        all
    }
    /// The stream of the outputs that inputs of `stream` cause while an instance leads in `term`.
    #[doc(hidden)]
    pub fn output_stream(&self, instance: InstanceId, stream: StreamId, term: Term) -> StreamId {
        let InstancePlan { streams, later_streams, .. } = self.instance(instance);
        let has_others = term >= RESCALED && !later_streams.is_empty();
        let streams = if has_others { later_streams } else { streams };
        let found = streams.binary_search_by_key(&stream, |(input, _)| *input);
        streams[found.expect("a tuple arrives on a stream of its channel")].1
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::operator::mix;

    #[test]
    fn a_source_passes_the_inputs_of_other_sources_and_partitions() {
        let drawn = |salt, kinds| (0..300).map(move |nth| ((mix(salt, nth) >> 32) % kinds) as u16);
        for (sources, partitions) in [(1, 1), (2, 1), (1, 3), (1, 40), (3, 40)] {
            let workload = Workload {
                sources: drawn(1, sources).filter(|_| sources > 1).map(OperatorId).collect(),
                partitions: drawn(2, partitions).filter(|_| partitions > 1).collect(),
                ..Workload::default()
            };
            let is_own = |number: &usize| {
                workload.is_emitted_by(*number, OperatorId(0))
                    && workload.partitions.get(*number).is_none_or(|index| *index == 0)
            };
            for number in 0..=301 {
                let next = workload.next_emitted_at(number, OperatorId(0), 0);
                assert_eq!(Some(next), (number..).find(is_own), "{sources}, {partitions}");
            }
        }
    }
}
