//! The order in which smaller scenarios are tried. Each function returns `None` if the budget or an
//! interruption has ended the search.
//!
//! A change reshuffles the run from its time on, so a race can vanish by chance. The steps that
//! leave the run as it is until its violation therefore come first: they remove the faults that
//! never started, and those that came too late to matter.

use super::broken_run::Symptom;
use super::schedule::{Part, SHORTEST, Schedule};
use super::search::{Scope, Search};
use super::stretches;
use crate::shrink::tree::reduce_list;
use aftermath_scenario::config::FaultAt;
use aftermath_systems::protocol::{Nanos, SECOND};

/// The most seeds under which a scenario is run to see how much its violation depends on chance.
const PROBED_SEEDS: u64 = 4;

/// The further seeds that a candidate gets if the violation depends on chance.
const OTHER_SEEDS: u64 = 2;

/// With so few faults and bursts, probing costs more runs than other seeds can save.
const FEW_PARTS: usize = 2;

pub fn take_all(search: &mut Search) -> Option<()> {
    drop_unstarted(search)?;
    drop_late_parts(search)?;
    end_after_symptom(search)?;
    let other_seeds = seeds_that_pay(search)?;
    drop_earlier_parts(search, other_seeds)?;
    loop {
        drop_unstarted(search)?;
        if search.scope != Scope::Removals {
            use_earlier_steps(search)?;
            shorten_stretches(search, other_seeds)?;
        }
        if !drop_single_parts(search)? {
            break;
        }
    }
    if search.scope == Scope::TimesAndLoad {
        reduce_load(search, other_seeds)?;
    }
    Some(())
}

fn drop_unstarted(search: &mut Search) -> Option<()> {
    let schedule = search.best.schedule.clone();
    if !search.shows(&schedule.without_unused(|period| !period.has_started), 0)? {
        // A fault that found no target has still changed the run while it looked for one.
        search.shows(&schedule.without_unused(|period| !period.was_due), 0)?;
    }
    Some(())
}

/// Finds how many of the first faults and bursts are needed, and ends the run after them. The
/// search starts at the time of the symptom and takes growing strides from there, or else bisects.
fn drop_late_parts(search: &mut Search) -> Option<()> {
    let schedule = search.best.schedule.clone();
    let parts = schedule.parts();
    let mut guess = parts.len() / 2;
    let mut stride = parts.len();
    if let Some(Symptom::ShownBy(ns) | Symptom::CausedNear(ns)) = search.best.symptom {
        guess = parts.partition_point(|part| schedule.start_of(*part) <= ns);
        stride = 1;
    }

    // Fewer than `low` parts are known to be too few, and `high` are known to be enough.
    let mut low = 0;
    let mut high = parts.len();
    while low < high {
        let count = guess.clamp(low, high - 1);
        let candidate = schedule.with_only(&parts[..count]).with_tail(schedule.tail_ns());
        if search.shows(&candidate, 0)? {
            high = count;
            guess = high.saturating_sub(stride).max(low.midpoint(high));
        } else {
            low = count + 1;
            guess = (count + stride).min(low.midpoint(high));
        }
        stride = stride.saturating_mul(2);
    }
    Some(())
}

/// Ends a long load soon after a violation that showed during it, which makes later trials cheaper.
fn end_after_symptom(search: &mut Search) -> Option<()> {
    let schedule = search.best.schedule.clone();
    if let Some(Symptom::ShownBy(ns)) = search.best.symptom {
        let needed_ns = (ns + SECOND).saturating_sub(schedule.last_event_ns());
        let tail_ns = needed_ns.max(schedule.load().after_ns);
        if tail_ns + SECOND < schedule.tail_ns() {
            search.shows(&schedule.with_tail(tail_ns), 0)?;
        }
    }
    Some(())
}

/// The further seeds that a candidate is worth. They pay only if some seeds show the violation and
/// others do not. If all or none do, they would only repeat each rejection.
fn seeds_that_pay(search: &mut Search) -> Option<u64> {
    if search.best.schedule.parts().len() <= FEW_PARTS {
        return Some(0);
    }
    let mut shown = 0;
    for probed in 1..=PROBED_SEEDS {
        let seed = search.best.seed().saturating_add(probed);
        shown += u64::from(search.shows_under(seed)?);
        if shown > 0 && shown < probed {
            return Some(OTHER_SEEDS);
        }
        if shown > 1 {
            break;
        }
    }
    Some(0)
}

