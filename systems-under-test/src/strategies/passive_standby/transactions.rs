//! How a primary writes to transactional sinks, as Kafka Streams does.
//!
//! In every interval the primary ends a transaction with a barrier. It commits the transaction as
//! soon as the sink has prepared it, and never waits for its standby. A checkpoint goes to the
//! standby only after the outputs before it are prepared, so the standby is never ahead of the
//! sink.
//!
//! ```text
//! standby             primary                sink
//!    |                   |-- outputs --------->|
//!    |                   |-- barrier 7 ------->|  the primary takes checkpoint 7
//!    |                   |<-- vote: prepared --|
//!    |<-- checkpoint 7 --|-- commit 7 -------->|
//! ```
//!
//! When the standby takes over, it tells the sink from which checkpoint it continues. The sink
//! commits the outputs up to that checkpoint and aborts the open ones. If it has committed later
//! outputs, it drops them when the new primary recomputes them.

use crate::context::Cx;
use crate::prelude::*;
use std::collections::BTreeSet;

/// The output channels that lead into transactional sinks.
pub(super) fn sink_channels(cx: &Cx) -> BTreeSet<ChannelId> {
    let outputs = cx.plan.instance(cx.instance()).outputs.iter().copied();
    outputs.filter(|channel| cx.plan.contract(*channel).commits).collect()
}

/// The number before the first transaction of a term. Each term has its own range of numbers, so
/// that a late vote on a predecessor's transaction cannot count for a new one.
pub(in crate::strategies) fn first_number(term: Term) -> u64 {
    u64::from(term) << 32
}

/// Tells the sinks that this replica continues from checkpoint `number`.
pub(in crate::strategies) fn resume(replica: &mut Replica, number: u64) {
    let plan = replica.cx.plan;
    let term = replica.term();
    for channel in sink_channels(replica.cx) {
        let sink = plan.instance(plan.channel(channel).to).replicas[0];
        // Such a sink never restarts, so it is in its first incarnation.
        replica.fx.link(sink, Link::Resume { channel, term, number, answers: 1 });
    }
}
