//! The ledger, which finds the outputs that were lost, duplicated or wrong.
//!
//! Every output has a *semantic id*, which says what it is the result of, and is the same in every
//! run. The ledger has one row for each id of the reference run, and enters each output of the
//! judged run in the row of its id. For example:
//!
//! ```text
//! reference run   judged run    counted as
//! 1: 10           1: 10         unique
//! 2: 20           2: 20, 2: 20  unique, and one duplicate
//! 3: 30           3: 31         unique, and wrong
//! 4: 40                         lost
//!                 5: 50         unexpected
//! ```
//!
//! A missing output is *pending* instead of lost if the run ended while it could still have come.
//! The ledger only counts. Whether a count breaks a guarantee is decided elsewhere.

use crate::finding::Finding;
use crate::lateness::Fate;
use crate::order::Order;
use crate::outputs::{Delivery, Outputs};
use aftermath_record::record::{Checker, Counts, Witness};
use aftermath_record::words::plural;
use aftermath_systems::protocol::{Field, Nanos, Payload, SemanticId};
use std::collections::BTreeMap;

/// The largest number of witnesses that a record gives for one kind of error.
pub const WITNESSES_MAX: usize = 3;

/// An expected output and its copies.
struct Row<'a> {
    expected: &'a Delivery,
    /// The index of the expected output in the reference run.
    place: u32,
    /// The first copy that arrived.
    first: Option<&'a Delivery>,
    /// The first duplicate.
    second: Option<&'a Delivery>,
    copies: u64,
    /// The first copy or write that had a wrong value.
    wrong: Option<&'a Delivery>,
}

/// An output of the reference run, its first copy in the judged run, and what became of it.
type Fated<'a> = (&'a Delivery, Option<&'a Delivery>, Fate);

/// The outputs of a run, matched with those of its reference run.
pub struct Ledger<'a> {
    run: Outputs<'a>,
    /// Sorted by id. The id is kept beside its row so that a search follows no pointers.
    rows: Vec<(SemanticId, Row<'a>)>,
    /// For each output of the reference run, the index of its row.
    row_at: Vec<u32>,
    /// Outputs whose id has no row.
    unexpected: Vec<&'a Delivery>,
    /// Copies with another value than expected.
    wrong: Vec<&'a Delivery>,
    /// First copies of expected outputs, in the order of arrival.
    new: Vec<&'a Delivery>,
    /// Further copies of expected outputs.
    duplicates: Vec<&'a Delivery>,
    /// Missing outputs are pending if their input was scheduled at this instant or later, ns.
    pending_from: Option<Nanos>,
    /// The number of new outputs that were overtaken by a later one of their key.
    reordered: u64,
    /// The number of duplicates in the reference run itself.
    reference_repeats: u64,
}

