//! Chooses the planned runs that one command makes, under `--limit`, `--pairs` and `--shard`.

use super::fault::SweptFault;
use super::plan::CaseSweepPlan;
use super::settings::ProgramSweepOptions;
use aftermath_judge::threads::part;

/// A run to make.
pub struct PlannedRun<'t> {
    /// One fault, or two in their order.
    pub faults: Vec<&'t SweptFault>,
    /// The number of the run in its case, which is the same in every shard.
    pub stratum: u32,
}

/// The runs with one fault that `--limit` and `--shard` leave.
pub fn single_runs<'t>(
    plan: &'t CaseSweepPlan,
    options: &ProgramSweepOptions,
) -> Vec<PlannedRun<'t>> {
    let mut runs: Vec<PlannedRun> = Vec::new();
    for (fault, stratum) in plan.trials.iter().zip(1..) {
        let of_kind = || runs.iter().filter(|run| run.faults[0].kind == fault.kind).count();
        if options.limit.is_none_or(|limit| of_kind() < limit) {
            runs.push(PlannedRun { faults: vec![fault], stratum });
        }
    }
    let (shard, shards) = options.shard;
    runs.into_iter().skip(shard).step_by(shards).collect()
}

/// The runs that add a second fault to the `singles`, each of which has its list in `seconds`. The
/// case may have `most` of them, which are shared out over the first faults of all shards.
pub fn pair_runs<'t>(
    plan: &CaseSweepPlan,
    is_first: impl Fn(&SweptFault) -> bool,
    singles: &[PlannedRun<'t>],
    seconds: &'t [Vec<SweptFault>],
    most: usize,
) -> Vec<PlannedRun<'t>> {
    let firsts_in = |faults: &[SweptFault]| faults.iter().filter(|fault| is_first(fault)).count();
    let firsts = firsts_in(&plan.trials);
    let mut runs = Vec::new();
    for (first, seconds) in singles.iter().zip(seconds).filter(|(_, all)| !all.is_empty()) {
        let earlier = firsts_in(&plan.trials[..first.stratum as usize - 1]);
        for (second, round) in seconds.iter().take(part(most, earlier, firsts)).zip(1..) {
            let stratum = first.stratum + round * plan.trials.len() as u32;
            runs.push(PlannedRun { faults: vec![first.faults[0], second], stratum });
        }
    }
    runs
}
