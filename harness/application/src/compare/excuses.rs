//! Takes back the differences that a run could also have without a bug. The output is then
//! inconclusive, because the difference may still be one.
//!
//! | the difference may come from | as shown by a run without faults that |
//! |---|---|
//! | the order of the inputs, which a crash may change | gets them in reverse |
//! | an interrupted input that went to the back of its queue | gets that input last |
//! | several inputs that are handled together | gets them all at once |
//! | the id of a process within a generated text | has the same number in every row |
//! | time alone | lasts as long as this run |

use super::comparison::{OutputDiff, RunComparison, may_be_by_order};
use crate::expect::columns::{agree, columns_of};
use crate::expect::links::{colliding_times, moved_times};
use crate::expect::shape::OutputShape;
use crate::plan::ReferenceVariation;
use crate::plan::references::final_rows;
use crate::rows::differences::{
    BrokenLink, RowDifferences, WrongRow, differing_columns, keyed, size,
};
use crate::rows::state::{OutputState, RowSlot, RowsByKey};
use crate::rows::wording;
use aftermath_core::application::{Compare, Row, View, counted};
use aftermath_core::workload::Recorded;
use aftermath_systems::protocol::{Nanos, SECOND};
use std::collections::{BTreeMap, BTreeSet};

/// A run that outlasts the plain reference run by more than this is checked against a longer one,
/// whose length is a multiple of this, so that runs can share it, ns.
const LENGTH_STEP_NS: Nanos = 120 * SECOND;

/// So many of the last inputs before a fault may have been interrupted by it.
const INTERRUPTED_MAX: usize = 2;

const BY_BATCHES: &str = "has the right elements in its lists, but in other lists or in another \
    order than any run without faults; write `ordered = true` if that is wrong, and otherwise read \
    one element in each row";

const BY_TIME: &str = "still changes minutes after the last input, even without faults; if rows \
    come late, raise `drain_within` beyond that, and if they expire, lower it";

const BY_LOGIN: &str = "differs, but it also changes with each login, and the application forgot \
    one after a fault; leave out the rows and columns that a login writes";

pub struct DifferenceExcuses<'a> {
    pub comparison: &'a RunComparison<'a>,
    pub shape: &'a OutputShape,
    /// The indices of the outputs.
    pub group: &'a [usize],
}

