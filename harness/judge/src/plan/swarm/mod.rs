//! A swarm: a whole schedule of faults drawn from the seed.
//!
//! Each seed first draws *which* kinds of faults may occur, and then the schedule. A run without
//! most kinds reaches states that a run with a bit of everything never reaches (Groce, Zhang, Eide,
//! Chen and Regehr, "Swarm testing", ISSTA 2012).
//!
//! A swarm draws faults as a scenario writes them, so a schedule can be printed, pasted and shrunk.
//! The chances of each fault have a number of their own, so a fault can be left out without
//! changing the luck of the others.
//!
//! A `FaultSpace` supplies the targets and decides which schedules are allowed: `dataflow` for
//! strategies, `hosts` for services, `cluster` for real clusters. An aimed swarm draws one fault at a time instead, from what
//! a run has shown: `aimed`, with `points`.

pub mod cluster;
pub mod hosts;

use aftermath_core::faults::FaultEntry;
use aftermath_core::seed::Draw;
use aftermath_core::sorting::sort_by_key;
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm, Target};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

/// The schedule goes on without a fault after so many draws.
pub(crate) const TRIES: u32 = 20;
/// One of so many faults lasts until the run heals.
pub(crate) const UNTIL_HEALED: u64 = 8;
/// Instants and lengths are whole microseconds, so that people can read them.
pub const GRAIN: Nanos = 1_000;
/// One of so many faults begins or ends near the beginning or end of another: the states in between
/// are too short for an instant drawn from the whole run. Kills do so only where failures may
/// overlap.
pub(crate) const NEAR: u64 = 2;
/// One of so many faults strikes where another does: the machine that leads there now, or its
/// links. So a pair that has just recovered fails again, and a link is slow during a take-over.
pub(crate) const SAME_PLACE: u64 = 3;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Drawn {
    pub faults: Vec<FaultConfig>,
    /// Whether the strategy may claim nothing for the schedule.
    pub beyond_claims: bool,
}

/// The targets of faults in one system, and the schedules that it is meant to survive.
pub trait FaultSpace {
    /// Forgets the faults that were admitted.
    fn clear(&mut self);

    /// A generous bound on the time of one recovery, ns.
    fn settle_ns(&self) -> Nanos;

    /// Draws a target for a kind of fault, if there is one. `there`: the machines of another
    /// fault, if this one is to hit the same place.
    fn place(&self, draw: &mut Draw, kind: &FaultEntry, there: &[Target]) -> Option<FaultPlace>;

    /// Whether a fault may be moved close to another.
    fn may_overlap(&self, fault: &FaultConfig) -> bool;

    /// Fits the times of a fault to the system.
    fn adjust(&self, _fault: &mut FaultConfig) {}

    /// Whether a fault is expected to have an effect.
    fn is_effective(&self, fault: &FaultConfig) -> bool;

    /// Whether a fault may join those that were admitted before. If so, it has joined them.
    fn admits(&mut self, before: &[FaultConfig], fault: &FaultConfig) -> bool;
}

/// Draws a schedule, sorted by start. It is empty if no kind has a target.
pub fn schedule(
    draw: &mut Draw,
    swarm: &Swarm,
    kinds: &[&FaultEntry],
    space: &mut impl FaultSpace,
) -> Vec<FaultConfig> {
    // Some kinds find no place in some plans, and some are never sure to have an effect: the later
    // tries take any.
    let mut drawn = (0..TRIES).map(|nth| attempt(draw, swarm, kinds, space, nth < TRIES / 2));
    let mut faults = drawn.find(|faults| !faults.is_empty()).unwrap_or_default();
    sort_by_key(&mut faults, instant);
    faults
}

