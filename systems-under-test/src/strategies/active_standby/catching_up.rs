//! A restarted standby without a state.

use crate::prelude::*;

/// Inputs of the standby since its restart, and the positions at which they begin.
#[derive(Clone, Default)]
pub(super) struct CatchingUp {
    pub(super) inputs: Vec<Received>,
    /// For each upstream primary that has answered: the position from which it feeds this standby.
    feed_starts: Vec<(NodeId, Positions)>,
}

impl CatchingUp {
    /// Learns from an upstream primary at which position it begins to feed this standby. A new
    /// primary there may begin at another one, so it is asked.
    pub(super) fn on_link(&mut self, replica: &mut Replica, from: NodeId, link: &Link) {
        let own = replica.cx.instance();
        match link {
            Link::Welcome { instance, answers, next, .. }
                if *instance != own && *answers == replica.incarnation() =>
            {
                self.feed_starts.retain(|(node, _)| *node != from);
                self.feed_starts.push((from, next.clone()));
            }
            Link::Takeover { instance, node, .. } if *instance != own => replica.say_hello(*node),
            _ => {}
        }
    }

    /// Whether no input is missing between the state and the first of the collected inputs.
    pub(super) fn follows_without_gap(&self, replica: &Replica, state: &Snapshot) -> bool {
        replica.upstream().all(|primary| {
            let fed = self.feed_starts.iter().find(|(node, _)| *node == primary);
            fed.is_some_and(|(_, begin)| state.covers().includes(begin))
        })
    }
}
