//! Finds the points of a run at which each kind of fault can come.

use super::choice::Circumstances;
use super::trial::{Kind, Scope, Trial};
use aftermath_core::points::{Action, Point, Points, Side};
use aftermath_runner::steps::{Step, Steps};
use std::collections::BTreeSet;

/// The steps of one run, as far as they are in scope.
pub struct Survey<'a> {
    steps: &'a Steps<'a>,
    pub circumstances: Circumstances<'a>,
    nodes: &'a BTreeSet<String>,
    /// The sends of servers that their clients never read.
    unread: &'a BTreeSet<usize>,
    /// The nodes that can lose power.
    with_disk: BTreeSet<&'a str>,
}

impl<'a> Survey<'a> {
    /// `steps` are those of `points`, and `nodes` are the nodes that are swept.
    pub fn new(
        points: &'a Points,
        steps: &'a Steps<'a>,
        nodes: &'a BTreeSet<String>,
        scope: &Scope,
    ) -> Survey<'a> {
        let mut with_disk = BTreeSet::new();
        for index in steps.list.iter().flat_map(|step| &step.points) {
            let point = &points.list[*index];
            // No fault of a node touches the folder that all nodes share.
            let writes =
                matches!(&point.action, Action::File(_, path) if !path.starts_with("$RUN/"));
            if writes || scope.has_named_kinds && scope.kinds.contains(&Kind::PowerLoss) {
                with_disk.insert(point.node.as_str());
            }
        }
        let circumstances = Circumstances::of(steps, &scope.followed);
        Survey { steps, circumstances, nodes, unread: &points.unread, with_disk }
    }

    /// Those of some points that belong to swept nodes.
    pub fn in_scope(&self, indices: &[usize]) -> Vec<usize> {
        let is_swept = |index: &usize| self.nodes.contains(&self.steps.points[*index].node);
        indices.iter().copied().filter(is_swept).collect()
    }

    /// The points of a step at which a kind of fault can come, in the order of time.
    pub fn candidates(&self, step: &Step, kind: Kind) -> Vec<usize> {
        let points = self.steps.points;
        let mut candidates = self.in_scope(&step.points);
        let mut replies = self.in_scope(&step.replies);
        if kind == Kind::LostReply {
            candidates.retain(|index| self.has_own_loss(*index));
        } else {
            replies.retain(|index| self.steps.step_of(*index).is_none());
        }
        candidates.append(&mut replies);
        if kind == Kind::PowerLoss {
            candidates.retain(|index| self.with_disk.contains(&*points[*index].node));
        }
        candidates.sort_unstable();
        candidates
    }

    /// Whether a point is a message from a server to its client, and no other step tries its loss.
    /// A reply that a swept node receives is lost at the step of its request.
    fn has_own_loss(&self, index: usize) -> bool {
        let point = &self.steps.points[index];
        let Some(peer) = &point.peer else { return false };
        match (&point.action, peer.side) {
            (Action::Receive(_), Side::Server) => true,
            (Action::Send(_) | Action::Answer(_), Side::Client) => {
                !self.nodes.contains(&peer.host) && !self.unread.contains(&index)
            }
            _ => false,
        }
    }

    /// The next point after one of a step at which its node changes anything. A poll that is far
    /// more frequent than the step runs beside the work, and is passed over.
    fn next_effect(&self, step: &Step, index: usize) -> Option<&Point> {
        let Steps { points, list, .. } = self.steps;
        let is_work = |later: &usize| {
            let Some(other) = self.steps.step_of(*later).map(|other| &list[other]) else {
                return false;
            };
            let runs_beside = other.is_poll && other.points.len() > 3 * step.points.len();
            points[*later].node == points[index].node
                && points[*later].action.has_effect()
                && !runs_beside
        };
        (index + 1..points.len()).find(is_work).map(|later| &points[later])
    }

    /// The trials of a fault at the chosen points of a step.
    pub fn trials(&self, step: &Step, kind: Kind, chosen: &[usize]) -> Vec<Trial> {
        let points = self.steps.points;
        let mut trials = Vec::new();
        for (rank, index) in chosen.iter().enumerate() {
            let point = &points[*index];
            let next = self.next_effect(step, *index);
            trials.push(Trial {
                kind,
                point: point.clone(),
                role: step.role.clone(),
                step: step.name.clone(),
                before: next.filter(|_| kind != Kind::LostReply).map(|next| next.action.phrase()),
                rank,
                is_at_reply: self.steps.step_of(*index).is_none(),
                after_ns: 0,
            });
        }
        trials
    }
}
