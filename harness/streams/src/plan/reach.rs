//! How far a fault reaches in the dataflow: the operators that it hits, the operators behind them,
//! and the situation for which their strategies state a claim. Swarms ask for claims before a run,
//! the judge afterwards.

use super::{PlannedPlace, RunPlan};
use aftermath_core::sorting::sort;
use aftermath_systems::claim::{Downstream, FaultKind, Situation, UnderRepair};
use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::{OperatorClass, Span};
use aftermath_systems::plan::{Dedup, EdgePlan, Plan, RegionPlan};
use aftermath_systems::protocol::{ChannelId, Nanos, NodeId, OperatorId};

/// The region that is rolled back when this machine fails: its own, or that of the writers whose
/// outputs it commits.
pub fn region(systems: &Plan, node: NodeId) -> Option<&RegionPlan> {
    let mut inputs = systems.instance(systems.node(node).instance).inputs.iter();
    let committed = inputs.find(|channel| systems.contract(**channel).commits);
    let writer = committed.map(|channel| systems.instance(systems.channel(*channel).from));
    systems.region_of(writer.map_or(node, |writer| writer.replicas[0]))
}

/// The operators of the machine `node` that a fault hits, or at the ends of the links. All
/// operators of a region count: it checkpoints, trims and is rolled back as a whole.
pub fn ends(systems: &Plan, place: &PlannedPlace, node: NodeId) -> Vec<OperatorId> {
    let nodes = match place {
        PlannedPlace::Node { .. } => vec![node],
        PlannedPlace::Links { pairs, .. } => pairs.iter().flat_map(|(a, b)| [*a, *b]).collect(),
    };
    let operators = |node: NodeId| match region(systems, node) {
        Some(region) => region.instances.clone(),
        None => vec![systems.node(node).instance],
    };
    let instances = nodes.into_iter().flat_map(operators);
    let mut all: Vec<_> = instances.map(|i| systems.instance(i).operator).collect();
    sort(&mut all);
    all.dedup();
    all
}

/// Whether an operator, or one behind it, depends on the order of its inputs (class `arbitrary`).
pub fn arbitrary(systems: &Plan, id: OperatorId) -> bool {
    let class = systems.operator(id).operator().map(|operator| operator.class());
    class == Some(OperatorClass::Arbitrary) || depends_on_arrival(systems, id)
}

/// The operators that recover when this machine fails: its own, or those of its whole region.
pub fn operators_hit(systems: &Plan, node: NodeId) -> Vec<OperatorId> {
    let Some(region) = region(systems, node) else {
        return vec![systems.instance(systems.node(node).instance).operator];
    };
    let mut all: Vec<_> = region.instances.iter().map(|i| systems.instance(*i).operator).collect();
    sort(&mut all);
    all.dedup();
    all
}

/// The situation of an operator that loses a machine while nothing else fails.
pub fn undisturbed(systems: &Plan, id: OperatorId) -> Situation {
    undisturbed_towards(systems, id, None)
}

/// The same as one sink sees it, or as all do.
pub fn undisturbed_towards(systems: &Plan, id: OperatorId, sink: Option<OperatorId>) -> Situation {
    // A source or sink is no function of its inputs, and has no state.
    let operator = systems.operator(id).operator();
    let is_seen = |edge: &EdgePlan| sink.is_none_or(|sink| leads_to(systems, edge.to, sink));
    let outputs = systems.operator(id).outputs.iter().map(|edge| systems.edge(*edge));
    // Operators of a region are rolled back together, so they cause each other no duplicates.
    let leaving = outputs.filter(|edge| !is_internal(systems, edge) && is_seen(edge));
    let dedup = leaving.map(|edge| {
        // Such a sink aborts or drops what a successor computes again.
        let commits = edge.contract.commits_positions && hides_open_transactions(systems, edge);
        // A task of a region drops what a restarted source sends again.
        let is_of_source = operator.is_none() && number_of_region(systems, edge.to).is_some();
        if commits || is_of_source { Dedup::Receiver } else { edge.contract.dedup }
    });
    Situation {
        fault: FaultKind::MachineLoss,
        class: operator.map_or(OperatorClass::Repeatable, |operator| operator.class()),
        span: operator.map_or(Span::Stateless, |operator| operator.span()),
        dedup: dedup.min().unwrap_or(Dedup::Receiver),
        spare_left: true,
        under_repair: UnderRepair::default(),
        overtaken: false,
        downstream: downstream(systems, id),
        region_takes_duplicates: region_takes_duplicates(systems, id),
        committed: committed(systems, id, &is_seen),
        expired: false,
        planted: systems.bug,
    }
}

fn number_of_region(systems: &Plan, id: OperatorId) -> Option<usize> {
    systems.instance(systems.operator(id).instances[0]).region
}

/// Whether both ends of an edge belong to one region.
fn is_internal(systems: &Plan, edge: &EdgePlan) -> bool {
    let region = number_of_region(systems, edge.from);
    region.is_some() && region == number_of_region(systems, edge.to)
}

/// Whether an instance in the region of `id` gets barriers on several channels, and processes
/// duplicates.
fn region_takes_duplicates(systems: &Plan, id: OperatorId) -> bool {
    let own = number_of_region(systems, id);
    let mut of_region = systems.instances.iter().filter(|i| own.is_some() && i.region == own);
    of_region.any(|instance| {
        let aligned = instance.inputs.iter().filter(|channel| systems.brings_barriers(**channel));
        let takes = |channel: &ChannelId| systems.contract(*channel).dedup == Dedup::Off;
        aligned.clone().count() > 1 && aligned.copied().any(|channel| takes(&channel))
    })
}