impl DifferenceExcuses<'_> {
    /// Excuses what it can in each output of the group, whose differences are from the state `right`.
    ///
    /// # Errors
    /// Returns why a reference run that it needs has no result.
    pub fn apply(&self, outputs: &mut [OutputDiff], right: &OutputState) -> Result<(), String> {
        for (number, compared) in self.group.iter().copied().zip(outputs) {
            let doubt = by_order(&compared.differences);
            if self.excuse_order(number, &mut compared.differences)? {
                compared.doubt = Some(doubt);
            }
            self.excuse_constants(number, compared);
            self.excuse_links(number, compared);
            self.excuse_batches(number, compared, right);
            self.excuse_time(number, compared)?;
            self.excuse_login(number, compared)?;
            if let Some(link) = compared.differences.doubtful_link.take() {
                let column = wording::column(&link.slot.column);
                let condition = if link.is_measure {
                    "a fault may renew that value"
                } else {
                    "that is the id of an attempt, or no link at all"
                };
                compared.doubt.get_or_insert(format!(
                    "has a row whose {}, which is harmless only if {condition}; if so, write \
                     ignore = [\"{column}\"]",
                    link.text
                ));
            }
        }
        Ok(())
    }

    /// Takes back all differences if rows have other values, and a run without faults has the same
    /// state when an input from before the fault comes last. The reverse order may not show that: with
    /// few inputs, it can give the usual rows by chance.
    pub fn excuse_requeued(
        &self,
        outputs: &mut [OutputDiff],
        copies: &[u32],
        explains: impl Fn(&OutputState) -> bool,
    ) {
        let RunComparison { application, run, references, .. } = self.comparison;
        let has_other_values = |(number, compared): (&usize, &OutputDiff)| {
            let found = &compared.differences;
            let is_set = |wrong: &WrongRow| wrong.unset_column(&compared.view).is_none();
            !self.comparison.outputs()[*number].is_ordered
                && (found.wrong.iter().any(is_set) || !found.unexpected.is_empty())
        };
        let Some(fault_ns) = run.faults.iter().filter_map(|fault| fault.at).min() else { return };
        if self.comparison.has_known_order
            || !self.group.iter().zip(&*outputs).any(has_other_values)
        {
            return;
        }
        let sent = application.load().partition_point(|message| message.due_ns <= fault_ns);
        let mut interrupted = (0..sent).rev().take(INTERRUPTED_MAX);
        let is_explained = interrupted.any(|message| {
            references(&ReferenceVariation::Requeued(copies.to_vec(), message))
                .is_ok_and(|requeued| explains(&self.shape.state_of(&requeued)))
        });
        if is_explained {
            for (number, compared) in self.group.iter().zip(outputs) {
                let output = &self.comparison.outputs()[*number];
                if !output.is_ordered && compared.differences.violations(output) > 0 {
                    take_back_all(compared, &by_order(&compared.differences));
                }
            }
        }
    }

    /// The differences of the group's outputs that no other order of the inputs could make.
    pub fn without_order(
        &self,
        differences: &[RowDifferences],
    ) -> Result<Vec<RowDifferences>, String> {
        let mut rest = differences.to_vec();
        for (number, found) in self.group.iter().zip(&mut rest) {
            self.excuse_order(*number, found)?;
        }
        Ok(rest)
    }

    fn view(&self, number: usize) -> &View {
        self.shape.views[number].as_ref().expect("the group has views")
    }

    fn rows(&self, number: usize, run: &Recorded) -> RowsByKey {
        keyed(self.view(number), final_rows(run, number))
    }

    /// Returns whether it took back a difference.
    fn excuse_order(&self, number: usize, found: &mut RowDifferences) -> Result<bool, String> {
        if self.comparison.has_known_order
            || !may_be_by_order(&self.comparison.outputs()[number], found)
        {
            return Ok(false);
        }
        let plain = self.rows(number, &self.comparison.expectation.plain);
        let reversed =
            self.rows(number, &*(self.comparison.references)(&ReferenceVariation::Reversed)?);
        if plain == reversed
            || repeats_a_number(&plain, &reversed, &self.rows(number, self.comparison.run))
        {
            return Ok(false);
        }
        let before = found.count();
        let mut by_order = BTreeSet::new();
        for (key, rows) in &plain {
            if let Some(others) = reversed.get(key) {
                by_order.extend(differing_columns(&rows[0], &others[0]));
            }
        }
        // Another order may also give other keys. In a multiset, that is any row with other values.
        let copies = |rows: &RowsByKey, key: &Row| rows.get(key).map_or(0, Vec::len);
        let moves = |key: &Row| copies(&plain, key) != copies(&reversed, key);
        found.wrong.retain(|wrong| {
            let has_moved = self.view(number).is_keyless(&wrong.expected) && moves(&wrong.expected);
            !has_moved && !differing_columns(&wrong.observed, &wrong.expected).is_subset(&by_order)
        });
        if plain.keys().chain(reversed.keys()).any(moves) {
            let mut replaced = std::mem::take(&mut found.unexpected).len();
            if size(&plain) != size(&reversed) {
                found.lost.retain(|key| !moves(key));
                replaced = 0;
            }
            if self.view(number).compare == Compare::Multiset {
                let moved = found.duplicates.extract_if(.., |key| moves(key));
                replaced += moved.take(found.lost.len().saturating_sub(replaced)).count();
            }
            // With as many rows in any order, only the losses that nothing replaces are certain.
            found.lost.truncate(found.lost.len().saturating_sub(replaced));
        }
        Ok(found.count() < before)
    }

    /// A number that is the same in all rows, beside a generated value, may be the id of a process or
    /// the count of an attempt.
    fn excuse_constants(&self, number: usize, compared: &mut OutputDiff) {
        let view = self.view(number);
        if compared.differences.wrong.is_empty() {
            return;
        }
        let plain = view.reduce(final_rows(&self.comparison.expectation.plain, number));
        let without_digits = |text: &String| text.replace(|c: char| c.is_ascii_digit(), "");
        let constant = |column: &String| {
            let values = BTreeSet::from_iter(plain.iter().map(|row| row.get(column)));
            (values.len() <= 1).then_some(values)
        };
        let constants = view.masks.keys().filter_map(|column| Some((column, constant(column)?)));
        let constants = BTreeMap::from_iter(constants);
        let mut excused = None;
        compared.differences.wrong.retain(|wrong| {
            let columns = differing_columns(&wrong.observed, &wrong.expected);
            let is_excused = columns.iter().all(|column| {
                let expected = wrong.expected.get(*column);
                constants.get(*column).is_some_and(|values| values.iter().all(|it| *it == expected))
                    && wrong.observed.get(*column).map(without_digits)
                        == expected.map(without_digits)
            });
            if is_excused && let Some(column) = columns.first() {
                excused = Some((wording::wrong_row(wrong), wording::column(column).to_string()));
            }
            !is_excused
        });
        if let Some((row, column)) = excused {
            compared.doubt = Some(format!(
                "has a row whose {row}, and that number may be the id of a process; if so, write \
                 ignore = [\"{column}\"], and otherwise let it differ between the inputs"
            ));
        }
    }

    /// A row may point at the one before it, or share the id of its batch with others.
    fn excuse_links(&self, number: usize, compared: &mut OutputDiff) {
        let mut variations = vec![(ReferenceVariation::Backlog, "come at once")];
        if !self.comparison.outputs()[number].is_ordered {
            variations.push((ReferenceVariation::Reversed, "come in another order"));
        }
        for (variation, how) in variations {
            let broken = &mut compared.differences.links;
            if broken.is_empty() {
                break;
            }
            let Ok(other) = (self.comparison.references)(&variation) else { continue };
            let states =
                [&self.comparison.expectation.plain, &other].map(|run| self.shape.state_of(run));
            let [plain, other] = &states;
            let links = self.shape.links.iter().filter(|link| !link.is_kept(plain, other));
            let mut times = Vec::from_iter(&self.shape.steady_times);
            // Another order may hand out the times of a schedule to other rows, but none twice.
            let collides = |slot, state| !colliding_times(slot, state, plain).is_empty();
            let judged = self.shape.state_of(self.comparison.run);
            times.retain(|slot| {
                collides(slot, other)
                    || (!collides(slot, &judged) && !moved_times(slot, other, plain).is_empty())
            });
            let loose: BTreeSet<&RowSlot> =
                links.flat_map(|link| &link.slots).chain(times).collect();
            if let Some(first) = broken.iter().find(|it| loose.contains(&it.slot)) {
                compared.doubt = Some(format!(
                    "has a row whose {}, but such rows also change without a fault if the inputs \
                     {how}; if that is right, write ignore = [\"{}\"]",
                    first.text,
                    wording::column(&first.slot.column)
                ));
            }
            broken.retain(|it| !loose.contains(&it.slot));
        }
    }

    /// The run with a backlog may have had no batch, because the application kept up with it.
    fn excuse_batches(&self, number: usize, compared: &mut OutputDiff, right: &OutputState) {
        let output = &self.comparison.outputs()[number];
        let found = &compared.differences;
        if output.is_ordered || found.unexpected.is_empty() {
            return;
        }
        let Some(view) = self.shape.as_batches(number) else { return };
        let elements_of =
            |rows: Vec<Row>| keyed(&View { masks: Default::default(), ..view.clone() }, &rows);
        let observed = self.view(number).reduce(final_rows(self.comparison.run, number));
        let expected = right.rows[number].values().flatten().cloned().collect();
        let by_elements =
            RowDifferences::of(&view, &elements_of(observed), &[&elements_of(expected)]);
        if by_elements.violations(output) == 0 {
            take_back_all(compared, BY_BATCHES);
        }
    }

    /// Whether the output changed later than the plain reference run has watched any input, or has
    /// lost a row that it had. Otherwise the long wait has changed nothing.
    fn may_be_by_time(&self, number: usize, compared: &OutputDiff) -> bool {
        let RunComparison { run, expectation, .. } = self.comparison;
        let view = &compared.view;
        let changes = &run.application.outputs[number].changes;
        let watched_ns = expectation.plain.application.quiet_for_ns.unwrap_or(0);
        let lost = BTreeSet::from_iter(&compared.differences.lost);
        let mut seen = changes.iter().flat_map(|change| view.reduce(&change.rows));
        changes.iter().any(|change| change.at_ns > watched_ns)
            || seen.any(|row| lost.contains(&view.key_of(&row)))
    }

    /// Takes back all differences if the output changes while a run merely waits, as this one has.
    fn excuse_time(&self, number: usize, compared: &mut OutputDiff) -> Result<(), String> {
        let RunComparison { run, expectation, references, .. } = self.comparison;
        if compared.differences.count() == 0
            || run.length_ns <= expectation.plain.length_ns + LENGTH_STEP_NS
            || !self.may_be_by_time(number, compared)
        {
            return Ok(());
        }
        let longer = references(&ReferenceVariation::Longer(
            run.length_ns.next_multiple_of(LENGTH_STEP_NS),
        ))?;
        if self.rows(number, &longer) != self.rows(number, &expectation.plain) {
            take_back_all(compared, BY_TIME);
        }
        // An hourly job may move the time of its next visit.
        let [longer, plain] = [&longer, &expectation.plain].map(|run| self.shape.state_of(run));
        let moved = plain.times.keys().filter(|it| !moved_times(it, &longer, &plain).is_empty());
        let moved = BTreeSet::from_iter(moved);
        let is_by_time = |link: &BrokenLink| link.is_measure && moved.contains(&link.slot);
        if let Some(link) = compared.differences.links.iter().find(|link| is_by_time(link)) {
            compared.doubt = Some(format!(
                "has a row whose {}, but that time also moves in a run without faults that lasts as \
                 long; if that is right, write ignore = [\"{}\"]",
                link.text,
                wording::column(&link.slot.column)
            ));
        }
        compared.differences.links.retain(|link| !is_by_time(link));
        Ok(())
    }

    /// Takes back all differences if a login was repeated, and that alone changes the output.
    fn excuse_login(&self, number: usize, compared: &mut OutputDiff) -> Result<(), String> {
        let RunComparison { run, expectation, references, .. } = self.comparison;
        if compared.differences.count() == 0 || !run.application.has_repeated_login {
            return Ok(());
        }
        let twice = references(&ReferenceVariation::TwoLogins)?;
        if self.rows(number, &twice) != self.rows(number, &expectation.plain) {
            take_back_all(compared, BY_LOGIN);
        }
        Ok(())
    }
}

