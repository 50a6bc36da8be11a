//! Compares the outputs of a run with the reference runs.
//!
//! 1. The outputs are [explained](crate::compare::explanation) together, under the first shape.
//! 2. If rows differ, further reference runs may [refine](crate::expect::shape) the shape, and step 1 is
//!    repeated.
//! 3. The trial with the fewest violations is taken for the run without faults.
//! 4. A difference that something else than the fault could make is [excused](crate::compare::excuses).
//! 5. Right rows must also be [in their order](crate::compare::row_order) and [in their files](crate::compare::row_files).
//! 6. The [replies](crate::compare::replies) to the inputs must fit those rows.
//!
//! A reference run is made only if a difference is left, so a run that holds costs none.

use crate::compare::comparison::{ExplainedOutputs, OutputDiff, RunComparison, may_be_by_order};
use crate::compare::copies::{PossibleCopies, at_most_once};
use crate::compare::discovered::DiscoveredOutput;
use crate::compare::excuses::DifferenceExcuses;
use crate::compare::explanation::{CandidateReference, CandidateReferences, ReferenceSearch};
use crate::compare::given_up;
use crate::compare::replies::ReplyCheck;
use crate::compare::row_files;
use crate::compare::row_order;
use crate::compare::stated_order;
use crate::expect::shape::OutputShape;
use crate::expect::stated;
use crate::explain::causes;
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::differences::RowDifferences;
use crate::rows::state::OutputState;
use aftermath_core::application::View;
use std::borrow::Cow;

const TOO_MANY: &str = "has rows that may come from inputs with an unknown outcome, and those are \
    too many to try each combination; use a shorter fault";

