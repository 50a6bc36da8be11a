//! Chooses the planned runs that one command makes, under `--limit`, `--pairs` and `--shard`.

use super::fault::SweptFault;
use super::order::{is_in_first_pass, likeliest_first};
use super::plan::CaseSweepPlan;
use super::settings::ProgramSweepOptions;
use aftermath_judge::threads::part;
use aftermath_record::record::Record;
use std::collections::BTreeMap;

/// A run to make.
pub struct PlannedRun {
    /// One fault, or two in their order.
    pub faults: Vec<SweptFault>,
    /// The number of the run in its case, which is the same in every shard.
    pub stratum: u32,
}

/// The runs with one fault that `--limit` and `--shard` leave, in the order in which they are made.
pub struct SingleRuns {
    /// These stay the same when the plan gets its runs at timers.
    pub first_pass: Vec<PlannedRun>,
    pub others: Vec<PlannedRun>,
}

impl SingleRuns {
    /// Moves the runs to the front that repeat the fault of one of these records.
    pub fn begin_with(
        &mut self,
        earlier: &[&Record],
        plan: &CaseSweepPlan,
        options: &ProgramSweepOptions,
    ) {
        let steps = earlier.iter().filter_map(|record| Some(&record.history.as_ref()?.steps));
        let is_repeat = |run: &PlannedRun| {
            let fault = &run.faults[0];
            steps.clone().any(|steps| {
                steps.trial == [fault.cell()]
                    && steps.faults.iter().all(|it| it.nth == fault.point.nth)
            })
        };
        let can_move = |run: &PlannedRun| is_settled(run.stratum as usize - 1, plan, options);
        self.first_pass.extend(self.others.extract_if(.., |run| is_repeat(run) && can_move(run)));
        self.first_pass.sort_by_key(|run| !is_repeat(run));
    }
}

/// Whether this command has the trial with this index regardless of those at timers.
fn is_settled(index: usize, plan: &CaseSweepPlan, options: &ProgramSweepOptions) -> bool {
    index < plan.early_trials && options.limit.is_none() && options.shard.1 == 1
}

/// The indices of the trials that `--limit` leaves, in all shards together.
pub fn within_limit(faults: &[SweptFault], limit: Option<usize>) -> Vec<usize> {
    let mut chosen = Vec::from_iter(0..faults.len());
    chosen.sort_by_key(|index| faults[*index].rank);
    let mut counts = BTreeMap::new();
    chosen.retain(|index| {
        let count = counts.entry(faults[*index].kind).or_insert(0);
        *count += 1;
        limit.is_none_or(|limit| *count <= limit)
    });
    chosen
}

pub fn single_runs(plan: &CaseSweepPlan, options: &ProgramSweepOptions) -> SingleRuns {
    let faults = &plan.trials;
    let mut chosen = within_limit(faults, options.limit);
    // Under a limit, a run at a timer may yet take the place of any run but the first of a step.
    let is_certain = |index: usize| options.limit.is_none() || faults[index].rank == 0;
    let is_first = |index: usize| {
        index < plan.early_trials && is_certain(index) && is_in_first_pass(&faults[index])
    };
    // Dealing the runs out kind by kind gives each shard a mix.
    chosen.sort_by_key(|index| (!is_first(*index), faults[*index].kind));
    let (shard, shards) = options.shard;
    let own = chosen.into_iter().skip(shard).step_by(shards);
    let (first_pass, others) = own.partition(|index| is_first(*index));
    let [first_pass, others] = [first_pass, others].map(|indices| {
        let run = |index: usize| PlannedRun {
            faults: vec![faults[index].clone()],
            stratum: index as u32 + 1,
        };
        likeliest_first(indices, faults).into_iter().map(run).collect()
    });
    let mut runs = SingleRuns { first_pass, others };
    runs.first_pass.sort_by_key(|run| run.faults[0].kind.is_long());
    runs
}

/// The runs that add a second fault. `seconds` has those faults by the stratum of the run with the
/// first. The case may have `most` pairs, which are shared out over the first faults of all shards.
pub fn pair_runs(
    plan: &CaseSweepPlan,
    is_first: impl Fn(&SweptFault) -> bool,
    seconds: &BTreeMap<u32, Vec<SweptFault>>,
    most: usize,
) -> Vec<PlannedRun> {
    let firsts_in = |faults: &[SweptFault]| faults.iter().filter(|fault| is_first(fault)).count();
    let firsts = firsts_in(&plan.trials);
    let mut runs = Vec::new();
    for (of_first, seconds) in seconds.iter().filter(|(_, all)| !all.is_empty()) {
        let index = *of_first as usize - 1;
        let earlier = firsts_in(&plan.trials[..index]);
        for (second, round) in seconds.iter().take(part(most, earlier, firsts)).zip(1..) {
            let stratum = of_first + round * plan.trials.len() as u32;
            runs.push(PlannedRun {
                faults: vec![plan.trials[index].clone(), second.clone()],
                stratum,
            });
        }
    }
    runs
}
