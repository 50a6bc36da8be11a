//! Work that the program has given up, into a dead-letter queue or a failed state.
//!
//! An output with `given_up = true` lists that work. The inputs that it stands for may have had only a part
//! of their effect, and a reference run without them shows which rows are theirs. All other rows are owed.
//!
//! | the rows of that output | the inputs that were given up |
//! |---|---|
//! | name inputs by their ids | those |
//! | name none, as the ids of jobs do not | those that lack a row of their own, if the output has a row for each |
//!
//! Without such an output, a [guess](crate::guesses) from the names of queues and states chooses the words
//! for what the servers hold, and changes no verdict.

use super::comparison::{OutputDiff, RunComparison};
use crate::expect::expectation::ExpectedOutputs;
use crate::guesses::NameGuess;
use crate::plan::references::final_rows;
use crate::rows::differences::{RowDifferences, size};
use crate::rows::mentions::InputMentions;
use crate::rows::state::{OutputState, RowsByKey};
use crate::rows::wording;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Application, Row, View};
use aftermath_core::servers::Holdings;
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// Each input costs a reference run, so with more than these only ids can tell which were given up.
const TRIED_INPUTS_MAX: usize = 32;

/// What to write if the program is meant to give work up.
pub const REMEDY: &str = "if the program may give work up, add an output that reads that work, as in \
    `outputs.dead = { list = \"dead\", given_up = true }`";

/// The distinct rows of all outputs that list given-up work.
pub fn listed_rows(application: &Application, run: &Recorded) -> Vec<Row> {
    let mut rows = BTreeSet::new();
    for (number, output) in application.outputs.iter().enumerate() {
        if output.lists_given_up {
            let view = View::of(output);
            let own = view.reduce(final_rows(run, number)).into_iter();
            rows.extend(own.filter(|row| !is_beside(row)).map(|row| view.key_of(&row)));
        }
    }
    rows.into_iter().collect()
}

/// What the servers hold, a run without faults does not leave, and looks like given-up work.
pub fn suspected(run: &Recorded, expectation: &ExpectedOutputs) -> Vec<String> {
    let Holdings { contents, data, .. } = &run.application.holdings;
    let normal = &expectation.normal_holdings;
    let is_new =
        |what: &str| !normal.contents.contains_key(what) && !normal.data.contains_key(what);
    let is_denied = |what: &str| what.contains(" with no ") || what.ends_with(" = false");
    let all = contents.iter().chain(data).filter(|(what, _)| {
        is_new(what) && !is_denied(what) && NameGuess::GivenUp.fits(&what.replace('.', " "))
    });
    all.map(|(what, count)| wording::held(*count, what)).collect()
}

/// Moves the differences that given-up inputs explain into `given_up`. `outputs` are those of `group`.
/// If a reference run has no result, the differences stay.
pub fn excuse(comparison: &RunComparison, group: &[usize], outputs: &mut [OutputDiff]) {
    let listed = listed_rows(comparison.application, comparison.run);
    if listed.is_empty() || outputs.iter().all(|it| it.differences.count() == 0) {
        return;
    }
    let mut inputs = InputMentions::of(comparison.application).in_rows(&listed);
    if inputs.is_empty() {
        inputs = with_missing_rows(comparison, group, outputs, listed.len());
    }
    let Ok(without) = state_without(comparison, &inputs) else { return };
    let with = comparison.expectation.shape.state_of(&comparison.expectation.plain);
    tracing::debug!(target: "aftermath", "the messages {inputs:?} count as given up");
    for (number, compared) in group.iter().zip(outputs) {
        let rows = RowsOfInputs { with: &with.rows[*number], without: &without.rows[*number] };
        rows.take(&compared.view, &mut compared.differences);
    }
}

fn state_without(
    comparison: &RunComparison,
    inputs: &BTreeSet<usize>,
) -> Result<OutputState, String> {
    let messages = 0..comparison.application.messages.len();
    let copies = Vec::from_iter(messages.map(|message| u32::from(!inputs.contains(&message))));
    Ok(comparison.expectation.shape.state_of(&*comparison.with_copies(&copies)?))
}

/// The messages that lack a row of their own; none if they belong to more than `most` inputs.
fn with_missing_rows(
    comparison: &RunComparison,
    group: &[usize],
    outputs: &[OutputDiff],
    most: usize,
) -> BTreeSet<usize> {
    let application = comparison.application;
    let messages = application.messages.len();
    if messages > TRIED_INPUTS_MAX {
        return BTreeSet::new();
    }
    let with = comparison.expectation.shape.state_of(&comparison.expectation.plain);
    let lacks_own_row = |message: &usize| {
        let Ok(without) = state_without(comparison, &BTreeSet::from([*message])) else {
            return false;
        };
        group.iter().zip(outputs).any(|(number, OutputDiff { view, differences, .. })| {
            let rows = RowsOfInputs { with: &with.rows[*number], without: &without.rows[*number] };
            let wrong = differences.wrong.iter().map(|wrong| view.key_of(&wrong.expected));
            let mut keys = differences.lost.iter().cloned().chain(wrong);
            rows.added() > 0 && keys.any(|key| rows.copies_of(&key) > 0)
        })
    };
    let found = BTreeSet::from_iter((0..messages).filter(lacks_own_row));
    let is_first_of_flow =
        |it: &&usize| !found.range(..**it).any(|earlier| application.is_same_flow(*earlier, **it));
    if found.iter().filter(is_first_of_flow).count() <= most { found } else { BTreeSet::new() }
}

/// One output in the reference runs with and without some inputs.
struct RowsOfInputs<'a> {
    with: &'a RowsByKey,
    without: &'a RowsByKey,
}

impl RowsOfInputs<'_> {
    /// How many rows with this key are due to those inputs.
    fn copies_of(&self, key: &Row) -> usize {
        let count = |rows: &RowsByKey| rows.get(key).map_or(0, Vec::len);
        count(self.with).saturating_sub(count(self.without))
    }

    /// How many rows those inputs add. They add none to a sum.
    fn added(&self) -> u64 {
        size(self.with).saturating_sub(size(self.without))
    }

    /// A row of their own may be missing or in any state. A row that they share with other inputs, such
    /// as a sum, may be as it is without them.
    fn take(&self, view: &View, found: &mut RowDifferences) {
        let is_as_without =
            |row: &Row| self.without.get(&view.key_of(row)).is_some_and(|rows| rows.contains(row));
        let mut taken: Vec<Row> = Vec::new();
        found.lost.retain(|key| {
            let is_theirs = taken.iter().filter(|it| *it == key).count() < self.copies_of(key);
            taken.extend(is_theirs.then(|| key.clone()));
            !is_theirs
        });
        // Without a key, a row in a failed state is one lost and one unexpected row.
        let mut in_other_state = self.added().min(taken.len() as u64);
        found.unexpected.retain(|row| {
            let is_theirs = view.is_keyless(row) && in_other_state > 0;
            in_other_state -= u64::from(is_theirs && !is_as_without(row));
            !is_theirs && !is_as_without(row)
        });
        found.wrong.retain(|wrong| {
            let is_own = self.added() > 0 && self.copies_of(&view.key_of(&wrong.expected)) > 0;
            let is_theirs = is_own || is_as_without(&wrong.observed);
            taken.extend(is_theirs.then(|| wrong.key.clone()));
            !is_theirs
        });
        found.given_up = taken;
    }
}