impl<'a> Ledger<'a> {
    /// Compares the outputs of a run with those of its reference run.
    pub fn new(run: Outputs<'a>, reference: &'a [Delivery]) -> Ledger<'a> {
        Ledger::in_order(run, reference, &Order::of(reference))
    }

    /// As [`Ledger::new`], but faster, because the reference run has already been sorted by id.
    pub fn in_order(run: Outputs<'a>, reference: &'a [Delivery], order: &Order) -> Ledger<'a> {
        let mut rows: Vec<(SemanticId, Row)> = Vec::with_capacity(reference.len());
        let mut row_at = vec![0; reference.len()];
        for place in order.places() {
            let expected = &reference[place];
            // Of two outputs with one id, the later one counts.
            rows.pop_if(|(id, _)| *id == expected.semantic);
            row_at[place] = rows.len() as u32;
            let place = place as u32;
            let row = Row { expected, place, first: None, second: None, copies: 0, wrong: None };
            rows.push((expected.semantic, row));
        }
        let reference_repeats = (reference.len() - rows.len()) as u64;
        let mut ledger = Ledger {
            run,
            rows,
            row_at,
            unexpected: Vec::new(),
            wrong: Vec::new(),
            new: Vec::new(),
            duplicates: Vec::new(),
            pending_from: None,
            reordered: 0,
            reference_repeats,
        };
        ledger.enter_outputs();
        ledger.reordered = count_reordered(&ledger.new);
        ledger
    }

    /// Enters each output of the run in its row.
    fn enter_outputs(&mut self) {
        // Most outputs arrive in the order of the reference run, so guessing saves most searches.
        let mut next_place = 0;
        for delivery in self.run.list {
            let guess = self.row_at.get(next_place).map_or(0, |row| *row as usize);
            let Some(index) = find_row(&self.rows, guess, &delivery.semantic) else {
                self.unexpected.push(delivery);
                continue;
            };
            let (_, row) = &mut self.rows[index];
            next_place = row.place as usize + 1;
            row.copies += 1;
            if delivery.payload != row.expected.payload {
                row.wrong.get_or_insert(delivery);
                self.wrong.push(delivery);
            }
            if row.first.is_none() {
                row.first = Some(delivery);
                self.new.push(delivery);
            } else {
                row.second.get_or_insert(delivery);
                self.duplicates.push(delivery);
            }
        }
    }

    /// First copies of expected outputs, in the order of arrival.
    pub fn new_outputs(&self) -> &[&'a Delivery] {
        &self.new
    }

    /// Checks the values of writes that do not count as copies, such as a second write to the row
    /// of a table. A write with an unexpected id counts as wrong.
    pub fn check_values(&mut self, writes: &'a [Delivery]) {
        for write in writes {
            let Some(index) = find_row(&self.rows, 0, &write.semantic) else {
                self.wrong.push(write);
                continue;
            };
            let (_, row) = &mut self.rows[index];
            if write.payload != row.expected.payload {
                row.wrong.get_or_insert(write);
                self.wrong.push(write);
            }
        }
    }

    /// Accepts any value of the outputs that `is_ignored` selects.
    pub fn ignore_values(&mut self, is_ignored: &dyn Fn(&Delivery) -> bool) {
        self.wrong.retain(|output| !is_ignored(output));
        for (_, row) in &mut self.rows {
            row.wrong.take_if(|output| is_ignored(output));
        }
    }

    /// Takes the outputs that `is_ignored` selects for neither lost, duplicated nor unexpected. The
    /// totals of the ledger no longer add up afterwards.
    pub fn ignore_outputs(&mut self, is_ignored: &dyn Fn(&Delivery) -> bool) {
        self.unexpected.retain(|output| !is_ignored(output));
        self.duplicates.retain(|output| !is_ignored(output));
        for (_, row) in self.rows.iter_mut().filter(|(_, row)| is_ignored(row.expected)) {
            row.first.get_or_insert(row.expected);
            row.second = None;
            row.copies = 1;
        }
    }

    /// Counts the missing outputs of inputs scheduled at `from` or later as pending.
    pub fn set_pending(&mut self, from: Nanos) {
        self.pending_from = Some(from);
    }

    /// The instant that [`Ledger::set_pending`] was given, if any, ns.
    pub fn pending_from(&self) -> Option<Nanos> {
        self.pending_from
    }

    fn rows(&self) -> impl Iterator<Item = &Row<'a>> {
        self.rows.iter().map(|(_, row)| row)
    }

    fn is_pending(&self, row: &Row) -> bool {
        row.first.is_none() && self.pending_from.is_some_and(|from| row.expected.scheduled >= from)
    }

    fn is_lost(&self, row: &Row) -> bool {
        row.first.is_none() && !self.is_pending(row)
    }

    fn has_error(&self, row: &Row) -> bool {
        self.is_lost(row) || row.second.is_some() || row.wrong.is_some()
    }

    /// The outputs of the reference run that neither arrived nor are pending.
    pub fn lost(&self) -> impl Iterator<Item = &'a Delivery> + '_ {
        self.rows().filter(|row| self.is_lost(row)).map(|row| row.expected)
    }

    /// Each expected output, its first copy and its fate, in the order of their ids.
    pub fn fates(&self) -> impl Iterator<Item = Fated<'a>> + '_ {
        self.rows().map(|row| self.fate(row))
    }

    /// As [`Ledger::fates`], but in the order of arrival in the reference run.
    pub fn fates_by_arrival(&self) -> impl Iterator<Item = Fated<'a>> + '_ {
        (0..).zip(&self.row_at).filter_map(|(place, index)| {
            let (_, row) = &self.rows[*index as usize];
            // If the reference run repeats an id, several places lead to one row.
            (row.place == place).then(|| self.fate(row))
        })
    }

    fn fate(&self, row: &Row<'a>) -> Fated<'a> {
        let fate = match row.first {
            Some(first) => Fate::Arrived(first.at),
            None if self.is_pending(row) => Fate::Pending,
            None => Fate::Lost,
        };
        (row.expected, row.first, fate)
    }

    /// Every copy of an expected output after the first, in the order of arrival.
    pub fn duplicates(&self) -> &[&'a Delivery] {
        &self.duplicates
    }

    /// Every copy or write that has a wrong value.
    pub fn wrong_copies(&self) -> &[&'a Delivery] {
        &self.wrong
    }

    /// The outputs whose ids the reference run does not have.
    pub fn unexpected(&self) -> &[&'a Delivery] {
        &self.unexpected
    }

    /// The totals for the record. An id counts as wrong once, however many of its copies are.
    pub fn counts(&self) -> Counts {
        Counts {
            expected: self.rows.len() as u64,
            delivered: self.run.list.len() as u64,
            unique: self.new.len() as u64,
            lost: self.lost().count() as u64,
            pending: self.rows().filter(|row| self.is_pending(row)).count() as u64,
            duplicates: self.rows().map(|row| row.copies.saturating_sub(1)).sum(),
            wrong: self.rows().filter(|row| row.wrong.is_some()).count() as u64,
            unexpected: self.unexpected.len() as u64,
            reordered: self.reordered,
            outdated_ns: None,
            inputs: None,
        }
    }

    /// Every copy with a wrong value, and every unexpected output.
    pub fn wrong(&self) -> impl Iterator<Item = &'a Delivery> + '_ {
        self.wrong.iter().chain(&self.unexpected).copied()
    }

    /// Checks the ledger itself. Reports [totals that do not add up](broken_sums), and duplicates
    /// in the reference run.
    pub fn broken_identities(&self) -> Vec<Finding> {
        let mut broken = broken_sums(&self.counts());
        if self.reference_repeats > 0 {
            let outputs = plural(self.reference_repeats, "output");
            let text = format!("ledger: the reference run duplicates {outputs}");
            broken.push(Finding::new(Checker::Ledger, text));
        }
        broken
    }

    /// Up to `max` witnesses for each kind of error, the earliest of the stream first.
    pub fn witnesses(&self, max: usize) -> Vec<Witness> {
        let mut rows: Vec<_> = self.rows().filter(|row| self.has_error(row)).collect();
        rows.sort_by_key(|row| row.expected.at);
        let lost = rows.iter().filter(|row| self.is_lost(row)).map(|row| row.expected);
        let repeated = rows.iter().filter_map(|row| row.second);
        let wrong = rows.iter().filter_map(|row| row.wrong);
        let unexpected = self.unexpected.iter();
        let mut all = Vec::new();
        all.extend(lost.take(max).map(|output| self.witness(Checker::Lost, output)));
        all.extend(repeated.take(max).map(|output| self.witness(Checker::Duplicate, output)));
        all.extend(wrong.take(max).map(|output| self.witness(Checker::WrongValue, output)));
        all.extend(unexpected.take(max).map(|output| self.witness(Checker::Unexpected, output)));
        all
    }

    /// Describes one lost, duplicated, wrong or unexpected output.
    pub fn witness(&self, checker: Checker, output: &Delivery) -> Witness {
        let row = find_row(&self.rows, 0, &output.semantic).map(|index| &self.rows[index].1);
        // An empty value is worth a mention only beside another value.
        let (expected, observed) = match (checker, row) {
            (Checker::Lost, _) => (self.value_or(output, "an output"), "never arrived".into()),
            (Checker::Duplicate, Some(row)) => ("once".into(), format!("{} times", row.copies)),
            (_, Some(row)) => (
                self.value_or(row.expected, "an empty value"),
                self.value_or(output, "an empty value"),
            ),
            (_, None) => ("nothing".into(), self.value_or(output, "an output")),
        };
        let subject = self.run.names.output(&output.semantic);
        let at_ns = (checker != Checker::Lost).then_some(output.at);
        Witness { checker, subject, expected, observed, at_ns }
    }

    /// The value of an output as text, or `if_empty` if that text is empty.
    fn value_or(&self, output: &Delivery, if_empty: &str) -> String {
        let value = self.run.names.value(&output.payload);
        if value.is_empty() { if_empty.to_string() } else { value }
    }
}