/// Whether two different rows share a value of a column that hands out the same values, each once, in
/// any order of the inputs. No order gives two invoices one number.
fn repeats_a_number(plain: &RowsByKey, reversed: &RowsByKey, observed: &RowsByKey) -> bool {
    fn values<'a>(rows: &'a RowsByKey, column: &str) -> BTreeMap<&'a String, u64> {
        let distinct: BTreeSet<&Row> = rows.values().flatten().collect();
        counted(distinct.into_iter().filter_map(|row| row.get(column)))
    }
    let all: Vec<Vec<Row>> =
        [plain, reversed].iter().map(|rows| rows.values().flatten().cloned().collect()).collect();
    let columns = columns_of(all[0].iter());
    columns.iter().any(|column| {
        let normal = values(plain, column);
        let mut rest = columns.clone();
        rest.remove(column);
        normal.len() as u64 == size(plain)
            && normal == values(reversed, column)
            && agree(&all, &rest)
            && values(observed, column).values().any(|count| *count > 1)
            && size(observed) <= size(plain)
    })
}

/// The doubt about differences that another order of the inputs may explain.
fn by_order(found: &RowDifferences) -> String {
    let of_wrong = found.wrong.iter().map(|wrong| (&wrong.observed, &wrong.expected));
    // Each of these rows is compared with all lost ones, and only the wording depends on them.
    const EXAMPLES_MAX: usize = 20;
    let of_unexpected = found.unexpected.iter().take(EXAMPLES_MAX).filter_map(|row| {
        let nearest = found.lost.iter().min_by_key(|lost| differing_columns(row, lost).len());
        Some((row, nearest.filter(|lost| lost.len() == row.len())?))
    });
    let columns =
        of_wrong.chain(of_unexpected).flat_map(|(one, other)| differing_columns(one, other));
    let columns = BTreeSet::from_iter(columns);
    let place = if columns.is_empty() {
        String::new()
    } else {
        format!(" in {}", wording::columns(columns))
    };
    format!(
        "differs from the run without faults{place}, in rows that also change with the order of the \
         inputs; write `ordered = true` if the application must keep that order, and otherwise `ignore` \
         the columns that depend on it or that measure a time"
    )
}

fn take_back_all(compared: &mut OutputDiff, doubt: &str) {
    let delivered = compared.differences.delivered;
    compared.differences = RowDifferences { delivered, ..RowDifferences::default() };
    compared.doubt = Some(doubt.to_string());
}
