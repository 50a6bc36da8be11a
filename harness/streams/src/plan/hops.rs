//! The channels on which the network overhead is measured.
//!
//! The overhead is a share of the data that is sent into protected operators. A map or filter
//! without a cost is no work that needs a machine, and an engine would chain it to its neighbour.
//! If its input counted too, one such map before a count would halve the overhead of the same
//! checkpoints. The built-in pipelines have a fixed shape, so all of their hops count.

use aftermath_systems::dataflow::Graph;
use aftermath_systems::operator::Span;
use aftermath_systems::plan::{OperatorPlan, Plan};

/// For each channel, whether its traffic counts.
pub(super) fn protected(systems: &Plan) -> Vec<bool> {
    let has_work = |operator: &OperatorPlan| operator.protected && !is_free(operator);
    let skips_free = systems.pipeline == Graph::CUSTOM && systems.operators.iter().any(has_work);
    let mut hops = Vec::new();
    for channel in &systems.channels {
        let receiver = systems.operator(systems.edge(channel.edge).to);
        hops.push(if skips_free { has_work(receiver) } else { receiver.protected });
    }
    hops
}

/// Whether an operator has neither a cost nor state.
fn is_free(planned: &OperatorPlan) -> bool {
    planned.service_ns == 0
        && planned.state_bytes == 0
        && planned.operator().is_some_and(|operator| operator.span() == Span::Stateless)
}
