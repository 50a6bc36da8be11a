//! The transactions of a primary that writes to transactional sinks, as in Kafka Streams.
//!
//! The primary ends a transaction in every interval, and commits it as soon as the sink has prepared
//! it. It never waits for its standby. A checkpoint is passed on only when the outputs before it are
//! prepared, so the standby is never ahead of the sink. When it takes over, the sink commits the
//! outputs up to its checkpoint, aborts the open ones, and drops those that it had committed since.

use crate::context::Cx;
use crate::prelude::*;
use std::collections::BTreeSet;

/// The channels into sinks that commit.
pub(super) fn sink_channels(cx: &Cx) -> BTreeSet<ChannelId> {
    let outputs = cx.plan.instance(cx.instance()).outputs.iter().copied();
    outputs.filter(|channel| cx.plan.contract(*channel).commits).collect()
}

/// The number before the first transaction of a term. A vote on a predecessor's transaction may
/// still arrive, and must not count for a later one.
pub(super) fn first_number(term: Term) -> u64 {
    u64::from(term) << 32
}

/// Tells the sinks that this replica continues from checkpoint `number`.
pub(super) fn resume(replica: &mut Replica, number: u64) {
    let plan = replica.cx.plan;
    let term = replica.term();
    for channel in sink_channels(replica.cx) {
        let sink = plan.instance(plan.channel(channel).to).replicas[0];
        // The sink never restarts.
        replica.fx.link(sink, Link::Resume { channel, term, number, answers: 1 });
    }
}