impl RunComparison<'_> {
    /// Explains the outputs with these indices, all of which have a view.
    ///
    /// # Errors
    /// Returns why a reference run that it needs has no result.
    pub fn explain(&self, group: &[usize]) -> Result<ExplainedOutputs, String> {
        let is_right = |explained: &ExplainedOutputs| self.is_right(group, explained);
        let in_order = self.explain_in_one_order(group)?;
        // A refused input may have taken effect only when it was sent again, after all others.
        let sent = self.run.application.sent.iter().enumerate();
        let late = sent.filter(|(_, sent)| sent.is_late && sent.acknowledged_ns.is_some());
        let late: Vec<usize> = late.map(|(message, _)| message).collect();
        if late.is_empty() || (is_right(&in_order) && in_order.doubt.is_none()) {
            return Ok(in_order);
        }
        // The order in which the inputs were sent again counts only if it explains everything.
        // Without its reference runs, that stays open, so nothing may accuse the application.
        let as_sent = RunComparison { late: &late, ..*self }.explain_in_one_order(group)?;
        Ok(if is_right(&as_sent) && (as_sent.doubt.is_none() || !is_right(&in_order)) {
            as_sent
        } else {
            in_order
        })
    }

    fn explain_in_one_order(&self, group: &[usize]) -> Result<ExplainedOutputs, String> {
        let (shape, trials) = self.refine(group)?;
        let excuses = DifferenceExcuses { comparison: self, shape: &shape, group };
        let chosen = self.choose(&trials, &excuses)?;
        let is_explained = self.violations(group, &chosen.differences) == 0;
        // If the search gave up without an explanation, an untried combination may be the right one.
        let mut outputs = self.with_search(&shape, group, |search| {
            if trials.is_complete || is_explained {
                self.against(search, chosen)
            } else {
                Ok(self.against_all(search, &trials))
            }
        })?;
        given_up::excuse(self, &shape, group, &mut outputs);
        // Step 4 keeps a difference that the fault may not have made from accusing the application.
        excuses.apply(&mut outputs, &chosen.state)?;
        if !is_explained {
            self.with_search(&shape, group, |search| {
                let explains =
                    |state: &OutputState| self.violations(group, &search.differences(state)) == 0;
                excuses.excuse_requeued(&mut outputs, &chosen.copies, explains);
            });
        }
        // Step 5 checks what a comparison of rows alone cannot see: their order and their files.
        let right = self.with_copies(&chosen.copies)?;
        for (number, compared) in group.iter().zip(&mut outputs) {
            stated_order::check(self, *number, &chosen.copies, compared)?;
            row_order::check(self, *number, &right, compared);
            row_files::check(self, *number, &right, compared);
            if self.outputs()[*number].lacks_guarantee {
                DiscoveredOutput { comparison: self, number: *number, copies: &chosen.copies }
                    .excuse(compared)?;
            }
        }
        for ((number, compared), found) in group.iter().zip(&outputs).zip(&chosen.differences) {
            tracing::debug!(
                target: "aftermath",
                "{} differs in {} rows from the run with the copies {:?}, and {} of those count",
                self.outputs()[*number].name,
                found.count(),
                chosen.copies,
                compared.differences.violations(&self.outputs()[*number])
            );
        }
        let mut each = group.iter().zip(&outputs);
        let has_right_rows = is_explained
            && each.all(|(number, it)| it.differences.violations(&self.outputs()[*number]) == 0);
        let mut doubt = None;
        if has_right_rows {
            let has_same_rows = outputs.iter().all(|compared| compared.differences.count() == 0);
            doubt = self.with_search(&shape, group, |search| {
                let explains =
                    |state: &OutputState| self.violations(group, &search.differences(state)) == 0;
                let copies = search.copies;
                let check =
                    ReplyCheck { comparison: self, shape: &shape, group, copies, has_same_rows };
                check.apply(&mut outputs, &chosen.copies, explains)
            })?;
        }
        let explained = causes::explained(self, group, outputs, &trials, chosen);
        Ok(ExplainedOutputs { doubt: explained.doubt.clone().or(doubt), ..explained })
    }

    /// The result of an output that must be empty.
    pub fn against_no_rows(&self, number: usize) -> OutputDiff {
        let output = &self.outputs()[number];
        let differences = stated::differences(output, final_rows(self.run, number));
        let mut differences = differences.expect("it states its rows");
        if output.lists_given_up {
            differences.unexpected.clear();
        }
        OutputDiff { view: View::of(output), differences, from_resends: 0, doubt: None }
    }

    /// Steps 1 and 2.
    fn refine(
        &self,
        group: &[usize],
    ) -> Result<(Cow<'_, OutputShape>, CandidateReferences), String> {
        let mut shape = Cow::Borrowed(&self.expectation.shape);
        let mut trials = self.with_search(&shape, group, |search| search.run())?;
        let differs = |trials: &CandidateReferences,
                       matters: &dyn Fn(usize, &RowDifferences) -> bool| {
            let nearest = trials.list.iter().min_by_key(|trial| trial.count());
            let mut each = group.iter().zip(&nearest.expect("there is a trial").differences);
            each.any(|(output, found)| matters(*output, found))
        };
        // A column that only numbers the rows differs when inputs change places. A run with the
        // inputs reversed shows such columns.
        if differs(&trials, &|output, found| {
            may_be_by_order(&self.outputs()[output], found) || found.doubtful_link.is_some()
        }) {
            let reversed = (self.references)(&ReferenceVariation::Reversed)?;
            if let Some(refined) = shape.with_row_numbers(self.outputs(), &reversed, self.run) {
                trials = self.with_search(&refined, group, |search| search.run())?;
                shape = Cow::Owned(refined);
            }
        }
        // An application that fails under a backlog shows no batches, and that is all.
        if differs(&trials, &|output, found| {
            found.count() > 0 && shape.as_batches(output).is_some()
        }) && let Ok(backlog) = (self.references)(&ReferenceVariation::Backlog)
            && let Some(refined) = shape.with_batches(self.outputs(), &backlog)
        {
            trials = self.with_search(&refined, group, |search| search.run())?;
            shape = Cow::Owned(refined);
        }
        Ok((shape, trials))
    }

    fn with_search<T>(
        &self,
        shape: &OutputShape,
        group: &[usize],
        work: impl FnOnce(&ReferenceSearch) -> T,
    ) -> T {
        work(&ReferenceSearch {
            outputs: self.outputs(),
            has_same_clock: self.has_same_clock,
            group,
            shape,
            observed: &shape.state_of(self.run),
            copies: &PossibleCopies::of(
                &self.run.application.sent,
                &self.expectation.plain.application.sent,
                self.with_unknown_form,
            ),
            state_of: &|copies| Ok(shape.state_of(&*self.with_copies(copies)?)),
        })
    }

    /// Step 3. Only a certain violation accuses, so those count first.
    ///
    /// A later row decides only among trials that are equal in the earlier ones:
    ///
    /// | rank | the chosen trial has |
    /// |---|---|
    /// | 0 | no certain violation: none that another order, pending work or a repeat could explain |
    /// | 1 | the fewest violations |
    /// | 2 | no doubtful link |
    /// | 3 | the fewest differences, including those that the guarantees allow |
    ///
    /// Among equals, it is the one that was made first.
    fn choose<'t>(
        &self,
        trials: &'t CandidateReferences,
        excuses: &DifferenceExcuses,
    ) -> Result<&'t CandidateReference, String> {
        let group = excuses.group;
        let mut ranks = Vec::new();
        for trial in &trials.list {
            let violations = self.violations(group, &trial.differences);
            let doubts = usize::from(trial.has_doubtful_link());
            ranks.push([violations, violations, doubts, trial.count()]);
        }
        // Rank 0 can cost reference runs. It changes nothing if there is only one trial, or if a
        // trial has no violation at all.
        if ranks.len() > 1 && ranks.iter().all(|[violations, ..]| *violations > 0) {
            for (rank, trial) in ranks.iter_mut().zip(&trials.list) {
                let mut certain = excuses.without_order(&trial.differences)?;
                for (number, found) in group.iter().copied().zip(&mut certain) {
                    if self.outputs()[number].lacks_guarantee {
                        let view =
                            excuses.shape.views[number].clone().expect("the group has views");
                        let mut compared = OutputDiff {
                            view,
                            differences: found.clone(),
                            from_resends: 0,
                            doubt: None,
                        };
                        DiscoveredOutput { comparison: self, number, copies: &trial.copies }
                            .excuse(&mut compared)?;
                        *found = compared.differences;
                    }
                }
                if self.is_pending {
                    certain = certain.iter().map(RowDifferences::while_pending).collect();
                }
                rank[0] = self.violations(group, &certain).min(1);
            }
        } else {
            ranks.iter_mut().for_each(|rank| rank[0] = 0);
        }
        let ranked = ranks.into_iter().zip(&trials.list);
        Ok(ranked.min_by_key(|(rank, _)| *rank).expect("there is a trial").1)
    }

    /// The differences from one trial. A guarantee end to end also counts what its resends add.
    ///
    /// The *lenient* differences are those from the trial, and the *strict* ones those from the same
    /// trial with at most one copy of each message. The first row that applies decides:
    ///
    /// | the output | differences |
    /// |---|---|
    /// | strictly differs only in links, and one of those is no measure | strict |
    /// | is not judged end to end | lenient |
    /// | violates its guarantee leniently, but not strictly | lenient |
    /// | any other | strict |
    fn against(
        &self,
        search: &ReferenceSearch,
        trial: &CandidateReference,
    ) -> Result<Vec<OutputDiff>, String> {
        let once = at_most_once(&trial.copies);
        let without_resends = if once == trial.copies {
            trial.differences.clone()
        } else {
            search.differences(&(search.state_of)(&once)?)
        };
        let each = search.group.iter().zip(&trial.differences).zip(without_resends);
        let compared = each.map(|((output, lenient), strict)| {
            let violates = |found: &RowDifferences| found.violations(&self.outputs()[*output]) > 0;
            // A resend may repeat rows. One that only breaks a link has spoilt the first copy.
            let is_spoilt = strict.links.len() == strict.count()
                && strict.links.iter().any(|link| !link.is_measure);
            let is_strict = is_spoilt
                || (self.is_end_to_end(*output) && (violates(&strict) || !violates(lenient)));
            let by_resends = strict.count().saturating_sub(lenient.count()) as u64;
            let from_resends = if is_spoilt { 0 } else { by_resends };
            // The same goes for a link that is only possible.
            let spoilt = strict.doubtful_link.clone().filter(|_| strict.count() == 0);
            let mut differences = if is_strict { strict } else { lenient.clone() };
            differences.doubtful_link = differences.doubtful_link.or(spoilt);
            OutputDiff { view: view_of(search, *output), differences, from_resends, doubt: None }
        });
        Ok(compared.collect())
    }

    /// The differences if an untried combination may be the right one. The fewest and the most copies
    /// bound the number of rows, so a loss or a duplicate beyond those is certain. A sum can have any
    /// value in between.
    fn against_all(
        &self,
        search: &ReferenceSearch,
        trials: &CandidateReferences,
    ) -> Vec<OutputDiff> {
        let compared = search.group.iter().map(|output| {
            let is_allowed = |trial: &&CandidateReference| {
                !self.is_end_to_end(*output) || trial.copies == at_most_once(&trial.copies)
            };
            let states: Vec<&OutputState> =
                trials.list.iter().filter(is_allowed).map(|trial| &trial.state).collect();
            let outside = search.outside(*output, &states);
            OutputDiff {
                view: view_of(search, *output),
                differences: RowDifferences {
                    wrong: Vec::new(),
                    unexpected: Vec::new(),
                    ..outside
                },
                from_resends: 0,
                doubt: Some(TOO_MANY.to_string()),
            }
        });
        compared.collect()
    }
}

fn view_of(search: &ReferenceSearch, output: usize) -> View {
    search.shape.views[output].clone().expect("the group has views")
}
