//! Removes needless faults from a failure, before it is shrunk like any other.
//!
//! A trigger counts the steps of its host, so it means another step once an earlier fault is gone.
//! Each trigger is therefore moved to the step that is most like its old one.

use super::moments::steps;
use super::{Run, Search};
use aftermath_judge::plan::swarm::hosts::host;
use aftermath_judge::signature::Signature;
use aftermath_scenario::config::{FaultAt, FaultConfig};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::MILLISECOND;

/// Returns the same violation with fewer faults, if it finds that, and the runs that it has judged.
pub(in super::super) fn prune(search: &Search, found: &Run, budget: u32) -> (Option<Run>, u32) {
    let mut best = None;
    let mut used = 0;
    let mut index = 0;
    let seed = found.record.run.seed;
    let wanted = Signature::of(&found.record);
    let shows = |run: &Run| {
        let both = wanted.as_ref().zip(Signature::of(&run.record));
        both.is_some_and(|(wanted, shown)| wanted.is_shown_by(&shown))
    };
    loop {
        let faults = &best.as_ref().unwrap_or(found).faults;
        if used >= budget || !faults.iter().skip(index + 1).any(has_trigger) {
            return (best, used);
        }
        let candidates = without(search, seed, faults, index).into_iter().flatten();
        let mut runs = candidates.take((budget - used) as usize).map(|fewer| {
            used += 1;
            search.run(seed, fewer)
        });
        match runs.find(shows) {
            Some(smaller) => best = Some(smaller),
            None => index += 1,
        }
    }
}

fn has_trigger(fault: &FaultConfig) -> bool {
    fault.at.is_awaited()
}

/// The faults but one. Each was aimed in the run with those before it, and is so again. The second
/// schedule has the old times in place of the triggers, since a workload waits for no trigger.
fn without(
    search: &Search,
    seed: u64,
    faults: &[FaultConfig],
    removed: usize,
) -> Option<[Vec<FaultConfig>; 2]> {
    let mut fewer = faults[..removed].to_vec();
    let mut timed = fewer.clone();
    for (index, fault) in faults.iter().enumerate().skip(removed + 1) {
        let mut at = fault.at.clone();
        let mut fault = fault.clone();
        if has_trigger(&fault) {
            let runs = [search.survey(seed, &faults[..index])?, search.survey(seed, &fewer)?];
            let [mut old, new] = runs.each_ref().map(|run| {
                steps(run, &[]).into_iter().filter(|step| host(&step.point.host) == fault.place)
            });
            let old = old.find(|step| step.trigger == fault.at)?;
            let new = new.min_by_key(|step| {
                (
                    step.shape != old.shape,
                    step.point.at.abs_diff(old.point.at),
                    step.situation != old.situation,
                )
            })?;
            fault.at = new.trigger;
            at = FaultAt::Instant(Time(old.point.at + MILLISECOND));
        }
        timed.push(FaultConfig { at, ..fault.clone() });
        fewer.push(fault);
    }
    Some([fewer, timed])
}
