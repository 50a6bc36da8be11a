//! The ledger: every expected output ends in exactly one bucket.
//!
//! Reports expected outputs that are missing, outputs that arrive more than once or that are not
//! expected, and sums that do not add up.

use crate::judge::outputs::Outputs;
use crate::world::machine::Delivery;
use aftermath_reports::record::{Checker, Counts, Witness};
use aftermath_systems::protocol::{Payload, SemanticId};
use std::collections::BTreeMap;

/// An expected output and its copies.
struct Row<'a> {
    expected: &'a Delivery,
    first: Option<&'a Delivery>,
    copies: u64,
    wrong: Option<&'a Delivery>,
}

/// Outputs of a run beside the expected ones, by semantic id.
pub struct Ledger<'a> {
    run: Outputs<'a>,
    rows: Vec<(SemanticId, Row<'a>)>,
    unexpected: Vec<&'a Delivery>,
    /// Copies with another value than expected.
    wrong: Vec<&'a Delivery>,
    /// First copies of expected outputs, in the order of arrival.
    new: Vec<&'a Delivery>,
    reordered: u64,
    twin_repeats: u64,
}

impl<'a> Ledger<'a> {
    /// Compares outputs with those of the run without faults.
    pub fn new(run: Outputs<'a>, twin: &'a [Delivery]) -> Ledger<'a> {
        let row = |expected| Row { expected, first: None, copies: 0, wrong: None };
        let expected = twin.iter();
        let mut rows: Vec<_> = expected.map(|output| (output.semantic, row(output))).collect();
        rows.sort_by_key(|(id, _)| *id);
        rows.dedup_by(|later, earlier| {
            let same = later.0 == earlier.0;
            if same {
                std::mem::swap(later, earlier);
            }
            same
        });
        let twin_repeats = (twin.len() - rows.len()) as u64;
        let mut ledger = Ledger {
            run,
            rows,
            unexpected: Vec::new(),
            wrong: Vec::new(),
            new: Vec::new(),
            reordered: 0,
            twin_repeats,
        };
        let mut next = 0;
        for delivery in run.list {
            let Some(index) = find(&ledger.rows, next, &delivery.semantic) else {
                ledger.unexpected.push(delivery);
                continue;
            };
            next = index + 1;
            let row = &mut ledger.rows[index].1;
            row.copies += 1;
            if delivery.payload != row.expected.payload {
                row.wrong = row.wrong.or(Some(delivery));
                ledger.wrong.push(delivery);
            }
            if row.first.is_none() {
                row.first = Some(delivery);
                ledger.new.push(delivery);
            }
        }
        ledger.reordered = reordered(&ledger.new);
        ledger
    }

    /// First copies of expected outputs, in the order of arrival.
    pub fn new_outputs(&self) -> &[&'a Delivery] {
        &self.new
    }

    pub fn counts(&self) -> Counts {
        let rows = || self.rows.iter().map(|(_, row)| row);
        Counts {
            expected: self.rows.len() as u64,
            delivered: self.run.list.len() as u64,
            unique: self.new.len() as u64,
            lost: rows().filter(|row| row.first.is_none()).count() as u64,
            pending: 0,
            duplicates: rows().map(|row| row.copies.saturating_sub(1)).sum(),
            wrong: rows().filter(|row| row.wrong.is_some()).count() as u64,
            unexpected: self.unexpected.len() as u64,
            reordered: self.reordered,
            outdated_ns: None,
        }
    }

    /// Every copy with a wrong value, and every unexpected output.
    pub fn wrong(&self) -> impl Iterator<Item = &'a Delivery> + '_ {
        self.wrong.iter().chain(&self.unexpected).copied()
    }

    /// `unique + lost = expected` and `delivered = unique + duplicates + unexpected`, and the twin
    /// delivers each output once: counted in different ways, so that a slip shows.
    pub fn broken_identities(&self) -> Vec<String> {
        let c = self.counts();
        let mut broken = Vec::new();
        if c.unique + c.lost != c.expected {
            broken.push(format!(
                "ledger: unique {} + lost {} is not expected {}",
                c.unique, c.lost, c.expected
            ));
        }
        if c.delivered != c.unique + c.duplicates + c.unexpected {
            broken.push(format!(
                "ledger: delivered {} is not unique {} + duplicates {} + unexpected {}",
                c.delivered, c.unique, c.duplicates, c.unexpected
            ));
        }
        if self.twin_repeats > 0 {
            broken.push(format!("ledger: the twin repeats {} outputs", self.twin_repeats));
        }
        broken
    }

    /// Up to `max` pieces of evidence of each kind, the earliest of the stream first.
    pub fn witnesses(&self, max: usize) -> Vec<Witness> {
        let names = self.run.names;
        let witness =
            |checker: Checker, id: &SemanticId, expected: String, observed: String, at| {
                let subject = names.output(id);
                Witness { checker, subject, expected, observed, at_ns: at }
            };
        let mut rows: Vec<_> = self.rows.iter().collect();
        rows.sort_by_key(|(_, row)| row.expected.at);
        let lost = rows.iter().filter(|(_, row)| row.first.is_none()).take(max).map(|(id, row)| {
            let expected = names.value(&row.expected.payload);
            witness(Checker::Lost, id, expected, "never arrived".into(), None)
        });
        let repeated = rows.iter().filter(|(_, row)| row.copies > 1).take(max).map(|(id, row)| {
            let at = row.first.map(|first| first.at);
            witness(Checker::Duplicate, id, "once".into(), format!("{} times", row.copies), at)
        });
        let wrong = rows.iter().filter_map(|(id, row)| row.wrong.map(|wrong| (id, row, wrong)));
        let wrong = wrong.take(max).map(|(id, row, wrong)| {
            let expected = names.value(&row.expected.payload);
            let observed = names.value(&wrong.payload);
            witness(Checker::WrongValue, id, expected, observed, Some(wrong.at))
        });
        let unexpected = self.unexpected.iter().take(max).map(|delivery| {
            let observed = names.value(&delivery.payload);
            let at = Some(delivery.at);
            witness(Checker::Unexpected, &delivery.semantic, "nothing".into(), observed, at)
        });
        lost.chain(repeated).chain(wrong).chain(unexpected).collect()
    }
}

/// How many outputs come after one of the same kind and key with a larger index.
fn reordered(outputs: &[&Delivery]) -> u64 {
    // Indexes that grow over all keys, as is usual, grow for each.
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

/// The place of an output's row. Most outputs arrive in the order of their ids, so `next` is tried
/// first.
fn find(rows: &[(SemanticId, Row)], next: usize, id: &SemanticId) -> Option<usize> {
    if rows.get(next).is_some_and(|(there, _)| there == id) {
        return Some(next);
    }
    rows.binary_search_by_key(id, |(there, _)| *there).ok()
}

/// Writes a value for people.
pub fn show(payload: &Payload, symbols: &[String]) -> String {
    use aftermath_systems::protocol::Field;
    let field = |field: &Field| match field {
        Field::Integer(number) => number.to_string(),
        Field::Fixed { units, decimals } => format!("{units}e-{decimals}"),
        Field::Text(symbol) => {
            symbols.get(symbol.0 as usize).cloned().unwrap_or_else(|| format!("#{}", symbol.0))
        }
    };
    match payload {
        Payload::Pair { key, value } => match symbols.get(*key as usize) {
            Some(name) => format!("{name}: {value}"),
            None => format!("key {key}: {value}"),
        },
        Payload::Record(fields) => {
            format!("({})", fields.iter().map(field).collect::<Vec<_>>().join(", "))
        }
        Payload::End => "end of stream".into(),
    }
}
