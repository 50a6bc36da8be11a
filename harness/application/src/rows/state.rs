//! The end state of a run as it is compared: the rows of all outputs, and their generated values.

use super::rewritten_seed::{Replacement, replacements};
use super::spare_files::without_spare_files;
use crate::plan::references::final_rows;
use aftermath_core::application::masks::Mask;
use aftermath_core::application::{Generated, Row, View};
use aftermath_core::workload::Recorded;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The rows of an output that count, by their keys.
pub type RowsByKey = BTreeMap<Row, Vec<Row>>;

/// A place of generated values: a column of an output, and a position within its cells.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct RowSlot {
    /// The index of the output.
    pub output: usize,
    pub column: String,
    pub nth: usize,
}

pub struct OutputState {
    /// The rows of each output. One that cannot be compared has none.
    pub rows: Vec<RowsByKey>,
    /// The values of each slot, each with the row that has it.
    pub values: BTreeMap<RowSlot, Vec<(String, Rc<Row>)>>,
    /// The same for the generated times, in seconds.
    pub times: BTreeMap<RowSlot, Vec<(i64, Rc<Row>)>>,
    /// The same for the generated cells that are nothing but a number.
    pub numbers: BTreeMap<RowSlot, Vec<(f64, Rc<Row>)>>,
    /// For each column with generated values, the rows that still have one from before the inputs.
    pub initial_values: BTreeMap<RowSlot, Vec<Rc<Row>>>,
    /// For each output, the generated values that have changed in the hidden rows of its seed.
    pub replaced_in_seed: Vec<Vec<Replacement>>,
    pub length_ns: u64,
}

impl OutputState {
    /// `may_have_spares` says for each output whether its spare files are left out.
    pub fn of(
        views: &[Result<View, String>],
        may_have_spares: &[bool],
        run: &Recorded,
    ) -> OutputState {
        let mut state = OutputState {
            rows: vec![RowsByKey::new(); views.len()],
            values: BTreeMap::new(),
            times: BTreeMap::new(),
            numbers: BTreeMap::new(),
            initial_values: BTreeMap::new(),
            replaced_in_seed: vec![Vec::new(); views.len()],
            length_ns: run.length_ns,
        };
        for (output, view) in views.iter().enumerate() {
            let Ok(view) = view else { continue };
            let initial = view.unfold(run.application.outputs[output].initial_rows());
            let initial = BTreeSet::from_iter(initial.iter().flatten());
            let rows = if may_have_spares[output] {
                without_spare_files(run, output, view)
            } else {
                final_rows(run, output).into()
            };
            state.replaced_in_seed[output] = replacements(view, &rows);
            for row in view.unfold(&rows) {
                let shown = Rc::new(view.project(&row));
                for Generated { column, nth, value } in view.generated(&row) {
                    let values = state.values.entry(RowSlot { output, column, nth }).or_default();
                    values.push((value, Rc::clone(&shown)));
                }
                for (column, mask) in &view.masks {
                    let Some(cell) = row.get(column) else { continue };
                    let slot = |nth| RowSlot { output, column: column.clone(), nth };
                    if initial.contains(&(column, cell)) {
                        state.initial_values.entry(slot(0)).or_default().push(Rc::clone(&shown));
                    }
                    for (nth, seconds) in mask.apply(cell).times.into_iter().enumerate() {
                        state
                            .times
                            .entry(slot(nth))
                            .or_default()
                            .push((seconds, Rc::clone(&shown)));
                    }
                    let is_decimal = !cell.contains(char::is_alphabetic);
                    if *mask != Mask::Ids
                        && is_decimal
                        && let Ok(number) = cell.parse()
                    {
                        state.numbers.entry(slot(0)).or_default().push((number, Rc::clone(&shown)));
                    }
                }
                let copies = state.rows[output].entry(view.key_of(&shown)).or_default();
                copies.push(Rc::unwrap_or_clone(shown));
            }
        }
        state.reverse_hashes();
        state
    }

    /// Replaces the SHA-256 of a generated value by that value, so that the stored hash of a token is
    /// linked to the token in a mail.
    fn reverse_hashes(&mut self) {
        let all = || self.values.values().flatten().map(|(value, _)| value);
        if !all().any(|value| value.len() == 2 * Sha256::output_size()) {
            return;
        }
        let originals: BTreeMap<String, String> =
            all().map(|it| (sha256(it), it.clone())).collect();
        for (value, _) in self.values.values_mut().flatten() {
            if let Some(original) = originals.get(value) {
                value.clone_from(original);
            }
        }
    }

    pub fn values_in(&self, slot: &RowSlot) -> &[(String, Rc<Row>)] {
        self.values.get(slot).map_or(&[], Vec::as_slice)
    }
}

/// The digest of a text in hexadecimal digits, as programs store it.
pub fn sha256(text: &str) -> String {
    Sha256::digest(text).iter().map(|byte| format!("{byte:02x}")).collect()
}