/// Checks that `unique + lost + pending = expected` and that
/// `delivered = unique + duplicates + unexpected`. The two sides are counted in different ways, so
/// a mistake in the counting shows here.
pub fn broken_sums(counts: &Counts) -> Vec<Finding> {
    let Counts { expected, delivered, unique, lost, pending, duplicates, unexpected, .. } = *counts;
    let mut broken = Vec::new();
    if unique + lost + pending != expected {
        broken.push(format!(
            "ledger: unique {unique} + lost {lost} + pending {pending} is not expected {expected}"
        ));
    }
    if delivered != unique + duplicates + unexpected {
        broken.push(format!(
            "ledger: delivered {delivered} is not unique {unique} + duplicates {duplicates} + \
             unexpected {unexpected}"
        ));
    }
    broken.into_iter().map(|text| Finding::new(Checker::Ledger, text)).collect()
}

/// How many outputs come after one of the same kind and key with a larger index.
fn count_reordered(outputs: &[&Delivery]) -> u64 {
    // Usually the indexes grow over all keys together. Then they also grow for each key.
    if outputs.is_sorted_by_key(|output| output.semantic.index) {
        return 0;
    }
    let mut newest: BTreeMap<(u16, u32), u64> = BTreeMap::new();
    let mut reordered = 0;
    for Delivery { semantic, payload, .. } in outputs {
        let key = payload.key(0).unwrap_or(semantic.key);
        let newest = newest.entry((semantic.kind, key)).or_default();
        reordered += u64::from(semantic.index < *newest);
        *newest = semantic.index.max(*newest);
    }
    reordered
}

