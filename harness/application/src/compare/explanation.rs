//! Looks for one run without faults that explains all outputs of a run together.
//!
//! aftermath cannot know which rows belong to which input, so it finds out by experiment. Each
//! *trial* is a reference run that gets each message as often as the judged run
//! [may have](super::copies). A trial explains the run if every output keeps its guarantee against
//! it, and every link holds.
//!
//! | an order was resent, and the run has | one copy gives | two copies give | result |
//! |---|---|---|---|
//! | 1 order, 1 invoice | 1 order, 1 invoice | not tried | explained |
//! | 2 orders, 2 invoices | 1 order, 1 invoice | 2 orders, 2 invoices | explained by the resend |
//! | 2 orders, 1 invoice | 1 order, 1 invoice | 2 orders, 2 invoices | half an effect |
//! | 2 orders, 2 invoices | 1 order, 1 invoice | 1 order, 1 invoice | duplicates |

use super::copies::PossibleCopies;
use crate::expect::links::{
    ValueLink, colliding_times, joined_links, lost_updates, moved_times, outgrown_numbers,
    replaced_in_seed, replaced_value,
};
use crate::expect::shape::OutputShape;
use crate::rows::differences::{BrokenLink, RowDifferences, size};
use crate::rows::state::OutputState;
use aftermath_core::application::Output;
use std::collections::BTreeSet;

/// The most trials for one run.
const TRIALS_MAX: usize = 16;

/// Makes the reference run that sends each message so often, and returns its state.
pub type StateOfCopies<'a> = &'a dyn Fn(&[u32]) -> Result<OutputState, String>;

/// The outputs of a run that must be explained together.
pub struct ReferenceSearch<'a> {
    pub outputs: &'a [Output],
    /// The indices of the outputs that are explained. All of them have a view.
    pub group: &'a [usize],
    pub shape: &'a OutputShape,
    pub observed: &'a OutputState,
    pub copies: &'a PossibleCopies,
    pub state_of: StateOfCopies<'a>,
    /// Whether all runs have the same clock, so that their times can be compared.
    pub has_same_clock: bool,
}

/// One reference run, compared with the judged run.
pub struct CandidateReference {
    pub copies: Vec<u32>,
    pub state: OutputState,
    /// For each output of the group.
    pub differences: Vec<RowDifferences>,
    /// The messages of which one more copy is still worth a trial, the next one last.
    to_raise: Vec<usize>,
    /// The messages of which further copies cannot explain the run.
    closed: BTreeSet<usize>,
}

/// The trials in the order in which they were made. There is at least one.
pub struct CandidateReferences {
    pub list: Vec<CandidateReference>,
    /// Whether one has no difference, or no further one could do better.
    pub is_complete: bool,
}

impl CandidateReference {
    pub fn count(&self) -> usize {
        self.differences.iter().map(RowDifferences::count).sum()
    }

    pub fn has_doubtful_link(&self) -> bool {
        self.differences.iter().any(|found| found.doubtful_link.is_some())
    }
}

