//! Work that the program has given up, into a dead-letter queue or a failed state.
//!
//! An output with `given_up = true` lists that work. The inputs that it stands for may have had only a part
//! of their effect, and a reference run without them shows which rows are theirs. All other rows are owed.
//!
//! | the rows of that output | the inputs that were given up |
//! |---|---|
//! | name inputs by their ids | those |
//! | name none, as the ids of jobs do not | those that lack a row of their own, if the output has one row for each |
//!
//! Without such an output, a [guess](crate::guesses) from the names of queues and states chooses the words
//! for what the servers hold, and changes no verdict.

use super::comparison::{OutputDiff, RunComparison};
use crate::expect::expectation::ExpectedOutputs;
use crate::expect::shape::OutputShape;
use crate::guesses::NameGuess;
use crate::plan::references::final_rows;
use crate::rows::differences::{RowDifferences, differing_columns, size};
use crate::rows::mentions::InputMentions;
use crate::rows::state::{OutputState, RowsByKey};
use crate::rows::wording;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Application, Channel, Row, Source, View, counted};
use aftermath_core::servers::Holdings;
use aftermath_core::workload::Recorded;
use std::collections::BTreeSet;

/// Each input costs a reference run, so with more than these only ids can tell which were given up.
const TRIED_INPUTS_MAX: usize = 32;

/// The doubt about an output if the rows of given-up work fit no set of inputs.
const UNNAMED: &str = "differs, and the output with `given_up` does not show which inputs were given up; \
    let it read a column with the id of each input";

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

/// Whether something that a server holds may be the given-up work itself, of which there are so many rows.
/// That is so if an output of such work names it, and for a hash, in which a library describes a job.
pub fn accounts_for(application: &Application, rows: usize, what: &str, count: u64) -> bool {
    let is_named = |source: &Source, name: &str| match source {
        Source::Keys(pattern) => pattern
            .split('*')
            .next()
            .is_some_and(|start| !start.is_empty() && name.starts_with(start)),
        Source::Channel(
            Channel::Topic(own) | Channel::Stream(own) | Channel::List(own) | Channel::Queue(own),
        ) => own == name,
        Source::Sql(text) | Source::Sqlite { query: text, .. } | Source::Command(text) => {
            text.contains(name)
        }
        Source::Files(_) | Source::Http { .. } | Source::Calls(_) | Source::Mails(_) => false,
    };
    let quoted = || what.split(['`', '\'']).skip(1).step_by(2);
    let mut outputs = application.outputs.iter().filter(|output| output.lists_given_up);
    what.starts_with("fields in the hash")
        || count <= rows as u64 && outputs.any(|it| quoted().all(|name| is_named(&it.source, name)))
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
pub fn excuse(
    comparison: &RunComparison,
    shape: &OutputShape,
    group: &[usize],
    outputs: &mut [OutputDiff],
) {
    let listed = listed_rows(comparison.application, comparison.run);
    if listed.is_empty() || outputs.iter().all(|it| it.differences.count() == 0) {
        return;
    }
    let mut inputs = InputMentions::of(comparison.application).in_rows(&listed);
    let mut doubt = None;
    if inputs.is_empty() {
        inputs = with_missing_rows(comparison, shape, group, outputs);
        match flows_in(comparison.application, &inputs) {
            0 => return outputs.iter_mut().for_each(doubt_missing_rows),
            count if count > listed.len() => return,
            count if count < listed.len() => doubt = Some(UNNAMED),
            _ => {}
        }
    }
    if inputs.last().is_some_and(|last| *last >= comparison.application.load().len()) {
        doubt = Some(
            "lacks rows of the last input, which was given up although the faults had healed, so no \
             recovery was seen",
        );
    }
    let Ok(without) = state_without(comparison, shape, &inputs) else { return };
    let with = shape.state_of(&comparison.expectation.plain);
    tracing::debug!(target: "aftermath", "the messages {inputs:?} count as given up");
    for (number, compared) in group.iter().zip(outputs) {
        let rows = RowsOfInputs { with: &with.rows[*number], without: &without.rows[*number] };
        let own_doubt = rows.take(&compared.view, &mut compared.differences);
        if !compared.differences.given_up.is_empty() {
            compared.doubt = compared.doubt.take().or(own_doubt).or(doubt.map(str::to_string));
        }
    }
}

/// Nothing shows which inputs were given up, so no missing row can count as lost.
fn doubt_missing_rows(compared: &mut OutputDiff) {
    let RowDifferences { lost, wrong, unexpected, .. } = &mut compared.differences;
    if !lost.is_empty() || !wrong.is_empty() {
        // Without a key, a sum that differs is one lost and one unexpected row.
        unexpected.drain(..lost.len().min(unexpected.len()));
        lost.clear();
        wrong.clear();
        compared.doubt = Some(UNNAMED.to_string());
    }
}

/// The number of inputs that these messages belong to.
fn flows_in(application: &Application, messages: &BTreeSet<usize>) -> usize {
    let is_first_of_flow = |it: &&usize| {
        !messages.range(..**it).any(|earlier| application.is_same_flow(*earlier, **it))
    };
    messages.iter().filter(is_first_of_flow).count()
}

/// A column in which a row has a larger number than it has when its work is done. Unfinished work explains
/// a smaller amount, but this may be one that was added at each attempt.
fn excess<'a>(observed: &'a Row, finished: &Row) -> Option<&'a String> {
    let size = |text: &String| text.parse::<f64>().ok().map(f64::abs);
    let exceeds = |(column, text): &(&String, &String)| {
        size(text).zip(finished.get(*column).and_then(size)).is_some_and(|(own, done)| own > done)
    };
    Some(observed.iter().find(exceeds)?.0)
}

