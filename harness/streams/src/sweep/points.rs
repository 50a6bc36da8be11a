//! The places at which machines may fail: between two effects of a handler. A handler with n
//! effects has n + 1 places: before each effect, and after the last one.

use crate::plan::{Awaited, RunPlan};
use crate::world::machine::{EffectKind, EventKind, Step};
use aftermath_core::sorting::sort_by_key;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{Nanos, NodeId};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A place between two effects, as scenarios and traces name it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Address {
    pub node: NodeId,
    /// The number of the handler on its node, from 1, over all incarnations.
    pub handler: u64,
    /// The incarnation that runs it.
    pub incarnation: u32,
    /// Just before this effect, from 0; the number of effects: after the last.
    pub effect: u64,
}

impl Address {
    /// The trigger of a fault that hits here.
    pub fn awaited(&self) -> Awaited {
        let Address { incarnation, handler, effect, .. } = *self;
        Awaited::Address { incarnation, handler, effect }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Point {
    pub address: Address,
    /// When it is reached, ns.
    pub at: Nanos,
    /// The number of its kind in [`Points::kinds`].
    pub kind: usize,
    /// Whether dying here equals dying at the place before: the effect in between dies with the
    /// process.
    pub same_as_before: bool,
}

/// The role of a machine in its instance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Role {
    Leads,
    StandsBy,
    Coordinates,
}

impl Role {
    pub fn name(self) -> &'static str {
        match self {
            Role::Leads => "leads",
            Role::StandsBy => "stands by",
            Role::Coordinates => "coordinates",
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct PointKind {
    pub operator: String,
    /// The role at the end of the handler.
    pub role: Role,
    pub event: EventKind,
    /// The next effect; `None`: after the last one.
    pub next: Option<EffectKind>,
}

impl PointKind {
    /// The place in the handler, for people.
    pub fn place(&self) -> String {
        self.next.map_or("after the last".to_string(), |next| format!("before {}", next.0))
    }
}

impl fmt::Display for PointKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let PointKind { operator, role, event, .. } = self;
        write!(f, "{operator}, {}: {}, {}", role.name(), event.0, self.place())
    }
}

/// The places of a run, in the order of ticks, and their kinds.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Points {
    pub list: Vec<Point>,
    pub kinds: Vec<PointKind>,
}

impl Points {
    /// The numbers of the places to run: those that differ from the place before. With a limit, one
    /// of every kind first, and then others from all over the run.
    pub fn distinct(&self, limit: Option<usize>) -> Vec<usize> {
        self.select(limit, |point| !point.same_as_before)
    }

    /// The same for the places with any property.
    pub(super) fn select(&self, limit: Option<usize>, is: impl Fn(&Point) -> bool) -> Vec<usize> {
        let all = self.list.iter().enumerate();
        let own = all.filter(|(_, point)| is(point)).map(|(number, _)| number);
        let own: Vec<usize> = own.collect();
        let Some(limit) = limit.filter(|limit| *limit < own.len()) else { return own };
        let mut chosen = self.one_of_every_kind(&own);
        chosen.truncate(limit);
        chosen.sort_unstable();
        let others = own.into_iter().filter(|number| chosen.binary_search(number).is_err());
        let others: Vec<usize> = others.collect();
        chosen.extend(spread(others.len(), limit - chosen.len()).map(|nth| others[nth]));
        chosen.sort_unstable();
        chosen
    }

    /// For each kind, the middle one of the places that test it: the first ones are before the first
    /// checkpoint, and the last ones after the stream. Frequent kinds come first.
    fn one_of_every_kind(&self, places: &[usize]) -> Vec<usize> {
        // A place also tests the following ones that are the same.
        let kinds = |number: usize| {
            let same = self.list[number + 1..].iter().take_while(|next| next.same_as_before);
            same.chain([&self.list[number]]).map(|point| point.kind)
        };
        let mut of_kind = vec![Vec::new(); self.kinds.len()];
        for number in places.iter().copied() {
            kinds(number).for_each(|kind| of_kind[kind].push(number));
        }
        of_kind.retain(|places| !places.is_empty());
        sort_by_key(&mut of_kind, |places| std::cmp::Reverse(places.len()));
        let mut seen = BTreeSet::new();
        let middles = of_kind.iter().map(|places| places[places.len() / 2]);
        middles.filter(|number| seen.insert(*number)).collect()
    }
}

/// So many of `all` numbers, one from each equal part. The golden ratio places it within its part:
/// a fixed step could meet every checkpoint cycle in the same phases.
fn spread(all: usize, count: usize) -> impl Iterator<Item = usize> {
    (0..count).map(move |nth| {
        let start = nth * all / count;
        let end = (nth + 1) * all / count;
        start + (end - start) * (nth * 618_034 % 1_000_000) / 1_000_000
    })
}

/// The machines that fail by default: the replicas of protected operators, coordinators, and sinks
/// that commit with them.
pub fn victims(systems: &Plan) -> Vec<NodeId> {
    let nodes = (0..systems.nodes.len() as u16).map(NodeId);
    let fails = |node: &NodeId| {
        let operator = systems.operator_of(*node);
        operator.protected
            || matches!(operator.role, OperatorRole::Coordinator)
            || systems.is_fallible_sink(*node)
    };
    nodes.filter(fails).collect()
}

/// The places in these handlers of machines that may fail.
pub fn points<'a>(plan: &RunPlan, steps: impl Iterator<Item = &'a Step>) -> Points {
    let systems = &plan.systems;
    let mut faults = plan.faults.iter().filter(|fault| !fault.is_armed_later());
    let redelivers = faults.any(|fault| fault.kind == FaultKind::Redelivery);
    let mut found = Vec::new();
    for step in steps {
        let node = NodeId(step.handler.node);
        let operator = systems.operator_of(node);
        let role = match operator.role {
            OperatorRole::Coordinator => Role::Coordinates,
            _ if step.led => Role::Leads,
            _ => Role::StandsBy,
        };
        // A machine that dies or restarts itself skips the other effects.
        let whole = step.done == step.effects.len();
        for effect in 0..step.done + usize::from(whole) {
            let kind = PointKind {
                operator: operator.name.clone(),
                role,
                event: step.event,
                next: step.effects.get(effect).copied(),
            };
            let before = effect.checked_sub(1).map(|before| step.effects[before]);
            // Each timer changes how often later messages are delivered again.
            let same_as_before =
                before.is_some_and(EffectKind::dies_with_the_process) && !redelivers;
            let address = Address {
                node,
                handler: step.handler.number,
                incarnation: step.handler.incarnation,
                effect: effect as u64,
            };
            found.push((Point { address, at: step.at, kind: 0, same_as_before }, kind));
        }
    }
    sort_by_key(&mut found, |(point, _)| (point.at.div_ceil(plan.tick_ns), point.address));
    let names: BTreeMap<PointKind, ()> = found.iter().map(|(_, kind)| (kind.clone(), ())).collect();
    let kinds: Vec<PointKind> = names.into_keys().collect();
    let number = |kind: &PointKind| kinds.binary_search(kind).unwrap_or_default();
    let list = found.iter().map(|(point, kind)| Point { kind: number(kind), ..*point }).collect();
    Points { list, kinds }
}