/// The edges by which outputs leave an operator, or its whole region.
fn leaving(systems: &Plan, id: OperatorId) -> impl Iterator<Item = &EdgePlan> + Clone {
    let own = number_of_region(systems, id);
    systems.edges.iter().filter(move |edge| match own {
        Some(_) => number_of_region(systems, edge.from) == own && !is_internal(systems, edge),
        None => edge.from == id,
    })
}

fn hides_open_transactions(systems: &Plan, edge: &EdgePlan) -> bool {
    edge.contract.commits && !systems.operator(edge.to).transactions.reads_uncommitted
}

/// Whether sinks commit the outputs of an operator, or of its region, before a reader sees them. Only
/// the edges count that `is_seen` accepts.
fn committed(systems: &Plan, id: OperatorId, is_seen: &dyn Fn(&EdgePlan) -> bool) -> bool {
    let is_in_region = number_of_region(systems, id).is_some();
    let mut edges = leaving(systems, id).filter(|edge| is_seen(edge)).peekable();
    edges.peek().is_some()
        && edges.all(|edge| {
            hides_open_transactions(systems, edge)
                && (is_in_region || edge.contract.commits_positions)
        })
}

/// Whether no checkpoint of an operator's region completes before the sinks have its outputs. A
/// rollback then computes those again that were lost on their way.
pub fn awaits_its_sinks(systems: &Plan, id: OperatorId) -> bool {
    number_of_region(systems, id).is_some()
        && leaving(systems, id).all(|edge| edge.contract.commits || edge.contract.flushes)
}

/// Whether an operator behind `id` depends on the order of its inputs.
pub fn depends_on_arrival(systems: &Plan, id: OperatorId) -> bool {
    systems.operator(id).outputs.iter().map(|edge| systems.edge(*edge).to).any(|to| {
        let class = systems.operator(to).operator().map(|operator| operator.class());
        class == Some(OperatorClass::Arbitrary) || depends_on_arrival(systems, to)
    })
}

/// Whether the operator `to` is `from` or downstream of it.
pub fn leads_to(systems: &Plan, from: OperatorId, to: OperatorId) -> bool {
    let mut next = systems.operator(from).outputs.iter().map(|edge| systems.edge(*edge).to);
    from == to || next.any(|next| leads_to(systems, next, to))
}

/// The longest memory among the operators behind `id`. Operators of the same region do not count:
/// they are rolled back together.
fn downstream(systems: &Plan, id: OperatorId) -> Downstream {
    let region = |id| number_of_region(systems, id);
    behind(systems, id, |to| region(id).is_none() || region(id) != region(to))
}

/// The longest memory among the operators behind `id` for which `counts` holds.
pub fn behind(systems: &Plan, id: OperatorId, counts: impl Fn(OperatorId) -> bool) -> Downstream {
    let mut worst = Downstream::Stateless;
    let mut behind = vec![id];
    while let Some(from) = behind.pop() {
        for edge in &systems.operator(from).outputs {
            let to = systems.edge(*edge).to;
            behind.push(to);
            if let (Some(operator), true) = (systems.operator(to).operator(), counts(to)) {
                worst = worst.max(Downstream::of(operator.span()));
            }
        }
    }
    worst
}

/// The longest time for which a wrong input can affect outputs, ns: the sum of all bounded spans.
pub fn span_ns(systems: &Plan) -> Nanos {
    let spans = systems.operators.iter().filter_map(|operator| operator.operator());
    let bounded = spans.map(|operator| match operator.span() {
        Span::Bounded(span) => span,
        Span::Stateless | Span::Unbounded => 0,
    });
    bounded.sum()
}

/// By how much the event time of a tuple that reaches an operator can exceed that of an input which
/// it stems from, ns. A match of a join has the time of its later partner.
pub(crate) fn time_shift(systems: &Plan, to: OperatorId) -> Nanos {
    let mut shift: Nanos = 0;
    for (id, spec) in (0..to.0).map(OperatorId).zip(&systems.graph.operators) {
        let Some(task) = systems.operator(id).operator() else { continue };
        if task.fans_out() && leads_to(systems, id, to) {
            let is_join = spec.kind.inputs == Inputs::Joined;
            let window = if is_join { spec.options.duration("window") } else { None };
            // The result of a window has the time of whichever input closes it.
            shift = shift.saturating_add(window.unwrap_or(Nanos::MAX));
        }
    }
    shift
}

/// Whether a tuple can stem from an input with one of these sorted event times, given its own time
/// and its [`time_shift`].
pub(crate) fn may_stem_from(times: &[Nanos], scheduled: Nanos, shift: Nanos) -> bool {
    let earlier = &times[..times.partition_point(|time| *time <= scheduled)];
    earlier.last().is_some_and(|time| scheduled - time <= shift)
}

/// The longest time for which any machine buffers an output, ns.
pub fn longest_buffer_ns(plan: &RunPlan) -> Nanos {
    let machines = (0..).map(NodeId).take(plan.systems.nodes.len());
    let hops = machines
        .flat_map(|from| plan.contacts(from).into_iter().map(move |to| plan.buffer_ns(from, to)));
    hops.max().unwrap_or(0)
}