/// The index of the row with this id. The index `guess` is tried before a binary search.
fn find_row(rows: &[(SemanticId, Row)], guess: usize, id: &SemanticId) -> Option<usize> {
    if rows.get(guess).is_some_and(|(row_id, _)| row_id == id) {
        return Some(guess);
    }
    rows.binary_search_by_key(id, |(row_id, _)| *row_id).ok()
}

/// Writes a value for people. `symbols` has the texts that keys and fields refer to by number.
pub fn show(payload: &Payload, symbols: &[String]) -> String {
    match payload {
        Payload::Pair { key, value } => match symbols.get(*key as usize) {
            Some(name) => format!("{name}: {value}"),
            None => format!("key {key}: {value}"),
        },
        Payload::Record(fields) => {
            let fields: Vec<_> = fields.iter().map(|field| show_field(field, symbols)).collect();
            format!("({})", fields.join(", "))
        }
        Payload::End => "end of stream".into(),
        marker => format!("{marker:?}").to_lowercase(),
    }
}

fn show_field(field: &Field, symbols: &[String]) -> String {
    match field {
        Field::Integer(number) => number.to_string(),
        Field::Fixed { units, decimals } => format!("{units}e-{decimals}"),
        Field::Text(symbol) => {
            symbols.get(symbol.0 as usize).cloned().unwrap_or_else(|| format!("#{}", symbol.0))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outputs::Names;

    struct Indices;

    impl Names for Indices {
        fn output(&self, id: &SemanticId) -> String {
            id.index.to_string()
        }

        fn value(&self, _: &Payload) -> String {
            String::new()
        }
    }

    #[test]
    fn the_example_has_one_error_of_each_kind() {
        let output = |(id, value)| Delivery {
            payload: Payload::Pair { key: 0, value },
            ..Delivery::example(id, 0, 0)
        };
        let reference = [(1, 10), (2, 20), (3, 30), (4, 40)].map(output);
        let run = [(1, 10), (2, 20), (2, 20), (3, 31), (5, 50)].map(output);
        let ledger = Ledger::new(Outputs { list: &run, names: &Indices }, &reference);
        let counts = ledger.counts();
        assert_eq!(counts.unique, 3);
        assert_eq!([counts.lost, counts.duplicates, counts.wrong, counts.unexpected], [1; 4]);
        let ids: Vec<_> = ledger.witnesses(3).into_iter().map(|witness| witness.subject).collect();
        assert_eq!(ids, ["4", "2", "3", "5"]);
        assert_eq!(ledger.broken_identities(), []);
    }

    #[test]
    fn the_witness_of_a_duplicate_has_the_time_of_the_second_copy() {
        let copies = [10, 70, 90].map(|at| Delivery::example(0, 0, at));
        let ledger = Ledger::new(Outputs { list: &copies, names: &Indices }, &copies[..1]);
        let witness = ledger.witnesses(1).remove(0);
        assert_eq!((&*witness.observed, witness.at_ns), ("3 times", Some(70)));
    }
}
