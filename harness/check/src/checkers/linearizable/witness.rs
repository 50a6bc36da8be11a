//! Shrinks a history that is not linearizable to the few operations that prove it.
//!
//! Deleting a write could make a valid history invalid. So a write outside the witness stays, but
//! becomes optional: it takes effect any number of times within its own interval. Reads outside the
//! witness are deleted. Both only add linearizations, so if there is still none, the history has
//! none.

use super::machine::{Machine, Step};
use super::search::{Answer, search};
use crate::options::Budget;

/// The most operations of a witness.
const LONGEST: usize = 16;
/// The most steps of one trial, in addition to those for each operation, and of all trials.
const TRIAL_STEPS: u64 = 200_000;
const STEPS_PER_OPERATION: u64 = 200;
const TOTAL_STEPS: u64 = 50_000_000;

struct Trials<'a> {
    machine: &'a Machine<'a>,
    /// The operations that were invoked before the culprit completed.
    steps: &'a [Step<'a>],
    culprit: usize,
    left: Budget,
    /// The history of the current trial.
    weakened: Vec<Step<'a>>,
}

impl Trials<'_> {
    /// Whether the culprit and the operations at the sorted `positions` cannot be linearized.
    fn proves(&mut self, positions: &[usize]) -> bool {
        if self.left.steps == 0 {
            return false;
        }
        let mut positions = positions.iter().peekable();
        let weakened = self.steps.iter().enumerate().filter_map(|(position, step)| {
            let is_required =
                positions.next_if_eq(&&position).is_some() || step.index == self.culprit;
            (is_required || !step.action.is_read_only()).then_some(Step { is_required, ..*step })
        });
        let steps =
            self.left.steps.min(TRIAL_STEPS + STEPS_PER_OPERATION * self.steps.len() as u64);
        self.weakened.clear();
        self.weakened.extend(weakened);
        let (answer, spent) = search(self.machine, &self.weakened, Budget { steps, ..self.left });
        self.left.steps = self.left.steps.saturating_sub(spent + self.steps.len() as u64);
        matches!(answer, Answer::Stuck(_))
    }
}

/// The indices of the witness, with `culprit` last, and whether no needed operation was cut off.
pub(super) fn shrink(machine: &Machine, culprit: usize, budget: Budget) -> (Vec<usize>, bool) {
    let Some(last) = machine.steps.iter().find(|step| step.index == culprit) else {
        return (vec![culprit], false);
    };
    let steps = &machine.steps[..machine.steps.partition_point(|it| it.invoked < last.completed)];
    let left = Budget { steps: TOTAL_STEPS, ..budget };
    let mut trials =
        Trials { machine, steps, culprit, left, weakened: Vec::with_capacity(steps.len()) };
    let earlier = |at: &usize| steps[*at].is_required && steps[*at].completed < last.completed;
    let mut kept: Vec<usize> = (0..steps.len()).filter(earlier).collect();

    // The cause is usually recent, and small trials are cheap.
    let mut length = 2;
    while length < kept.len() && !trials.proves(&kept[kept.len() - length..]) {
        length *= 2;
    }
    kept.drain(..kept.len().saturating_sub(length));
    let mut chunk = kept.len();
    while chunk > 0 && trials.left.steps > 0 {
        chunk = chunk.div_ceil(2);
        let mut start = 0;
        while start < kept.len() && trials.left.steps > 0 {
            let rest = [&kept[..start], &kept[kept.len().min(start + chunk)..]].concat();
            if trials.proves(&rest) {
                kept = rest;
            } else {
                start += chunk;
            }
        }
        chunk -= usize::from(chunk == 1);
    }

    let is_whole = kept.len() < LONGEST;
    kept.drain(..kept.len().saturating_sub(LONGEST - 1));
    // The latest write of each value that was seen shows the reader where the value came from.
    let sources = kept.iter().map(|at| &steps[*at]).chain([last]).filter_map(|reader| {
        let state = reader.action.needs()?;
        steps
            .iter()
            .rposition(|it| it.action.writes() == Some(state) && it.invoked < reader.completed)
    });
    let sources: Vec<usize> = sources.take(LONGEST - 1 - kept.len()).collect();
    kept.extend(sources);
    kept.sort_unstable();
    kept.dedup();
    let others = kept.into_iter().map(|at| steps[at].index).filter(|index| *index != culprit);
    (others.chain([culprit]).collect(), is_whole)
}