impl ReferenceSearch<'_> {
    /// Tries the likely copies first. Then it adds one copy at a time to the nearest trial.
    ///
    /// | the search ends when | `is_complete` |
    /// |---|---|
    /// | a trial has no difference | yes |
    /// | no trial has a message left of which one more copy is worth trying | yes |
    /// | it has made [`TRIALS_MAX`] trials, and a further one is worth trying | no |
    ///
    /// # Errors
    /// Returns why a reference run has no result.
    pub fn run(&self) -> Result<CandidateReferences, String> {
        let mut list: Vec<CandidateReference> = Vec::new();
        let is_new =
            |list: &[CandidateReference], copies: &[u32]| list.iter().all(|it| it.copies != copies);
        // These are taken from the end: one copy of each message, then the most, then the fewest.
        let mut likely = vec![self.copies.fewest(), self.copies.most(), self.copies.once()];
        loop {
            if list.last().is_some_and(|trial| trial.count() == 0 && !trial.has_doubtful_link()) {
                return Ok(CandidateReferences { list, is_complete: true });
            }
            if let Some(copies) = likely.pop() {
                if is_new(&list, &copies) {
                    list.push(self.trial(copies, BTreeSet::new(), None)?);
                }
                continue;
            }
            // Every trial has left differences, and the one with the fewest is the best start.
            let open = list.iter().enumerate().filter(|(_, trial)| !trial.to_raise.is_empty());
            let Some((nearest, _)) = open.min_by_key(|(_, trial)| trial.count()) else {
                return Ok(CandidateReferences { list, is_complete: true });
            };
            let message = list[nearest].to_raise.pop().expect("the trial is open");
            let mut copies = list[nearest].copies.clone();
            copies[message] += 1;
            if !is_new(&list, &copies) {
                continue;
            }
            // Each trial costs a reference run, and the combinations can be too many to try.
            if list.len() == TRIALS_MAX {
                return Ok(CandidateReferences { list, is_complete: false });
            }
            let trial = self.raised(&list[nearest], message, copies)?;
            list.push(trial);
        }
    }

    /// The trial with one more copy of a message than its parent. If that copy is a repeated one and
    /// changes nothing, or adds rows that the run lacks, then further ones would do the same.
    fn raised(
        &self,
        parent: &CandidateReference,
        message: usize,
        copies: Vec<u32>,
    ) -> Result<CandidateReference, String> {
        let is_repeated = copies[message] > 1;
        let mut trial = self.trial(copies, parent.closed.clone(), Some(message))?;
        let outgrows = |output: &usize| {
            let rows = size(&trial.state.rows[*output]);
            !self.outputs[*output].claims.guarantee().gap
                && rows > size(&parent.state.rows[*output])
                && rows > size(&self.observed.rows[*output])
        };
        let is_same = |output: &usize| trial.state.rows[*output] == parent.state.rows[*output];
        if is_repeated && self.group.iter().all(is_same) {
            // The application ignored the copy, so the search goes on from the parent alone.
            trial.to_raise.clear();
        } else if is_repeated && self.group.iter().any(outgrows) {
            // An output that may lose nothing already has fewer rows than this trial gives.
            trial.closed.insert(message);
            trial.to_raise.retain(|other| *other != message);
        }
        Ok(trial)
    }

    /// `raised` is the message that got the last copy. The messages after it get the next ones.
    fn trial(
        &self,
        copies: Vec<u32>,
        closed: BTreeSet<usize>,
        raised: Option<usize>,
    ) -> Result<CandidateReference, String> {
        let state = (self.state_of)(&copies)?;
        let most = self.copies.most();
        let mut to_raise = self.copies.doubtful();
        to_raise.retain(|message| copies[*message] < most[*message] && !closed.contains(message));
        // An input that is caught in a fault usually takes effect at the fault's start or end.
        if raised.is_none()
            && let Some(last) = to_raise.pop()
        {
            to_raise.insert(to_raise.len().min(1), last);
        }
        to_raise.sort_by_key(|message| raised.is_some_and(|raised| *message < raised));
        to_raise.reverse();
        Ok(CandidateReference {
            differences: self.differences(&state),
            copies,
            state,
            to_raise,
            closed,
        })
    }

    /// How each output of the group differs from a state. Links are checked between right rows only.
    pub fn differences(&self, right: &OutputState) -> Vec<RowDifferences> {
        let mut all: Vec<RowDifferences> =
            self.group.iter().map(|output| self.outside(*output, &[right])).collect();
        let place_of = |output: usize| self.group.iter().position(|other| *other == output);
        let has_right_rows = |output: usize| {
            place_of(output).is_some_and(|place| all[place].violations(&self.outputs[output]) == 0)
        };
        // A lost or repeated row also breaks its links, and would be reported twice.
        let broken_among = |links: &[ValueLink]| {
            let mut links = Vec::from_iter(links);
            links.retain(|link| link.slots.iter().all(|slot| has_right_rows(slot.output)));
            let broken = links.iter().flat_map(|it| it.broken(self.outputs, self.observed, right));
            let broken: Vec<BrokenLink> = broken.collect();
            if broken.is_empty() {
                joined_links(&links, self.outputs, self.observed, right)
            } else {
                broken
            }
        };
        let mut broken = broken_among(&self.shape.links);
        let mut doubtful = None;
        if broken.is_empty() {
            doubtful = broken_among(&self.shape.possible_links).into_iter().next();
            for choices in &self.shape.pointers {
                let each = choices.chunks(1).map(|link| broken_among(link).into_iter().next());
                doubtful =
                    doubtful.or(each.collect::<Option<Vec<_>>>().and_then(|mut all| all.pop()));
            }
        }
        // Times can be compared with those of the reference run only if both runs have one clock.
        for slot in &self.shape.steady_times {
            if self.has_same_clock && has_right_rows(slot.output) {
                let colliding = colliding_times(slot, self.observed, right);
                if colliding.is_empty() {
                    broken.extend(moved_times(slot, self.observed, right));
                }
                broken.extend(colliding);
            }
        }
        for slot in self.shape.steady_updates.iter().filter(|slot| has_right_rows(slot.output)) {
            if !self.outputs[slot.output].claims.guarantee().gap {
                broken.extend(lost_updates(slot, self.observed, right));
            }
            doubtful = doubtful.or_else(|| replaced_value(slot, self.observed, right));
        }
        for output in self.group.iter().copied().filter(|output| has_right_rows(*output)) {
            doubtful = doubtful.or_else(|| replaced_in_seed(output, self.observed, right));
        }
        for slot in right.numbers.keys() {
            if self.has_same_clock && has_right_rows(slot.output) {
                broken.extend(outgrown_numbers(slot, self.observed, right));
            }
        }
        for broken in broken {
            all[place_of(broken.slot.output).expect("it is in the group")].links.push(broken);
        }
        if let Some(link) = doubtful {
            let place = place_of(link.slot.output).expect("it is in the group");
            all[place].doubtful_link = Some(link);
        }
        all
    }

    /// The rows of one output that lie outside the range of these states.
    pub fn outside(&self, output: usize, right: &[&OutputState]) -> RowDifferences {
        let view = self.shape.views[output].as_ref().expect("the group has views");
        let right: Vec<_> = right.iter().map(|state| &state.rows[output]).collect();
        RowDifferences::of(view, &self.observed.rows[output], &right)
    }
}
