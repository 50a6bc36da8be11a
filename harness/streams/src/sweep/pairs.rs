//! Pairs of failures: a first one at one place of each kind, and a second one, of any machine, at
//! every place from there until the run has rejoined its reference run.

use super::failure::{Failure, draw};
use super::fork::{BaseRun, SweepContext, record_steps};
use super::kinds::{FAULTS, Faults};
use super::points::{Point, points};
use super::rejoin::checkpoint_ns;
use aftermath_core::sorting::{sort, sort_by_key};
use aftermath_systems::claim::FaultKind;
use std::collections::BTreeMap;

/// The first failures, with the numbers of their places: for each kind of place the one nearest to
/// the middle of the stream, with each kind of failure.
pub fn firsts(context: &SweepContext) -> Vec<(usize, Failure)> {
    let middle = context.plan.systems.workload.end_at / 2;
    let points = &context.points.list;
    let distance = |number: usize| points[number].at.abs_diff(middle);
    let mut firsts = Vec::new();
    for kind in context.faults.first.iter().copied() {
        let mut nearest: BTreeMap<usize, usize> = BTreeMap::new();
        for number in context.faults.places(kind, &context.points, None) {
            let best = nearest.entry(points[number].kind).or_insert(number);
            if distance(number) < distance(*best) {
                *best = number;
            }
        }
        let failure = |number: usize| (number, Failure { address: points[number].address, kind });
        firsts.extend(nearest.into_values().map(failure));
    }
    sort(&mut firsts);
    firsts
}

/// The places between a first failure and the time at which the run rejoins its reference run, in the order
/// of ticks, with each kind of failure. `fork`: a run in which the first failure is about to hit.
pub fn seconds(
    context: &mut SweepContext,
    mut fork: BaseRun,
    (number, first): (usize, Failure),
) -> Vec<(Point, usize)> {
    record_steps(&mut fork.world, &context.victims);
    let begin = context.points.list[number].at;
    // The first saves of a new leader may come after its outputs are normal again.
    let refuses = context.faults.last.iter().any(|kind| FAULTS[*kind] == FaultKind::StorageRefuse);
    let longer = if refuses { checkpoint_ns(&context.plan) } else { 0 };
    let forked = context.run_longer(fork, 1, longer);
    let own = |node: u16| node == first.address.node.0;
    let after = forked.steps.iter().filter(|step| {
        let later = step.handler.number > first.address.handler;
        step.at >= begin && step.at <= forked.until && (later || !own(step.handler.node))
    });
    let found = &points(&context.plan, after);
    let faults = &context.faults;
    let kinds = |point: Point| faults.last.iter().map(move |kind| (point, *kind));
    let all = found.list.iter().copied().flat_map(kinds);
    all.filter(|(point, kind)| faults.strikes(*kind, found, point)).collect()
}

/// Draws a sample, with the same number for each kind of place and failure as far as there are
/// enough: a plain sample would hardly contain rare kinds. Kinds of failures that were chosen take
/// turns, since some strike at few kinds of places.
pub fn sample(
    (seed, faults): (u64, &Faults),
    first: Failure,
    seconds: Vec<(Point, usize)>,
    most: usize,
) -> Vec<(Point, usize)> {
    if seconds.len() <= most {
        return seconds;
    }
    let mut ranked = ranked(seed, first, &seconds);
    if !faults.is_default() {
        let mut turns = [0; FAULTS.len()];
        let mut turn = |nth: usize| {
            turns[seconds[nth].1] += 1;
            turns[seconds[nth].1]
        };
        let mut by_turn: Vec<_> = ranked.iter().map(|nth| (turn(*nth), *nth)).collect();
        sort_by_key(&mut by_turn, |(turn, _)| *turn);
        ranked = by_turn.into_iter().map(|(_, nth)| nth).collect();
    }
    ranked.truncate(most);
    sort(&mut ranked);
    ranked.into_iter().map(|nth| seconds[nth]).collect()
}

/// The numbers of the second failures in rounds, each with one of every kind of place and failure.
fn ranked(seed: u64, first: Failure, seconds: &[(Point, usize)]) -> Vec<usize> {
    let mut strata: BTreeMap<(usize, usize), Vec<(u64, usize)>> = BTreeMap::new();
    for (nth, (point, kind)) in seconds.iter().enumerate() {
        let second = Failure { address: point.address, kind: *kind };
        let drawn = draw(seed, &[first, second]);
        strata.entry((point.kind, *kind)).or_default().push((drawn, nth));
    }
    strata.values_mut().for_each(|stratum| stratum.sort_unstable());
    let rounds = (0..).take_while(|round| strata.values().any(|stratum| stratum.len() > *round));
    // The order of the kinds within a round is drawn, too. Otherwise a small sample, which ends in
    // the middle of a round, would contain only the kinds that come first by name.
    let round = |round: usize| {
        let mut of_each: Vec<_> =
            strata.values().filter_map(|stratum| stratum.get(round)).copied().collect();
        sort(&mut of_each);
        of_each
    };
    rounds.flat_map(round).map(|(_, nth)| nth).collect()
}