/// Removes the parts before the last one in halves, then in quarters, and so on.
fn drop_earlier_parts(search: &mut Search, other_seeds: u64) -> Option<()> {
    let schedule = search.best.schedule.clone();
    let mut earlier = schedule.parts();
    let Some(last) = earlier.pop() else { return Some(()) };
    reduce_list(earlier, |kept| {
        search.shows(&schedule.with_only(&[kept, &[last]].concat()), other_seeds)
    })
}

/// Tries to remove each part by itself. Returns whether one could go.
fn drop_single_parts(search: &mut Search) -> Option<bool> {
    let schedule = search.best.schedule.clone();
    let all = schedule.parts();
    let mut kept = all.clone();
    for part in &all {
        let others: Vec<Part> = kept.iter().copied().filter(|other| other != part).collect();
        if search.shows(&schedule.with_only(&others), 0)? {
            kept = others;
        }
    }
    Some(kept.len() < all.len())
}

/// Lets each fault at a step start at an earlier occurrence of that step.
fn use_earlier_steps(search: &mut Search) -> Option<()> {
    for number in 0..search.best.schedule.periods.len() {
        let FaultAt::Step { nth: Some(nth), .. } = search.best.schedule.config.faults[number].at
        else {
            continue;
        };
        lower(search, 1, nth, 0, |schedule, value| {
            let mut earlier = schedule.clone();
            if let FaultAt::Step { nth, .. } = &mut earlier.config.faults[number].at {
                *nth = Some(value);
            }
            earlier
        })?;
    }
    Some(())
}

/// Shortens all faults and gaps at once, and if that fails, one after the other.
fn shorten_stretches(search: &mut Search, other_seeds: u64) -> Option<()> {
    let mut shortest = search.best.schedule.clone();
    // Shortening a stretch moves those that follow it, so the last one comes first.
    for stretch in stretches::list(&shortest).into_iter().rev() {
        shortest = stretches::shorten(&shortest, stretch, stretch.shortest);
    }
    if search.shows(&shortest, 0)? {
        return Some(());
    }

    let mut from: Nanos = 0;
    loop {
        let mut remaining = stretches::list(&search.best.schedule).into_iter();
        let Some(stretch) = remaining.find(|stretch| stretch.start >= from) else {
            return Some(());
        };
        lower(search, stretch.shortest, stretch.length(), other_seeds, |schedule, length| {
            stretches::shorten(schedule, stretch, length)
        })?;
        from = stretch.start + stretch.shortest;
    }
}

/// The end of the load comes last, because all other candidates need some room for a later symptom.
fn reduce_load(search: &mut Search, other_seeds: u64) -> Option<()> {
    let clients = search.best.schedule.cluster().client.count;
    lower(search, 1, clients.into(), other_seeds, |schedule, count| {
        let mut fewer = schedule.clone();
        if let Some(cluster) = fewer.config.cluster_mut() {
            cluster.client.count = count as u32;
        }
        fewer
    })?;

    let rate_per_s = search.best.schedule.config.workload().map_or(1, |it| it.rate_per_s);
    lower(search, 1, rate_per_s.into(), 0, |schedule, rate_per_s| {
        let mut slower = schedule.clone();
        if let Some(workload) = slower.config.workload_mut() {
            workload.rate_per_s = rate_per_s as u32;
        }
        slower
    })?;

    let tail_ns = search.best.schedule.tail_ns();
    lower(search, SHORTEST, tail_ns, 0, Schedule::with_tail)
}

/// Lowers a value of the best schedule, which `edit` sets. The least value is tried first, because
/// most values do not matter. Then the round values up to the current one are bisected.
fn lower(
    search: &mut Search,
    least: u64,
    current: u64,
    other_seeds: u64,
    edit: impl Fn(&Schedule, u64) -> Schedule,
) -> Option<()> {
    let schedule = search.best.schedule.clone();
    let values = round_values(least, current);
    if values.is_empty() || search.shows(&edit(&schedule, least), other_seeds)? {
        return Some(());
    }
    let mut low = 1;
    let mut high = values.len();
    while low < high {
        let middle = low.midpoint(high);
        if search.shows(&edit(&schedule, values[middle]), 0)? {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    Some(())
}

/// `least` times 1, 2, 5, 10, 20 and so on, as long as that saves a quarter of `current`.
fn round_values(least: u64, current: u64) -> Vec<u64> {
    let decades = std::iter::successors(Some(least), |decade| decade.checked_mul(10));
    let values = decades.flat_map(|decade| [1, 2, 5].map(|digit| decade.saturating_mul(digit)));
    values.take_while(|value| *value <= current - current.div_ceil(4)).collect()
}
