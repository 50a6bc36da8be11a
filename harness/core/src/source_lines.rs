//! The calls of real programs whose source lines a sweep wants to know.

use crate::points::{Action, FileChange, Point};
pub use aftermath_record::program_steps::SourceLine;
use serde::{Deserialize, Serialize};

const CONTEXT_CALLS: usize = 3;

/// A point of a run without faults, which is to be found again in a run with another schedule.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WantedCall {
    pub point: Point,
    /// The last calls of its node to the same peer, or to files. If those differ, the point with the
    /// same name and count is another call.
    context: Vec<String>,
    /// The name of its node's next call.
    next: Option<String>,
}

impl WantedCall {
    /// `points` are those of its run, at least up to it.
    pub fn new(point: &Point, points: &[Point]) -> WantedCall {
        let peer_of = |point: &Point| point.peer.as_ref().map(|peer| peer.host.clone());
        let is_own_call = |it: &&Point| {
            let is_lock = matches!(it.action, Action::File(FileChange::Lock, _));
            it.node == point.node && it.action.has_effect() && !is_lock
        };
        let (earlier, rest) = points.split_at(points.partition_point(|it| it.at_ns < point.at_ns));
        let own = earlier.iter().rev().filter(is_own_call);
        let context = own.filter(|it| peer_of(it) == peer_of(point)).map(Point::name);
        let next = rest.iter().filter(is_own_call).find(|it| it.at_ns > point.at_ns);
        WantedCall {
            point: point.clone(),
            context: context.take(CONTEXT_CALLS).collect(),
            next: next.map(Point::name),
        }
    }

    /// Whether a point of another run is named like the call that follows this one.
    pub fn is_followed_by(&self, point: &Point) -> bool {
        point.node == self.point.node
            && self.next == Some(point.name())
            && !self.is_named_like(point)
    }

    /// Whether a point of another run has its name and its count.
    pub fn is_named_like(&self, point: &Point) -> bool {
        (self.point.nth, &self.point.node) == (point.nth, &point.node)
            && self.point.name() == point.name()
    }

    pub fn has_context_of(&self, point: &Point, points: &[Point]) -> bool {
        WantedCall::new(point, points).context == self.context
    }
}