/// Draws the kinds of faults, and then the faults. `is_sure`: the first one has an effect for sure.
pub(crate) fn attempt(
    draw: &mut Draw,
    swarm: &Swarm,
    kinds: &[&FaultEntry],
    space: &mut impl FaultSpace,
    is_sure: bool,
) -> Vec<FaultConfig> {
    let kinds = part(draw, kinds);
    let count = 1 + draw.below(u64::from(swarm.most));
    space.clear();
    let mut drawn: Vec<FaultConfig> = Vec::new();
    for _ in 0..count {
        for _ in 0..TRIES {
            let there = if !drawn.is_empty() && draw.below(SAME_PLACE) == 0 {
                drawn[draw.below(drawn.len() as u64) as usize].place.targets()
            } else {
                &[]
            };
            let Some(mut fault) = candidate(draw, swarm, &kinds, space, there) else { continue };
            if space.may_overlap(&fault) && !drawn.is_empty() && draw.below(NEAR) == 0 {
                bring_near(draw, &mut fault, &drawn, space.settle_ns(), swarm);
            }
            space.adjust(&mut fault);
            if is_sure && drawn.is_empty() && !space.is_effective(&fault) {
                continue;
            }
            if space.admits(&drawn, &fault) {
                drawn.push(fault);
                break;
            }
        }
    }
    drawn
}

pub fn instant(fault: &FaultConfig) -> Nanos {
    match fault.at {
        FaultAt::Instant(at) => at.ns(),
        _ => unreachable!("instants are drawn here"),
    }
}

/// Draws a subset of the kinds, not empty: half of them, or about two. Two faults that only do harm
/// together are then drawn often enough.
pub fn part<Kind: Copy>(draw: &mut Draw, kinds: &[Kind]) -> Vec<Kind> {
    let few = kinds.len() as u64 / 2;
    let one_of = if few > 2 && draw.below(2) == 1 { few } else { 2 };
    let part: Vec<_> = kinds.iter().copied().filter(|_| draw.below(one_of) == 0).collect();
    if part.is_empty() { vec![kinds[draw.below(kinds.len() as u64) as usize]] } else { part }
}

/// Draws a fault, if there is a place for its kind.
pub(crate) fn candidate(
    draw: &mut Draw,
    swarm: &Swarm,
    kinds: &[&FaultEntry],
    space: &impl FaultSpace,
    there: &[Target],
) -> Option<FaultConfig> {
    let kind = kinds[draw.below(kinds.len() as u64) as usize];
    let settings = (kind.draw)(draw);
    let place = space.place(draw, kind, there);
    let Range { start, end } = swarm.span();
    let steps = (end - start).div_ceil(GRAIN);
    let at = FaultAt::Instant(Time(start + GRAIN * draw.below(steps)));
    let lasting = draw.below(UNTIL_HEALED) > 0;
    let length = length(draw, 4 * space.settle_ns());
    Some(FaultConfig {
        settings,
        place: place?,
        at,
        for_ns: lasting.then_some(length),
        draws: None,
        is_optional: false,
        per_month: None,
    })
}

/// Moves a fault so that it begins or ends near the beginning or end of another.
pub(crate) fn bring_near(
    draw: &mut Draw,
    fault: &mut FaultConfig,
    others: &[FaultConfig],
    longest: Nanos,
    swarm: &Swarm,
) {
    let other = &others[draw.below(others.len() as u64) as usize];
    let of_end = draw.below(2) == 0;
    let by_end = draw.below(2) == 0;
    let before = draw.below(2) == 0;
    let distance = length(draw, longest);
    let near = instant(other) + if of_end { other.for_ns.unwrap_or(0) } else { 0 };
    let near = if before { near.saturating_sub(distance) } else { near + distance };
    let at = near.saturating_sub(if by_end { fault.for_ns.unwrap_or(0) } else { 0 });
    if swarm.span().contains(&at) {
        fault.at = FaultAt::Instant(Time(at));
    }
}

/// Draws a length: as likely between 1 and 2 ms as between 100 and 200 ms.
pub fn length(draw: &mut Draw, longest: Nanos) -> Nanos {
    let grains = (longest / GRAIN).max(2_000);
    let doublings = u64::from((grains / 1_000).ilog2()) + 1;
    let least = 1_000 << draw.below(doublings);
    GRAIN * (least + draw.below(least))
}
