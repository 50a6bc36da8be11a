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
//! A swarm that stays within claims draws a fault again if the strategy would claim nothing for the
//! schedule (`promised`). It asks the strategy itself; the judge asks the same question after the
//! run, about the faults as they really happened. So strategies with different claims get different
//! schedules.

mod felt;
mod place;
mod promised;

use crate::faults::{self, Place};
use crate::plan::{RunPlan, at_instant};
use crate::scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm, Target};
use crate::scenario::values::Time;
use crate::seed::{Draw, Seed};
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;
use place::Places;
use promised::Promised;
use std::ops::Range;

/// The schedule goes on without a fault after so many draws.
const TRIES: u32 = 20;
/// One of so many faults lasts until the run heals.
const UNTIL_HEALED: u64 = 8;
/// Instants and lengths are whole microseconds, so that people can read them.
const GRAIN: Nanos = 1_000;
/// One of so many faults begins or ends near the beginning or end of another: the states in between
/// are too short for an instant drawn from the whole run. Kills do so only where failures may
/// overlap.
const NEAR: u64 = 2;
/// One of so many faults strikes where another does: the machine that leads there now, or its
/// links. So a pair that has just recovered fails again, and a link is slow during a take-over.
const SAME_PLACE: u64 = 3;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Drawn {
    pub faults: Vec<FaultConfig>,
    /// Whether the strategy may claim nothing for the schedule.
    pub beyond_claims: bool,
}

pub fn draw(swarm: &Swarm, plan: &RunPlan, seed: Seed) -> Drawn {
    let mut draw = seed.stream("swarm");
    let places = Places::new(plan, swarm.sources);
    // Some kinds find no place in some plans, and some are never sure to have an effect: the later
    // tries take any.
    let is_sure = |nth| nth < TRIES / 2;
    let drawn = (0..TRIES).map(|nth| schedule(&mut draw, swarm, plan, &places, is_sure(nth)));
    let mut faults = drawn.into_iter().find(|faults| !faults.is_empty()).unwrap_or_default();
    faults.sort_by_key(instant);
    FaultConfig::number(&mut faults);
    Drawn { faults, beyond_claims: swarm.beyond_claims }
}

/// Draws the kinds of faults, and then the faults. `is_sure`: the first one has an effect for sure.
fn schedule(
    draw: &mut Draw,
    swarm: &Swarm,
    plan: &RunPlan,
    places: &Places,
    is_sure: bool,
) -> Vec<FaultConfig> {
    let kinds = part(draw, &swarm.kinds());
    let count = 1 + draw.below(u64::from(swarm.most));
    let mut promised = Promised::new(plan, swarm.overlap);
    let mut drawn: Vec<FaultConfig> = Vec::new();
    for _ in 0..count {
        for _ in 0..TRIES {
            let longest = 4 * promised.settle_ns;
            let there = match !drawn.is_empty() && draw.below(SAME_PLACE) == 0 {
                true => drawn[draw.below(drawn.len() as u64) as usize].place.targets(),
                false => &[],
            };
            let candidate = candidate(draw, swarm, &kinds, places, there, longest);
            let Some(mut fault) = candidate else { continue };
            let may_overlap = swarm.overlap || !fault.kind().kills();
            if may_overlap && !drawn.is_empty() && draw.below(NEAR) == 0 {
                bring_near(draw, &mut fault, &drawn, promised.settle_ns, swarm);
            }
            let planned = || at_instant(&plan.systems, &fault, instant(&fault));
            let is_felt = || planned().iter().any(|fault| felt::is_felt(plan, fault));
            if is_sure && drawn.is_empty() && !is_felt() {
                continue;
            }
            let fits = match swarm.beyond_claims {
                true => drawn
                    .iter()
                    .all(|other| other.clash(&fault, |name| places.replicas(name)).is_none()),
                false => promised.admits(&fault),
            };
            if fits {
                drawn.push(fault);
                break;
            }
        }
    }
    drawn
}

fn instant(fault: &FaultConfig) -> Nanos {
    match fault.at {
        FaultAt::Instant(at) => at.ns(),
        _ => unreachable!("instants are drawn here"),
    }
}

/// Draws a subset of the kinds, not empty: half of them, or about two. Two faults that only do harm
/// together are then drawn often enough.
fn part(draw: &mut Draw, kinds: &[FaultKind]) -> Vec<FaultKind> {
    let few = kinds.len() as u64 / 2;
    let one_of = if few > 2 && draw.below(2) == 1 { few } else { 2 };
    let part: Vec<_> = kinds.iter().copied().filter(|_| draw.below(one_of) == 0).collect();
    match part.is_empty() {
        true => vec![kinds[draw.below(kinds.len() as u64) as usize]],
        false => part,
    }
}

/// Draws a fault, if the plan has a place for its kind. `there`: the machines of another fault, if
/// this one is to strike at the same place.
fn candidate(
    draw: &mut Draw,
    swarm: &Swarm,
    kinds: &[FaultKind],
    places: &Places,
    there: &[Target],
    longest: Nanos,
) -> Option<FaultConfig> {
    let kind = kinds[draw.below(kinds.len() as u64) as usize];
    let entry = faults::of(kind);
    let settings = (entry.draw)(draw);
    let place = match entry.place {
        Place::Node if !there.is_empty() && !kind.is_of_storage() => {
            let leader = |target: &Target| Target { replica: None, ..target.clone() };
            let mut leaders: Vec<Target> = Vec::new();
            for leader in there.iter().map(leader) {
                // Two replicas of an instance have one leader.
                if !leaders.contains(&leader) {
                    leaders.push(leader);
                }
            }
            Some(FaultPlace::nodes(leaders))
        }
        Place::Node => places.machines(draw, kind, swarm.beyond_claims),
        Place::Link => places.links(draw, there),
    };
    let Range { start, end } = swarm.span();
    let steps = (end - start).div_ceil(GRAIN);
    let at = FaultAt::Instant(Time(start + GRAIN * draw.below(steps)));
    let lasting = draw.below(UNTIL_HEALED) > 0;
    let length = length(draw, longest);
    Some(FaultConfig {
        settings,
        place: place?,
        at,
        for_ns: lasting.then_some(length),
        draws: None,
    })
}

/// Moves a fault so that it begins or ends near the beginning or end of another.
fn bring_near(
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
fn length(draw: &mut Draw, longest: Nanos) -> Nanos {
    let grains = (longest / GRAIN).max(2_000);
    let doublings = u64::from((grains / 1_000).ilog2()) + 1;
    let least = 1_000 << draw.below(doublings);
    GRAIN * (least + draw.below(least))
}