fn state_without(
    comparison: &RunComparison,
    shape: &OutputShape,
    inputs: &BTreeSet<usize>,
) -> Result<OutputState, String> {
    let messages = 0..comparison.application.messages.len();
    let copies = Vec::from_iter(messages.map(|message| u32::from(!inputs.contains(&message))));
    Ok(shape.state_of(&*comparison.with_copies(&copies)?))
}

/// The messages that lack a row of their own.
fn with_missing_rows(
    comparison: &RunComparison,
    shape: &OutputShape,
    group: &[usize],
    outputs: &[OutputDiff],
) -> BTreeSet<usize> {
    let application = comparison.application;
    let messages = application.messages.len();
    if messages > TRIED_INPUTS_MAX {
        return BTreeSet::new();
    }
    let with = shape.state_of(&comparison.expectation.plain);
    let lacks_own_row = |message: &usize| {
        let Ok(without) = state_without(comparison, shape, &BTreeSet::from([*message])) else {
            return false;
        };
        group.iter().zip(outputs).any(|(number, OutputDiff { view, differences, .. })| {
            let rows = RowsOfInputs { with: &with.rows[*number], without: &without.rows[*number] };
            let wrong = differences.wrong.iter().map(|wrong| view.key_of(&wrong.expected));
            let mut keys = differences.lost.iter().cloned().chain(wrong);
            rows.added() > 0 && keys.any(|key| rows.copies_of(&key) > 0)
        })
    };
    BTreeSet::from_iter((0..messages).filter(lacks_own_row))
}

/// One output in the reference runs with and without some inputs.
struct RowsOfInputs<'a> {
    with: &'a RowsByKey,
    without: &'a RowsByKey,
}

