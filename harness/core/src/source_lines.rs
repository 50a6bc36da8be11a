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
}

impl WantedCall {
    /// `points` are those of its run, at least up to it.
    pub fn new(point: &Point, points: &[Point]) -> WantedCall {
        let peer_of = |point: &Point| point.peer.as_ref().map(|peer| peer.host.clone());
        let earlier = points[..points.partition_point(|it| it.at_ns < point.at_ns)].iter().rev();
        let own = earlier.filter(|it| it.node == point.node && it.action.has_effect());
        let own = own.filter(|it| !matches!(it.action, Action::File(FileChange::Lock, _)));
        let context = own.filter(|it| peer_of(it) == peer_of(point)).map(Point::name);
        WantedCall { point: point.clone(), context: context.take(CONTEXT_CALLS).collect() }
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
