//! How a restarted standby catches up with its primary.
//!
//! The standby has no state, so it buffers its inputs. It needs a state from the primary that
//! reaches at least up to the first of them, or the inputs in between would be missing. For
//! example, upstream feeds the standby from input 8 on, and the primary is a little behind:
//!
//! ```text
//! upstream           standby                     primary
//!    |<-- hello --------|-- hello ----------------->|
//!    |-- welcome: 8 --->|<-- state after input 5 ---|  too old: 6 and 7 are missing
//!    |-- inputs 8, 9 -->|-- request a newer state ->|
//!    |                  |<-- state after input 8 ---|
//!    |                  | skips 8, processes 9      |
//!    |                  |-- ready ----------------->|
//! ```

use crate::prelude::*;
use crate::protocol::SECOND;

/// Keeps the time of the next request from overflowing, however slow the serializing is.
const PAUSE_MAX: Nanos = 24 * 3_600 * SECOND;

/// What a restarted standby collects while it waits for the primary's state.
#[derive(Clone, Default)]
pub(super) struct CatchingUp {
    /// The inputs since the restart, in the order of arrival.
    pub(super) inputs: Vec<Received>,
    /// For each upstream primary that has answered: the positions from which it feeds this standby.
    feed_starts: Vec<(NodeId, Positions)>,
}

impl CatchingUp {
    /// Learns from the welcome of an upstream primary where its feed starts. After a failover
    /// upstream the feed may start elsewhere, so the new primary is asked with another hello.
    pub(super) fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        let own_instance = replica.cx.instance();
        match link {
            Link::Welcome { instance, answers, next, .. }
                if *instance != own_instance && *answers == replica.incarnation() =>
            {
                self.feed_starts.retain(|(node, _)| *node != from);
                self.feed_starts.push((from, next.clone()));
            }
            Link::Takeover { instance, node, .. } if *instance != own_instance => {
                replica.say_hello(*node);
            }
            _ => {}
        }
    }

    /// Whether no input is missing between `snapshot` and the start of the feeds. That is false
    /// until every upstream primary has answered.
    pub(super) fn follows_without_gap(&self, replica: &Replica, snapshot: &Snapshot) -> bool {
        replica.upstream().all(|primary| {
            let feed = self.feed_starts.iter().find(|(node, _)| *node == primary);
            feed.is_some_and(|(_, start)| snapshot.covers().includes(start))
        })
    }
}

/// How long the standby waits before it asks for a newer state than this one.
///
/// The primary processes no input while it serializes its state. If the requests came faster than
/// that, its state would never get newer. So the pause leaves it at least half of its time.
pub(super) fn pause_after(snapshot: &Snapshot, plan: &Plan) -> Nanos {
    let bytes = snapshot.total_bytes(plan);
    let serializing =
        bytes.saturating_mul(SECOND).checked_div(plan.settings.serialize_bytes_per_s).unwrap_or(0);
    plan.settings.heartbeat_every.max(serializing.saturating_mul(2).min(PAUSE_MAX))
}