impl RowsOfInputs<'_> {
    /// How many rows with this key are due to those inputs.
    fn copies_of(&self, key: &Row) -> usize {
        surplus(self.with, self.without, key)
    }

    /// How many rows those inputs add. They add none to a sum.
    fn added(&self) -> u64 {
        size(self.with).saturating_sub(size(self.without))
    }

    /// For each row without a key that those inputs change, such as a sum, the row that they make of it
    /// and the row itself.
    fn shared_rows(&self, view: &View) -> Vec<(&Row, &Row)> {
        let mut changed = Vec::from_iter(keys_only_in(self.with, self.without));
        let mut shared = Vec::new();
        for before in keys_only_in(self.without, self.with).filter(|it| view.is_keyless(it)) {
            let distance = |place: &usize| differing_columns(changed[*place], before).len();
            if let Some(place) = (0..changed.len()).min_by_key(distance) {
                shared.push((changed.remove(place), before));
            }
        }
        shared
    }

    /// A row of their own may be missing or in any state. A row that they share with other inputs, such
    /// as a sum, may be as it is without them. Returns a doubt if a row of their own has an [`excess`].
    fn take(&self, view: &View, found: &mut RowDifferences) -> Option<String> {
        let mut doubt = None;
        let mut note = |column: Option<&String>| {
            doubt = doubt.take().or(column.map(|column| {
                let column = wording::column(column);
                format!(
                    "has a larger {column} for an input that was given up than for one that is done, \
                     so each attempt may have added to it; if that is right, list it in `ignore`"
                )
            }));
        };
        let is_as_without =
            |row: &Row| self.without.get(&view.key_of(row)).is_some_and(|rows| rows.contains(row));
        let shared = self.shared_rows(view);
        let mut unchanged = Vec::new();
        for &(after, before) in &shared {
            if found.lost.contains(after)
                && (remove_one(&mut found.unexpected, before)
                    || remove_one(&mut found.duplicates, before))
            {
                remove_one(&mut found.lost, after);
                unchanged.push(before.clone());
            }
        }
        let mut taken: Vec<Row> = Vec::new();
        let mut accounted = counted(shared.iter().map(|(after, _)| Row::clone(after)));
        found.lost.retain(|key| {
            let count = accounted.entry(key.clone()).or_default();
            let is_theirs = *count < self.copies_of(key) as u64;
            *count += u64::from(is_theirs);
            taken.extend(is_theirs.then(|| key.clone()));
            !is_theirs
        });
        // Without a key, a row in a failed state is one lost and one unexpected row.
        let mut in_other_state = taken.len();
        found.unexpected.retain(|row| {
            if is_as_without(row) {
                let key = view.key_of(row);
                let is_left = count_of(&unchanged, &key) < surplus(self.without, self.with, &key);
                unchanged.extend(is_left.then_some(key));
                return !is_left;
            }
            let is_theirs = view.is_keyless(row) && in_other_state > 0;
            if is_theirs {
                in_other_state -= 1;
                let equal_cells = |it: &&Row| {
                    it.iter().filter(|(column, text)| row.get(*column) == Some(text)).count()
                };
                note(taken.iter().max_by_key(equal_cells).and_then(|it| excess(row, it)));
            }
            !is_theirs
        });
        taken.extend(unchanged);
        let adds_rows = self.added() > 0;
        found.wrong.retain(|wrong| {
            let is_own = adds_rows && self.copies_of(&view.key_of(&wrong.expected)) > 0;
            let is_theirs = is_own || is_as_without(&wrong.observed);
            note(excess(&wrong.observed, &wrong.expected).filter(|_| is_own));
            taken.extend(is_theirs.then(|| wrong.key.clone()));
            !is_theirs
        });
        found.given_up = taken;
        doubt
    }
}

/// How many more rows with a key one state of an output has than another.
fn surplus(one: &RowsByKey, other: &RowsByKey, key: &Row) -> usize {
    let count = |rows: &RowsByKey| rows.get(key).map_or(0, Vec::len);
    count(one).saturating_sub(count(other))
}

/// The key of each row that one state has beyond those of another.
fn keys_only_in<'a>(one: &'a RowsByKey, other: &'a RowsByKey) -> impl Iterator<Item = &'a Row> {
    one.keys().flat_map(|key| std::iter::repeat_n(key, surplus(one, other, key)))
}

fn count_of(rows: &[Row], row: &Row) -> usize {
    rows.iter().filter(|it| *it == row).count()
}

/// Returns whether the row was there.
fn remove_one(rows: &mut Vec<Row>, row: &Row) -> bool {
    rows.iter().position(|it| it == row).map(|place| rows.remove(place)).is_some()
}
