//! The kinds of failures that a sweep injects, its machines, and the places at which each kind can
//! have an effect.

use super::points::{Point, Points, victims};
use crate::world::machine::EffectKind;
use aftermath_core::faults;
use aftermath_core::sorting::sort;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::NodeId;
use std::collections::BTreeSet;

/// All kinds that a sweep can inject.
pub const FAULTS: [FaultKind; 5] =
    [KINDS[0], KINDS[1], KINDS[2], FaultKind::StorageRefuse, FaultKind::Redelivery];

/// How machines fail by default. The pause is only the first of two failures.
pub const KINDS: [FaultKind; 3] =
    [FaultKind::ProcessCrash, FaultKind::MachineLoss, FaultKind::Pause];

/// The first kinds kill the process.
pub const KILLS: usize = 2;

/// What a sweep injects. Kinds go by their numbers in [`FAULTS`], ascending.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Faults {
    /// The first of two failures.
    pub first: Vec<usize>,
    /// The second of two failures, or a single one.
    pub last: Vec<usize>,
    sources: bool,
}

impl Default for Faults {
    fn default() -> Faults {
        Faults { first: (0..KINDS.len()).collect(), last: (0..KILLS).collect(), sources: false }
    }
}

impl Faults {
    /// These kinds for the first of two failures, and for the second or a single one; the default
    /// where a list is empty. `sources`: whether sources fail too.
    ///
    /// # Errors
    /// When a kind is not in [`FAULTS`].
    pub fn new(first: &[FaultKind], last: &[FaultKind], sources: bool) -> Result<Faults, String> {
        if let Some(kind) = first.iter().chain(last).find(|kind| !FAULTS.contains(kind)) {
            let names = FAULTS.map(|kind| faults::of(kind).name).join(", ");
            let name = faults::of(*kind).name;
            return Err(format!(
                "a sweep of strategies cannot inject {name}; choose from: {names}"
            ));
        }
        let numbers = |kinds: &[FaultKind], default| match kinds {
            [] => default,
            _ => (0..FAULTS.len()).filter(|kind| kinds.contains(&FAULTS[*kind])).collect(),
        };
        let default = Faults::default();
        let first = numbers(first, default.first);
        let last = numbers(last, default.last);
        Ok(Faults { first, last, sources })
    }

    pub fn is_default(&self) -> bool {
        *self == Faults::default()
    }

    pub(super) fn redelivers(&self) -> bool {
        self.first.iter().chain(&self.last).any(|kind| FAULTS[*kind] == FaultKind::Redelivery)
    }

    /// The machines that fail, sorted.
    pub(super) fn victims(&self, systems: &Plan) -> Vec<NodeId> {
        let mut all = victims(systems);
        let nodes = (0..systems.nodes.len() as u16).map(NodeId);
        all.extend(
            nodes.filter(|node| self.sources && systems.is_source(systems.node(*node).instance)),
        );
        sort(&mut all);
        all
    }

    /// Whether a kind is injected where kills are, and also counts for the places that are the same
    /// as the one before.
    pub fn follows_kills(&self, kind: usize) -> bool {
        kind < KILLS || self.is_default()
    }

    /// Whether a kind is injected at a place. Elsewhere it has no effect of its own.
    pub(super) fn strikes(&self, kind: usize, points: &Points, point: &Point) -> bool {
        if self.follows_kills(kind) {
            !point.same_as_before
        } else if FAULTS[kind] == FaultKind::StorageRefuse {
            points.kinds[point.kind].next == Some(EffectKind::SAVE)
        } else {
            // Neither a pause nor a redelivery interrupts a handler.
            point.address.effect == 0
        }
    }

    /// The number of kinds of places that single failures test under a limit.
    pub fn kinds_tested(&self, points: &Points, limit: Option<usize>) -> usize {
        let mut tested = BTreeSet::new();
        for kind in self.last.iter().copied() {
            for number in self.places(kind, points, limit) {
                let same = points.list[number + 1..].iter();
                let same = same.take_while(|next| next.same_as_before && self.follows_kills(kind));
                tested.extend(same.chain([&points.list[number]]).map(|point| point.kind));
            }
        }
        tested.len()
    }

    /// The numbers of the places at which a kind is injected. With a limit, a selection.
    pub(super) fn places(&self, kind: usize, points: &Points, limit: Option<usize>) -> Vec<usize> {
        points.select(limit, |point| self.strikes(kind, points, point))
    }
}
