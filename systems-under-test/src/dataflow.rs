//! The description of a dataflow: named operators, each with its kind, its options and its inputs.
//! Built-in pipelines and the `[pipeline.operators]` table of a scenario are both such a [`Graph`].

use crate::kinds::{Inputs, OperatorKind, Role, window_result};
use crate::operator::{Operator, Span};
use crate::operators::{InOrder, WindowResult};
use crate::options::Options;
use std::collections::BTreeMap;

/// How an edge distributes tuples over the receiver's instances.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Partitioning {
    /// Instance i feeds instance i; both sides have the same parallelism, or one side has one.
    Forward,
    /// By a hash of the key in this column.
    Keyed {
        /// Column of a record; ignored for pairs.
        column: usize,
    },
    /// Every instance gets every tuple.
    Broadcast,
}

impl Partitioning {
    /// The value of `partition` in scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Partitioning::Forward => "forward",
            Partitioning::Keyed { .. } => "key",
            Partitioning::Broadcast => "broadcast",
        }
    }
}

/// One operator of a graph.
#[derive(Clone, Debug)]
pub struct OperatorSpec {
    /// The operator's name in scenarios.
    pub name: &'static str,
    /// What the operator computes.
    pub kind: OperatorKind,
    /// The options of the kind, with defaults filled in.
    pub options: Options,
    /// The operators that it reads, each with the partitioning of that edge.
    pub inputs: Vec<(&'static str, Partitioning)>,
    /// Whether it merges its channels in event-time order although its kind does not, because some
    /// outputs would otherwise depend on which channel is faster.
    pub merges: bool,
}

impl OperatorSpec {
    /// An operator with default options and no inputs.
    pub fn new(name: &'static str, kind: OperatorKind) -> OperatorSpec {
        let options = Options::resolve(kind.options, &BTreeMap::new());
        OperatorSpec { name, kind, options, inputs: Vec::new(), merges: false }
    }

    /// Sets an option.
    ///
    /// # Panics
    /// If the kind has no such option.
    #[must_use]
    pub fn with(self, option: &str, value: &str) -> OperatorSpec {
        let doc = self.kind.options.iter().find(|doc| doc.name == option);
        let options = self.options.with(doc.expect("the kind declares the option"), value);
        OperatorSpec { options, ..self }
    }

    /// Whether the operator is neither a source nor a sink.
    pub fn is_task(&self) -> bool {
        matches!(self.kind.role, Role::Task(_))
    }

    /// Whether the operator's outputs depend on earlier inputs.
    pub fn has_state(&self) -> bool {
        matches!(self.build(), VertexRole::Task(operator) if operator.span() != Span::Stateless)
    }

    /// Whether `operator`, which this describes, holds back outputs until a later input: it merges
    /// inputs, or closes windows.
    pub fn holds_outputs(&self, operator: &dyn Operator) -> bool {
        let waits = operator.fans_out() || self.inputs.len() > 1;
        self.merges
            || self.kind.inputs != Inputs::AsTheyArrive
            || (waits && operator.span() != Span::Stateless)
    }

    /// Whether the end of the input may cause outputs of `operator`, which this describes.
    pub fn flushes(&self, operator: &dyn Operator) -> bool {
        self.kind.inputs == Inputs::AsTheyArrive
            && operator.fans_out()
            && operator.span() != Span::Stateless
    }

    /// Whether the operator waits for watermarks.
    pub fn reads_watermarks(&self) -> bool {
        self.merges || self.kind.reads_watermarks
    }

    /// Whether the operator is a built-in window whose results are pairs.
    pub fn is_window_of_pairs(&self) -> bool {
        self.kind.emits_records && window_result(&self.options) != WindowResult::CountAndSum
    }

    /// Whether the operator's outputs are records that no key-value operator can read.
    pub fn emits_records(&self) -> bool {
        self.kind.emits_records && !self.is_window_of_pairs()
    }

    /// Whether no value of an input decides whether it has an output, or with which key.
    pub fn keeps_every_tuple(&self) -> bool {
        let rekeys_by_value = self.kind.name == "rekey" && self.options.choice("by") == "value";
        self.kind.keeps_every_tuple && !rekeys_by_value
    }

    /// The partitioning of inputs for which a scenario names none.
    pub fn default_partitioning(&self) -> Partitioning {
        if self.kind.is_keyed && self.has_state() {
            Partitioning::Keyed { column: 0 }
        } else {
            Partitioning::Forward
        }
    }

    /// Builds the operator in its empty state.
    pub fn build(&self) -> VertexRole {
        match self.kind.role {
            Role::Source => VertexRole::Source,
            Role::Task(build) if self.merges => {
                VertexRole::Task(Box::new(InOrder::new(build(&self.options))))
            }
            Role::Task(build) => VertexRole::Task(build(&self.options)),
            Role::Sink => VertexRole::Sink,
        }
    }
}

/// A dataflow without cycles.
#[derive(Clone, Debug, Default)]
pub struct Graph {
    /// The operators, upstream first.
    pub operators: Vec<OperatorSpec>,
}

impl Graph {
    /// The name that records and messages use for a dataflow that a scenario describes itself.
    pub const CUSTOM: &str = "custom";

    /// The names of the operators that are neither sources nor sinks, upstream first.
    pub fn tasks(&self) -> impl Iterator<Item = &'static str> + Clone + '_ {
        self.operators.iter().filter(|spec| spec.is_task()).map(|spec| spec.name)
    }

    /// The names of the sinks.
    pub fn sinks(&self) -> impl Iterator<Item = &'static str> + Clone + '_ {
        let sinks = self.operators.iter().filter(|spec| matches!(spec.kind.role, Role::Sink));
        sinks.map(|spec| spec.name)
    }

    /// The operator with this name.
    pub fn find(&self, name: &str) -> Option<&OperatorSpec> {
        self.operators.iter().find(|spec| spec.name == name)
    }

    /// Whether the operator `to` is `from` or downstream of it.
    pub fn leads_to(&self, from: &str, to: &str) -> bool {
        let mut reached = vec![from];
        for spec in &self.operators {
            let reads = spec.inputs.iter().any(|(sender, _)| reached.contains(sender));
            reached.extend(reads.then_some(spec.name));
        }
        reached.contains(&to)
    }

    /// Whether the outputs of an operator stem from a window whose results are pairs.
    pub fn is_behind_window(&self, name: &str) -> bool {
        let mut windows = self.operators.iter().filter(|spec| spec.is_window_of_pairs());
        windows.any(|window| self.leads_to(window.name, name))
    }

    /// Whether some operator reads the operator `name`.
    pub fn is_read(&self, name: &str) -> bool {
        self.operators.iter().flat_map(|spec| &spec.inputs).any(|(from, _)| *from == name)
    }

    /// Whether the operator `name`, or one behind it, waits for watermarks.
    pub fn needs_watermarks(&self, name: &str) -> bool {
        let mut reached = vec![name];
        self.operators.iter().any(|spec| {
            let reads = spec.inputs.iter().any(|(from, _)| reached.contains(from));
            reached.extend(reads.then_some(spec.name));
            (reads || spec.name == name) && spec.reads_watermarks()
        })
    }

    /// Builds all operators, and lists the edges in the order of their receivers.
    pub fn topology(&self) -> Topology {
        let mut topology = Topology { vertices: Vec::new(), connections: Vec::new() };
        for spec in &self.operators {
            topology.vertices.push(Vertex { name: spec.name, role: spec.build() });
            for &(from, partitioning) in &spec.inputs {
                topology.connections.push(Connection { from, to: spec.name, partitioning });
            }
        }
        topology
    }
}

/// A vertex before planning.
pub struct Vertex {
    /// Its name in scenarios.
    pub name: &'static str,
    /// Source, task or sink.
    pub role: VertexRole,
}

/// The kind of a vertex.
pub enum VertexRole {
    /// Emits the workload.
    Source,
    /// Runs this operator, given in its empty state.
    Task(Box<dyn Operator>),
    /// Receives the results.
    Sink,
}

/// A connection before planning; names of vertices.
pub struct Connection {
    /// Sender.
    pub from: &'static str,
    /// Receiver.
    pub to: &'static str,
    /// How tuples are distributed over parallel instances.
    pub partitioning: Partitioning,
}

/// A graph whose operators have been built.
pub struct Topology {
    /// Vertices, upstream first.
    pub vertices: Vec<Vertex>,
    /// Connections.
    pub connections: Vec<Connection>,
}
